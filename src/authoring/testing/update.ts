/** `postern test --update`: writes what happened into the tests that fail, and into those without an expectation. */

import { applyChanges, type TextChange, writeWhole } from '#authoring/files';
import { verifyEdit, withValueAt } from '#authoring/files/edit-yaml.ts';
import type { Io } from '#authoring/output';
import { RequestError } from '#authoring/simulate';
import { readYamlValues } from '#compiler/manifest';
import { isList, isObject, type Json, type JsonObject, listAt, own } from '#engine/values';
import type { Engine } from '#runtime/admission';
import { editExpectation } from './edit-expectation.ts';
import { observed, observedMembers } from './observed.ts';
import { readTestCase, type TestCase, type TestFile } from './test-file.ts';
import { testNodes } from './test-nodes.ts';
import { admissionOf, runTest } from './test-run.ts';
import { chosenTests, type LoadedTests, loadTests, type SuiteOptions } from './test-suite.ts';

/** Returns how many tests were written. The files must be tested again: not everything can be an expectation. */
export async function updateTests(files: readonly string[], io: Io, options: SuiteOptions): Promise<number> {
  let count = 0;
  for (const path of files) {
    const loaded = await loadTests(path, io, options);
    if (!loaded) continue;
    const updates = await findUpdates(loaded, options.filter);
    if (updates.length > 0) await writeWhole(path, applyUpdates(path, loaded.text, updates));
    count += updates.length;
  }
  return count;
}

/** The new expectation of a test, and the changes of the text that write it. */
interface Update {
  readonly index: number;
  readonly expect: JsonObject;
  readonly changes: readonly TextChange[];
}

/** Throws `InputError` if another test would change too, as one does that shares an expectation by an alias. */
function applyUpdates(path: string, text: string, updates: readonly Update[]): string {
  const [file] = readYamlValues(text);
  const place = isList(file) ? [] : ['tests'];
  const tests = [...listAt(file, ...place)];
  for (const { index, expect } of updates) tests[index] = withValueAt(tests[index], ['expect'], expect);

  const edited = applyChanges(
    text,
    updates.flatMap(({ changes }) => changes),
  );
  return verifyEdit(path, edited, [withValueAt(file, place, tests)], 'its expectations');
}

async function findUpdates(
  { file, text, engine, simulation }: LoadedTests,
  filter?: RegExp,
): Promise<readonly Update[]> {
  const nodes = testNodes(text);
  const all: Update[] = [];
  for (const [index] of chosenTests(file, filter)) {
    const node = nodes[index]?.node;
    const before = own(file.tests[index] ?? {}, 'expect');
    const given = isObject(before) && Object.keys(before).length > 0 ? before : undefined;
    const test = readOrSkip(() => readTestCase(given ? file : withExpectation(file, index), index, simulation));
    if (!node || !test) continue;
    const expect = given ? await corrected(given, test, engine) : observed(await admissionOf(engine, test));
    const changes = editExpectation(text, node, given, expect);
    if (changes.length > 0) all.push({ index, expect, changes });
  }
  return all;
}

/** A test whose request cannot be made stays as it is. */
function readOrSkip(read: () => TestCase): TestCase | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof RequestError) return undefined;
    throw error;
  }
}

/** A test needs an expectation to be read. */
function withExpectation(file: TestFile, index: number): TestFile {
  const tests = file.tests.map((test, position) =>
    position === index ? { ...test, expect: { allowed: true } } : test,
  );
  return { ...file, tests };
}

/** The members that are right stay as they are written, others get their value, and those that make no sense any more go. */
async function corrected(given: JsonObject, test: TestCase, engine: Engine): Promise<JsonObject> {
  const result = await admissionOf(engine, test);
  const actual = observedMembers(result, given);
  const entries: [string, Json][] = [];
  for (const [key, value] of Object.entries(given)) {
    const expect = { [key]: test.expect[key as keyof TestCase['expect']], idempotent: false };
    const isRight = key === 'idempotent' || (await runTest(engine, { ...test, expect })).length === 0;
    const now = isRight ? value : actual[key];
    if (now !== undefined) entries.push([key, now as Json]);
  }
  const isNewlyDenied = entries.some(
    ([key, value]) => key === 'allowed' && value === false && given['allowed'] === true,
  );
  if (isNewlyDenied && actual['message'] !== undefined) entries.push(['message', actual['message']]);
  return entries.length > 0 ? Object.fromEntries(entries) : observed(result);
}
