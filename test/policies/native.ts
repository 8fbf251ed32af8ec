import { readFileSync } from 'node:fs';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';

/** The names of the shipped policies that an API server can run itself. */
export const NATIVE_POLICIES: readonly string[] = SHIPPED_NAMES.filter(
  (name) => !readFileSync(`policies/${name}/README.md`, 'utf8').includes('Only the function can run this policy'),
);

/** The policies for the resources of add-ons, such as cert-manager. */
export const ADD_ON_POLICIES: readonly string[] = SHIPPED_NAMES.filter((name) =>
  readFileSync(`policies/${name}/policy.yaml`, 'utf8').includes('postern/category: Add-ons'),
);

/** The native policies whose tests need no CustomResourceDefinition. `test/cluster/policies` has the others too. */
export const BUILTIN_POLICIES: readonly string[] = NATIVE_POLICIES.filter(
  (name) =>
    !ADD_ON_POLICIES.includes(name) &&
    !readFileSync(`policies/${name}/policy.yaml`, 'utf8').includes('gateway.networking.k8s.io'),
);

/** Flags that leave the others out. */
export const ONLY_NATIVE: readonly string[] = SHIPPED_NAMES.flatMap((name) =>
  NATIVE_POLICIES.includes(name) ? [] : ['--exclude', `policies/${name}`],
);
