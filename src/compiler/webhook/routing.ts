/**
 * Plans a *routing*: the entries of a cluster's two webhook configurations, without address, token and CA. The API
 * server sends what some bound policy matches, and nothing else. docs/reference/webhooks.md explains each field.
 *
 * layout.ts groups the bindings into entries, plain-entry.ts gives each entry a webhook, and prefilter.ts replaces that
 * with filtered ones. generate.ts then adds the address.
 *
 * An *entry* is a set of bindings that the function evaluates in one call (entries.ts). A routing is stored as JSON,
 * and a digest of that is its id in the webhooks' URLs. So the same input must always give the same routing, down to
 * the order of its fields. An optional flag that is off is left out, so that routings without it keep their ids.
 */

import type { OwnObjects } from '#compiler/native';
import { type Diagnostic, InputError } from '#engine/diagnostics';
import { minorOf } from '#engine/kubernetes';
import { type CompiledPolicies, isPattern, type Phase } from '#engine/policy';
import { boundIn, type EntryPlan, type EntrySettings } from './entries.ts';
import {
  leftOpen,
  mixedVersions,
  PREFILTER_SINCE,
  refusals,
  tooOldForPrefilter,
  unreachable,
} from './generation-warnings.ts';
import { type EntryLayout, type LayoutOptions, layOutEntries } from './layout.ts';
import { dependenciesIn, misplacedIn } from './order/inversions.ts';
import { leftOutWarnings, unfilteredWarnings, widenedWarnings } from './outage.ts';
import { addOwnObjectConditions, warnOfUnsparedObjects } from './own-object-conditions.ts';
import { acceptsExpression } from './plain-entry.ts';
import { withPrefilters } from './prefilter.ts';
import { PROVIDER_FACTS, type Provider } from './providers.ts';
import { type RoutingEntry, withNamespacedScopes } from './routing-entry.ts';
import { stallWarnings } from './stall-warning.ts';
import { timeoutWarnings } from './timeouts.ts';
import { withUnfilteredParts } from './unfiltered-parts.ts';

export interface Routing extends EntrySettings {
  readonly entries: readonly RoutingEntry[];
  /** Set if a prefilter was asked for, even if the cluster is too old for it. */
  readonly prefilter?: true;
  /** Its mutating configuration has the name that sorts first. */
  readonly mutateFirst?: true;
  /**
   * Set with `mutateFirst`, if `misplacedIn` finds no mutation that runs at the wrong time. The routing then covers
   * only policies for which that stays so.
   */
  readonly keepsOrder?: true;
}

export interface RoutingOptions {
  /**
   * Requests that postern does not answer are refused if a policy with `failurePolicy: Fail` could deny or patch them.
   * This and the next two are off if absent: `webhookSettingsOf` in #fleet/project has the defaults of a project.
   */
  readonly failClosed?: boolean | undefined;
  /** The API server calls only for requests that some policy would deny, warn of, audit or patch. */
  readonly prefilter?: boolean | undefined;
  /** Mutations run before the webhooks of others, and by name wherever that matters. */
  readonly mutateFirst?: boolean | undefined;
  /** `self-managed` by default. */
  readonly provider?: Provider | undefined;
  /** How long the API server waits for each call; 5 by default. */
  readonly timeoutSeconds?: number | undefined;
  /** Names and patterns of namespaces that no policy is enforced in, besides the one of `service`. */
  readonly excludedNamespaces?: readonly string[] | undefined;
  /** The objects that postern installs. Webhooks skip harmless requests for those (own-object-conditions.ts). */
  readonly ownObjects?: readonly OwnObjects[];
  /** Set for a function inside the cluster. */
  readonly service?: { readonly namespace: string } | undefined;
  /** The minor version of the cluster, `1.32`. By default it can check everything. */
  readonly kubernetes?: string | undefined;
  /**
   * Gives separate entries to policies that name different versions of one resource. A command of store format 1 did
   * not.
   */
  readonly splitsVersions?: boolean;
  /** The API server answers the policies' access checks, because it has other authorizers than RBAC. */
  readonly carriesAccess?: boolean;
  /** The function is too old for guards, so mutations with `Fail` and with `Ignore` share no call (mixed-entries.ts). */
  readonly lacksGuards?: boolean;
  /** The webhooks call a Service, also if `service` is not set. */
  readonly callsService?: boolean;
  /** The length of their `caBundle`, in base64. Each webhook has a copy. */
  readonly caBundleLength?: number;
  /** The names of the exceptions that another revision lacks. A full prefilter leaves those out last. */
  readonly newExceptions?: readonly string[];
  /** The entries are those for a prefilter, but get none. That saves seconds if only their names are needed. */
  readonly skipsFilters?: boolean;
  /**
   * The entries from an earlier call with the same arguments. Compiling a prefilter takes seconds, and the diagnostics
   * do not need that.
   */
  readonly knownEntries?: readonly RoutingEntry[] | undefined;
}

