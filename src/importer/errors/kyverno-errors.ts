/**
 * Makes a draft treat errors in an author's CEL as Kyverno does, or records the difference. The failure policy itself
 * stays, because it also decides what happens in an outage. test/importer/errors has the running engine's answers.
 *
 * | error in         | Kyverno                                              | a native policy                 |
 * |------------------|------------------------------------------------------|---------------------------------|
 * | validation       | a violation, also under `Ignore`                     | skipped under `Ignore`          |
 * | audit annotation | a violation; nothing in `validate.cel`               | denies under `Fail`, even Audit |
 * | match condition  | its webhook denies under `Fail`, whatever the action | has the binding's action        |
 * | mutation         | drops all of the policy's patches under `Ignore`     | drops only that one             |
 */

import { type JsonObject, stringAt } from '#engine/values';
import { authored, authoredList } from '../authored.ts';
import type { Input, NoteDifference } from '../input.ts';
import { printCel } from '../ir/print.ts';
import { hasAction, isAuthored, type NamedCondition, needsNamespace, type PolicyDraft } from '../native.ts';
import { canFail, failingAsFalse, knownNamesOf, presenceTests } from './guards.ts';

const DIFFERENCES = {
  validation:
    'Kyverno takes an error in a validation as a violation even under `failurePolicy: Ignore`, and postern skips it. Set `Fail` in the original',
  annotation:
    'Kyverno takes an error in an audit annotation as a violation, and postern does not. Test its fields with `has`',
  precondition:
    'Kyverno takes an error in `celPreconditions` as a violation even under `failurePolicy: Ignore`, and postern skips the rule. Test their fields with `has`',
  webhook:
    "an error in a match condition makes Kyverno's webhook deny whatever the action is, and postern only warns or audits. Test its fields with `has`",
  ownWebhook:
    'with `webhookConfiguration.matchConditions`, Kyverno warns of what the rule only audits, and postern does not. Set `emitWarning` in the original',
  exception:
    'Kyverno fails each request for which the condition of an exception is an error, and postern does not. Test its fields with `has`',
  mutation:
    'under `failurePolicy: Ignore` an error in one mutation drops all of them in Kyverno, and only that one in postern. Join them, or set `Fail`',
};

function differIf(differs: boolean, cause: keyof typeof DIFFERENCES, draft: PolicyDraft): PolicyDraft {
  return differs ? { ...draft, differences: [...(draft.differences ?? []), { text: DIFFERENCES[cause] }] } : draft;
}

function ignoresErrors({ spec }: PolicyDraft): boolean {
  return spec['failurePolicy'] === 'Ignore';
}

/** Whether the user learns of a violation. A policy that only audits answers each request alike in both engines. */
function answers({ bindings, mutations }: PolicyDraft): boolean {
  return (
    mutations !== undefined || bindings.some((binding) => hasAction(binding, 'Deny') || hasAction(binding, 'Warn'))
  );
}

function alwaysDenies({ bindings }: PolicyDraft): boolean {
  return bindings.every((binding) => hasAction(binding, 'Deny'));
}

function someCanFail(conditions: readonly NamedCondition[], draft: Pick<PolicyDraft, 'spec' | 'mutations'>): boolean {
  return conditions.some(({ expression }) => canFail(printCel(expression), knownNamesOf(draft)));
}

/** Adapts the draft of a ValidatingPolicy or an ImageValidatingPolicy, whose original has this `spec`. */
export function withValidatingErrors(given: PolicyDraft, spec: Input, note: NoteDifference): PolicyDraft {
  // Kyverno keeps the conditions that need its own names out of its webhook.
  const ofWebhook = authoredList(spec.at('matchConditions')).filter(
    ({ expression }) => !/(?<![\w.])(?:resource\.|variables\.|params\b|namespaceObject\b)/.test(expression.name),
  );
  const beforeAutogen = { spec: { matchConstraints: spec.at('matchConstraints').value } };
  const draft = withExceptionErrors(withGuardedValidations(withWebhookErrors(given, ofWebhook, beforeAutogen), note));
  if (alwaysDenies(draft) && !ignoresErrors(draft)) return draft;

  const values = (draft.auditAnnotations ?? []).map((annotation) => stringAt(annotation, 'valueExpression'));
  const differs = answers(draft) && values.some((cel) => canFail(cel, knownNamesOf(draft)));
  return differIf(differs, 'annotation', withGuardedAnnotations(draft, note));
}

