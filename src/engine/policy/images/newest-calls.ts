/** Finds the policies that a function before store format 10 cannot run. */

import { allPolicies } from '../compiled/all-policies.ts';
import { callsFunction, expressionsOf } from '../compiled/expressions.ts';
import type { CompiledPolicies } from '../compiled/format.ts';

/** Whether a policy calls `images.newestAttestations`. Exceptions can call no function of `images`. */
export function readsNewestAttestations({ attestors, validating, mutating }: CompiledPolicies): boolean {
  const expressions = attestors ? allPolicies({ validating, mutating }).flatMap(expressionsOf) : [];
  return callsFunction(expressions, 'newestAttestations');
}
