/**
 * Translates a ClusterPolicy or a Policy of `kyverno.io`. Each rule is translated by itself, to a native policy named
 * `<policy>-<rule>`, so one that is refused does not cost the others.
 *
 * rule.ts reads a rule, and validate/, mutate/ or images/ gives its logic. This file adds the match, the exceptions and
 * the bindings.
 */

import { isList, type Json, stringAt, stringifyJson } from '#engine/values';
import { authoredList } from '../authored.ts';
import { entryOf, type ImportEntry, type ImportInventory } from '../entry.ts';
import { withCelRuleErrors, withOwnWebhook } from '../errors/kyverno-errors.ts';
import { withMissingParams } from '../errors/missing-params.ts';
import { type Input, refuse } from '../input.ts';
import { literal, TRUE } from '../ir/expr.ts';
import { and, implies, not } from '../ir/logic.ts';
import { assuming } from '../ir/simplify.ts';
import { noteUnresolved, resourceRules, unique } from '../kinds.ts';
import { type NamedCondition, type PolicyDraft, withoutEmptyFields } from '../native.ts';
import { customControllersOf } from './autogen.ts';
import { listEarlierRules } from './earlier-rules.ts';
import { exceptionConditions } from './exceptions/exceptions.ts';
import { withExemptions } from './exceptions/exemptions.ts';
import { fromVerifyImages } from './images/verify-images.ts';
import { mutationLogic, precondition } from './mutate/mutate.ts';
import { rulesReinvocation } from './mutate/reinvocation.ts';
import { annotationsOf, bindingMatch, configMapParams, namespacesOf } from './policy-metadata.ts';
import {
  allHold,
  isMutatingRule,
  type KyvernoRule,
  narrowToOperations,
  readRule,
  ruleScopeOf,
  ruleViewOf,
  selectionConditionsOf,
} from './rule.ts';
import { variantsOf } from './validate/actions.ts';
import { withParamLookedUp } from './validate/cel-params.ts';
import { isExistingViolation, ruleVerdict, validationLogic } from './validate/validate.ts';

/** Returns an entry for each rule. Throws `Unsupported` for a policy without rules. */
export function fromClusterPolicy(policy: Input, inventory: ImportInventory): readonly ImportEntry[] {
  const rules = policy.at('spec', 'rules').items();
  if (rules.length === 0) refuse('it has no rules');
  return rules.map((input) => ({
    rule: stringAt(input.value, 'name'),
    ...entryOf(input, (note) => {
      const finish = (draft: PolicyDraft): PolicyDraft => {
        const differences = [...(draft.differences ?? []), ...customControllersOf(policy, input)];
        return withExemptions({ ...draft, differences }, inventory, note);
      };
      const read = readRule(policy, inventory.looksUpConfigMaps ? withParamLookedUp(input) : input, inventory, note);
      const prefix = [...namespacesOf(policy), policy.manifest.name];
      if (!read.fields.verifyImages.isEmpty)
        return fromVerifyImages(read, [...prefix, read.fields.name.string()].join('-')).map(finish);

      const rule = withoutIdleOperations(read);
      const peers = rules.filter((other) => isMutatingRule(other) === isMutatingRule(input));
      const position = peers.indexOf(input);
      // This refuses an unknown value.
      rule.spec.applyRules.choice(['All', 'One'], 'All');
      const earlierNames = listEarlierRules(policy.manifest.object, rule.fields.name.string());
      const earlier = peers
        .filter((other) => earlierNames.includes(stringAt(other.value, 'name')))
        .map((other) => notApplied(readRule(policy, other, inventory, note), rule));

      const isOrdered = isMutatingRule(input) && peers.length > 1;
      if (isOrdered && position > 0)
        note('its name is numbered to keep the order of the rules; Kubernetes promises no order between policies');
      const number = isOrdered ? [String(position + 1).padStart(String(peers.length).length, '0')] : [];
      return draftsOf(rule, [...prefix, ...number, rule.fields.name.string()].join('-'), earlier).map(finish);
    }),
  }));
}

/**
 * Drops the operations for which the rule can have no effect, such as DELETE for a pattern. It finds them by
 * translating the rule for each operation alone. If that would leave none, all stay.
 */
function withoutIdleOperations(rule: KyvernoRule): KyvernoRule {
  const active = unique(rule.resources.flatMap(({ operations }) => operations)).filter((operation) => {
    const forOperation = { ...narrowToOperations(rule, (candidate) => candidate === operation), note: () => undefined };
    if (rule.isMutating)
      return (
        operation !== 'DELETE' && precondition(rule.fields.preconditions, ruleScopeOf(forOperation)).value !== false
      );
    const { valid, allows } = ruleVerdict(forOperation);
    return assuming(TRUE, and(valid, allows)).value !== true;
  });
  if (active.length === 0) rule.note('it allows every request, also in Kyverno');
  return narrowToOperations(rule, (operation) => (active.length > 0 ? active.includes(operation) : true));
}

/**
 * Builds the condition that an earlier rule does not apply, for `applyRules: One`, where a rule that passes or fails
 * ends the policy. Refuses an earlier rule for which that cannot be written.
 */
