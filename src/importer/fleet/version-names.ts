/**
 * Names the versions of a document. The first gets the document's own name, and later ones `name--2` and so on.
 * Mutations run in the order of their names. Two dashes keep that order: `a--2` sorts before `a-b`, as `a` does.
 */

import { type JsonObject, stringAt } from '#engine/values';

/** The clusters of each version, by `<kind> <own name> <suffix>`. */
export type VersionNames = ReadonlyMap<string, readonly string[]>;

export interface NameGiver {
  /** Names the version of a document that these clusters have. */
  nameOf(document: JsonObject, clusters: readonly string[]): string;
  /** What it has given so far, for the next run of the import. */
  readonly given: VersionNames;
}

export function kindAndName(document: JsonObject): string {
  return `${stringAt(document, 'kind')} ${stringAt(document, 'metadata', 'name')}`;
}

/** A version keeps the name that most of its clusters had `earlier`. No version gets that of another of the `documents`. */
export function nameGiver(documents: readonly JsonObject[], earlier: VersionNames): NameGiver {
  const reserved = new Set(documents.map(kindAndName));
  const given = new Map<string, readonly string[]>();

  const nameOf: NameGiver['nameOf'] = (document, clusters) => {
    const prefix = `${kindAndName(document)} `;
    const isFree = (suffix: string): boolean =>
      !given.has(prefix + suffix) && (suffix === '' || !reserved.has(kindAndName(document) + suffix));

    const [kept] = [...earlier]
      .filter(([key]) => key.startsWith(prefix))
      .map(([key, had]) => ({
        suffix: key.slice(prefix.length),
        count: had.filter((name) => clusters.includes(name)).length,
      }))
      .filter(({ suffix, count }) => count > 0 && /^(?:--\d+)?$/.test(suffix) && isFree(suffix))
      .sort((first, second) => second.count - first.count);

    let unused = '';
    for (let number = 2; !isFree(unused) || earlier.has(prefix + unused); number++) unused = `--${number}`;

    const suffix = kept?.suffix ?? unused;
    given.set(prefix + suffix, clusters);
    return stringAt(document, 'metadata', 'name') + suffix;
  };
  return { nameOf, given };
}
