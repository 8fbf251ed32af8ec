/**
 * Decides whether a policy that postern serves does all that a fresh translation of the original does. If so, the user
 * is told to remove the original, so a wrong yes loses enforcement. It compares texts, and in doubt says no.
 */

import { exceptionOfCondition, withoutScopeComment } from '#compiler/compile';
import { type LabelSelector, type MatchResources, NAMESPACE_NAME, type NamedRule } from '#engine/kubernetes';
import type {
  CompiledBinding,
  CompiledException,
  CompiledExpression,
  CompiledPolicies,
  CompiledPolicy,
  CompiledValidatingBinding,
} from '#engine/policy';
import { canonicalJson } from '#runtime/bundle';
import { replaceAttestor } from '../kyverno/images/attestors.ts';
import { IMPORTED_REASON } from '../timed-exceptions.ts';

/** A compiled policy, and the set that has its attestors. */
export interface PolicyInSet {
  readonly policy: CompiledPolicy;
  readonly set: CompiledPolicies;
}

type Binding = CompiledBinding | CompiledValidatingBinding;

/**
 * Describes the first way in which `served` does less than `wanted`, such as "does not deny where the original does".
 * `undefined` if there is none.
 */
export function shortfallOf(served: PolicyInSet, wanted: PolicyInSet): string | undefined {
  const servedLogic = logicOf(served);
  const wantedLogic = logicOf(wanted);
  const changed = Object.keys(wantedLogic).find(
    (field) => canonicalJson(servedLogic[field]) !== canonicalJson(wantedLogic[field]),
  );
  if (changed !== undefined) return differsIn(changed);
  if (served.policy.failurePolicy === 'Ignore' && wanted.policy.failurePolicy !== 'Ignore')
    return differsIn('failurePolicy');

  // A match condition narrows a policy, so the served one may lack some.
  const conditions = conditionsOf(wanted);
  if (conditionsOf(served).some((condition) => !conditions.includes(condition))) return differsIn('matchConditions');
  if (!matchesAll(served.policy.matchConstraints, wanted.policy.matchConstraints)) return differsIn('matchConstraints');

  for (const binding of wanted.policy.bindings) {
    const alike = (served.policy.bindings as readonly Binding[]).filter(
      ({ matchResources, paramRef }) =>
        matchesAll(matchResources, binding.matchResources) && coversParams(paramRef, binding.paramRef),
    );
    if (alike.length === 0) return differsIn('bindings');
    if (!alike.some((candidate) => strictness(candidate) >= strictness(binding)))
      return `does not ${strictness(binding) === DENIES ? 'deny' : 'warn'} where the original does`;
  }
  return undefined;
}

/**
 * Like `shortfallOf`, but `served` must also exempt just what `wanted` does. Otherwise the removal of the original would
 * lose an exception that was made since the import.
 */
export function findCoverageDifference(served: PolicyInSet, wanted: PolicyInSet): string | undefined {
  const shortfall = shortfallOf(served, wanted);
  if (shortfall !== undefined) return shortfall;

  const conditions = conditionsOf(served);
  const lacking = wanted.policy.matchConditions[conditionsOf(wanted).findIndex((text) => !conditions.includes(text))];
  const exception = lacking && exceptionOfCondition(lacking.name);
  if (exception) return `lacks the PolicyException ${exception}: ${IMPORT_AGAIN}`;
  if (lacking) return differsIn('matchConditions');

  return timedExceptionsOf(served) === timedExceptionsOf(wanted)
    ? undefined
    : `differs from the original in a PolicyException that ends: ${IMPORT_AGAIN}`;
}

/** Returns a text for the imported Exceptions of a policy. Those that the team has written do not count. */
function timedExceptionsOf({ policy, set }: PolicyInSet): string {
  const namesPolicy = ({ policies, mutations = [] }: CompiledException): boolean =>
    ('validations' in policy ? policies : mutations).includes(policy.name);
  const texts = (set.activeExceptions ?? set.exceptions ?? [])
    .filter((exception) => exception.reason.startsWith(IMPORTED_REASON) && namesPolicy(exception))
    .map(({ expires, matchConditions = [] }) => [
      expires,
      ...matchConditions.map(({ expression }) => expression.source),
    ]);
  return JSON.stringify(texts.sort());
}

/** A binding that denies for a missing param is stricter than one that allows. */
function coversParams(served: Binding['paramRef'], wanted: Binding['paramRef']): boolean {
  const accepted = wanted ? [wanted, { ...wanted, parameterNotFoundAction: 'Deny' }] : [null];
  return accepted.map(canonicalJson).includes(canonicalJson(served ?? null));
}

