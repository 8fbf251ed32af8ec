/**
 * Turns the plan of an entry (entries.ts) into its *plain* webhook: one without a prefilter, which gets every request
 * that its bindings match. layout.ts calls this, and prefilter.ts may later replace the webhook with filtered ones.
 * docs/reference/webhooks.md explains each field.
 *
 * *Terms* (terms.ts) describe the requests that the bindings match. The plan's *checks* are the namespace labels and
 * the rights that all of them require. `carried` are access checks whose answers go into the URL (access-variants.ts).
 *
 * The result is stored as JSON, and the routing's id is a digest of that. So even another order of fields gives every
 * cluster new webhook URLs at its next sync.
 */
import { lowestVersionOfExpression } from '#compiler/compile';
import { type MatchCondition, minorOf } from '#engine/kubernetes';
import type { CompiledPolicies, Phase } from '#engine/policy';
import {
  entryName,
  outsideOfNames,
  outsideOfPatterns,
  type Rule,
  type Webhook,
  type WebhookRule,
} from '#engine/webhook';
import { carriedBy } from './access-variants.ts';
import { inPolicyOrder } from './conversions.ts';
import type { EntryPlan, EntrySettings } from './entries.ts';
import { filterOf } from './filter.ts';
import { isForJoiningNodes } from './joining-nodes.ts';
import type { RoutingEntry } from './routing-entry.ts';
import { type MatchTerm, NOT_SYSTEM_TRAFFIC } from './terms.ts';

export interface WebhookSettings extends EntrySettings {
  readonly timeoutSeconds: number;
  /** The minor version of the cluster, if it is known. */
  readonly kubernetes: string | undefined;
  readonly customResources: CompiledPolicies['customResources'];
}

/**
 * The name of the first webhook. The API server puts it before the keys of audit annotations: this gives
 * `validation_failure` the key that it has for policies in the cluster.
 */
const FIRST_NAMES = { mutate: 'mutation.policy.admission.k8s.io', validate: 'validation.policy.admission.k8s.io' };

/** k8s: the name of a webhook has at most 253 characters. The rest is for its domain and the words of a prefilter. */
export const LONGEST_ENTRY_NAME = 150;

/**
 * The most characters in the conditions of one entry. The API server parses 100,000, and `kubectl apply` keeps a whole
 * configuration in an annotation of at most 256 KiB.
 */
const MOST_CONDITION_TEXT = 8_000;

/**
 * The API allows 64 conditions in a webhook, and unfiltered-parts.ts may add one. Further ones are dropped, which only
 * gives the entry more requests.
 */
const MOST_CONDITIONS = 63;

/**
 * Builds the entry of each plan. For a validating policy that matches CREATE of Pods, the webhook is:
 *
 *   name: validation.policy.admission.k8s.io
 *   rules: [{ apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods] }]
 *   matchPolicy: Equivalent
 *   namespaceSelector: <all but the excluded namespaces>
 *   failurePolicy: <that of the plan>
 *
 * It also has `timeoutSeconds`, `sideEffects` and `admissionReviewVersions`. `generate.ts` adds the address.
 */
export function plainEntries(
  phase: Phase,
  plans: readonly EntryPlan[],
  settings: WebhookSettings,
): readonly RoutingEntry[] {
  const { lacks, timeoutSeconds } = settings;

  return plans.map((plan, index) => {
    const { checks, share, isMixed } = plan;
    const name = entryName({ ...plan.scope, ...(lacks && { lacks }) });
    const wanted = plan.bound.flatMap((member) => member.terms);
    const terms = checkableTerms(wanted, settings);
    const carried = carriedBy(plan, lacks);

    const webhook = {
      name: webhookName({ phase, name, ...(share && { share }) }, index),
      ...selectionOf(plan, terms, carried.length, settings),
      failurePolicy: plan.failurePolicy,
      timeoutSeconds,
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
      ...(phase === 'mutate' && { reinvocationPolicy: plan.reinvocationPolicy }),
    };
    const optional = { ...(carried.length > 0 && { carried }), ...(share && { share }), ...(isMixed && { isMixed }) };
    return { phase, name, checks, terms, webhook, ...optional };
  });
}

