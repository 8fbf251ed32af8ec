/**
 * Runs a request through the mutating and the validating phase, and then tests the patch with another implementation
 * of JSON Patch. It can stand in for `decideThroughPhases` of `#authoring/simulate`, which has no such test.
 */

import { type Admission, type AdmissionOptions, decideThroughPhases as decide } from '#authoring/simulate';
import type { AdmissionRequest } from '#engine/kubernetes';
import type { Undecided } from '#engine/policy';
import type { Engine } from '#runtime/admission';
import type { FactSource } from '#runtime/facts';
import { checkPatch } from './check-patch.ts';

/** Admits a request. Throws if its patch does not lead to the mutated object, which is a bug of postern. */
export async function admitAndCheckPatch(
  engine: Engine,
  request: AdmissionRequest,
  source: FactSource | undefined,
  options?: AdmissionOptions,
): Promise<Admission | Undecided> {
  const result = await decide(engine, request, source, options);
  if (result.kind === 'admission' && result.mutated && request.object) checkPatch(request.object, result.mutated);
  return result;
}
