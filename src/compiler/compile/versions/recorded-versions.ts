/** What real API servers lack, as `npm run data -- --servers` recorded it. */
import recorded from './recorded-versions.json' with { type: 'json' };

/** A key, and the minor versions whose servers lack it. */
type Lacks = ReadonlyMap<string, readonly number[]>;

const LANGUAGE: Lacks = new Map([
  ...Object.entries(recorded.language),
  // No server of 1.37 is recorded. k8s.io/apiserver v0.37.3, pkg/cel/environment/base.go, introduces this function in 1.37.
  ['_.includes(_)', [37]],
  // Likewise in v0.38.0.
  ['_.isMask()', [38]],
]);

const FIELDS: Lacks = new Map(Object.entries(recorded.fields));

/** The minor versions of which a real server was recorded. One that emulates another version still declares its own fields. */
const SERVERS = Object.entries(recorded.servers).flatMap(([minor, release]) =>
  release.startsWith(`v1.${minor}.`) ? [Number(minor)] : [],
);

/** The oldest recorded server that takes CEL in admission. 1.28 has match conditions too, but nothing is recorded of it. */
export const OLDEST_WITH_CEL = 29;

/**
 * The first minor version that accepts a feature of `language-features.ts` in a new object. k8s: that is one release after a library
 * appears, so that a cluster can be rolled back.
 */
export function acceptedSince(feature: string): number {
  return Math.max(OLDEST_WITH_CEL, ...(LANGUAGE.get(feature) ?? []).map((minor) => minor + 1));
}

/**
 * Whether a version drops `<Go type>.<field>`, with its default feature gates. A version without a record is judged by its neighbours:
 * `maybe` when only the older one drops the field.
 */
export function dropsField(minor: number, field: string): 'yes' | 'maybe' | 'no' {
  const lacking = FIELDS.get(field) ?? [];
  if (lacking.includes(SERVERS.find((one) => one >= minor) ?? minor)) return 'yes';
  return lacking.includes(SERVERS.findLast((one) => one <= minor) ?? minor) ? 'maybe' : 'no';
}
