/**
 * Checks secret tokens: the one in a cluster's webhook URLs (`steps/authenticate.ts`), and the bearer tokens for
 * probes and for `/status`. The function is given only their SHA-256 digests.
 *
 * Comparisons must not return early, or the time of a response would tell how much of a guess was right.
 */
import { digestOf, toBytes } from '#runtime/bundle';

/** Whether the digest of a token is in the list. The time does not depend on where tokens or digests differ. */
export type TokenCheck = (token: string, digests: readonly string[]) => Promise<boolean>;

/** A digest that no token has. Checking against it makes an unknown cluster take as long as a wrong token. */
export const NO_TOKENS = [`sha256-${'0'.repeat(64)}`];

/** The most tokens that one check remembers: enough for 2,500 clusters with two each. The oldest is forgotten first. */
const MAX_REMEMBERED = 5_000;

/**
 * Makes a check that remembers the token behind a digest once it was accepted: to hash it again would take as long as
 * the rest of a small request.
 */
export function createTokenCheck(): TokenCheck {
  /** Tokens by digest. Only the digests that a call passes are looked up, so a revoked token stops working. */
  const remembered = new Map<string, string>();

  return async (token, digests) => {
    const knownTokens = digests.map((digest) => remembered.get(digest) ?? '');
    if (includesInConstantTime(token, knownTokens)) return true;

    const digest = await digestOf(toBytes(token));
    if (!includesInConstantTime(digest, digests)) return false;

    const [oldest] = remembered.size < MAX_REMEMBERED ? [] : remembered.keys();
    if (oldest !== undefined) remembered.delete(oldest);
    remembered.set(digest, token);
    return true;
  };
}

/** Whether the list has the text. It compares every item, so its time does not tell which. `''` is never found. */
function includesInConstantTime(text: string, list: readonly string[]): boolean {
  let found = false;
  for (const candidate of list) found = equalText(text, candidate) || found;
  return found && text !== '';
}

/** Compares two texts in a time that depends only on their length. */
export function equalText(left: string, right: string): boolean {
  let difference = left.length ^ right.length;
  for (let index = 0; index < left.length; index++) difference |= left.charCodeAt(index) ^ right.charCodeAt(index);
  return difference === 0;
}