function notApplied(earlier: KyvernoRule, rule: KyvernoRule): NamedCondition {
  const { validate, name } = earlier.fields;
  if (
    rule.isMutating ||
    !earlier.fields.verifyImages.isEmpty ||
    validate.at('cel').isGiven ||
    String(earlier.workloads) !== String(rule.workloads)
  )
    rule.spec.applyRules.refuse(`whether the earlier rule ${name.string()} applies has no translation`);

  const other = { ...earlier, resources: rule.resources, namespaceSelector: undefined, configMaps: rule.configMaps };
  const view = ruleViewOf(other);
  const { valid, allows, skips } = ruleVerdict(other);
  const selected = allHold([...selectionConditionsOf(other, view), ...exceptionConditions(other, view)]);

  return {
    name: `after-${name.string()}`,
    expression: not(and(selected, valid, not(skips), implies(isExistingViolation(other, view), allows))),
  };
}

/**
 * Builds the drafts of a rule: one, or two if its failure action needs that (`variantsOf`). `earlier` has the
 * conditions from `notApplied`.
 */
function draftsOf(rule: KyvernoRule, name: string, earlier: readonly NamedCondition[]): readonly PolicyDraft[] {
  const { policy, isMutating } = rule;
  const view = ruleViewOf(rule);
  const logic = isMutating ? mutationLogic(rule) : validationLogic(rule);

  const ofWebhook = authoredList(rule.spec.webhookConfiguration.at('matchConditions'));
  const selection = [
    ...ofWebhook,
    ...selectionConditionsOf(rule, view),
    ...exceptionConditions(rule, view),
    ...earlier,
  ];

  noteUnresolved(rule.resources, rule.note);
  // This must follow the translation of the logic, which fills `rule.configMaps`.
  const { paramKind, paramRef } = paramsOf(rule);
  const hasVariables = Object.values(rule.fields).some(({ value }) => stringifyJson(value).includes('{{'));
  if (rule.failurePolicy === 'Ignore' && (hasVariables || paramRef !== null))
    rule.note('both engines admit a request for which it is an error, but only Kyverno warns the user of that');

  const withEphemeral = !isMutating || stringifyJson(rule.fields.mutate.value).includes('ephemeralContainers');

  const matchConstraints = withoutEmptyFields({
    resourceRules: resourceRules(rule.resources, withEphemeral),
    namespaceSelector: rule.namespaceSelector?.value,
  });

  const variants = isMutating
    ? [{ suffix: '', condition: TRUE, bindings: [{ matchResources: bindingMatch(policy) }] }]
    : variantsOf(rule, view);

  const drafts = variants.map(
    ({ suffix, condition, bindings }): PolicyDraft => ({
      ...logic,
      name: name + suffix,
      annotations: annotationsOf(policy),
      spec: {
        failurePolicy: rule.failurePolicy,
        reinvocationPolicy: isMutating
          ? rulesReinvocation(rule.spec.rules.items().filter(isMutatingRule), rule.note)
          : undefined,
        paramKind,
        matchConstraints,
      },
      conditions: [...selection, ...(logic.conditions ?? []), { name: 'failure-action', expression: condition }],
      bindings: bindings.map((binding) => ({ ...binding, paramRef })),
    }),
  );

  const mayBeSkipped = !rule.fields.preconditions.isEmpty || variants.length > 1;
  const use = {
    conditions: [...selection, { expression: literal(!mayBeSkipped) }],
    alwaysFails: alwaysReadsContext(rule),
  };
  const isCel = rule.fields.validate.at('cel').isGiven;
  return drafts
    .map((draft) => (isCel ? withCelRuleErrors(draft, authoredList(rule.fields.celPreconditions), rule.note) : draft))
    .map((draft) => withMissingParams(withOwnWebhook(draft, ofWebhook), use));
}

/**
 * Whether a rule that applies is sure to fail without its ConfigMap. Kyverno loads that only when a variable needs it,
 * which an empty loop or an earlier condition can prevent. A `default` hides the error, and so does a message.
 */
function alwaysReadsContext({ fields: { validate, mutate, context } }: KyvernoRule): boolean {
  if (validate.at('cel').isGiven) return true;
  if (context.items().some((entry) => entry.at('variable', 'default').isGiven)) return false;

  const conditions = validate.at('deny', 'conditions');
  const lists = isList(conditions.value) ? [conditions] : [conditions.at('any'), conditions.at('all')];
  const [firstCondition] = lists.flatMap((list) => list.items());
  const parts = [
    firstCondition,
    validate.at('pattern'),
    mutate.at('patchStrategicMerge'),
    mutate.at('patchesJson6902'),
  ];
  const text = stringifyJson(parts.map((part) => part?.value ?? null));

  const configMap = context.items().find((entry) => entry.at('configMap').isGiven);
  return configMap !== undefined && text.includes(`${configMap.at('name').string()}.data`);
}

/**
 * Returns the params of a rule: the ConfigMap of its `context`, or else those of `validate.cel`, which are null if it
 * has none.
 */
function paramsOf({ fields, configMaps }: KyvernoRule): Record<'paramKind' | 'paramRef', Json> {
  const cel = fields.validate.at('cel');
  const [configMap] = configMaps.values();
  if (!configMap) return { paramKind: cel.at('paramKind').value, paramRef: cel.at('paramRef').value };
  if (cel.at('paramKind').isGiven) cel.refuse('look-up: a native policy cannot have both params and a ConfigMap');
  return configMapParams(configMap);
}
