/**
 * Reads a rule of a ClusterPolicy or a Policy into a `KyvernoRule`: its fields, and the requests that it matches.
 * cluster-policy.ts and the code for `validate`, `mutate` and `verifyImages` all work from that.
 */

import { stringifyJson } from '#engine/values';
import { type ImportInventory, readSpec } from '../entry.ts';
import { type Input, type NoteDifference, refuse } from '../input.ts';
import { FALSE, identifier, named } from '../ir/expr.ts';
import { and, not } from '../ir/logic.ts';
import { hasWildcard } from '../ir/strings.ts';
import type { IrExpr } from '../ir/types.ts';
import { type Matched, unique } from '../kinds.ts';
import type { NamedCondition } from '../native.ts';
import { type MatchedRequest, subjectOf } from '../request.ts';
import { typeWithMetadata } from '../schemas.ts';
import { autogenKindsOf, podTemplateExpr, type RuleView, workloadResources } from './autogen.ts';
import { type Filters, filtersMatch, filtersOf, matchedResources, noteConnectFilters } from './match.ts';
import { STAYS } from './policy-metadata.ts';
import { noteTemplateGaps } from './template-gaps.ts';
import { withContext } from './variables/context.ts';
import { builtinNames, type VariableScope } from './variables/scope.ts';

const SPEC_FIELDS = [
  'rules',
  'admission',
  'applyRules',
  'failurePolicy',
  'emitWarning',
  'validationFailureAction',
  'validationFailureActionOverrides',
  'webhookConfiguration',
] as const;
const SPEC_WITHOUT_EFFECT = [
  'background',
  'schemaValidation',
  'webhookTimeoutSeconds',
  'useServerSideApply',
  'generateExisting',
  'generateExistingOnPolicyUpdate',
  'mutateExistingOnPolicyUpdate',
];
const RULE_FIELDS = [
  'name',
  'match',
  'exclude',
  'context',
  'preconditions',
  'celPreconditions',
  'validate',
  'mutate',
  'generate',
  'verifyImages',
  'imageExtractors',
] as const;

export interface KyvernoRule {
  readonly policy: Input;
  readonly spec: Record<(typeof SPEC_FIELDS)[number], Input>;
  readonly fields: Record<(typeof RULE_FIELDS)[number], Input>;
  readonly isMutating: boolean;
  readonly match: Filters;
  /** The matched resources, with those that autogen adds. */
  readonly resources: readonly Matched[];
  /** The kinds that autogen adds. Empty without autogen. */
  readonly workloads: readonly string[];
  /** The selector of `match`, if a native one means the same. */
  readonly namespaceSelector: Input | undefined;
  readonly failurePolicy: string;
  readonly inventory: ImportInventory;
  /** The ConfigMap that becomes the params. Translating the rule's variables fills it, so read it only afterwards. */
  readonly configMaps: VariableScope['configMaps'];
  readonly note: NoteDifference;
}

/**
 * Reads the rule `input` of a policy. Throws `Unsupported` for a field that is unknown or has no translation, and for a
 * rule that does not act at admission.
 */
export function readRule(policy: Input, input: Input, inventory: ImportInventory, note: NoteDifference): KyvernoRule {
  const spec = readSpec(policy).fields(SPEC_FIELDS, SPEC_WITHOUT_EFFECT);
  const fields = input.fields(RULE_FIELDS, ['skipBackgroundRequests', 'reportProperties']);
  const webhook = spec.webhookConfiguration.fields(['failurePolicy', 'matchConditions'], ['timeoutSeconds']);
  if (!fields.generate.isEmpty) fields.generate.refuse(STAYS.generate);
  if (!fields.mutate.at('targets').isEmpty) fields.mutate.at('targets').refuse(STAYS.existing);
  if (!spec.admission.boolean(true)) spec.admission.refuse(STAYS.scans);
  if (!fields.imageExtractors.isEmpty) fields.imageExtractors.refuse('`imageExtractors` have no translation');

  const isMutating = isMutatingRule(input);
  const verifies = !fields.verifyImages.isEmpty;
  if (!verifies && isMutating === Object.keys(fields.validate.object()).length > 0)
    refuse('expected either `validate` or `mutate`');
  if (!fields.celPreconditions.isEmpty && !fields.validate.at('cel').isGiven)
    fields.celPreconditions.refuse('`celPreconditions` need `validate.cel`');

  const match = filtersOf(fields.match);
  const direct = matchedResources(match, isMutating ? ['CREATE', 'UPDATE'] : ['CREATE', 'UPDATE', 'DELETE'], inventory);
  noteConnectFilters([...match.filters, ...filtersOf(fields.exclude).filters], direct, note);
  const workloads = verifies ? [] : autogenKindsOf(policy, input, note);
  if (workloads.length > 0) noteTemplateGaps(input, note);

  // A native selector has no wildcards, and lets objects without a namespace through.
  const selector = match.filters.length === 1 ? match.filters[0]?.namespaceSelector : undefined;
  const isSelectorNative =
    selector && !hasWildcard(stringifyJson(selector.value)) && direct.every(({ namespaced }) => namespaced);
  return {
    policy,
    spec,
    fields,
    isMutating,
    match,
    resources: [...direct, ...workloadResources(workloads, unique(direct.flatMap(({ operations }) => operations)))],
    workloads,
    namespaceSelector: isSelectorNative ? selector : undefined,
    failurePolicy: (webhook.failurePolicy.isGiven ? webhook : spec).failurePolicy.choice(['Fail', 'Ignore'], 'Fail'),
    inventory,
    configMaps: new Map(),
    note,
  };
}

