/**
 * Translates the `validate` of a rule to validations. verdict.ts and pod-security.ts say whether an object complies,
 * and `validate.cel` is carried over as text.
 *
 * This file adds a validation that fails where a variable of the rule does, and Kyverno's *existing violations*: an
 * update of an object that already violates the rule passes.
 */

import { stringifyJson } from '#engine/values';
import { FALSE, literal, local, mentions, named, same, select, TRUE, typed } from '../../ir/expr.ts';
import { and, not, or } from '../../ir/logic.ts';
import { loop } from '../../ir/loops.ts';
import { assuming, simplify } from '../../ir/simplify.ts';
import { BOOL, type IrExpr, listType, PLAIN } from '../../ir/types.ts';
import type { DraftValidation, Logic } from '../../native.ts';
import { isOneOf } from '../../request.ts';
import { celLogic, newAndOld, type RuleView } from '../autogen.ts';
import { exceptionScopes } from '../exceptions/exceptions.ts';
import { allHold, type KyvernoRule, ruleScopeOf, ruleViewOf, selectionConditionsOf } from '../rule.ts';
import { isEnforced } from './actions.ts';
import { fixedMessage, messageOf } from './message.ts';
import { levelChecks, podSecurityVerdict } from './pod-security.ts';
import { afterPreconditions, FORMS, type RuleVerdict, verdictOf } from './verdict.ts';

const SETTINGS = ['message', 'failureAction', 'failureActionOverrides', 'allowExistingViolations'] as const;
const ALL_FORMS = [...FORMS, 'cel', 'podSecurity', 'manifests', 'assert'] as const;

/**
 * Translates what a rule says of a request, with its preconditions. For `validate.cel` the result only tells whether
 * the preconditions skip it. Throws `Unsupported`.
 */
export function ruleVerdict(rule: KyvernoRule, view: RuleView = ruleViewOf(rule)): RuleVerdict {
  const { validate, preconditions } = rule.fields;
  const forms = validate.fields([...SETTINGS, ...ALL_FORMS]);
  if (ALL_FORMS.filter((form) => forms[form].isGiven).length !== 1)
    validate.refuse(`expected one of ${ALL_FORMS.join(', ')}`);
  if (forms.manifests.isGiven) forms.manifests.refuse('manifest signatures: a native policy cannot verify a signature');
  if (forms.assert.isGiven) forms.assert.refuse('`assert` has no translation');

  const scope = ruleScopeOf(rule, view);
  if (forms.cel.isGiven) return afterPreconditions(preconditions, scope, { valid: TRUE, allows: FALSE, skips: FALSE });

  return afterPreconditions(
    preconditions,
    scope,
    forms.podSecurity.isGiven ? podSecurityVerdict(view, levelChecks(rule, view)) : verdictOf(validate, scope),
  );
}

/**
 * Translates a validating rule. Unless its failure policy is `Ignore`, the first validation denies a request for which
 * a variable fails. Throws `Unsupported`.
 */
export function validationLogic(rule: KyvernoRule): Logic {
  const { validate, celPreconditions } = rule.fields;
  const scope = ruleScopeOf(rule);
  const { valid, allows, skips } = ruleVerdict(rule);
  const message = `${fixedMessage(rule)} (a field that the rule reads is missing)`;
  const variableChecks =
    scope.failsOpen || simplify(valid).value === true ? [] : [{ expression: valid, fields: { message } }];
  if (validate.at('cel').isGiven) {
    const cel = validate
      .at('cel')
      .fields(['expressions', 'variables', 'auditAnnotations', 'paramKind', 'paramRef'], ['generate']);
    const fallback = validate.at('message').isEmpty ? '' : fixedMessage(rule);

    const logic = celLogic(
      { ...cel, conditions: celPreconditions, validations: cel.expressions, message: fallback },
      rule.workloads.length > 0,
    );

    const precondition = { name: 'preconditions', expression: or(scope.failsOpen ? FALSE : not(valid), not(skips)) };
    return {
      ...logic,
      conditions: [precondition, ...(logic.conditions ?? [])],
      validations: [...variableChecks, ...(logic.validations ?? [])],
    };
  }

  if (validate.at('podSecurity').isGiven)
    return { validations: [...variableChecks, ...podSecurityValidations(rule)], scopes: exceptionScopes(rule) };

  const text = messageOf(rule, scope);
  return { validations: [...variableChecks, { expression: withExistingViolations(rule, allows), ...text }] };
}

