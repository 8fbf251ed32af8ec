/**
 * Chooses the token and the key that a joined cluster keeps in its Secrets. The two are a "pair". Git gets their
 * "public halves": the token's digest, and the public key.
 */

import { InputError } from '#engine/diagnostics';
import { type JsonObject, objectAt } from '#engine/values';
import { type ClusterCredential, generationIn, tokenVariable } from '#fleet/project';
import { CLUSTER_KEY_FILES, createSigningKey, readSigningKey } from '#runtime/bundle';
import { OWN_NAMESPACE } from '../documents/connection.ts';
import { secretField, tokenSecretIn } from '../objects/token-secret.ts';
import { SENDER_KEY_SECRET } from '../pods/sender.ts';
import { newToken, tokenDigest } from '../tokens.ts';

/** The credentials that `join` has found in a cluster. A new cluster has none. */
export interface FoundSecrets {
  /** The Secret with one field for each generation of the token, as `tokenSecret` writes it. */
  readonly token: JsonObject | undefined;
  /** The Secret with the sender's newest private key, and after a rotation its previous one. */
  readonly key: JsonObject | undefined;
  /** The tokens in its webhooks' URLs, not their digests. With Argo CD or a sync with access, no Secret has them. */
  readonly inUse: readonly string[];
}

export interface OwnSecrets {
  /** The tokens by their generation, which is 1 at first and grows by one with each rotation. */
  readonly tokens: ReadonlyMap<number, string>;
  /** The sender's newest private key, in PEM. */
  readonly key: string;
  /** The private key that the last rotation has replaced, in PEM. */
  readonly previousKey: string | undefined;
  /** The public halves for the cluster's file, the newest last. */
  readonly credentials: readonly ClusterCredential[];
  /** `--rotate` changed nothing, because the webhooks do not have the token of the last rotation yet. */
  readonly isStillRotating: boolean;
}

/**
 * How a cluster's token and key relate to those in Git.
 *
 * - `incomplete`: the cluster lacks its token or its key. It is new, or a first `join` was killed.
 * - `not in Git`: it has both, and Git has no credentials for it. They are derived, or its file was not written yet.
 * - `ahead of Git`: its token or its key differs from the newest in Git. A rotation was killed before it wrote the
 *   file.
 * - `rotating`: Git has its newest pair, but its webhooks still have an older token.
 * - `settled`: Git, its Secrets and its webhooks agree.
 */
type SecretsState = 'incomplete' | 'not in Git' | 'ahead of Git' | 'rotating' | 'settled';

function stateOf(
  inCluster: ClusterCredential | undefined,
  inGit: ClusterCredential | undefined,
  usesOlderToken: boolean,
): SecretsState {
  if (!inCluster) return 'incomplete';
  if (!inGit) return 'not in Git';
  if (inCluster.token !== inGit.token || inCluster.key !== inGit.key) return 'ahead of Git';
  return usesOlderToken ? 'rotating' : 'settled';
}

/**
 * Returns a joined cluster's tokens and keys: it keeps those that the cluster has, and makes those that it lacks. So a
 * second run changes nothing, the next run finishes one that was killed, and a cluster with derived credentials moves
 * over without a gap. Throws `InputError`.
 *
 * `declared` is the cluster's `credentials` in Git, the newest last, and `rotates` is `--rotate`. For example, rotating
 * a settled cluster with the generations 1 and 2 drops 1, keeps 2 for the installed webhooks, and makes 3.
 */
