/**
 * k8s: a missing param denies whatever the binding's actions are. Natively, creating the param ends that. An old source does
 * not learn of the new param, so there `Warn` and an exception must be ways out.
 */
import type { CompiledBinding, CompiledException } from '../compiled/format.ts';
import type { Dispatch } from '../evaluation/dispatch.ts';
import { meetsConditions } from '../validating/exception-values.ts';
import { isForParts } from './allowed-lists.ts';
import { exempts } from './exceptions.ts';

/** Whether a binding is meant to deny this request: it has `Deny`, and no exception covers the whole policy. */
export function isMeantToDeny(
  dispatch: Dispatch,
  policy: string,
  { validationActions }: CompiledBinding & { readonly validationActions?: readonly string[] },
): boolean {
  if (validationActions && !validationActions.includes('Deny')) return false;

  const { set, attributes, phase } = dispatch;
  const { object, oldObject, resource, kind } = attributes;
  const values = { object, oldObject, request: dispatch.request(resource, kind), params: null, namespaceObject: null };
  const covers = (exception: CompiledException): boolean =>
    exempts(exception, policy, attributes) &&
    !exception.checks &&
    !isForParts(exception) &&
    (!exception.matchConditions || meetsConditions(dispatch, exception, values));

  return !(phase === 'mutate' ? set.mutationExceptions : set.compiled.activeExceptions)?.some(covers);
}
