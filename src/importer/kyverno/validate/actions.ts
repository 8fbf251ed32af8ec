/**
 * Translates a rule's `failureAction` and its overrides to bindings: `Enforce` denies, and `Audit` audits. The
 * overrides can choose either for each namespace.
 */

import type { JsonObject } from '#engine/values';
import type { Input } from '../../input.ts';
import { literal, TRUE } from '../../ir/expr.ts';
import { and, choose, not } from '../../ir/logic.ts';
import { hasWildcard, likeAny } from '../../ir/strings.ts';
import type { IrExpr } from '../../ir/types.ts';
import { unique } from '../../kinds.ts';
import { type ManifestFields, namespaceRequirement } from '../../native.ts';
import { kindIsOneOf, type MatchedRequest, namespaceLabels, namespaceName, selects } from '../../request.ts';
import { bindingMatch } from '../policy-metadata.ts';
import type { KyvernoRule } from '../rule.ts';

/** One native policy for a rule: the suffix of its name, a further match condition, and its bindings. */
export interface ActionVariant {
  readonly suffix: string;
  readonly condition: IrExpr;
  readonly bindings: readonly ManifestFields[];
}

function enforces(action: Input): boolean {
  return action.choice(['Enforce', 'Audit'], 'Audit') === 'Enforce';
}

/** Whether the rule's own action, or else its policy's, is `Enforce`. It ignores the overrides. */
export function isEnforced({ fields, spec }: KyvernoRule): boolean {
  const action = fields.validate.at('failureAction');
  return enforces(action.isGiven ? action : spec.validationFailureAction);
}

/**
 * Returns the policies that a rule needs. Overrides by exact names of namespaces become two bindings of one policy.
 * Wildcards, selectors and cluster-scoped resources need conditions instead, and so two policies: one that denies, and
 * one named `-audit`.
 */
export function variantsOf(rule: KyvernoRule, subject: MatchedRequest): readonly ActionVariant[] {
  const { validate } = rule.fields;
  const isUsuallyDenied = isEnforced(rule);
  const audit = rule.spec.emitWarning.boolean(false) ? ['Warn', 'Audit'] : ['Audit'];

  const binding = (isDenied: boolean, ...requirements: readonly JsonObject[]): ManifestFields => ({
    validationActions: isDenied ? ['Deny'] : audit,
    matchResources: bindingMatch(rule.policy, requirements),
  });

  // The first override for a namespace counts: those of the rule, then its own action, then those of the policy.
  const overrides = [
    ...validate.at('failureActionOverrides').items(),
    ...(validate.at('failureAction').isGiven ? [] : rule.spec.validationFailureActionOverrides.items()),
  ].map((item) => item.fields(['action', 'namespaces', 'namespaceSelector']));

  const isDeniedIn = (namespace: IrExpr): IrExpr =>
    overrides.reduceRight((otherwise, { action, namespaces, namespaceSelector }) => {
      const byName = namespaces.isGiven ? likeAny(namespace, namespaces.strings()) : literal(namespaceSelector.isGiven);
      return choose(
        and(byName, selects(namespaceSelector, namespaceLabels(subject))),
        literal(enforces(action)),
        otherwise,
      );
    }, literal(isUsuallyDenied));

  // A Namespace itself counts as having no namespace here.
  const isDenied = isDeniedIn(choose(kindIsOneOf(subject, ['Namespace']), literal(''), namespaceName(subject)));
  if (isDenied.kind === 'literal')
    return [{ suffix: '', condition: TRUE, bindings: [binding(isDenied.value === true)] }];

  const names = unique(overrides.flatMap(({ namespaces }) => namespaces.strings()));
  const needsConditions =
    names.some(hasWildcard) ||
    overrides.some((override) => override.namespaceSelector.isGiven) ||
    subject.resources.some((resource) => !resource.namespaced);
  if (needsConditions) {
    return [
      { suffix: '', condition: isDenied, bindings: [binding(true)] },
      { suffix: '-audit', condition: not(isDenied), bindings: [binding(false)] },
    ];
  }

  const overridden = names.filter((name) => isDeniedIn(literal(name)).value !== isUsuallyDenied);
  const bindings = [
    binding(isUsuallyDenied, namespaceRequirement('NotIn', overridden)),
    binding(!isUsuallyDenied, namespaceRequirement('In', overridden)),
  ];

  return [{ suffix: '', condition: TRUE, bindings: overridden.length > 0 ? bindings : [binding(isUsuallyDenied)] }];
}
