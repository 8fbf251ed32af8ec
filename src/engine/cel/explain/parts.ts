/**
 * The value and cost of each part of an expression. Each part is a program of its own, so that the programs which decide requests need no
 * tracing. Parts that an evaluation does not need are not evaluated here either.
 */
import { AST_VERSION } from '../plan/code.ts';
import type { ProgramOptions } from '../plan/planner.ts';
import { planProgram } from '../plan/program.ts';
import { mapEntries } from '../values/maps.ts';
import { isMap, Optional, type Result, type Value } from '../values/values.ts';
import type { Outline, OutlineBody } from './outline.ts';

export interface Part {
  readonly outline: Outline;
  /** Absent when the evaluation did not need the part. */
  readonly result?: Result;
  /** The CEL cost, including that of what is in it. */
  readonly cost: number;
  readonly parts: readonly Part[];
  /** The turns of a macro with variables: one for each item, up to the one that decides. */
  readonly turns: readonly LoopTurn[];
}

export interface LoopTurn {
  readonly variables: readonly (readonly [name: string, value: Value])[];
  readonly parts: readonly Part[];
}

type Values = readonly (Value | undefined)[];

/** Plans all parts. The result evaluates them for the values of `options.slots`; no part may cost more than `limit`. */
export function partEvaluator(outline: Outline, options: ProgramOptions, limit: number): (values: Values) => Part {
  const program = planProgram([AST_VERSION, outline.code], options);
  const parts = outline.parts.map((part) => partEvaluator(part, options, limit));
  const { body } = outline;
  const turns = body && turnEvaluator(body, options, limit);
  return (values) => {
    if ('error' in program) return skipped(outline);
    const { value, cost } = program.evaluate(values, limit);
    const evaluated: Part[] = [];
    for (const [index, evaluate] of parts.entries()) {
      const inner = outline.parts[index];
      if (inner) evaluated.push(isNeeded(outline.kind, evaluated) ? evaluate(values) : skipped(inner));
    }
    const items = turns ? itemsOf(evaluated[0]?.result, body?.variables.length === 2) : [];
    return { outline, result: value, cost, parts: evaluated, turns: turns?.(items, values) ?? [] };
  };
}

function skipped(outline: Outline): Part {
  return { outline, cost: 0, parts: [], turns: [] };
}

/** Whether an evaluation goes on to the next part after some others. */
function isNeeded(kind: Outline['kind'], before: readonly Part[]): boolean {
  const [first] = before;
  if (!first) return true;
  switch (kind) {
    case 'and':
      return before.every(({ result }) => result !== undefined && result !== false);
    case 'or':
      return before.every(({ result }) => result !== undefined && result !== true);
    case 'choice':
      return first.result === (before.length === 1);
    case 'fallback':
      return first.result instanceof Optional && first.result.value === undefined;
    default:
      return true;
  }
}

function turnEvaluator(
  { macro, variables, parts, hasCondition }: OutlineBody,
  options: ProgramOptions,
  limit: number,
): (items: readonly (readonly Value[])[], values: Values) => readonly LoopTurn[] {
  // A variable hides an outer one with the same name.
  const outer = options.slots.map((name) => (variables.includes(name) ? '' : name));
  const inner = parts.map((part) => partEvaluator(part, { ...options, slots: [...outer, ...variables] }, limit));
  return (items, values) => {
    const turns: LoopTurn[] = [];
    for (const item of items) {
      const evaluated: Part[] = [];
      for (const [index, evaluate] of inner.entries()) {
        const part = parts[index];
        const isDue = index === 0 || !hasCondition || evaluated[0]?.result === true;
        if (part) evaluated.push(isDue ? evaluate([...values, ...item]) : skipped(part));
      }
      turns.push({ variables: variables.map((name, index) => [name, item[index] ?? null]), parts: evaluated });
      const result = evaluated[0]?.result;
      if ((macro === 'all' && result === false) || (macro === 'exists' && result === true)) break;
    }
    return turns;
  };
}

/** The values of the variables in each turn. */
function itemsOf(range: Result | undefined, isDouble: boolean): readonly (readonly Value[])[] {
  if (range instanceof Optional) return range.value === undefined ? [] : [[range.value]];
  if (Array.isArray(range)) return range.map((item: Value, index) => (isDouble ? [index, item] : [item]));
  if (range === undefined || !isMap(range as Value)) return [];
  return mapEntries(range as Parameters<typeof mapEntries>[0]).map(([key, value]) => (isDouble ? [key, value] : [key]));
}
