/** What a team has made of the conflicts of an earlier run. To keep its own version, it only deletes `<file>.conflict`. */
import { BINDING, type CopyFiles, POLICY } from './copy-files.ts';
import type { CopyOrigin } from './origin.ts';

/** A file that has declined an earlier release is merged again from its real origin, once the shipped one changes. */
export function withoutOutdatedConflicts(origin: CopyOrigin, copy: CopyFiles, shipped: CopyFiles): CopyOrigin {
  const declined = declinedFiles(origin, copy);
  const outdated = (origin.conflicts ?? []).filter(
    ({ name, source }) => declined.includes(name) && origin.files.get(source) !== shipped.get(source),
  );
  if (outdated.length === 0) return origin;

  return {
    ...origin,
    files: new Map([...origin.files, ...outdated.map(({ source, base }) => [source, base] as const)]),
    conflicts: origin.conflicts?.filter((conflict) => !outdated.includes(conflict)),
  };
}

/** The files that decide verdicts, and have taken nothing of the release since their conflict. */
export function declinedFiles({ files, conflicts = [] }: CopyOrigin, copy: CopyFiles): readonly string[] {
  const isDeclined = ({ name, source, base, yours }: (typeof conflicts)[number]): boolean => {
    const present = copy.get(name) ?? '';
    if (name !== POLICY) return name === BINDING && present === yours;

    // The team may have gone on editing its own version.
    const [known, kept] = [new Set(linesOf(base + yours)), new Set(linesOf(present))];
    const offered = linesOf(files.get(source) ?? '').filter((line) => !known.has(line));
    return present === yours || (offered.length > 0 && !offered.some((line) => kept.has(line)));
  };
  return conflicts.filter(isDeclined).map(({ name }) => name);
}

function linesOf(text: string): readonly string[] {
  return text.split('\n').map((line) => line.trim());
}