export interface PlannedRouting {
  readonly routing: Routing;
  /** What the first set of policies says but a webhook cannot do, and what the provider refuses. */
  readonly diagnostics: readonly Diagnostic[];
}

/**
 * The namespaces that are excluded by default. Without what runs there a cluster cannot repair itself, and nodes are
 * lost.
 */
export const SYSTEM_NAMESPACES: readonly string[] = ['kube-system', 'kube-node-lease'];
export const DEFAULT_TIMEOUT_SECONDS = 5;

export const PHASES: readonly Phase[] = ['mutate', 'validate'];

/**
 * Plans one routing that serves all these sets of policies. The first set decides in the cluster, so an outage refuses
 * only its violators.
 *
 * Throws an `InputError` if the cluster is too old for a pattern in `excludedNamespaces`.
 */
export function planRouting(
  sets: readonly [CompiledPolicies, ...CompiledPolicies[]],
  options: RoutingOptions,
): PlannedRouting {
  const [main, ...others] = sets;
  const { prefilter, mutateFirst, skipsFilters } = options;
  const settings = settingsOf(options);
  const layoutOptions = layoutOptionsOf(main, settings, options);
  const layouts = PHASES.map((phase) => layOutEntries(phase, sets, layoutOptions));

  const unfiltered = { ...settings, entries: layouts.flatMap((layout) => layout.entries) };
  const keepsOrder = mutateFirst && sets.every((set) => misplacedIn(unfiltered, set).length === 0);
  const dependencies = mutateFirst ? sets.flatMap((set) => dependenciesIn(unfiltered, set)) : [];

  // Add the prefilters. An entry that fails closed without one gets an open twin for what no outage may refuse.
  const input = { ...layoutOptions, main, others, dependencies, newExceptions: options.newExceptions ?? [] };
  const compilesFilters = layoutOptions.isFiltered && !skipsFilters;
  const finishEntries = ({ entries: plain, plans }: EntryLayout): readonly RoutingEntry[] => {
    const filtered = compilesFilters ? withPrefilters(plain, input) : plain;
    // INVARIANT: a layout has one plan for each entry
    const divided = filtered.map((entry, index) =>
      withNamespacedScopes(withUnfilteredParts(entry, plans[index] as EntryPlan, main, layoutOptions)),
    );
    if (settings.lacks === 'conditions') return divided;

    return addOwnObjectConditions(divided, options.ownObjects ?? [], layoutOptions);
  };
  const entries = options.knownEntries ?? layouts.flatMap(finishEntries);

  const routing: Routing = {
    ...settings,
    entries,
    ...(prefilter && !skipsFilters && { prefilter }),
    ...(mutateFirst && { mutateFirst }),
    ...(keepsOrder && { keepsOrder }),
  };
  const plans = layouts.flatMap((layout) => layout.plans);
  return { routing, diagnostics: diagnosticsOf(routing, plans, main, options) };
}

