/** What `connect` and `doctor` must know about a cluster. */

import { AKS_LABEL, type Provider } from '#compiler/webhook';
import { type Json, type JsonObject, listAt, objectAt, objectsAt, parseJson, stringAt } from '#engine/values';
import type { ClientIo } from './io.ts';
import { kubectl } from './kubectl.ts';

export interface ClusterInfo {
  /** Address of the API server; empty without a context. */
  readonly server: string;
  /** `v1.36.8`, with what the provider adds. */
  readonly version: string;
  /** The minor version that it behaves as, `1.36`. Absent for a version that is not like that. */
  readonly kubernetes?: string;
  readonly provider: Provider;
}

/** Asks the cluster of a context. Throws `InputError`. */
export async function clusterInfo(io: ClientIo, context: string): Promise<ClusterInfo> {
  // A Pod has no kubeconfig.
  const [config, versions] = await Promise.all([
    context === '' ? null : kubectl(io, context, ['config', 'view', '--minify', '--output=json']).then(parseJson),
    kubectl(io, context, ['version', '--output=json']).then(parseJson),
  ]);
  const [first] = listAt(config, 'clusters');
  const server = stringAt(first, 'cluster', 'server');
  const shown = objectAt(versions, 'serverVersion');
  const version = stringAt(shown, 'gitVersion');
  // A kubectl before 1.33 leaves out the fields that it does not know.
  const mayEmulate =
    Number(/^v1\.(\d+)/.exec(version)?.[1]) >= EMULATION_SINCE && stringAt(shown, 'emulationMinor') === '';
  const raw = mayEmulate
    ? await kubectl(io, context, ['get', '--raw', '/version'])
        .then(parseJson)
        .catch(() => null)
    : null;
  const kubernetes = minorVersionOf(raw) ?? minorVersionOf(shown ?? null);
  return {
    server,
    version,
    ...(kubernetes === undefined ? {} : { kubernetes }),
    provider: providerOf(server, version),
  };
}

/** What the API server's `/version` alone says about a cluster. */
export function infoOfVersion(info: JsonObject): ClusterInfo {
  const [version, kubernetes] = [stringAt(info, 'gitVersion'), minorVersionOf(info)];
  return { server: '', version, ...(kubernetes && { kubernetes }), provider: providerOf('', version) };
}

/** The first minor version whose `/version` says which one it emulates. */
const EMULATION_SINCE = 33;

/**
 * The version that a cluster behaves as, from its `/version`: `1.33`. Between the two steps of an upgrade, a newer binary emulates the
 * old version, and accepts only that one's CEL functions in new expressions.
 */
export function minorVersionOf(info: Json): string | undefined {
  const minor =
    /^\d+/.exec(stringAt(info, 'emulationMinor'))?.[0] ?? /^v1\.(\d+)\./.exec(stringAt(info, 'gitVersion'))?.[1];
  return minor && `1.${minor}`;
}

function providerOf(server: string, version: string): Provider {
  if (version.includes('-gke.')) return 'gke';
  if (version.includes('-eks-')) return 'eks';
  return /\.azmk8s\.io(:\d+)?$/.test(server) ? 'aks' : 'self-managed';
}

/**
 * The provider of a cluster, given its namespace kube-system and its webhook configurations. The version of AKS is a plain one, and a
 * proxy hides its address.
 */
export function providerByMarks({ provider }: ClusterInfo, objects: readonly JsonObject[]): Provider {
  const isOfAks = (one: JsonObject): boolean =>
    stringAt(one, 'metadata', 'labels', AKS_LABEL) === 'aks' ||
    objectsAt(one, 'metadata', 'managedFields').some(({ manager }) => manager === 'admissionsenforcer') ||
    objectsAt(one, 'webhooks').some((webhook) => stringAt(webhook, 'name').endsWith('.azmk8s.io'));
  return provider === 'self-managed' && objects.some(isOfAks) ? 'aks' : provider;
}
