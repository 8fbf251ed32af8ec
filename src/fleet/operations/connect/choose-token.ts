/** Which token goes into a cluster's webhooks. Only the end of a rotation takes one away: somebody may still apply an older file. */
import type { Cluster } from '#runtime/bundle';
import type { Fleet } from '../fleet.ts';
import { wasRemoved } from '../stored/clusters.ts';
import { connectionOf } from '../stored/connection.ts';
import { derivedToken, newToken, tokenDigest } from '../tokens.ts';

export interface ChosenToken {
  readonly token: string;
  /** Digests of all that are accepted, the newest last. */
  readonly tokens: readonly string[];
  readonly salt: string;
}

/** `inUse` are the tokens in the cluster's webhooks; `undefined` when nobody has looked. */
export async function chooseToken(
  fleet: Fleet,
  name: string,
  before: Pick<Cluster, 'tokens' | 'connection'> | undefined,
  inUse: readonly string[] | undefined,
  rotates: boolean,
): Promise<ChosenToken> {
  const { isRotating, record } = connectionOf(name, before);
  const used = inUse?.map(tokenDigest);
  // A cluster that the store does not know may have been lost with its bucket: it keeps the token that it has.
  const accepted = before?.tokens ?? ((await wasRemoved(fleet.store, name)) ? [] : (used ?? []));
  const salt = record.salt ?? newToken();
  const derived = await derivedToken(fleet.signer, name, salt);
  const usable = rotates ? [] : isRotating ? accepted.slice(-1) : accepted;
  const token = [...(inUse ?? []), derived].find((one) => usable.includes(tokenDigest(one)));
  if (token !== undefined) return { token, tokens: accepted, salt };
  const kept = rotates && used ? accepted.filter((digest) => used.includes(digest)) : accepted;
  // With a new salt: the token of the old one may have been ended on purpose.
  const fresh = newToken();
  const made = await derivedToken(fleet.signer, name, fresh);
  return { token: made, tokens: [...kept, tokenDigest(made)], salt: fresh };
}
