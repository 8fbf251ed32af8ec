/** Runs the converted cases once, so that the report can say which of them `postern test` cannot run, or will fail. */

import { clusterView, combinePhases, simulate } from '#authoring/simulate';
import { admissionOf, listViolationMessages, readTestCase, readTestFile, runTest } from '#authoring/testing';
import { compilePolicies } from '#compiler/compile';
import { type Manifest, manifestOf } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { type JsonObject, objectAt, stringAt, valueAt } from '#engine/values';
import { loadEngine } from '#runtime/admission';
import type { ImportEntry } from '../entry.ts';
import type { NoteDifference } from '../input.ts';
import { isMutatingPolicy } from '../native.ts';
import { definitionsFor } from '../verify.ts';
import { testedPolicies, timeOfTests, withActions } from '../write.ts';
import type { ImportedCase } from './cases.ts';
import { expectedViolations } from './messages.ts';
import { withoutPlugins } from './without-plugins.ts';

/**
 * Runs a case. Resolves to the form in which to write it, which may be `raw`, or to `undefined` if it cannot be run or
 * fails for a known `mismatch`. A case that fails for no known reason is kept, with a note.
 */
export type TrialRun = (testCase: ImportedCase, note: NoteDifference) => Promise<ImportedCase | undefined>;

/** Makes the trial run for the test cases of `entry`. */
export function trialRunFor(
  entry: ImportEntry,
  entries: readonly ImportEntry[],
  manifests: readonly Manifest[],
): TrialRun {
  const policies = testedPolicies(entry, entries);
  const objects = policies.flatMap((native) => [
    native.policy,
    ...(native.exceptions ?? []),
    ...native.bindings.map((binding) => (isMutatingPolicy(native) ? binding : withActions(binding, ['Deny']))),
  ]);

  const documents = [
    ...objects.flatMap((object) => manifestOf(object).documents),
    ...definitionsFor(policies, manifests),
  ];
  const { compiled } = compilePolicies(documents);
  if (!compiled) return async (testCase) => testCase;

  const { time } = timeOfTests(policies);
  const engine = loadEngine(time === undefined ? compiled : clusterView(compiled, { now: Date.parse(time) }));
  const simulation = simulate(
    compiled,
    documents.map(({ object }) => object),
  );

  const read = (test: JsonObject) => readTestCase(readTestFile('tests.yaml', [test]), 0, simulation);
  return async ({ test, messages = [], mismatch }, note) => {
    const name = stringAt(test, 'name');
    try {
      // The first run only collects the messages, so its expectation does not matter.
      const trial = read({ ...test, expect: { allowed: true } });
      const result = await admissionOf(engine, trial);
      if (result.kind === 'undecided') throw new InputError(result.message);
      const violations = expectedViolations(messages, listViolationMessages(combinePhases(result)));
      const written = messages.length > 0 ? { ...test, expect: { ...objectAt(test, 'expect'), violations } } : test;

      const passes = async (candidate: JsonObject): Promise<boolean> =>
        (await runTest(engine, read(candidate))).length === 0;
      if (await passes(written)) return { entry, test: written };
      // Kyverno's CLI fills in no defaults, and a case can depend on that.
      for (const raw of [{ ...written, raw: true }, withoutPlugins(written, trial.request, simulation.kinds)]) {
        if (!(await passes(raw))) continue;
        const isNewDenial = !result.allowed && valueAt(test, 'expect', 'allowed') !== false;
        if (isNewDenial)
          note(
            `the case ${name} has \`raw: true\`. With the API server's defaults it is denied: ${result.outcome.verdict.status?.message}`,
          );
        return { entry, test: raw };
      }

      if (mismatch !== undefined) throw new InputError(mismatch);
      note(`the case ${name} fails; \`postern test\` shows how`);
      return { entry, test: written };
    } catch (error) {
      if (!(error instanceof InputError)) throw error;
      note(`the case ${name} is not converted: ${error.message}`);
      return undefined;
    }
  };
}
