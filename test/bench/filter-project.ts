/** Sets of shipped policies, the webhooks that a build makes of them, and objects that comply with them. */
import { appendFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { WebhookConfiguration } from '#compiler/webhook';
import type { JsonObject } from '#engine/values';
import { webhooksIn } from '#fleet/operations/gitops/webhooks-file.ts';
import { parseManifestObjects } from '#fleet/operations/objects/manifest-text.ts';
import { freePort } from '../cluster/harness/cluster.ts';
import { compliantTemplate } from '../support/fixtures/workloads.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { measured, serve } from './joined-project.ts';

export const FEW_POLICIES = ['pod-security-restricted', 'image-registries', 'resource-limits', 'rbac-cluster-control'];

/** None of them needs facts. */
export const MANY_POLICIES = `${FEW_POLICIES.join(' ')} pod-security-baseline probes read-only-root priority-classes
  image-digests latest-tag bare-pods default-namespace default-service-account host-namespaces host-path-volumes
  privileged-containers plain-text-secrets secrets-in-env required-labels owner-labels anonymous-access cluster-admins
  deprecated-apis external-ips ingress-classes ingress-hosts ingress-snippets ingress-tls long-lived-tokens
  rbac-escalation rbac-pod-creation rbac-secrets rbac-wildcards service-types storage-sizes`.split(/\s+/);

export const MUTATING_POLICIES = ['default-resource-requests', 'image-mirror', 'pull-secrets', 'secure-defaults'];

export interface FilterProject {
  /** Nothing listens at their address, so a violator is refused as in an outage. */
  readonly configurations: readonly WebhookConfiguration[];
  /** The policies with their bindings and params. */
  readonly documents: readonly JsonObject[];
}

/** Runs `postern add --deny` and `postern sync` of a build. */
export async function filterProject(command: string, policies: readonly string[]): Promise<FilterProject> {
  const folder = temporaryFolder('bench');
  const read = (...path: readonly string[]): string => readFileSync(join(folder, ...path), 'utf8');

  await measured(command, folder, 'init', '.', '--url', `https://127.0.0.1:${await freePort()}`);
  rmSync(join(folder, 'policies'), { recursive: true });
  await measured(command, folder, 'add', '--deny', ...policies);
  appendFileSync(join(folder, 'postern.yaml'), '\nout: out\nclusterFolder: fleet\nprefilter: true\n');
  mkdirSync(join(folder, 'fleet'));
  writeFileSync(join(folder, 'fleet/prod.yaml'), 'kubernetes: "1.34"\n');

  const stop = await serve(command, folder);
  try {
    await measured(command, folder, 'sync');
    const documents = policies.flatMap((name) =>
      readdirSync(join(folder, 'policies', name))
        .filter((file) => /^(policy|binding|params)\.yaml$/.test(file))
        .flatMap((file) => parseManifestObjects(read('policies', name, file))),
    );
    return { configurations: webhooksIn(read('out/prod/webhooks.yaml')), documents };
  } finally {
    await stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

export function pathOf({ kind }: WebhookConfiguration): string {
  return `apis/admissionregistration.k8s.io/v1/${kind.toLowerCase()}s`;
}

const TEMPLATE = compliantTemplate('web');
const OWNER = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: '1', controller: true };

export const POD = { ...TEMPLATE, metadata: { ...TEMPLATE.metadata, generateName: 'web-', ownerReferences: [OWNER] } };
export const VIOLATOR = { ...POD, spec: { ...POD.spec, hostPID: true } };
export const DEPLOYMENT = {
  metadata: { ...TEMPLATE.metadata, name: 'web' },
  spec: { selector: { matchLabels: { app: 'web' } }, template: TEMPLATE },
};
