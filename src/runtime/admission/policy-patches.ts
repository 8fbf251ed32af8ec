/** Which policy changed what in an object. It has no values, because a mutation can copy those of a Secret. */
import { type DiffOperation, diff } from '#engine/jsonpatch';
import type { Outcome } from '#engine/policy';
import { OutOfWork, Work } from '#engine/values';

export interface PolicyPatch {
  readonly policy: string;
  /** JSON Pointers into the object as this policy left it. Empty if the object is too large to compare. */
  readonly paths: readonly string[];
  /** The number of further paths. */
  readonly morePaths?: number;
}

/** The key of the audit annotation that lists them, as JSON. The API server puts the webhook's name before it. */
export const PATCHES_ANNOTATION = 'patches';

const MAX_PATHS = 20;
/** In characters. A path has the keys of maps, which users choose. */
const MAX_PATH_LENGTH = 200;
/** For all comparisons of a review, about 50 ms. They have their own budget, because they must not change a verdict. */
const MAX_STEPS = 5_000_000;

/** Each policy that changed the object, in the order of their first changes. Empty without a patch. */
export function policyPatches({ patch, changes = [] }: Pick<Outcome, 'patch' | 'changes'>): readonly PolicyPatch[] {
  const [first] = changes;
  if (!first || patch.length === 0) return [];

  // The usual case needs no comparison.
  if (changes.every(({ policy }) => policy === first.policy)) return [shortened(first.policy, patch)];

  const work = new Work(MAX_STEPS);
  const byPolicy = new Map<string, readonly DiffOperation[]>();
  for (const { policy, before, after } of changes) {
    const operations = unlessOutOfWork(() => diff(before, after, work));
    if (operations?.length !== 0) byPolicy.set(policy, [...(byPolicy.get(policy) ?? []), ...(operations ?? [])]);
  }
  return [...byPolicy].map(([policy, operations]) => shortened(policy, operations));
}

function unlessOutOfWork<T>(compute: () => T): T | undefined {
  try {
    return compute();
  } catch (error) {
    if (error instanceof OutOfWork) return undefined;
    throw error;
  }
}

function shortened(policy: string, operations: readonly DiffOperation[]): PolicyPatch {
  const all = [...new Set(operations.map(({ path }) => path))];
  const paths = all
    .slice(0, MAX_PATHS)
    .map((path) => (path.length > MAX_PATH_LENGTH ? `${path.slice(0, MAX_PATH_LENGTH)}…` : path));
  return all.length > MAX_PATHS ? { policy, paths, morePaths: all.length - MAX_PATHS } : { policy, paths };
}
