/**
 * The last segment of a webhook's URL: `routing-<id>[.open][.guarded][.pair-<hashes>][.<name of the entry>][.s-<suffix>]`.
 * This module is for the function as well. A function that does not know a word takes it for a part of the entry's name, where unknown words restrict nothing.
 */
import type { Pair } from './pair.ts';

export interface Caller {
  /** The id of the routing. Absent in URLs of store format 1, and in those written by hand. */
  readonly routing?: string;
  /** Whether the URL says that the API server admits the request when the call fails. */
  readonly failsOpen: boolean;
  /** Set if a webhook that fails closed follows this one, for the mutations with `failurePolicy: Fail`. */
  readonly isGuarded?: true;
  /** Set for the webhooks of `serve -f` and `npm run dev`, which name no routing, and fail open for all policies. */
  readonly isTrial?: true;
  /** Set if the API server can call another webhook of the entry for the same request. */
  readonly pair?: Pair;
  /** The name of the entry (`entryName`), or `PROBE`. */
  readonly entry: string;
  /** 32 random hexadecimal digits that change twice a day, so that a leaked URL goes out of date. */
  readonly suffix?: string | undefined;
}

/** The name of the entry that only probes reach. */
export const PROBE = 'probe';

/** The word for `isGuarded`. */
export const GUARDED = 'guarded';

/** Begins the entry in the URL of a guard. By itself, such a name selects the policies with `failurePolicy: Fail`. */
const GUARD = 'guard.fail';

/** Returns the name by which the guard of an entry calls. */
export function guardOfEntry(name: string): string {
  return name === '' ? GUARD : `${GUARD}.${name}`;
}

/** Reverses `guardOfEntry`. `undefined` for the name of any other webhook. */
export function entryOfGuard(name = ''): string | undefined {
  return `${name}.`.startsWith(`${GUARD}.`) ? name.slice(GUARD.length + 1) : undefined;
}

/** The word for `isTrial`. It is none that somebody would give to an entry by hand. */
const TRIAL = 'postern-dev';

/** k8s: each segment of a Service's path must be a DNS subdomain. */
const LONGEST_SEGMENT = 253;

/** Writes the segment. With `isForService`, it leaves out a suffix that has no room. A URL has no such limit. */
export function callerText(caller: Caller, { isForService = false } = {}): string {
  const { routing, failsOpen, isGuarded, isTrial, pair, entry, suffix } = caller;
  if (routing === undefined) return [isTrial ? TRIAL : '', entry].filter((word) => word !== '').join('.');
  const text = (paired: string): string =>
    [`routing-${routing}`, failsOpen ? 'open' : '', isGuarded ? GUARDED : '', paired, entry]
      .filter((word) => word !== '')
      .join('.');
  const paired = pair ? ['pair', pair.fingerprint, ...pair.open].join('-') : '';
  // Both webhooks must say the pair, or neither: the length is that of the longer one.
  const length = `routing-${routing}.open.${paired}.${entry}`.length;
  const plain = text(length <= LONGEST_SEGMENT ? paired : '');

  // An older function recognizes a probe only by the exact name of its entry.
  const full = suffix && entry !== PROBE ? `${plain}.s-${suffix}` : plain;
  return isForService && full.length > LONGEST_SEGMENT ? plain : full;
}

export function parseCaller(text = ''): Caller {
  const [, plain, suffix] = /^(routing-.+)\.s-([0-9a-f]{32})$/.exec(text) ?? [];
  return plain === undefined ? parseWithoutSuffix(text) : { ...parseWithoutSuffix(plain), suffix };
}

/** Removes the suffix from each URL in a text. */
export function withoutSuffixes(text: string): string {
  return text.replace(/\.s-[0-9a-f]{32}\b/g, '');
}

function parseWithoutSuffix(text: string): Caller {
  const [, routing, open, guarded, hashes, entry = ''] =
    /^routing-([0-9a-f]+)(\.open)?(\.guarded)?(?:\.pair-([0-9a-f-]+))?(?:\.(.+))?$/.exec(text) ?? [];
  if (routing === undefined) return parseWithoutRouting(text);
  const [fingerprint, ...others] = hashes?.split('-') ?? [];
  return {
    routing,
    failsOpen: open !== undefined,
    ...(guarded !== undefined && { isGuarded: true }),
    ...(fingerprint && { pair: { fingerprint, open: others } }),
    entry,
  };
}

function parseWithoutRouting(text: string): Caller {
  const [first, ...others] = text.split('.');
  if (first === TRIAL) return { failsOpen: true, isTrial: true, entry: others.join('.') };
  return { failsOpen: [first, ...others].includes('ignore'), entry: text };
}
