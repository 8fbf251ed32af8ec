/**
 * A routing: the entries of a cluster's two webhook configurations, without address, token and CA. The API server sends what some
 * bound policy matches, and nothing else. What each field is for is in docs/reference/webhooks.md.
 */

import { lowestVersionOfExpression } from '#compiler/compile';
import { type Diagnostic, InputError } from '#engine/diagnostics';
import { type MatchCondition, minorOf } from '#engine/kubernetes';
import { type CompiledPolicies, isPattern, type Phase } from '#engine/policy';
import { memoFor, order } from '#engine/values';
import type { Rule, Webhook, WebhookRule } from '#engine/webhook';
import { asksOf, CONVERSION_WORDS, entryName, outsideOfNames, outsideOfPatterns } from '#engine/webhook';
import { carriedBy, planByAccess } from './access-variants.ts';
import { inPolicyOrder, planByConversions } from './conversions.ts';
import { type Bound, boundIn, type EntryPlan, type EntrySettings, planEntries } from './entries.ts';
import { filterOf } from './filter.ts';
import {
  leftOpen,
  mixedVersions,
  PREFILTER_SINCE,
  refusals,
  tooOldForPrefilter,
  unreachable,
} from './generation-warnings.ts';
import { footprintOf } from './order/footprint.ts';
import { dependenciesIn, misplacedIn } from './order/inversions.ts';
import { sortEntries } from './order/sort-entries.ts';
import { unfilteredWarnings, widenedWarnings } from './outage.ts';
import { sparingApiServer } from './parts.ts';
import { withPrefilters } from './prefilter.ts';
import { PROVIDERS, type Provider } from './providers.ts';
import type { RoutingEntry } from './routing-entry.ts';
import { stallWarnings } from './stall-warning.ts';
import { NOT_SYSTEM_TRAFFIC, type Term } from './terms.ts';

export interface Routing extends EntrySettings {
  readonly entries: readonly RoutingEntry[];
  /** It was asked for, though the cluster may be too old for it. */
  readonly prefilter?: true;
  /** Its mutating configuration has the name that sorts first. */
  readonly mutateFirst?: true;
  /** Its mutations run at the right time, by `misplacedIn`. It covers no policies for which they would not. */
  readonly keepsOrder?: true;
}

export interface RoutingOptions {
  /** Requests that postern does not answer are refused where a policy has `failurePolicy: Fail`. By default they are admitted. */
  readonly failClosed?: boolean | undefined;
  /** The API server calls only for requests that some policy would deny, warn of, audit or patch. */
  readonly prefilter?: boolean | undefined;
  /** Mutations run before the webhooks of others, and by name wherever that matters. */
  readonly mutateFirst?: boolean | undefined;
  /** What answers the webhooks is older than store format 9, so no entry may have a range of names. */
  readonly lacksNameRanges?: boolean;
  /** `self-managed` by default. */
  readonly provider?: Provider | undefined;
  /** How long the API server waits for each call; 5 by default. */
  readonly timeoutSeconds?: number | undefined;
  /** Names and patterns of namespaces that no policy is enforced in, besides the one of `service`. */
  readonly excludedNamespaces?: readonly string[] | undefined;
  /** Set for a function inside the cluster. */
  readonly service?: { readonly namespace: string } | undefined;
  /** The minor version of the cluster, `1.32`. By default it can check everything. */
  readonly kubernetes?: string | undefined;
  /** Gives policies that name different versions of one resource separate entries. A command of store format 1 did not. */
  readonly splitsVersions?: boolean;
  /** The API server answers the policies' access checks, because it has other authorizers than RBAC. */
  readonly carriesAccess?: boolean;
  /** The result of an earlier call with the same arguments. Compiling a prefilter takes seconds, and the diagnostics do not need that. */
  readonly knownEntries?: readonly RoutingEntry[] | undefined;
}

export interface PlannedRouting {
  readonly routing: Routing;
  /** What the first set of policies says but a webhook cannot do, and what the provider refuses. */
  readonly diagnostics: readonly Diagnostic[];
}

/** Without what runs here a cluster cannot repair itself, and nodes are lost. */
const SYSTEM_NAMESPACES: readonly string[] = ['kube-system', 'kube-node-lease'];
export const DEFAULT_TIMEOUT_SECONDS = 5;

/**
 * The name of the first entry. The API server puts it before the keys of audit annotations: this gives `validation_failure` the key
 * that it has for policies in the cluster.
 */
const FIRST_NAMES = { mutate: 'mutation.policy.admission.k8s.io', validate: 'validation.policy.admission.k8s.io' };
export const PHASES: readonly Phase[] = ['mutate', 'validate'];

