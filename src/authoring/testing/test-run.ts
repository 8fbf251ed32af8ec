/** Runs a test and describes how the result differs from the expectation. */

import { admitAndCheckPatch } from '#authoring/check';
import { type Admission, assumedCluster, combinePhases, type FindLostPatches } from '#authoring/simulate';
import { InputError } from '#engine/diagnostics';
import type { Outcome, Undecided } from '#engine/policy';
import { isObject, type Json, type JsonObject, own, stringifyJson } from '#engine/values';
import type { Engine } from '#runtime/admission';
import { listViolationMessages } from './observed.ts';
import type { Expectation } from './schema.ts';
import type { TestCase } from './test-file.ts';

/** What happens to the request of a test. */
export function admissionOf(engine: Engine, { request, cluster, prepare }: TestCase): Promise<Admission | Undecided> {
  return admitAndCheckPatch(engine, request, assumedCluster(cluster), prepare ? { prepare } : {});
}

/** Returns a string that is the same for two tests if their requests have the same verdict, patch and decisions. */
export async function summarizeResult(engine: Engine, test: TestCase): Promise<string> {
  const result = await admissionOf(engine, test);
  if (result.kind === 'undecided') return result.kind;

  const { verdict, patch, decisions } = combinePhases(result);
  return stringifyJson([verdict.allowed, patch, decisions.map(({ policy, action }) => `${policy} ${action}`)]);
}

/** The differences; none when the test passes. `watch` gets the outcome, if the request is decided. */
export async function runTest(
  engine: Engine,
  test: TestCase,
  findLostPatches?: FindLostPatches,
  watch?: (outcome: Outcome) => void,
): Promise<readonly string[]> {
  const { request, expect } = test;
  const result = await admissionOf(engine, test);
  if (result.kind === 'undecided') {
    if (expect.error === undefined) return [`could not decide: ${result.message}`];
    return contains(result.message, expect.error) ? [] : [`error: expected ${expect.error}, got ${result.message}`];
  }
  watch?.(combinePhases(result));
  if (expect.error !== undefined)
    return [`expected an error, but the request was ${result.allowed ? 'allowed' : 'denied'}`];
  const lost = result.mutated?.patch.length ? await findLostPatches?.(request, assumedCluster(test.cluster)) : [];
  const differences = [
    ...(lost ?? []).map(({ message }) => message),
    ...compareVerdict(combinePhases(result), expect),
    ...compareObject(result, request.object ?? undefined, expect),
    ...(expect.idempotent === false ? [] : await secondChange(engine, test, result)),
  ];
  return differences.length > 0 ? [...differences, ...unmentionedErrors(combinePhases(result), differences)] : [];
}

/** An error is the likely cause of a failed test. One that its policy ignores shows nowhere else. */
function unmentionedErrors({ decisions }: Outcome, differences: readonly string[]): readonly string[] {
  const texts = decisions
    .filter(({ action }) => action === 'Error')
    .map(({ policy, message, detail = message, ignored }) => ({ policy, detail, ignored }))
    .filter(({ detail }) => !differences.some((text) => text.includes(detail) || text.includes(JSON.stringify(detail))))
    .map(({ policy, detail, ignored }) => `${policy} has an error${ignored ? ', which is ignored' : ''}: ${detail}`);
  return [...new Set(texts)];
}

/** The API server can run mutating policies again, so a second run must not change the object any more. */
async function secondChange(
  engine: Engine,
  { request, cluster }: TestCase,
  { mutated }: Admission,
): Promise<readonly string[]> {
  if (!mutated?.object || mutated.patch.length === 0) return [];
  const again = await admitAndCheckPatch(engine, { ...request, object: mutated.object }, assumedCluster(cluster), {
    phases: ['mutate'],
  });
  if (again.kind === 'undecided' || again.outcome.patch.length === 0) return [];
  const paths = again.outcome.patch.map(({ op, path }) => `${op} ${path}`).join(', ');
  return [`not idempotent: a second run makes another change (${paths}). If you mean that, set \`idempotent: false\``];
}