/**
 * Builds a validation for each check of a Pod Security level. An old violation excuses only its own check. Otherwise an
 * exception for one check would open all others to an update.
 */
function podSecurityValidations(rule: KyvernoRule): readonly DraftValidation[] {
  const view = ruleViewOf(rule);
  const isUpdate = wasMatched(rule, view);
  if (isUpdate.value !== false)
    rule.note('it denies an update that breaks a further control, which Kyverno lets pass as an existing violation');

  const ofOldObject = levelChecks(rule, asCreated(view));
  return levelChecks(rule, view).map((check, index) => {
    const { allows } = afterPreconditions(
      rule.fields.preconditions,
      ruleScopeOf(rule, view),
      podSecurityVerdict(view, [check]),
    );
    const isExisting = and(isUpdate, not(ofOldObject[index]?.isMet ?? TRUE));
    return { name: check.name, expression: or(allows, isExisting), fields: { message: check.message } };
  });
}

/**
 * Returns the view in which the old object is created now, which is how Kyverno judges it. ./pod-security.ts recognises
 * this view by its literal `oldObject`.
 */
function asCreated(view: RuleView): RuleView {
  const operation = typed(literal('CREATE'), { ...PLAIN, choices: ['CREATE'] });
  return { ...view, operation, object: view.oldObject, pod: view.oldPod, oldObject: literal({}), oldPod: literal({}) };
}

/**
 * Builds the condition that the request is an update whose old object the rule matches too. It is false for a rule that
 * allows no existing violations.
 */
function wasMatched(rule: KyvernoRule, view: RuleView): IrExpr {
  if (!isEnforced(rule) || !rule.fields.validate.at('allowExistingViolations').boolean(true)) return FALSE;
  // Kyverno fails to read the preconditions for the old object, and takes that as no match.
  if (rule.fields.preconditions.isGiven) return FALSE;
  const selected = assuming(
    allHold(selectionConditionsOf(rule, view)),
    allHold(selectionConditionsOf(rule, asCreated(view), true)),
  );
  return and(isOneOf(view.operation, ['UPDATE']), named('wasMatched', selected));
}

/** Builds the condition that the request updates an object which already violates the rule. */
export function isExistingViolation(rule: KyvernoRule, view: RuleView): IrExpr {
  return and(
    wasMatched(rule, view),
    not(named('wasCompliant', assuming(TRUE, ruleVerdict(rule, asCreated(view)).allows))),
  );
}

/**
 * Extends `allows` so that an existing violation passes. If both objects are judged alike, the rule is written once,
 * for a list of the new and the old object.
 */
function withExistingViolations(rule: KyvernoRule, allows: IrExpr): IrExpr {
  const view = ruleViewOf(rule);
  const existing = isExistingViolation(rule, view);
  if (existing.value !== false && stringifyJson(rule.fields.validate.at('deny').value).includes('request.operation')) {
    rule.note(
      'its `deny` tests the operation, so it also denies the updates that Kyverno lets pass as existing violations',
    );
    return allows;
  }
  if (existing.value === false || allows.kind === 'literal') return or(allows, existing);
  if (/(?<![\w.])images\.[\w*[]/.test(stringifyJson([rule.fields.validate.value, rule.fields.context.value])))
    rule.note(
      'it denies an update to a bad image, which Kyverno lets pass: there, the old object has the new `images` too',
    );

  // Translate the rule for a loop variable in the place of the object, once as the new one and once as the old.
  const isAutogen = rule.workloads.length > 0;
  const loopObject = local(isAutogen ? 'pod' : 'resource', view.pod.type);
  const judged = (judgedView: RuleView): IrExpr =>
    assuming(
      TRUE,
      ruleVerdict(rule, { ...judgedView, pod: loopObject, object: isAutogen ? judgedView.object : loopObject }).allows,
    );
  const test = judged(view);
  const hasVariables = rule.fields.context.items().some((entry) => stringifyJson(entry.value).includes('request.'));
  if (hasVariables || !same(test, judged(asCreated(view)))) return or(named('isCompliant', allows), existing);
  if (!mentions(test, loopObject)) return or(allows, wasMatched(rule, view));

  const results = named('compliant', loop('map', newAndOld(isAutogen), [loopObject], [test], listType(BOOL)));
  return or(select(results, 0), named('isExistingViolation', and(wasMatched(rule, view), not(select(results, 1)))));
}
