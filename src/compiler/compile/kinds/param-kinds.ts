/** The resource of a paramKind, and the param objects that a bundle contains. */

import type { Diagnostic } from '#engine/diagnostics';
import {
  apiVersionOf,
  BUILTIN_RESOURCES,
  builtinResource,
  type NativeSchema,
  nearest,
  type ParamKind,
  parseApiVersion,
  readManifest,
  withDefaults,
} from '#engine/kubernetes';
import type { CompiledCustomResource, CompiledParamKind } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import type { PolicyDocument } from '../policy-document.ts';

/**
 * Finds the resource of a paramKind among the custom resources and the built-in kinds. A policy without it always
 * fails.
 */
export function resolveParamKind(
  paramKind: ParamKind,
  customResources: readonly CompiledCustomResource[],
): CompiledParamKind {
  const { apiVersion = '', kind = '' } = paramKind;
  const groupVersion = parseApiVersion(apiVersion);
  if (!groupVersion) return { apiVersion, kind };
  const custom = customResources.find(
    (row) =>
      row.group === groupVersion.group &&
      row.kind === kind &&
      row.versions.some(({ name }) => name === groupVersion.version),
  );
  if (custom)
    return { apiVersion, kind, resource: { name: custom.resource, namespaced: custom.namespaced, native: false } };
  const builtin = builtinResource({ ...groupVersion, kind });
  if (!builtin) return { apiVersion, kind };
  return {
    apiVersion,
    kind,
    resource: { name: builtin.resource, namespaced: builtin.namespaced, native: builtin.informer },
  };
}

/** Says how to correct a paramKind that `resolveParamKind` has not found. */
export function adviseOnParamKind(
  { apiVersion, kind }: CompiledParamKind,
  customResources: readonly CompiledCustomResource[],
): string {
  const custom = customResources.flatMap((row) => row.versions.map(({ name }) => ({ ...row, version: name })));
  const known = [...BUILTIN_RESOURCES, ...custom];

  const near = nearest(
    kind,
    known.filter((row) => apiVersionOf(row) === apiVersion).map((row) => row.kind),
  );
  if (near !== undefined) return `did you mean \`${near}\`?`;

  const otherVersion = known.find((row) => row.kind === kind && row.group === parseApiVersion(apiVersion)?.group);
  if (otherVersion) return `did you mean \`${apiVersionOf(otherVersion)}\`?`;

  // A definition is named by its plural, which is not known here. No other character may get into a shell.
  const name = kind.replace(/[^\w-]/g, '');
  const command = `kubectl get crd -o jsonpath='{.items[?(@.spec.names.kind=="${name}")]}' > policies/${name.toLowerCase()}-crd.json`;
  return `add its CustomResourceDefinition to the files. To save that of a cluster: \`${command}\``;
}

/** The documents that can be params of a policy, with the defaults that the cluster would store. */
export function paramObjects(
  documents: readonly PolicyDocument[],
  policies: readonly { readonly paramKind?: ParamKind }[],
  customResources: readonly CompiledCustomResource[],
): readonly JsonObject[] {
  const paramKinds = new Set(policies.flatMap(({ paramKind }) => (paramKind ? [kindKey(paramKind)] : [])));
  return documents
    .filter((document) => paramKinds.has(kindKey(document)))
    .map(({ apiVersion, kind, object }) => {
      const groupVersion = parseApiVersion(apiVersion);
      const custom = customResources.find((row) => row.kind === kind && row.group === groupVersion?.group);
      const defaults = custom?.versions.find(({ name }) => name === groupVersion?.version)?.defaults;
      return defaults ? withDefaults(object, defaults) : object;
    });
}

/** Param objects of built-in kinds that the API server would refuse: a ConfigMap with a number as a value. */
export function paramErrors(
  documents: readonly PolicyDocument[],
  policies: readonly { readonly paramKind?: ParamKind }[],
  goTypes: () => NativeSchema,
): readonly Diagnostic[] {
  const paramKinds = new Set(policies.flatMap(({ paramKind }) => (paramKind ? [kindKey(paramKind)] : [])));
  return documents
    .filter((document) => paramKinds.has(kindKey(document)))
    .flatMap(({ apiVersion, kind, object, span }) => {
      const read = readManifest(goTypes(), { apiVersion, kind }, object);
      if (!('error' in read)) return [];
      const message = `the API server refuses this ${kind}: ${read.error}`;
      return [{ severity: 'error', code: 'invalid-param', message, span: span([]) } as const];
    });
}

function kindKey({ apiVersion = '', kind = '' }: ParamKind): string {
  return `${apiVersion} ${kind}`;
}