function compareVerdict(outcome: Outcome, expect: Expectation): readonly string[] {
  const { allowed, status, warnings, auditAnnotations } = outcome.verdict;
  const differences: string[] = [];
  const message = status?.message ?? '';
  if (expect.allowed !== undefined && expect.allowed !== allowed) {
    differences.push(
      allowed
        ? 'expected a denial, but the request was allowed'
        : `expected the request to be allowed, but it was denied: ${message}`,
    );
  }
  if (expect.message !== undefined && !contains(message, expect.message)) {
    differences.push(`message: expected ${expect.message}, got ${message === '' ? 'none' : message}`);
  }
  if (expect.code !== undefined && expect.code !== status?.code)
    differences.push(`code: expected ${expect.code}, got ${status?.code ?? 'none'}`);
  if (expect.reason !== undefined && expect.reason !== (status?.reason ?? '')) {
    differences.push(`reason: expected ${expect.reason}, got ${status?.reason ?? 'none'}`);
  }
  for (const [field, found] of [
    ['warnings', warnings],
    ['violations', listViolationMessages(outcome)],
  ] as const) {
    const expected = expect[field];
    if (
      expected &&
      !(expected.length === found.length && found.every((text, index) => contains(text, expected[index] ?? '')))
    )
      differences.push(`${field}: expected ${JSON.stringify(expected)}, got ${JSON.stringify(found)}`);
  }
  for (const [key, value] of Object.entries(expect.auditAnnotations ?? {})) {
    const found = Object.hasOwn(auditAnnotations, key) ? auditAnnotations[key] : undefined;
    if (found !== value)
      differences.push(
        `audit annotation ${key}: expected ${JSON.stringify(value)}, got ${JSON.stringify(found) ?? 'none'}`,
      );
  }
  return differences;
}

function compareObject(
  { allowed, object, outcome, mutated }: Admission,
  original: JsonObject | undefined,
  expect: Expectation,
): readonly string[] {
  if (!allowed) {
    // With `allowed: true`, the verdict's difference has the denial already.
    const needsObject = expect.patched || expect.object || (expect.unchanged && original);
    const denial = `expected an object, but the request was denied: ${outcome.verdict.status?.message}`;
    return needsObject && expect.allowed !== true ? [denial] : [];
  }

  const differences: string[] = [];
  if (expect.patched) differences.push(...missing(expect.patched, object, ''));
  if (expect.object && !same(expect.object, object))
    differences.push(`object: expected ${show(expect.object)}, got ${show(object)}`);
  const patch = (mutated ?? outcome).patch;
  if (expect.unchanged && (patch.length > 0 || !same(original ?? null, object))) {
    differences.push(
      `expected no change, but the object changed: ${patch.map(({ op, path }) => `${op} ${path}`).join(', ')}`,
    );
  }
  return differences;
}

/** The members of `expected` that `actual` lacks or has otherwise. */
function missing(expected: Json, actual: Json | undefined, path: string): readonly string[] {
  if (isObject(expected) && isObject(actual)) {
    return Object.keys(expected).flatMap((key) =>
      missing(own(expected, key) ?? null, own(actual, key), `${path}.${key}`),
    );
  }
  if (Array.isArray(expected) && Array.isArray(actual) && expected.length === actual.length) {
    return expected.flatMap((item: Json, index) => missing(item, actual[index] as Json, `${path}[${index}]`));
  }
  return same(expected, actual) ? [] : [`object at ${path || '.'}: expected ${show(expected)}, got ${show(actual)}`];
}

function same(left: Json, right: Json | undefined): boolean {
  if (isObject(left) && isObject(right)) {
    const keys = Object.keys(left);
    return (
      keys.length === Object.keys(right).length && keys.every((key) => same(own(left, key) ?? null, own(right, key)))
    );
  }
  if (Array.isArray(left) && Array.isArray(right)) {
    return left.length === right.length && left.every((item: Json, index) => same(item, right[index] as Json));
  }
  return right !== undefined && stringifyJson(left) === stringifyJson(right);
}

function show(value: Json | undefined): string {
  return value === undefined ? 'nothing' : stringifyJson(value);
}

/** Whether a text contains a part, or matches a `/regular expression/`. */
function contains(text: string, part: string): boolean {
  const [, pattern] = /^\/(.+)\/$/s.exec(part) ?? [];
  return pattern === undefined ? text.includes(part) : regExp(pattern).test(text);
}

/** Compiles a pattern. Throws `InputError`. */
export function regExp(pattern: string): RegExp {
  try {
    return new RegExp(pattern, 'u');
  } catch (error) {
    throw new InputError(error instanceof Error ? error.message : String(error), { cause: error });
  }
}
