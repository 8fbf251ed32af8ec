/** Which tokens and keys the function accepts for a cluster, and when a rotation ends the old ones. */

import { type ClusterCredential, wayOf } from '#fleet/project';

import { connectionOf, senderKeyOf } from '../documents/connection.ts';
import type { Observation } from '../observe/observation.ts';
import type { RenderInput, Secrets } from './input.ts';

export interface AcceptedCredentials {
  /** The digests of the accepted tokens. Keep the newest last: the end of a rotation keeps only the last one. */
  readonly tokens: readonly string[];
  /** A rotation has made a new token, and has not ended the old one. */
  readonly isRotating: boolean;
  /** The public key that the sender should sign with. */
  readonly senderKey: string;
  /** The sender's private key, if postern derives and delivers it. */
  readonly derivedKey?: Secrets['derivedKey'];
  /**
   * The public keys with which the sender may sign its requests to the function. Absent if it writes to the bucket
   * directly.
   */
  readonly keys?: readonly string[] | undefined;
  /** What a later sync needs in order to finish the change. It completes "it waits for …". */
  readonly waitsFor?: string | undefined;
}

/** Decides which tokens and keys the cluster's next document accepts. */
export function renderCredentials(input: RenderInput): AcceptedCredentials {
  const { credentials } = input.request;

  switch (credentials.kind) {
    case 'derived':
      return derivedCredentials(input, credentials.isExplicit);
    case 'joined':
      return joinedCredentials(input, credentials.all, credentials.newest);
  }
}

/**
 * Chooses the credentials of a joined cluster, which makes its own pairs of a token and a key. `declared` has their
 * digests and public keys from Git. An older token or key is accepted until the cluster is seen to use the newest. Once
 * it has left the cluster's document, it does not come back although Git still lists it.
 *
 * `before` is the cluster's document in the store. `last` is the same, or what earlier files say if the store has lost
 * it.
 */
function joinedCredentials(
  {
    request,
    published: {
      documents: { before, last },
    },
    observed,
    secrets,
  }: RenderInput,
  declared: readonly ClusterCredential[],
  newest: ClusterCredential,
): AcceptedCredentials {
  // A cluster that the store does not know may use any declared pair.
  const known = before?.tokens ?? [...(last?.tokens ?? []), ...declared.map(({ token }) => token)];
  // The stored tokens include that of the command's own probes, which must not count as an older one of the cluster. It
  // is added again below: for a joined cluster, `secrets.tokens` has only that (plan/secrets.ts).
  const { callerDigest } = connectionOf(request.name, before).record;
  const olderTokens = usesOnly(observed, newest.token)
    ? []
    : [...new Set(known)].filter((token) => token !== newest.token && token !== callerDigest);

  // Without a sender that reports, the old key ends with the old token.
  const usesNewestKey = observed.sender ? observed.sender.key === newest.key : olderTokens.length === 0;
  const isStillAccepted = (key: string): boolean => before?.keys?.includes(key) ?? true;
  // Whoever has stolen an old key could keep reporting it as in use. So it ends at once when it is deleted in Git.
  const declaredOlderKeys = declared.map(({ key }) => key).filter((key) => key !== newest.key);
  const olderKeys = usesNewestKey ? [] : declaredOlderKeys.filter(isStillAccepted);

  const isRotating = olderTokens.length > 0 || olderKeys.length > 0;
  const credentials = { tokens: [...secrets.tokens, ...olderTokens, newest.token], isRotating, senderKey: newest.key };

  return {
    ...credentials,
    keys: [...olderKeys, newest.key],
    waitsFor: isRotating
      ? 'its sender to report the new token and key in use, before the old ones end (with Argo CD, run the commands that `join` has printed)'
      : undefined,
  };
}

/**
 * Chooses the credentials of a cluster whose secrets come from the signing key. `isExplicit` means that it declares
 * `credentials: []`. Its sender then writes to the bucket again.
 */
function derivedCredentials(input: RenderInput, isExplicit: boolean): AcceptedCredentials {
  const { request, published, observed, secrets } = input;
  const { senderKey, derivedKey } = secrets;
  const wasRotating = connectionOf(request.name, published.documents.last).isRotating === true;

  // After an export, somebody else applies the webhooks, so the old token ends only once the new one is seen in use.
  // Where the new webhooks take effect at once, the old token ends after the probe through them.
  const endsOnceSeen = wayOf(request.delivery).endsOldToken === 'once-seen';
  const hasEnded = wasRotating && endsOnceSeen && usesOnly(observed, secrets.tokens.at(-1));
  const tokens = hasEnded ? secrets.tokens.slice(-1) : secrets.tokens;
  const isRotating = (request.rotates === true || wasRotating) && tokens.length > 1;
  const waitsForReport = isRotating && endsOnceSeen && request.settings.sender === true;

  return {
    tokens,
    isRotating,
    senderKey,
    derivedKey,
    keys: !isExplicit && usesFunctionAsStore(input) ? [senderKey] : undefined,
    waitsFor: waitsForReport ? 'its sender to report the new token in use, before the old one ends' : undefined,
  };
}

/**
 * Whether the sender of a cluster with derived credentials writes through the function, and not to the bucket. An
 * existing sender keeps the store that it has. A new one uses the function if `sync` deploys it and the function has
 * the store routes, so it needs no access to the bucket although the cluster has not joined.
 */
function usesFunctionAsStore({
  request,
  published: {
    documents: { last },
  },
}: RenderInput): boolean {
  return last?.keys !== undefined || (request.hasStoreRoutes === true && senderKeyOf(request.name, last) === undefined);
}

/**
 * Whether the cluster's webhooks are seen to have the token with this digest, and no other. False if they were not
 * observed.
 *
 * A `true` ends the older tokens, so a wrong one locks out webhooks that still have them. plan/edited-credentials.ts
 * also uses it, to refuse a `generation` in Git that is too low for the token in use.
 */
export function usesOnly({ installed }: Observation, digest: string | undefined): boolean {
  return installed?.tokenDigests.length === 1 && installed.tokenDigests[0] === digest;
}
