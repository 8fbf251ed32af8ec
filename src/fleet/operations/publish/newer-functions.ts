/**
 * Refuses to publish policies that call a CEL function which the deployed function lacks. The store format does not
 * cover that, so this asks `/formats`. So far `isMask` is the only such CEL function. For a later one, this check must
 * compare the Kubernetes version in that answer, and not just look for it.
 */

import { InputError } from '#engine/diagnostics';
import { functionSince, minorOf } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { type Json, parseJson, stringAt, stringifyJson } from '#engine/values';
import { olderFunctionText } from '../documents/deployed.ts';
import type { Fleet } from '../fleet.ts';

/**
 * Throws `InputError` if `next` calls `isMask` while `current` does not, and the deployed function lacks `isMask`. It
 * also throws if the function cannot be asked, unless `--deployed` is given. A function without `isMask` could not
 * decide the requests that need such a policy.
 */
export async function requireCelFunctions(
  fleet: Fleet,
  next: CompiledPolicies,
  current: CompiledPolicies | undefined,
): Promise<void> {
  if (!callsIsMask(next) || (current && callsIsMask(current))) return;

  const answer = await fleet.call('/formats').catch(() => undefined);
  if (answer?.status === 200 && answer.text.startsWith('{')) {
    // The first release that states a version of Kubernetes is also the first with `isMask`.
    if (stringAt(parseJson(answer.text), 'kubernetes') !== '') return;
    throw new InputError(`${olderFunctionText(fleet.project)}. It lacks \`isMask\`, which a policy calls`);
  }

  if (fleet.isDeployed) return;
  throw new InputError(
    'a policy calls `isMask`, and the function cannot be asked whether it has that: add --deployed if it is postern 0.9.0 or newer',
  );
}

/** Searches the compiled policies and exceptions for `isMask`. Compiled code names the overload of each call. */
function callsIsMask({ kubernetes, validating, mutating, exceptions }: CompiledPolicies): boolean {
  // `kubernetes` is the version that was compiled for. Only an encoded bundle has `COMMON_VERSION` in its place.
  return (
    minorOf(kubernetes) >= functionSince('isMask') &&
    stringifyJson([validating, mutating, exceptions ?? []] as unknown as Json).includes('"cidr_is_mask"')
  );
}
