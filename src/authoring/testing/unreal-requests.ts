/**
 * Finds the tests whose request no cluster sends, such as a deletion with `object`. Such a test keeps its result,
 * because a sync stops if it fails.
 */
import type { Kinds } from '#authoring/simulate';
import { type AdmissionRequest, BUILTIN_RESOURCES } from '#engine/kubernetes';
import type { Engine } from '#runtime/admission';
import { findRequestFaults } from './request-faults.ts';
import type { TestCase } from './test-file.ts';
import { summarizeResult } from './test-run.ts';

/** Returns a warning that shows the correct form, and says whether that has another result. */
export async function checkRequestIsReal(engine: Engine, test: TestCase, kinds: Kinds): Promise<readonly string[]> {
  const faults = findRequestFaults(test.request, isNamespaced(test.request, kinds));
  if (faults.length === 0) return [];

  const corrections = faults.map(({ corrected }) => corrected);
  const real = { ...test, request: Object.assign({ ...test.request }, ...corrections) };
  const changesResult = (await summarizeResult(engine, test)) !== (await summarizeResult(engine, real));
  const reported = faults.filter(({ isOmission }) => changesResult || !isOmission);
  if (reported.length === 0) return [];

  const text = reported.map(({ message }) => message).join('; ');
  return [`no cluster sends this request${changesResult ? ', and the real one has another result' : ''}: ${text}`];
}

function isNamespaced({ resource: { group, resource }, kind }: AdmissionRequest, kinds: Kinds): boolean | undefined {
  const builtin = BUILTIN_RESOURCES.find((row) => row.group === group && row.resource === resource);
  return (builtin ?? kinds.custom(group, kind.kind))?.namespaced;
}