/** Adapts the draft of a rule with `validate.cel`. */
export function withCelRuleErrors(
  given: PolicyDraft,
  celPreconditions: readonly NamedCondition[],
  note: NoteDifference,
): PolicyDraft {
  const draft = withGuardedAnnotations(withGuardedValidations(given, note), note);
  return differIf(
    ignoresErrors(draft) && answers(draft) && someCanFail(celPreconditions, draft),
    'precondition',
    draft,
  );
}

/** Adapts the draft of a MutatingPolicy. A patch can also fail when it is applied, which its CEL does not show. */
export function withMutatingErrors(draft: PolicyDraft): PolicyDraft {
  return differIf(ignoresErrors(draft) && (draft.mutations?.length ?? 0) > 1, 'mutation', withExceptionErrors(draft));
}

/** Adapts the draft of a rule for the `conditions` with which its policy gets a webhook of its own. */
export function withOwnWebhook(draft: PolicyDraft, conditions: readonly NamedCondition[]): PolicyDraft {
  return differIf(conditions.length > 0 && !answers(draft), 'ownWebhook', withWebhookErrors(draft, conditions, draft));
}

/** Adapts a draft for the `conditions` of Kyverno's webhook, which read the requests that `matched` matches. */
function withWebhookErrors(
  draft: PolicyDraft,
  conditions: readonly NamedCondition[],
  matched: Pick<PolicyDraft, 'spec'>,
): PolicyDraft {
  const admitsErrors = !draft.mutations && !ignoresErrors(draft) && !alwaysDenies(draft);
  return differIf(admitsErrors && someCanFail(conditions, matched), 'webhook', draft);
}

/**
 * An Exception that ends just does not apply if it fails. The error of any other quotes its lines, and the API server
 * drops a warning with a line break. Under `Ignore`, the exceptions of a validation have their guards already.
 */
function withExceptionErrors(draft: PolicyDraft): PolicyDraft {
  const warns = draft.bindings.some((binding) => hasAction(binding, 'Warn'));
  const silent = (draft.conditions ?? []).filter(({ ending, scope }) => ending || (scope && warns));
  return differIf(answers(draft) && someCanFail(silent, draft), 'exception', draft);
}

function withGuardedValidations(draft: PolicyDraft, note: NoteDifference): PolicyDraft {
  if (!ignoresErrors(draft)) return draft;

  const names = knownNamesOf(draft);
  let isExact = true;
  const validations = (draft.validations ?? []).map((check) => {
    const cel = printCel(check.expression);
    if (!isAuthored(check.expression) || !canFail(cel, names)) return check;

    const guarded = failingAsFalse(cel, names);
    if (guarded === undefined) isExact = false;
    else
      note(
        'a validation now tests the fields that it reads: in Kyverno a missing one is a violation even under `Ignore`',
      );
    return { ...check, expression: authored(guarded ?? cel) };
  });
  return differIf(!isExact && answers(draft), 'validation', { ...draft, validations });
}

/** Keeps an error in an audit annotation from denying the request. */
function withGuardedAnnotations(draft: PolicyDraft, note: NoteDifference): PolicyDraft {
  if (ignoresErrors(draft)) return draft;

  const names = knownNamesOf(draft);
  // Such conditions become a part of each annotation (../native.ts).
  const late = (draft.conditions ?? []).filter(
    ({ expression }) => needsNamespace(expression) && isAuthored(expression),
  );
  const auditAnnotations = (draft.auditAnnotations ?? []).flatMap((annotation): readonly JsonObject[] => {
    const cel = stringAt(annotation, 'valueExpression');
    const tests = someCanFail(late, draft) ? undefined : presenceTests(cel, names);
    if (tests?.length === 0) return [annotation];
    // k8s: an empty value gives no annotation. The line break ends a comment.
    if (tests) return [{ ...annotation, valueExpression: `${tests.join(' && ')} ? (${cel.trim()}\n) : ''` }];

    note(`the audit annotation \`${stringAt(annotation, 'key')}\` is dropped: an error in it would deny the request`);
    return [];
  });
  return { ...draft, auditAnnotations };
}