export async function ownSecrets(
  name: string,
  found: FoundSecrets,
  declared: readonly ClusterCredential[],
  rotates: boolean,
): Promise<OwnSecrets> {
  const tokens = tokensIn(found.token);
  // If no Secret has a token, take over the one that the webhooks use.
  const [adopted] = found.inUse;
  const newestInGit = declared.at(-1);
  if (tokens.size === 0 && adopted !== undefined) tokens.set(newestInGit?.generation ?? 1, adopted);
  const [key, previousKey] = [CLUSTER_KEY_FILES.newest, CLUSTER_KEY_FILES.previous].map(
    (field) => secretField(found.key, field) || undefined,
  );

  // Refuse a cluster that has none of the declared tokens.
  const digests = [...tokens.values()].map(tokenDigest);
  const declaredInCluster = declared.filter(({ token }) => digests.includes(token));
  if (newestInGit && declaredInCluster.length === 0 && !rotates)
    throw new InputError(
      `this cluster does not have the credentials that Git has for \`${name}\`. Check --context; if the cluster was rebuilt, add --rotate`,
    );

  // Compare its newest pair with Git, and decide whether to replace the token, the key or both.
  const generation = Math.max(1, ...tokens.keys());
  const token = tokens.get(generation);
  const newestInCluster = await credentialPair(token, key, generation);
  const usesOlderToken = found.inUse.some((used) => used !== token);
  const state = stateOf(newestInCluster, newestInGit, usesOlderToken);
  const isDeclared = state === 'settled' || state === 'rotating';
  // Another rotation would drop the pair that the webhooks still use.
  const isStillRotating = rotates && state === 'rotating';
  const replaces = (secret: 'token' | 'key'): boolean => {
    if (!rotates) return false;
    // If a run was killed after it had replaced the key, this one must replace only the token.
    if (state === 'ahead of Git') return newestInCluster?.[secret] === newestInGit?.[secret];
    // An incomplete pair is only completed. A caller that must replace its token leaves that out of `found`.
    return state === 'settled' || state === 'not in Git';
  };

  // Make the next pair. One earlier generation stays.
  const nextGeneration = replaces('token') ? generation + 1 : generation;
  const nextToken = tokens.get(nextGeneration) ?? newToken();
  const nextKey = key === undefined || replaces('key') ? await createSigningKey() : key;
  const pair = await publicHalves(nextToken, nextKey, nextGeneration);
  const nextTokens = [...tokens, [nextGeneration, nextToken] as const].filter(
    ([number]) => number >= nextGeneration - 1,
  );

  // The earlier pairs that may stay in Git are the declared ones whose tokens the cluster still has or, if Git has none
  // yet, the pair that the cluster had until this run.
  const knownPairs = newestInCluster && !newestInGit ? [newestInCluster] : declaredInCluster;
  const olderPairs = knownPairs.filter((known) => known.token !== pair.token);
  // If Git has the next pair already, its list stays as it is. Otherwise it gets one earlier pair, and then that one.
  const isInGit = isDeclared && pair.token === newestInGit?.token;
  const earlierPairs = isInGit ? declared.slice(0, -1) : olderPairs.slice(-1);

  return {
    tokens: new Map(nextTokens),
    key: nextKey,
    previousKey: replaces('key') ? key : previousKey,
    credentials: [...earlierPairs, pair],
    isStillRotating,
  };
}

/** The Secret from which Flux takes the token. */
export function tokenSecret(namespace: string, { tokens }: OwnSecrets): JsonObject {
  const { apiVersion, kind, name } = tokenSecretIn(namespace);
  const data = Object.fromEntries(
    [...tokens].map(([generation, token]) => [tokenVariable({ generation }), btoa(token)]),
  );
  return { apiVersion, kind, metadata: { name, namespace }, data };
}

function tokensIn(secret: JsonObject | undefined): Map<number, string> {
  const fields = Object.keys(objectAt(secret, 'data') ?? {});
  const generations = fields.map(generationIn);
  const values = generations.map(
    (generation) => [generation, secretField(secret, tokenVariable({ generation }))] as const,
  );
  return new Map(values.filter(([, token]) => token !== ''));
}

async function credentialPair(
  token: string | undefined,
  key: string | undefined,
  generation: number,
): Promise<ClusterCredential | undefined> {
  return token === undefined || key === undefined ? undefined : publicHalves(token, key, generation);
}

async function publicHalves(token: string, key: string, generation: number): Promise<ClusterCredential> {
  const { publicKey } = await readSigningKey(key).catch(() => {
    throw new InputError(
      `the Secret ${OWN_NAMESPACE}/${SENDER_KEY_SECRET} has no Ed25519 key in PEM form: delete it, and run this again`,
    );
  });
  return { token: tokenDigest(token), key: publicKey, ...(generation > 1 && { generation }) };
}
