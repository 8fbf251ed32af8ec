/**
 * Chooses what the bindings of a draft do while their param is missing. Kyverno fails only the requests for which a rule
 * reads its ConfigMap. But `parameterNotFoundAction: Deny` comes before all match conditions, and denies even in a
 * binding that only audits.
 */

import { objectAt, stringAt } from '#engine/values';
import { simplify } from '../ir/simplify.ts';
import {
  hasAction,
  type ManifestFields,
  type NamedCondition,
  type PolicyDraft,
  withoutEmptyFields,
} from '../native.ts';

/** How the original comes to read its param. */
export interface ParamUse {
  /** What it tests before that. */
  readonly conditions: readonly Pick<NamedCondition, 'expression'>[];
  /** Whether a missing param is an error for each request that meets the conditions. The failure policy decides. */
  readonly alwaysFails: boolean;
}

/** Lets a missing param deny only if the original denies too, and records the difference that remains. */
export function withMissingParams(draft: PolicyDraft, { conditions, alwaysFails }: ParamUse): PolicyDraft {
  const paramRef = objectAt(withoutEmptyFields(draft.bindings[0] ?? {}), 'paramRef');
  const isAllowed = stringAt(paramRef, 'parameterNotFoundAction') !== 'Deny';
  // Kyverno honours `Allow` only with a selector. A param with a name must exist.
  if (isAllowed && stringAt(paramRef, 'name') === '') return draft;

  const ignoresErrors = draft.spec['failurePolicy'] === 'Ignore';
  const skipsSome = conditions.some(({ expression }) => simplify(expression).value !== true);
  const denies = (binding: ManifestFields): boolean => draft.mutations !== undefined || hasAction(binding, 'Deny');
  const mustAllow = (binding: ManifestFields): boolean =>
    !ignoresErrors && (isAllowed || skipsSome || !denies(binding));
  const bindings = draft.bindings.map((binding) =>
    mustAllow(binding) ? { ...binding, paramRef: { ...paramRef, parameterNotFoundAction: 'Allow' } } : binding,
  );

  const answering = draft.bindings.filter((binding) => denies(binding) || hasAction(binding, 'Warn'));
  if (answering.every((binding) => alwaysFails && !mustAllow(binding))) return { ...draft, bindings };

  const kind = stringAt(withoutEmptyFields(draft.spec), 'paramKind', 'kind');
  const param = `${kind} ${stringAt(paramRef, 'name')}`.trim();
  const effect = ignoresErrors || answering.some(mustAllow) ? 'skips the policy' : 'denies all requests for its kinds';
  const text = `while the ${param} is missing, postern ${effect}, and Kyverno fails just the requests that need it. Copy it among your policies`;

  const isOneConfigMap = kind === 'ConfigMap' && stringAt(paramRef, 'name') !== '';
  const skippedWithout = isOneConfigMap && draft.bindings.filter(denies).some(mustAllow) ? paramRef : undefined;
  const difference = { text, isAboutParams: true, skippedWithout };
  return { ...draft, bindings, differences: [...(draft.differences ?? []), difference] };
}
