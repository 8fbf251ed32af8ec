/**
 * What a team has added to a workflow: variables, steps, jobs and other keys. A merge by line sees a conflict where the
 * template changes the lines beside such an addition. So the additions are taken out before the merge, and put back
 * after it.
 */
import { diffArrays } from 'diff';
import { type Document, isMap, isSeq, type Pair, YAMLMap, type YAMLSeq } from 'yaml';
import { labelOf } from './changed-settings.ts';

/** Puts one addition into the merged workflow. `false` if it has no place there. Remarks for the user go into `notes`. */
export type PutBack = (merged: Document, notes: string[]) => boolean;

/** Finds a map of the old template in the merged workflow. */
type Locate = (merged: Document) => unknown;

/** Changes `yours`, so that it lacks what `oldTemplate` does not have. */
export function takeOutAdditions(yours: Document, oldTemplate: Document): readonly PutBack[] {
  return takeOutOfMap(yours.contents, oldTemplate.contents, (merged) => merged.contents);
}

function takeOutOfMap(yours: unknown, old: unknown, locate: Locate, locateEnv?: Locate): readonly PutBack[] {
  if (!isMap(yours) || !isMap(old)) return [];

  return [...yours.items].flatMap((pair) => {
    const key = String(pair.key);
    const locateInner: Locate = key === 'env' && locateEnv ? locateEnv : (merged) => valueIn(locate(merged), key);

    if (key === 'steps' && isSeq(pair.value) && isSeq(old.get(key)))
      return takeOutOfSteps(pair.value, old.get(key) as YAMLSeq, locateInner);
    if (old.has(key)) return takeOutOfMap(pair.value, old.get(key), locateInner);

    yours.delete(key);
    // The step can have variables of its own in the new template.
    if (key === 'env' && locateEnv && isMap(pair.value)) return pair.value.items.map((one) => putPair(one, locateEnv));
    return putPair(pair, locate);
  });
}

/** The new template can have the same key. With another value, a person must choose. */
function putPair(pair: Pair, locate: Locate): PutBack {
  return (merged) => {
    const map = locate(merged);
    if (!isMap(map)) return false;

    const key = String(pair.key);
    if (map.has(key)) return JSON.stringify(map.get(key, true)) === JSON.stringify(pair.value);

    map.items.push(pair);
    return true;
  };
}

function takeOutOfSteps(yours: YAMLSeq, old: YAMLSeq, locate: Locate): readonly PutBack[] {
  const putBacks: PutBack[] = [];
  const added = new Set<unknown>();
  const hunks = diffArrays(old.items, yours.items, { comparator: (a, b) => nameOf(a) === nameOf(b) });

  let oldIndex = 0;
  for (const [position, hunk] of hunks.entries()) {
    // Steps in place of others are an edit, which the merge by line judges.
    if (hunk.added && !hunks[position - 1]?.removed) {
      for (const step of hunk.value) added.add(step);
      putBacks.push(putSteps(hunk.value, old.items, oldIndex, locate));
    }

    if (!hunk.added && !hunk.removed)
      for (const [offset, step] of hunk.value.entries())
        putBacks.push(...takeOutOfStep(step, old.items, oldIndex + offset, locate));

    if (!hunk.added) oldIndex += hunk.count;
  }

  yours.items = yours.items.filter((step) => !added.has(step));
  return putBacks;
}

function takeOutOfStep(step: unknown, old: readonly unknown[], index: number, locate: Locate): readonly PutBack[] {
  const locateStep: Locate = (merged) => successorsOf(old, stepsIn(locate(merged)))[index];

  // A step that is gone has left its work to job.sh, which therefore needs its variables.
  const locateEnv: Locate = (merged) => {
    const successor = locateStep(merged) ?? stepsIn(locate(merged)).find(runsJobScript);
    if (isMap(successor) && !successor.has('env')) successor.set('env', new YAMLMap());
    return valueIn(successor, 'env');
  };
  return takeOutOfMap(step, old[index], locateStep, locateEnv);
}

/** `index` is that of the old step before which the team has added `steps`. */
function putSteps(steps: readonly unknown[], old: readonly unknown[], index: number, locate: Locate): PutBack {
  const usedIds = Array.from(JSON.stringify(steps).matchAll(/\bsteps\.([\w-]+)\./g), ([, id]) => id);

  return (merged, notes) => {
    const list = locate(merged);
    if (!isSeq(list)) return false;
    const successors = successorsOf(old, list.items);

    // A condition on the outcome of a step that is gone would never hold, and nobody would notice.
    const isGone = (step: unknown): boolean => !list.items.some((one) => valueIn(one, 'id') === valueIn(step, 'id'));
    if (old.some((step) => usedIds.includes(String(valueIn(step, 'id'))) && isGone(step))) return false;

    // They go before the next step that remains, so that they stay behind the guards and logins of a new template.
    const next = successors.slice(index).find((step) => step !== undefined);
    list.items.splice(next === undefined ? list.items.length : list.items.indexOf(next), 0, ...steps);

    const [side, others] = next === undefined ? ['after', old.slice(index)] : ['before', old.slice(0, index)];
    const passed = others.filter((step) => successors[old.indexOf(step)] === undefined);
    if (passed.length > 0)
      notes.push(`your ${namesOf(steps)} now runs ${side} what job.sh does for ${namesOf(passed)}`);
    return true;
  };
}

/**
 * For each old step, the step that it has become, or `undefined`. The one that ran postern, or else the last one, has
 * become the call of job.sh.
 */
function successorsOf(old: readonly unknown[], now: readonly unknown[]): readonly unknown[] {
  const sameNamed = old.map((step) => now.find((one) => nameOf(one) === nameOf(step)));
  const jobScript = now.find(runsJobScript);
  if (jobScript === undefined || sameNamed.includes(jobScript)) return sameNamed;

  const gone = old.filter((_, index) => sameNamed[index] === undefined);
  const main = gone.find((step) => commandOf(step).includes('postern.mjs')) ?? gone.at(-1);
  return sameNamed.map((successor, index) => (old[index] === main ? jobScript : successor));
}

function valueIn(map: unknown, key: string): unknown {
  return isMap(map) ? map.get(key) : undefined;
}

function stepsIn(list: unknown): readonly unknown[] {
  return isSeq(list) ? list.items : [];
}

function commandOf(step: unknown): string {
  return String(valueIn(step, 'run'));
}

function runsJobScript(step: unknown): boolean {
  return commandOf(step).includes('postern/ci/job.sh');
}

function nameOf(step: unknown): string | undefined {
  return isMap(step) ? labelOf(step.toJSON()) : undefined;
}

function namesOf(steps: readonly unknown[]): string {
  return steps.map((step) => `\`${nameOf(step)}\``).join(', ');
}