const IMPORT_AGAIN = 'import again with --context or --all, and --update, unless you have changed its files on purpose';

function differsIn(field: string): string {
  return `differs from a new import of the original in its \`${field}\`: ${IMPORT_AGAIN}`;
}

const DENIES = 2;

/** Ranks a binding: 2 if it denies or mutates, 1 if it warns, and 0 if it only audits. */
export function strictness(binding: Binding): number {
  if (!('validationActions' in binding) || binding.validationActions.includes('Deny')) return DENIES;
  return binding.validationActions.includes('Warn') ? 1 : 0;
}

/** Returns the parts of a policy that must be equal, by the names of their fields. Messages do not count. */
function logicOf({ policy, set }: PolicyInSet): Readonly<Record<string, unknown>> {
  const text = (expression: CompiledExpression | undefined): string => withAttestors(expression?.source ?? '', set);
  const shared = {
    paramKind: [policy.paramKind?.apiVersion ?? '', policy.paramKind?.kind ?? ''],
    variables: policy.variables.map(({ name, expression }) => [name, text(expression)]),
  };
  return 'validations' in policy
    ? { validations: policy.validations.map(({ expression }) => text(expression)), ...shared }
    : { mutations: policy.mutations.map(({ expression }) => text(expression)), ...shared };
}

function conditionsOf({ policy, set }: PolicyInSet): readonly string[] {
  return policy.matchConditions.map(({ expression }) => withAttestors(expression.source, set));
}

/** Puts what each attestor accepts in the place of its name: its keys count, and an import of a fleet can rename it. */
function withAttestors(source: string, { attestors = [] }: CompiledPolicies): string {
  return attestors.reduce(
    (text, { name, trustedRoot: _, ...accepted }) => replaceAttestor(text, name, canonicalJson(accepted)),
    withoutScopeComment(source),
  );
}

/** Whether `served` matches each request that `wanted` does. */
function matchesAll(served: MatchResources = {}, wanted: MatchResources = {}): boolean {
  const texts = (items: readonly unknown[] = []): readonly string[] => items.map(canonicalJson);
  const isSubset = (some: readonly string[], all: readonly string[]): boolean =>
    some.every((item) => all.includes(item));

  // Without rules, a binding matches all that its policy does.
  const [servedRules, wantedRules] = [served.resourceRules ?? [], wanted.resourceRules ?? []];
  return (
    (servedRules.length === 0 || (wantedRules.length > 0 && coversRules(servedRules, wantedRules))) &&
    (served.matchPolicy !== 'Exact' || wanted.matchPolicy === 'Exact') &&
    isSubset(texts(served.excludeResourceRules), texts(wanted.excludeResourceRules)) &&
    isSubset(requirementTextsOf(served.namespaceSelector), requirementTextsOf(wanted.namespaceSelector)) &&
    isSubset(requirementTextsOf(served.objectSelector), requirementTextsOf(wanted.objectSelector))
  );
}

/**
 * Whether `served` has each resource of `wanted`, in its group or in all groups. An import from files gives
 * `kinds: [Service]` the group `*`, where an import from a cluster knows the groups (kyverno/match.ts).
 */
function coversRules(served: readonly NamedRule[], wanted: readonly NamedRule[]): boolean {
  const servedTexts = new Set(served.flatMap(splitByResource).map(canonicalJson));

  return wanted
    .flatMap(splitByResource)
    .every((rule) => [rule, { ...rule, apiGroups: ['*'] }].some((form) => servedTexts.has(canonicalJson(form))));
}

function splitByResource(rule: NamedRule): readonly NamedRule[] {
  return (rule.resources ?? []).map((resource) => ({ ...rule, resources: [resource] }));
}

/**
 * Returns a text for each requirement of a selector. Each excluded namespace gets its own, however they were listed.
 */
export function requirementTextsOf({ matchLabels = {}, matchExpressions = [] }: LabelSelector = {}): readonly string[] {
  return [
    ...Object.entries(matchLabels).map(([key, value]) => `${key} In ${value}`),
    ...matchExpressions.flatMap(({ key, operator, values = [] }) =>
      key === NAMESPACE_NAME && operator === 'NotIn'
        ? values.map((value) => `${key} NotIn ${value}`)
        : `${key} ${operator} ${values.toSorted().join()}`,
    ),
  ];
}
