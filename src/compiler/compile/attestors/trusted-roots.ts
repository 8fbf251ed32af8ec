/** What an attestor needs of its trusted root, and whether that root is still current. */

import { type CompiledAttestor, rootOriginOf } from '#engine/policy';
import { DAY_MS, type JsonObject, objectAt, objectsAt, stringAt, stringifyJson } from '#engine/values';
// The trusted_root.json of Sigstore's public instance (sigstore/root-signing, Apache-2.0), as @sigstore/tuf 5.0.2 has it.
import PUBLIC_GOOD_ROOT from './public-good-root.json' with { type: 'json' };

export const BUILT_IN_ROOT = PUBLIC_GOOD_ROOT as unknown as JsonObject;
/** The day of that release of @sigstore/tuf. */
const BUILT_IN_FETCHED = '2026-12-02';

/** A TrustedRoot's annotation with the day on which `postern add --trusted-root` wrote it. */
export const FETCHED_ANNOTATION = 'postern/fetched';

/** The lists of a root, each with what it holds. */
export const ROOT_SECTIONS = {
  tlogs: 'transparency log',
  ctlogs: 'certificate transparency log',
  certificateAuthorities: 'certificate authority',
  timestampAuthorities: 'timestamp authority',
} as const;
type Section = keyof typeof ROOT_SECTIONS;

type Trust = Pick<CompiledAttestor, 'identities' | 'transparencyLog' | 'trustedRoot'>;

/** The lists without which no signature verifies, as `runtime/images/sigstore.ts` uses them. */
function neededSections({ identities, transparencyLog, trustedRoot }: Trust): readonly Section[] {
  if (identities.length === 0) return transparencyLog ? ['tlogs'] : [];
  if (transparencyLog) return ['certificateAuthorities', 'tlogs', 'ctlogs'];
  // The time of signing is proven by a timestamp, or else by the log.
  const has = (section: Section): boolean => objectsAt(trustedRoot, section).length > 0;
  return ['certificateAuthorities', has('tlogs') && !has('timestampAuthorities') ? 'tlogs' : 'timestampAuthorities'];
}

/** The first list that an attestor needs and its root does not have. */
export function missingSection(attestor: Trust): Section | undefined {
  return neededSections(attestor).find((section) => objectsAt(attestor.trustedRoot, section).length === 0);
}

/** So long before the last key of a list ends, that is reported. */
const NOTICE_DAYS = 30;
/** A root does not show when its owner adds a key, so its age must tell. GitHub rotates its keys about twice a year. */
const MAX_AGE_DAYS = 180;

export interface RootState {
  /** `undated`: it does not say when it was fetched, and its newest key is older than a root may be. */
  readonly state: 'current' | 'stale' | 'undated';
  readonly message: string;
}

export const RENEW_ROOT = 'renew it with `postern add --trusted-root`, see docs/guides/images.md';

/**
 * Judges how current an attestor's trusted root is. `undefined` for an attestor that uses no root. `now` is in
 * milliseconds since the epoch.
 */
export function rootStateOf(attestor: Trust, now: number): RootState | undefined {
  const sections = neededSections(attestor);
  if (sections.length === 0) return undefined;
  const root = `the trusted root \`${rootOriginOf(attestor).name}\``;
  for (const section of sections) {
    const end = latest(attestor.trustedRoot, [section], 'end');
    if (end > now + NOTICE_DAYS * DAY_MS) continue;
    return { state: 'stale', message: `${root} has no ${ROOT_SECTIONS[section]} that is valid after ${dayOf(end)}` };
  }
  const fetched = Date.parse(fetchedOf(attestor));
  const isOld = (time: number): boolean => now - time > MAX_AGE_DAYS * DAY_MS;
  if (isOld(fetched)) return { state: 'stale', message: `${root} is from ${dayOf(fetched)}, and may lack newer keys` };
  if (!Number.isNaN(fetched)) return { state: 'current', message: `${root} is from ${dayOf(fetched)}` };
  const start = latest(attestor.trustedRoot, sections, 'start');
  const message = `${root} does not say when it was fetched, and its newest key is from ${dayOf(start)}`;
  return { state: isOld(start) ? 'undated' : 'current', message };
}

function fetchedOf(attestor: Trust): string {
  const keysOf = (root: JsonObject): string =>
    stringifyJson(Object.keys(ROOT_SECTIONS).map((section) => objectsAt(root, section).map(keyOf)));
  const isBuiltIn = keysOf(attestor.trustedRoot) === keysOf(BUILT_IN_ROOT);
  return rootOriginOf(attestor).fetched || (isBuiltIn ? BUILT_IN_FETCHED : '');
}

/** The public key of a log, or the first certificate of an authority. */
function keyOf(entry: JsonObject): string {
  const holder = objectAt(entry, 'publicKey') ?? objectsAt(objectAt(entry, 'certChain'), 'certificates')[0];
  return stringAt(holder, 'rawBytes');
}

/** The latest start or end among the entries of some lists, in milliseconds since the epoch. An entry without an end lasts forever. */
function latest(root: JsonObject, sections: readonly Section[], edge: 'start' | 'end'): number {
  const times = sections
    .flatMap((section) => objectsAt(root, section))
    .map((entry) => stringAt(objectAt(entry, 'publicKey') ?? entry, 'validFor', edge))
    .map((time) => (time === '' ? Number.POSITIVE_INFINITY : Date.parse(time)));
  return Math.max(0, ...times);
}

function dayOf(time: number): string {
  return new Date(time).toISOString().slice(0, 10);
}
