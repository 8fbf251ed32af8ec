/** Whether, and in which API groups, a policy calls the `resource` library. */
import { constantString } from '#engine/cel';
import { extensionCalls } from '../expressions/extension-calls.ts';
import { listWrittenExpressions } from '../expressions/written-expressions.ts';
import type { PolicyDocument } from '../policy-document.ts';

/** Saves parsing the other policies again. */
const MAY_LOOK_UP = /\b(?:Get|Find|List|ListBy|ListByHost)\b/;

/** The API groups that the policy names in look-ups. */
export function groupsLookedUp(policy: PolicyDocument): readonly string[] {
  return listWrittenExpressions(policy)
    .flatMap(({ source }) => (MAY_LOOK_UP.test(source) ? extensionCalls(source) : []))
    .flatMap(({ args }) => constantString(args[0])?.split('/')[0] ?? []);
}

export function callsResourceLibrary(policy: PolicyDocument): boolean {
  return listWrittenExpressions(policy).some(
    ({ source }) =>
      (MAY_LOOK_UP.test(source) || source.includes('Selects')) &&
      extensionCalls(source).some(({ name }) => name.startsWith('resource.')),
  );
}
