/**
 * Runs merge vectors. There are three forms: examples (a kind, an object, an expression and the applied patch), random objects
 * of built-in kinds, and random schemas in the form of structured-merge-diff.
 *
 * An example runs twice: its expression in the whole engine, and its `apply` in the merge alone. The second run is left out when
 * `apply` cannot show why the expression fails, because values that are not JSON are refused before the merge.
 *
 * Errors are compared up to `, got`, because the rest can contain addresses, and in any order.
 */

import { applyConfiguration, EMPTY_LITERAL, link, type MergeSchema } from '#engine/merge';
import { merge } from '#engine/merge/merge-values.ts';
import { lookup } from '#engine/merge/schema.ts';
import { builtinSchema } from '#engine/merge/schemas.ts';
import { findSchemaFaults } from '#engine/merge/validate.ts';
import { type JsonObject, type PlainObject, unbounded } from '#engine/values';
import { canonicalText, withoutEmpty } from './comparable-json.ts';
import { mutateByExpression } from './merge-engine.ts';
import { type SmdType, storedFromSmd } from './smd-schema.ts';

interface Case {
  readonly id: string;
  readonly run: () => Difference[];
}

type Outcome = { readonly result: unknown } | { readonly error: string };

interface Difference {
  readonly field: string;
  readonly expected: unknown;
  readonly actual: unknown;
}

interface Row {
  readonly id: string;
  readonly kind: string;
  readonly live: JsonObject;
  readonly expression?: string;
  readonly apply?: PlainObject;
  readonly result?: unknown;
  readonly typedResult?: unknown;
  readonly error?: string;
}

interface RandomFile {
  readonly schemas: readonly (readonly SmdType[])[];
  readonly cases: readonly RandomRow[];
}

interface RandomRow {
  readonly id: string;
  readonly t: number;
  readonly type: string;
  readonly lhs: unknown;
  readonly rhs: unknown;
  readonly result?: unknown;
  readonly error?: string;
}

/** Reads a file of vectors in any of the three forms. */
export function loadCases(text: string): Case[] {
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  const first: unknown = JSON.parse(lines.length === 1 ? text : (lines[0] ?? 'null'));
  if (isRandomFile(first)) return randomCases(first);
  const schema = link(builtinSchema());
  return lines.map((line) => exampleCase(JSON.parse(line) as Row, schema));
}

function isRandomFile(value: unknown): value is RandomFile {
  return typeof value === 'object' && value !== null && 'schemas' in value && 'cases' in value;
}

/** The differences from the API server; none when the vector passes. */
export function runCase(one: Case): Difference[] {
  return one.run();
}

function compare(field: string, expected: Outcome, actual: Outcome): Difference[] {
  const wanted = comparable(expected);
  const found = comparable(actual);
  return canonicalText(wanted) === canonicalText(found) ? [] : [{ field, expected: wanted, actual: found }];
}

function comparable(outcome: Outcome): unknown {
  return 'error' in outcome ? { error: errorSet(outcome.error) } : outcome.result;
}

function exampleCase(row: Row, schema: MergeSchema): Case {
  const slash = row.kind.lastIndexOf('/');
  const kind = { apiVersion: row.kind.slice(0, slash), kind: row.kind.slice(slash + 1) };
  const { expression, error } = row;
  const expected: Outcome = error === undefined ? { result: row.result } : { error };
  return { id: row.id, run: () => [...byMerge(), ...byEngine()] };

  function byMerge(): Difference[] {
    if (row.apply === undefined || (expression !== undefined && canBeHidden(error))) return [];
    const apply = expression === undefined ? row.apply : literals(row.apply);
    const outcome = applyConfiguration(schema, kind, row.live, apply);
    if ('object' in outcome) return compare('merge', expected, { result: outcome.object });
    const prefix = expression === undefined ? '' : 'error applying patch: ';
    return compare('merge', expected, { error: `${prefix}${outcome.error}` });
  }

  function byEngine(): Difference[] {
    if (expression === undefined) return [];
    const outcome = mutateByExpression(kind.apiVersion, kind.kind, row.live, expression);
    if ('error' in expected) return compare('engine', expected, outcome);
    const typed = { result: withoutEmpty(row.typedResult ?? row.result) };
    return compare('engine', typed, 'error' in outcome ? outcome : { result: withoutEmpty(outcome.result) });
  }
}

/** Whether the reason of an error can be a value or a type that `apply` does not show. */
function canBeHidden(error: string | undefined): boolean {
  return error !== undefined && /^(error applying patch: failed to convert patch object|type mismatch)/.test(error);
}

/** The patch with `EMPTY_LITERAL` for its empty lists, like a patch from an expression. */
function literals(map: PlainObject): PlainObject {
  return Object.fromEntries(Object.entries(map).map(([key, item]) => [key, literal(item)]));
}

function literal(value: unknown): unknown {
  if (Array.isArray(value)) return value.length === 0 ? EMPTY_LITERAL : value.map(literal);
  return typeof value === 'object' && value !== null ? literals({ ...value }) : value;
}

function randomCases(file: RandomFile): Case[] {
  const schemas = file.schemas.map((types) => link(storedFromSmd(types)));
  return file.cases.map((row) => {
    const expected: Outcome = row.error === undefined ? { result: row.result } : { error: row.error };
    return { id: row.id, run: () => compare('merge', expected, runRandom(schemas[row.t], row)) };
  });
}

function runRandom(schema: MergeSchema | undefined, row: RandomRow): Outcome {
  const found = schema === undefined ? undefined : lookup(schema, 'smd', row.type);
  if (found?.kind !== 'found') return { error: `no type ${row.type}` };
  const work = unbounded();
  const faults =
    findSchemaFaults(found.node, row.rhs, { duplicates: false, work }) ??
    findSchemaFaults(found.node, row.lhs, { duplicates: true, work });
  return faults === undefined ? { result: merge(found.node, row.lhs, row.rhs, work) } : { error: faults };
}

function errorSet(text: string): string[] {
  return text
    .split('\n')
    .filter((line) => !line.endsWith('errors:'))
    .map((line) => line.trim().replace(/, got .*$/s, ', got …'))
    .map((line) => line.split(', ').sort().join(', '))
    .sort();
}