/** A routing for all these sets of policies at once. The first one decides in the cluster, so an outage refuses only its violators. */
export function planRouting(
  sets: readonly [CompiledPolicies, ...CompiledPolicies[]],
  options: RoutingOptions,
): PlannedRouting {
  const [main, ...others] = sets;
  const settings = settingsOf(options);
  const provider = PROVIDERS[options.provider ?? 'self-managed'];
  const phases = PHASES.map((phase) => {
    const bound = sets.map((set) => boundIn(set, phase, settings));
    const isSorted = phase === 'mutate' && options.mutateFirst === true;
    const matching = bound.flat().filter(({ terms }) => terms.length > 0);
    const reachable = distinct(matching, isSorted ? keyWithFootprint : keyOf);
    const isMixed = sets.some((set) => mixedVersions(reachable, set).length > 0);
    const plan = (some: readonly Bound[]): readonly EntryPlan[] =>
      options.splitsVersions ? planByConversions(some, main.customResources, isMixed) : planEntries(some);
    const grouped = options.carriesAccess ? planByAccess(reachable, settings.lacks, plan) : plan(reachable);
    const plans = isSorted ? sortEntries(grouped, main.activeExceptions ?? [], !options.lacksNameRanges) : grouped;
    return { phase, own: bound[0] ?? [], plans };
  });
  const plain = phases.map(({ phase, plans }) =>
    plans.map((plan, index): RoutingEntry => {
      const name = entryName({ ...plan.scope, ...(settings.lacks ? { lacks: settings.lacks } : {}) });
      const terms = checkable(
        plan.bound.flatMap((one) => one.terms),
        settings,
        options.kubernetes,
      );
      const carried = carriedBy(plan, settings.lacks);
      const webhook = {
        name: index === 0 ? FIRST_NAMES[phase] : `${name}.${FIRST_NAMES[phase]}`,
        ...selectionOf(plan, terms, settings.excluded, MOST_CONDITIONS - carried.length, main),
        failurePolicy: plan.failurePolicy,
        timeoutSeconds: options.timeoutSeconds ?? DEFAULT_TIMEOUT_SECONDS,
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
        ...(phase === 'mutate' ? { reinvocationPolicy: plan.reinvocationPolicy } : {}),
      };
      return { phase, name, checks: plan.checks, terms, webhook, ...(carried.length > 0 && { carried }) };
    }),
  );

  const { prefilter, mutateFirst, kubernetes } = options;
  const unfiltered = { ...settings, entries: plain.flat() };
  const keepsOrder = mutateFirst && sets.every((set) => misplacedIn(unfiltered, set).length === 0);
  const dependencies = mutateFirst ? sets.flatMap((set) => dependenciesIn(unfiltered, set)) : [];

  const isTooOld = kubernetes !== undefined && minorOf(kubernetes) < PREFILTER_SINCE;
  const input = { main, others, excluded: settings.excluded, kubernetes, dependencies };
  const filtered = (ofPhase: readonly RoutingEntry[]): readonly RoutingEntry[] =>
    prefilter && !isTooOld ? withPrefilters(ofPhase, input) : ofPhase;
  const entries =
    options.knownEntries ??
    plain.flatMap(filtered).map((entry) => (settings.lacks === 'conditions' ? entry : sparingApiServer(entry)));
  const routing: Routing = {
    ...settings,
    entries,
    ...(prefilter ? { prefilter } : {}),
    ...(mutateFirst && { mutateFirst }),
    ...(keepsOrder && { keepsOrder }),
  };

  const own = phases.flatMap((one) => one.own);
  const diagnostics = [
    ...own.flatMap(unreachable),
    ...(prefilter ? (isTooOld ? tooOldForPrefilter(kubernetes) : unfilteredWarnings(routing, main)) : []),
    ...widenedWarnings(routing),
    ...stallWarnings(routing, main, kubernetes),
    ...(settings.failClosed ? own.flatMap(leftOpen) : []),
    ...phases.flatMap(({ plans }) => plans.flatMap((plan) => mixedVersions(plan.bound, main))),
    ...refusals(
      provider,
      !options.service,
      phases.flatMap(({ plans }) => plans.flatMap((plan) => plan.bound)),
    ),
  ];
  return { routing, diagnostics };
}

/** The namespaces that no policy is enforced in. */
export function excludedNamespacesOf({
  excludedNamespaces = SYSTEM_NAMESPACES,
  service,
}: RoutingOptions): readonly string[] {
  return [...excludedNamespaces, ...(service ? [service.namespace] : [])];
}