/** Returns the rule for only the operations that `keep` accepts. */
export function narrowToOperations(rule: KyvernoRule, keep: (operation: string) => boolean): KyvernoRule {
  const resources = rule.resources.map((resource) => ({ ...resource, operations: resource.operations.filter(keep) }));
  return { ...rule, resources: resources.filter(({ operations }) => operations.length > 0) };
}

/** Builds what a rule sees of a request: its objects with their static types, and their Pods. */
export function ruleViewOf({ resources, workloads, isMutating, fields }: KyvernoRule): RuleView {
  // The API server generates names between mutation and validation. A rule that verifies images has a mutation too.
  const canLackName = isMutating || !fields.verifyImages.isEmpty;
  const certainMetadata = ({ namespaced }: Matched): readonly string[] => {
    if (canLackName || namespaced === undefined) return [];
    return namespaced ? ['name', 'namespace'] : ['name'];
  };
  const subject = subjectOf(
    resources.map((resource) => ({ ...resource, type: typeWithMetadata(resource.type, certainMetadata(resource)) })),
  );

  const oldObject = identifier('oldObject', subject.object.type);
  const pod = (name: string, object: IrExpr): IrExpr =>
    workloads.length > 0 ? named(name, podTemplateExpr(object)) : object;
  return { ...subject, pod: pod('pod', subject.object), oldObject, oldPod: pod('oldPod', oldObject) };
}

/** Builds the scope in which a rule's variables are translated: the built-in ones, and those of its `context`. */
export function ruleScopeOf(rule: KyvernoRule, view: RuleView = ruleViewOf(rule)): VariableScope {
  const { configMaps, note } = rule;
  const scope = {
    ...view,
    names: builtinNames(view),
    loops: [],
    definitions: rule.inventory.definitions,
    failsOpen: rule.failurePolicy === 'Ignore',
    configMaps,
    looksUpConfigMaps: rule.inventory.looksUpConfigMaps,
    note,
  };
  return withContext(scope, rule.fields.context);
}

/**
 * Builds the conditions for what `match` and `exclude` say beyond the resource rules. Roles are refused in `match`. In
 * `exclude` they exempt nobody, with a note. `isOldObject` is as in `MatchOptions`.
 */
export function selectionConditionsOf(
  rule: KyvernoRule,
  subject: MatchedRequest,
  isOldObject = false,
): readonly NamedCondition[] {
  const options = { workloads: rule.workloads, isOldObject, native: rule.namespaceSelector };
  const onRoles = (roles: readonly string[]): IrExpr => {
    rule.note(
      `users with the excluded roles (${roles.join(', ')}) are no longer exempt, because a request does not name roles: exclude their groups`,
    );
    return FALSE;
  };
  return [
    { name: 'match', expression: filtersMatch(rule.match, subject, options) },
    {
      name: 'not-excluded',
      expression: not(filtersMatch(filtersOf(rule.fields.exclude), subject, { ...options, onRoles })),
    },
  ];
}

export function allHold(conditions: readonly NamedCondition[]): IrExpr {
  return and(...conditions.map(({ expression }) => expression));
}

export function isMutatingRule(rule: Input): boolean {
  return Object.keys(rule.at('mutate').object()).length > 0;
}