/**
 * Names an entry's webhook. The first validating one is `validation.policy.admission.k8s.io`, and later ones have the
 * entry's name in front of that. `webhook-<number>` replaces a name that is too long, or that entries with a share can
 * have in common.
 */
function webhookName({ phase, name, share }: Pick<RoutingEntry, 'phase' | 'name' | 'share'>, index: number): string {
  if (index === 0) return FIRST_NAMES[phase];

  const isUsable = !share && name.length <= LONGEST_ENTRY_NAME;
  return `${isUsable ? name : `webhook-${index + 1}`}.${FIRST_NAMES[phase]}`;
}

/** Whether a cluster of this minor version compiles the expression. It is true if the version is unknown. */
export function acceptsExpression(kubernetes: string | undefined, expression: string): boolean {
  return kubernetes === undefined || lowestVersionOfExpression(expression).minor <= minorOf(kubernetes);
}

/**
 * Drops from the terms what the API server cannot check: conditions that are too new for it and, if the conditions are
 * too long or not supported, all but the rules, the shared selectors and the conditions that spare system traffic. The
 * entry then gets more requests, and the function matches them.
 */
export function checkableTerms(
  all: readonly MatchTerm[],
  { lacks, kubernetes }: WebhookSettings,
): readonly MatchTerm[] {
  const terms = uniqueTerms(all).map((term) => ({
    ...term,
    conditions: term.conditions.filter(({ expression }) => acceptsExpression(kubernetes, expression)),
  }));

  const { conditions, namespaces, object } = filterOf(terms);
  const length = conditions.reduce((sum, { expression }) => sum + expression.length, 0);
  if (length <= (lacks === 'conditions' ? 0 : MOST_CONDITION_TEXT)) return terms;

  const objects = object.length > 0 ? [object] : [];
  return uniqueTerms(
    terms.map((term) => ({
      rule: term.rule,
      namespaces,
      objects,
      conditions: term.conditions.filter(
        (condition) => condition.name === NOT_SYSTEM_TRAFFIC || isForJoiningNodes(condition),
      ),
    })),
  );
}

function uniqueTerms(terms: readonly MatchTerm[]): readonly MatchTerm[] {
  return [...new Map(terms.map((term) => [JSON.stringify(term), term])).values()];
}

/**
 * Builds the fields of a webhook that decide which requests it gets, from its terms, its checks and the exclusions.
 * `carriedCount` is the number of access checks that generate.ts will add as further conditions.
 */
export function selectionOf(
  { checks, bound }: EntryPlan,
  terms: readonly MatchTerm[],
  carriedCount: number,
  settings: WebhookSettings,
): Pick<Webhook, 'rules' | 'matchPolicy' | 'namespaceSelector' | 'objectSelector' | 'matchConditions'> {
  const { excluded, customResources } = settings;
  const { rules, namespaces, object, conditions } = filterOf(terms);
  const access = bound[0]?.policy.matchConditions.filter(({ expression }) => checks.access.includes(expression.source));

  // Excluded namespaces and access checks come first, so that the limit keeps them: the function does not test them
  // again.
  const matchConditions = uniquelyNamed([
    ...outsideOfPatterns(excluded),
    ...(access ?? []).map(({ name, expression }) => ({ name, expression: expression.source })),
    ...conditions,
  ]).slice(0, MOST_CONDITIONS - carriedCount);

  return {
    rules: inPolicyOrder(rules, bound, customResources).map(withoutDefaults),
    matchPolicy: 'Equivalent',
    namespaceSelector: { matchExpressions: [...outsideOfNames(excluded), ...namespaces, ...checks.namespace] },
    ...(object.length > 0 && { objectSelector: { matchExpressions: object } }),
    ...(matchConditions.length > 0 && { matchConditions }),
  };
}

/** Leaves out `scope: '*'`, which is the API's default. `scopedRules` puts it back. */
function withoutDefaults({ scope, ...rule }: Rule): WebhookRule {
  return scope === '*' ? rule : { ...rule, scope };
}

/** Appends the index to each name that an earlier condition has too. The API server requires unique names. */
function uniquelyNamed(conditions: readonly MatchCondition[]): readonly MatchCondition[] {
  const names = conditions.map(({ name }) => name);
  return conditions.map(({ name, expression }, index) => ({
    name: names.indexOf(name) === index ? name : `${name}-${index}`,
    expression,
  }));
}
