/**
 * Builds the objects that make Flux apply a cluster's folder. Their fields follow Flux's specifications of
 * GitRepository and Kustomization, both `v1`.
 */

import { type ClusterReader, hasCode, type ObjectReference } from '#cluster-client';
import { type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';
import type { ManifestSource } from '#fleet/project';
import { marked } from '../objects/objects.ts';
import { FLUX_NAMESPACE, secretField, tokenSecretIn } from '../objects/token-secret.ts';

const NAME = 'postern';
const SOURCE_API = 'source.toolkit.fluxcd.io/v1';
/** The fields that say how a GitRepository reaches its repository. */
const ACCESS_FIELDS = ['url', 'secretRef', 'provider', 'serviceAccountName', 'proxySecretRef'];
const KUSTOMIZATION_DEFINITION: ObjectReference = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  name: 'kustomizations.kustomize.toolkit.fluxcd.io',
};

export interface FluxObjects {
  readonly objects: readonly JsonObject[];
  /** Set if Flux has no credentials for the repository. It is the address to give to `flux create secret git`. */
  readonly anonymousUrl?: string | undefined;
}

/** Lists the GitRepositories in Flux's own namespace; `undefined` for a cluster without Flux. Throws `InputError`. */
export async function fluxRepositories(client: ClusterReader): Promise<readonly JsonObject[] | undefined> {
  const [namespace] = await client.list({ resource: 'namespaces', name: FLUX_NAMESPACE });
  if (!namespace) return undefined;
  return client
    .list({ resource: 'gitrepositories.source.toolkit.fluxcd.io', namespace: FLUX_NAMESPACE })
    .catch((error: unknown) => (hasCode(error, 'not-served') ? undefined : Promise.reject(error)));
}

/**
 * Whether the cluster's Flux accepts `deletionPolicy` in a Kustomization. The field is new in Flux 2.5, and older
 * versions refuse it. If the schema is missing or may not be read, the answer is yes. Throws `InputError`.
 */
export async function knowsDeletionPolicy(client: ClusterReader): Promise<boolean> {
  const [definition] = await client
    .get([KUSTOMIZATION_DEFINITION])
    .catch((error: unknown) => (hasCode(error, 'forbidden') ? [] : Promise.reject(error)));
  const version = objectsAt(definition, 'spec', 'versions').find((candidate) => stringAt(candidate, 'name') === 'v1');
  const fields = objectAt(version, 'schema', 'openAPIV3Schema', 'properties', 'spec', 'properties');
  return fields === undefined || 'deletionPolicy' in fields;
}

/** The Secret that `flux create secret git postern` makes. */
export const GIT_SECRET: ObjectReference = { apiVersion: 'v1', kind: 'Secret', namespace: FLUX_NAMESPACE, name: NAME };

/**
 * Builds the GitRepository and the Kustomization for a cluster's folder. If one of `repositories` already reads the
 * same repository, the new source copies its address and credentials. Otherwise it uses `gitSecret`, if that exists.
 *
 * Only `postern join` applies these, so a change here reaches a cluster when that runs again, and not with a sync.
 */
export function fluxObjects(
  { remote, branch, path }: ManifestSource,
  repositories: readonly JsonObject[],
  gitSecret: JsonObject | undefined,
  hasDeletionPolicy: boolean,
): FluxObjects {
  const address = addressOfRemote(remote);
  const existingSource = repositories.find(
    (repository) =>
      stringAt(repository, 'metadata', 'name') !== NAME &&
      addressOfRemote(stringAt(repository, 'spec', 'url')).toLowerCase() === address.toLowerCase(),
  );
  // A Secret for SSH has its private key in `identity`.
  const url = secretField(gitSecret, 'identity') === '' ? `https://${address}` : `ssh://git@${address}`;
  const access = existingSource
    ? Object.fromEntries(
        Object.entries(objectAt(existingSource, 'spec') ?? {}).filter(([field]) => ACCESS_FIELDS.includes(field)),
      )
    : { url, ...(gitSecret && { secretRef: { name: NAME } }) };

  const metadata = { name: NAME, namespace: FLUX_NAMESPACE };
  const objects = [
    { apiVersion: SOURCE_API, kind: 'GitRepository', metadata, spec: { interval: '1m', ...access, ref: { branch } } },
    {
      apiVersion: 'kustomize.toolkit.fluxcd.io/v1',
      kind: 'Kustomization',
      metadata,
      spec: {
        interval: '5m',
        // The folder exists only after the merge.
        retryInterval: '1m',
        path: `./${path}`,
        prune: true,
        // Otherwise the webhooks are deleted together with this object.
        ...(hasDeletionPolicy && { deletionPolicy: 'Orphan' }),
        sourceRef: { kind: 'GitRepository', name: NAME },
        postBuild: { substituteFrom: [{ kind: 'Secret', name: tokenSecretIn(FLUX_NAMESPACE).name }] },
      },
    },
  ];

  return {
    objects: objects.map(marked),
    anonymousUrl: existingSource || gitSecret ? undefined : `ssh://git@${address}`,
  };
}

/**
 * Normalises a Git remote: `git@github.com:org/fleet.git` and `https://github.com/org/fleet` both become
 * `github.com/org/fleet`. It drops a user and a password, which must not reach the cluster.
 */
function addressOfRemote(remote: string): string {
  const hasScheme = /^[a-z+]+:\/\//i.test(remote);
  const rest = remote.replace(/^[a-z+]+:\/\//i, '').replace(/^[^/]*@/, '');
  return (hasScheme ? rest : rest.replace(':', '/')).replace(/(\.git)?\/*$/, '');
}