function settingsOf(options: RoutingOptions): EntrySettings {
  const { failClosed = false, kubernetes } = options;
  const settings = { excluded: excludedNamespacesOf(options), failClosed };
  if (!accepts(kubernetes, 'true')) {
    const pattern = settings.excluded.find(isPattern);
    if (pattern === undefined) return { ...settings, lacks: 'conditions' };
    throw new InputError(
      `the pattern \`${pattern}\` in \`excludedNamespaces\` needs Kubernetes 1.29, and the cluster has ${kubernetes}: list the namespaces by name`,
    );
  }
  return accepts(kubernetes, "authorizer.requestResource.fieldSelector('')")
    ? settings
    : { ...settings, lacks: 'selectors' };
}

function accepts(kubernetes: string | undefined, expression: string): boolean {
  return kubernetes === undefined || lowestVersionOfExpression(expression).minor <= minorOf(kubernetes);
}

/** A binding that is the same in several sets counts once. */
function distinct(bound: readonly Bound[], identify: (member: Bound) => string): readonly Bound[] {
  const byKey = new Map(bound.map((member) => [identify(member), member]));
  return [...byKey].sort(([a], [b]) => order(a, b)).map(([, member]) => member);
}

const keys = memoFor<string>();

function keyOf(bound: Bound): string {
  return keys(bound, '', () => {
    const { policy, binding, ...rest } = bound;
    const [versions, ...finer] = CONVERSION_WORDS.map(([, digestOf]) => digestOf(policy));
    return `${policy.name} ${binding.name} ${versions} ${JSON.stringify(rest)} ${asksOf(policy, undefined)} ${finer}`;
  });
}

/** Two revisions of a mutation can match the same requests, and still need different places in the order. */
function keyWithFootprint(bound: Bound): string {
  return `${keyOf(bound)} ${JSON.stringify(footprintOf(bound.policy))}`;
}

/**
 * Characters of the conditions of one entry. The API server parses 100,000, and `kubectl apply` keeps a whole configuration in an
 * annotation of at most 256 KiB.
 */
const MOST_CONDITION_TEXT = 8_000;

/** The terms without what the API server cannot check. The entry then gets more requests, and the function matches them. */
function checkable(all: readonly Term[], { lacks }: EntrySettings, kubernetes: string | undefined): readonly Term[] {
  const unique = (terms: readonly Term[]): readonly Term[] => [
    ...new Map(terms.map((term) => [JSON.stringify(term), term])).values(),
  ];
  const terms = unique(all).map((term) => ({
    ...term,
    conditions: term.conditions.filter(({ expression }) => accepts(kubernetes, expression)),
  }));
  const { conditions, namespaces, object } = filterOf(terms);
  const length = conditions.reduce((sum, { expression }) => sum + expression.length, 0);
  if (length <= (lacks === 'conditions' ? 0 : MOST_CONDITION_TEXT)) return terms;
  const objects = object.length > 0 ? [object] : [];
  return unique(
    terms.map((term) => ({
      rule: term.rule,
      namespaces,
      objects,
      conditions: term.conditions.filter(({ name }) => name === NOT_SYSTEM_TRAFFIC),
    })),
  );
}

function selectionOf(
  { checks, bound }: EntryPlan,
  terms: readonly Term[],
  excluded: readonly string[],
  mostConditions: number,
  { customResources }: CompiledPolicies,
): Pick<Webhook, 'rules' | 'matchPolicy' | 'namespaceSelector' | 'objectSelector' | 'matchConditions'> {
  const { rules, namespaces, object, conditions } = filterOf(terms);
  const access = bound[0]?.policy.matchConditions.filter(({ expression }) => checks.access.includes(expression.source));
  const matchConditions = uniquelyNamed([
    ...outsideOfPatterns(excluded),
    ...(access ?? []).map((one) => ({ name: one.name, expression: one.expression.source })),
    ...conditions,
  ]).slice(0, mostConditions);
  return {
    rules: inPolicyOrder(rules, bound, customResources).map(withoutDefaults),
    matchPolicy: 'Equivalent',
    namespaceSelector: { matchExpressions: [...outsideOfNames(excluded), ...namespaces, ...checks.namespace] },
    ...(object.length > 0 ? { objectSelector: { matchExpressions: object } } : {}),
    ...(matchConditions.length > 0 ? { matchConditions } : {}),
  };
}

function withoutDefaults({ scope, ...rule }: Rule): WebhookRule {
  return scope === '*' ? rule : { ...rule, scope };
}

/** The API allows 64 in a webhook, and `sparingApiServer` may add one. With fewer conditions an entry gets more requests. */
const MOST_CONDITIONS = 63;

function uniquelyNamed(conditions: readonly MatchCondition[]): readonly MatchCondition[] {
  const names = conditions.map(({ name }) => name);
  return conditions.map(({ name, expression }, index) => ({
    name: names.indexOf(name) === index ? name : `${name}-${index}`,
    expression,
  }));
}