/** Fills in the defaults of the options that layout.ts needs, and decides whether the entries get a prefilter. */
function layoutOptionsOf(main: CompiledPolicies, settings: EntrySettings, options: RoutingOptions): LayoutOptions {
  const { mutateFirst = false, splitsVersions = false, carriesAccess = false, lacksGuards = false } = options;
  const { kubernetes, timeoutSeconds = DEFAULT_TIMEOUT_SECONDS, caBundleLength = 0 } = options;

  return {
    ...settings,
    mutateFirst,
    splitsVersions,
    carriesAccess,
    lacksGuards,
    kubernetes,
    timeoutSeconds,
    caBundleLength,
    customResources: main.customResources,
    callsService: options.callsService === true || options.service !== undefined,
    isFiltered: options.prefilter === true && !isTooOldForPrefilter(kubernetes),
  };
}

function isTooOldForPrefilter(kubernetes: string | undefined): kubernetes is string {
  return kubernetes !== undefined && minorOf(kubernetes) < PREFILTER_SINCE;
}

/** Collects the warnings about a planned routing. `main` is the set of policies that the cluster enforces. */
function diagnosticsOf(
  routing: Routing,
  plans: readonly EntryPlan[],
  main: CompiledPolicies,
  { kubernetes, provider = 'self-managed', service, ownObjects = [] }: RoutingOptions,
): readonly Diagnostic[] {
  const enforced = PHASES.flatMap((phase) => boundIn(main, phase, routing));
  const planned = plans.flatMap((plan) => plan.bound);
  const prefilterWarnings = (): readonly Diagnostic[] =>
    isTooOldForPrefilter(kubernetes) ? tooOldForPrefilter(kubernetes) : unfilteredWarnings(routing, main);

  return [
    ...enforced.flatMap(unreachable),
    ...(routing.prefilter ? prefilterWarnings() : []),
    ...widenedWarnings(routing),
    ...leftOutWarnings(routing),
    ...(routing.lacks === 'conditions' ? [] : warnOfUnsparedObjects(routing.entries, ownObjects)),
    ...stallWarnings(routing, main, kubernetes),
    ...timeoutWarnings(routing, main),
    ...(routing.failClosed ? enforced.flatMap(leftOpen) : []),
    ...plans.flatMap((plan) => mixedVersions(plan.bound, main)),
    ...refusals(PROVIDER_FACTS[provider], !service, planned),
  ];
}

/**
 * Returns the names and patterns of the namespaces that no policy is enforced in. `excludedNamespaces` replaces the
 * default, and the namespace of postern's own Service is always added.
 */
export function excludedNamespacesOf({
  excludedNamespaces = SYSTEM_NAMESPACES,
  service,
}: RoutingOptions): readonly string[] {
  return [...excludedNamespaces, ...(service ? [service.namespace] : [])];
}

/**
 * Derives the settings of the entries, including what the cluster's version `lacks`. Throws an `InputError` if a
 * pattern of excluded namespaces needs match conditions that the cluster does not have.
 */
function settingsOf(options: RoutingOptions): EntrySettings {
  const { failClosed = false, kubernetes } = options;
  const settings = { excluded: excludedNamespacesOf(options), failClosed };

  // A version that does not even accept `true` has no match conditions in webhooks.
  if (!acceptsExpression(kubernetes, 'true')) {
    const pattern = settings.excluded.find(isPattern);
    if (pattern === undefined) return { ...settings, lacks: 'conditions' };
    throw new InputError(
      `the pattern \`${pattern}\` in \`excludedNamespaces\` needs Kubernetes 1.29, and the cluster has ${kubernetes}: list the namespaces by name`,
    );
  }
  return acceptsExpression(kubernetes, "authorizer.requestResource.fieldSelector('')")
    ? settings
    : { ...settings, lacks: 'selectors' };
}
