/**
 * Translates the `location` and `pathTests` of a mutator to patch steps (Gatekeeper pkg/mutation/mutators/core).
 *
 * Gatekeeper walks along the location, and creates what is missing. For `spec.a.b`, the steps change `b` if it is
 * there, add `b` if only `a` is, and add `a: {b: …}` otherwise. mutator.ts says what happens at the end of the path.
 */

import type { Input } from '../input.ts';
import { listOf, mapOf, TRUE } from '../ir/expr.ts';
import { buildComparison, concat, not } from '../ir/logic.ts';
import {
  childOf,
  guardSteps,
  inSomeTurn,
  itemTarget,
  iterationOver,
  type PatchStep,
  type PatchTarget,
  patchStep,
  repeatSteps,
} from '../ir/patch.ts';
import type { IrExpr } from '../ir/types.ts';
import { alwaysPresent, optionalFieldOf, satisfies } from '../ir/value.ts';

/** `.field`, or `[field: key]` for the items of a list; `key` is null for `*`. */
export interface LocationSegment {
  readonly field: string;
  readonly key?: string | number | null;
}

const WORD = String.raw`"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[\w-]+`;
const SEGMENT = new RegExp(String.raw`(?:^|\.)\s*(${WORD})\s*|\[\s*(${WORD})\s*:\s*(${WORD}|\*)\s*\]`, 'gy');

/**
 * Parses a location. `spec.containers[name: *].image` has four segments, of which the third is `[name: *]`. Throws
 * `Unsupported`.
 *
 * `waitsForLabel` in mutator.ts compares locations as text, so a new spelling must be handled there too.
 */
export function parseLocation(input: Input): readonly LocationSegment[] {
  const found = [...input.string().matchAll(SEGMENT)];
  if (found.length === 0 || found.map(([text]) => text).join('') !== input.string())
    input.refuse('expected a path such as `spec.containers[name: *].image`');

  const word = (text: string): string => (/^["']/.test(text) ? text.slice(1, -1).replace(/\\(.)/g, '$1') : text);
  return found.map(([, field, keyField = '', key = '']) =>
    field
      ? { field: word(field) }
      : { field: word(keyField), key: key === '*' ? null : /^\d+$/.test(key) ? Number(key) : word(key) },
  );
}

export interface LocationWalk {
  readonly segments: readonly LocationSegment[];
  /** Whether a segment must exist (true) or must not (false), by its index. */
  readonly tests: ReadonlyMap<number, boolean>;
  /** Builds the steps for the end of the path, where that is there. */
  readonly update: (target: PatchTarget) => readonly PatchStep[];
  /** The value for the end of the path, where that is missing. Without it, nothing is created. */
  readonly fresh: IrExpr | undefined;
}

/** Reads `pathTests`. Each must be a prefix of the location, and must not contradict another. */
export function pathTestsOf(list: Input, segments: readonly LocationSegment[]): LocationWalk['tests'] {
  const tests = list.items().map((item) => {
    const { subPath, condition } = item.fields(['subPath', 'condition']);
    const prefix = parseLocation(subPath);
    if (JSON.stringify(prefix) !== JSON.stringify(segments.slice(0, prefix.length)))
      subPath.refuse('expected a prefix of `location`');
    return [prefix.length - 1, condition.choice(['MustExist', 'MustNotExist']) === 'MustExist'] as const;
  });

  const byDepth = new Map(tests);
  if (tests.some(([depth, mustExist]) => byDepth.get(depth) !== mustExist))
    list.refuse('Gatekeeper refuses it, so it has no effect there: a path has both MustExist and MustNotExist');
  return byDepth;
}

/**
 * Builds the steps for the segments from `depth` on. `parent` is the place that those before it lead to, and must be
 * present.
 */
export function walkSteps(walk: LocationWalk, parent: PatchTarget, depth = 0): readonly PatchStep[] {
  const segment = walk.segments[depth];
  if (!segment) return walk.update(parent);
  const inside = (target: PatchTarget): readonly PatchStep[] =>
    walk.tests.get(depth) === false ? [] : walkSteps(walk, { ...target, present: TRUE }, depth + 1);
  const value = valueToCreate(walk, depth);
  const { field, key } = segment;

  if (key === undefined) {
    const child = childOf(parent, field);
    return [
      ...guardSteps(child.present, inside(child)),
      ...(value ? [patchStep('add', child.pointer, value, not(child.present))] : []),
    ];
  }

  // A list: go into each item that has the key, and append one if none has.
  const iteration = iterationOver(parent.expr);
  const item = itemTarget(parent, iteration.index, alwaysPresent(iteration.item));
  const hasKey =
    key === null ? TRUE : satisfies(optionalFieldOf(item, field), (itemKey) => buildComparison(itemKey, '==', key));
  const appended = value
    ? [patchStep('add', concat(parent.pointer, '/-'), value, not(inSomeTurn(iteration, hasKey)))]
    : [];
  return [repeatSteps(iteration, hasKey, inside(item)), ...appended];
}

/**
 * Builds the value for a missing segment, with all that is below it. Returns `undefined` if nothing may be created:
 * this segment or a later one has the key `*` or must exist, or the mutator has no `fresh` value.
 */
function valueToCreate(walk: LocationWalk, depth: number): IrExpr | undefined {
  const [segment, next] = walk.segments.slice(depth);
  if (!segment || segment.key === null || walk.tests.get(depth)) return undefined;
  if (!next) return walk.fresh;

  const inner = valueToCreate(walk, depth + 1);
  if (!inner) return undefined;
  if (next.key !== undefined) return listOf([inner]);

  // A new item of a list also gets the key that selects it.
  const keyEntry = segment.key === undefined ? [] : [[segment.field, segment.key] as const];
  return mapOf([...keyEntry, [next.field, inner]]);
}
