/**
 * The secrets that `render` needs: derived from the signing key, or read from the cluster. Without a signing key, each
 * derivation gives a new random value.
 *
 * `token` is in the URLs of the webhooks, and `callerToken` in the URL of the command's own probes. Those also send
 * `probeToken` as a bearer token, which lets them come from outside the cluster's source ranges.
 */

import { InputError } from '#engine/diagnostics';
import { type ClusterCredential, hasAccess, tokenVariable } from '#fleet/project';
import { readSigningKey } from '#runtime/bundle';
import { wasRemoved } from '../documents/clusters.ts';
import { connectionOf, senderKeyOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { secretField, TOKEN_SECRETS } from '../objects/token-secret.ts';
import type { Observation } from '../observe/observation.ts';
import type { ClusterRequest, RestorableFields, Secrets } from '../render/input.ts';
import {
  derivedCallerToken,
  derivedFactsKey,
  derivedProbeToken,
  derivedToken,
  newToken,
  tokenDigest,
} from '../tokens.ts';

type ChosenToken = Pick<Secrets, 'token' | 'callerToken' | 'tokens' | 'salt' | 'replacedTokens'>;

/**
 * Chooses the tokens and the sender's key of a cluster's plan. A dry run reads no Secret of the cluster. Throws
 * `InputError`.
 */
export async function secretsFor(
  fleet: Fleet,
  request: ClusterRequest,
  last: RestorableFields | undefined,
  observed: Observation,
): Promise<Secrets> {
  const { name, delivery, credentials } = request;
  // A sender's report has only the digests of tokens.
  const inUse = hasAccess(delivery) ? observed.installed?.tokens : undefined;

  switch (credentials.kind) {
    case 'derived': {
      const chosen = await derivedTokenFor(fleet, request, last, inUse);
      const probeToken = await derivedProbeToken(fleet.signer, name, chosen.salt);
      // A backup can have a revoked key of the sender too.
      const rotates = request.rotates === true || chosen.replacedTokens !== undefined;
      return { ...chosen, probeToken, ...(await senderKeyFor(fleet, { ...request, rotates }, last, chosen.salt)) };
    }
    case 'joined': {
      const token = await findJoinedToken(fleet, request, credentials.newest, inUse);
      const chosen = await withCallerToken(fleet, name, last, token);
      const probeToken = await derivedProbeToken(fleet.signer, name, chosen.salt);
      return { ...chosen, probeToken, senderKey: credentials.newest.key };
    }
  }
}

/**
 * Finds a joined cluster's token in its webhooks or its Secrets, because a sync with access writes it into the
 * webhooks. Without access, or in a dry run that does not find it in the webhooks, the digest stands in for it.
 */
async function findJoinedToken(
  fleet: Fleet,
  { name, settings, isDryRun }: ClusterRequest,
  credential: ClusterCredential,
  inUse: readonly string[] | undefined,
): Promise<string> {
  const isDeclared = (token: string): boolean => tokenDigest(token) === credential.token;
  const installed = inUse?.find(isDeclared);
  if (installed !== undefined) return installed;
  if (!inUse || isDryRun) return credential.token;

  const secrets = await fleet.cluster(settings.context ?? name).get(TOKEN_SECRETS);
  const token = secrets.map((secret) => secretField(secret, tokenVariable(credential))).find(isDeclared);
  if (token !== undefined) return token;
  throw new InputError(
    `the cluster does not have the token of its \`credentials\`: run \`postern join ${name}\` again`,
  );
}

/**
 * Adds a derived token to that of a joined cluster. The command does not know a joined cluster's token. So the function
 * also accepts a derived one, which only probes from here use.
 */
async function withCallerToken(
  { signer, project }: Fleet,
  name: string,
  last: RestorableFields | undefined,
  token: string,
): Promise<ChosenToken> {
  const { salt = newToken(), callerDigest } = connectionOf(name, last).record;
  const callerToken = await derivedCallerToken(signer, name, salt);
  // A plan without the signing key cannot derive the token, and assumes that the sync gets the same one again.
  const assumed = !signer && project.publicKeys.length > 0 ? callerDigest : undefined;
  return { token, callerToken, tokens: [assumed ?? tokenDigest(callerToken)], salt };
}

/**
 * Chooses the token for the webhooks of a cluster with derived credentials: one that the function still accepts, or
 * else a new one. Older tokens stay accepted until a rotation ends them, because somebody may still apply an older
 * file. `inUse` are the tokens in the cluster's webhooks; `undefined` when nobody has looked.
 */
async function derivedTokenFor(
  { store, signer, project }: Fleet,
  { name, rotates }: ClusterRequest,
  last: RestorableFields | undefined,
  inUse: readonly string[] | undefined,
): Promise<ChosenToken> {
  const { isRotating, record } = connectionOf(name, last);
  const digestsInUse = inUse?.map(tokenDigest);
  // A cluster that the store does not know may have been lost with its bucket: it keeps the token that it has.
  const known = last?.tokens ?? ((await wasRemoved(store, name)) ? [] : (digestsInUse ?? []));
  // If the webhooks have only unknown tokens, either they or the store are from a backup, and nothing shows which. The
  // tokens of both may have been revoked since, so none is kept.
  const replacedTokens = findUnknownTokens(digestsInUse, [...known, ...(record.replacedTokens ?? [])]);
  const accepted = replacedTokens ? [] : known;

  // Keep a token that is still accepted.
  const salt = record.salt ?? newToken();
  // A new rotation reuses no token, and one that is under way only the newest: the webhooks must not go back to the old
  // one.
  const current = isRotating ? accepted.slice(-1) : accepted;
  const usable = rotates ? [] : current;
  const reusable = [...(inUse ?? []), await derivedToken(signer, name, salt)].find((candidate) =>
    usable.includes(tokenDigest(candidate)),
  );
  // A plan without the signing key cannot derive the token, and assumes that the sync can. The digest stands in for it.
  const lacksSigningKey = !signer && project.publicKeys.length > 0;
  const token = reusable ?? (lacksSigningKey ? usable.at(-1) : undefined);
  if (token !== undefined) return { token, callerToken: token, tokens: accepted, salt };

  // Otherwise make a new one. A rotation that sees the webhooks keeps only the old tokens that they use.
  const kept = rotates && digestsInUse ? accepted.filter((digest) => digestsInUse.includes(digest)) : accepted;
  // With a new salt: the token of the old one may have been ended on purpose.
  const newSalt = newToken();
  const freshToken = await derivedToken(signer, name, newSalt);
  const tokens = [...kept, tokenDigest(freshToken)];
  return { token: freshToken, callerToken: freshToken, tokens, salt: newSalt, replacedTokens };
}

/** Returns the digests of the tokens in use, if there are any and none of them is `known`. */
function findUnknownTokens(
  inUse: readonly string[] | undefined,
  known: readonly string[],
): readonly string[] | undefined {
  if (inUse === undefined || inUse.length === 0) return undefined;
  return inUse.some((digest) => known.includes(digest)) ? undefined : inUse;
}

/**
 * Chooses the sender's public key, and returns the private one too if it is derived here. An existing sender keeps its
 * key, even one that was derived from an earlier signing key. Only a rotation replaces such a key with one from the
 * present signing key.
 */
async function senderKeyFor(
  { signer }: Fleet,
  { name, rotates }: ClusterRequest,
  last: RestorableFields | undefined,
  saltOfToken: string,
): Promise<Pick<Secrets, 'senderKey' | 'derivedKey'>> {
  const { record } = connectionOf(name, last);
  const salt = record.factsSalt ?? record.salt ?? saltOfToken;
  const pem = await derivedFactsKey(signer, name, salt);
  const { publicKey } = await readSigningKey(pem);

  // `render` records `derivedKey.salt` as `factsSalt`. Without that, the sender's key is not known to be derived.
  const isReplaced = rotates && signer !== undefined && record.factsSalt !== undefined;
  const senderKey = (isReplaced ? undefined : senderKeyOf(name, last)) ?? publicKey;
  return { senderKey, derivedKey: senderKey === publicKey ? { salt, pem } : undefined };
}
