/** A whole admission whose patch another implementation of JSON Patch checks. */

import { type Admission, type AdmissionOptions, admission as decide } from '#authoring/simulate';
import type { AdmissionRequest } from '#engine/kubernetes';
import type { Undecided } from '#engine/policy';
import type { FactSource } from '#runtime/facts';
import type { Engine } from '#runtime/review';
import { checkPatch } from './check-patch.ts';

/**
 * Runs `admission` of `#simulate`, and checks its patch. Throws for a patch that does not lead to the mutated object: a
 * bug of postern.
 */
export async function admission(
  engine: Engine,
  request: AdmissionRequest,
  source: FactSource | undefined,
  options?: AdmissionOptions,
): Promise<Admission | Undecided> {
  const result = await decide(engine, request, source, options);
  if (result.kind === 'admission' && result.mutated && request.object) checkPatch(request.object, result.mutated);
  return result;
}
