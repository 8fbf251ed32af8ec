/** Policies that do nothing until their settings are filled in: an empty param, or the Attestor that `add` has copied. */
import { stringsAt } from '#engine/values';
import { emptyParamFindings } from './shipped-params.ts';
import type { Trap, TrapFinding, TrapPolicy } from './trap.ts';

/** The host in the shipped attestors. */
const PLACEHOLDER = 'registry.invalid';

export const switchedOff: Trap = {
  code: 'empty-param',
  find: (policy) => [...emptyParamFindings(policy), ...placeholderFindings(policy)],
};

/** Whether no request can fail the policy's main check. With several params, one that is filled in is enough for that. */
export function isSwitchedOff(policy: TrapPolicy): boolean {
  const empty = emptyParamFindings(policy);
  return (empty.length > 0 && empty.length === policy.params.length) || placeholderFindings(policy).length > 0;
}

/** A policy that also names a real attestor still verifies images. */
function placeholderFindings({ document: policy, attestors, query }: TrapPolicy): readonly TrapFinding[] {
  if (!query.reads('images')) return [];

  const named = attestors.filter(({ name }) => query.listStrings().includes(name));
  const areAllPlaceholders = named.every(({ object }) =>
    stringsAt(object, 'spec', 'images').every((glob) => glob.startsWith(`${PLACEHOLDER}/`)),
  );
  if (!areAllPlaceholders) return [];

  return named.map((document) => ({
    document,
    place: ['spec', 'images'],
    message: `the Attestor of ${policy.name} is still for ${PLACEHOLDER}, so the policy admits every image`,
    help: 'write your repositories into `images`, with your key or identity, or remove the policy',
  }));
}
