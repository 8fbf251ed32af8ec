/**
 * Predicts what an outage of the function does to a cluster. One that has neither a prefilter nor `failClosed` needs no
 * prediction: it admits all requests.
 */

import { sayingWhenNeeded } from '#authoring/lint';
import { someOf } from '#authoring/output';
import { type Outage, outageOf, WIDENED } from '#compiler/webhook';
import { splitResource } from '#engine/kubernetes';
import { type CompiledPolicies, type CompiledPolicy, declaresNeedsPatch, viewOf } from '#engine/policy';
import { memoFor } from '#engine/values';
import type { Cluster } from '#runtime/bundle';
import { unlessLost, type View } from '../bundles/archive.ts';
import type { Fleet } from '../fleet.ts';
import { wantedNativeCopies } from './native-copies.ts';

/** The field `outage` in the JSON of `status` and `sync`. Existing fields must keep their names. */
export interface ClusterOutage extends Outage {
  /** One sentence for people. */
  readonly summary: string;
  /** Set if no recent report shows the cluster's webhooks. The prediction then assumes those that were last written. */
  readonly isAssumed?: true;
}

const outages = memoFor<Outage>();

/** Predicts an outage under the routing of `served`. Empty if that refuses nothing, or if it or the bundle is lost. */
export async function outageIn(
  fleet: Fleet,
  name: string,
  cluster: Pick<Cluster, 'connection' | 'kubernetes'>,
  served: View & { readonly routing: string },
): Promise<{ readonly outage?: ClusterOutage }> {
  const routing = await unlessLost(fleet.archive.routing(served.routing));
  const compiled =
    (routing?.prefilter || routing?.failClosed) && (await unlessLost(fleet.archive.policies(served.digest)));
  if (!routing || !compiled) return {};

  const { policies, mutations, digest } = await wantedNativeCopies(fleet, name, cluster, served);
  const view = viewOf(compiled, { ...served, cluster: name, now: fleet.now() });
  const outage = outages(view, `${served.routing} ${digest}`, () =>
    outageOf(routing, view, policies, { copies: mutations, saysWhenNeeded: sayingWhenNeeded(view) }),
  );

  // A prefilter of store format 3 lacks `exact`. It also refuses in doubt, so the usual summary would be wrong.
  const isOlderPrefilter = routing.entries.some(({ prefilter }) => prefilter && !prefilter.exact);
  const summary = isOlderPrefilter ? OLD_FILTER : summarizeOutage(outage, view);
  const refusesViolators = [...unpatchedByVariable(outage, view), ...outage.refusesViolators];
  return { outage: { ...outage, refusesViolators, summary } };
}

/** The JSON's `refusesViolators` has each binding whose filter is exact by its own words, so also these mutations. */
function unpatchedByVariable({ refusesUnpatched = [] }: Outage, { mutating }: CompiledPolicies): readonly string[] {
  const names = mutating.filter(declaresNeedsPatch).flatMap(({ bindings }) => bindings.map(({ name }) => name));
  return refusesUnpatched.filter((name) => names.includes(name));
}

const OLD_FILTER =
  'its prefilter is of an older postern, so an outage can also refuse excepted workloads and large objects until the next sync';

/**
 * Describes an outage in one sentence. For each list, it claims only what test/cluster/prefilter/outage.cluster.ts and
 * the property tests show.
 */
function summarizeOutage(outage: Outage, view: CompiledPolicies): string {
  const { refusesViolators, refusesUnpatched, refusesAll, skips, patches, outdated, widened, leftOut } = outage;
  // `outdated` is set if the prefilter was compiled for other rules or exceptions than the function has by now.
  const { stillRefused = [], notYetRefused = [] } = outdated ?? {};
  const skippedEvenAfterSync = skips.filter((name) => !notYetRefused.includes(name));
  const clause = (what: string, names: readonly string[] = [], noun = 'bindings'): readonly string[] =>
    names.length > 0 ? [`${what} ${someOf(names, noun)}`] : [];

  const refused = [
    ...clause('refuses violators of', refusesViolators),
    ...clause(`refuses ${describeUnpatched(refusesUnpatched, view)} of`, refusesUnpatched),
    ...clause('can refuse compliant requests too for', refusesAll),
    ...clause('refuses the workloads of', leftOut, 'exceptions').map(
      (text) => `${text}, which the prefilter cannot hold`,
    ),
  ];

  // A binding whose rules have changed is in both lists.
  const changed = stillRefused.filter((name) => notYetRefused.includes(name));
  const withoutChanged = (names: readonly string[]): readonly string[] =>
    names.filter((name) => !changed.includes(name));
  const untilSync = [
    ...clause('refuses by the earlier rules of', changed).map((text) => `${text}, instead of the present ones`),
    ...clause('refuses by the earlier rules of', withoutChanged(stillRefused)),
    ...describeAdmitted(withoutChanged(notYetRefused), view).map((text) => `admits ${text}`),
    ...clause('refuses the workloads of', outdated?.newExceptions, 'exceptions'),
    ...clause('admits the former workloads of', outdated?.endedExceptions, 'exceptions'),
  ];

  // The function would patch what another webhook adds, which a copy never sees.
  const patched = clause('keeps the patches of', patches).map(
    (text) => `${text}, except for a sidecar that another webhook adds`,
  );
  const effects = [...refused, ...patched, ...clause('skips', skippedEvenAfterSync)];
  const widening = widened ? [WIDENED[widened]] : [];
  if (effects.length === 0 && untilSync.length > 0)
    return [`until the next sync, an outage ${untilSync.join(', and ')}`, 'admits the rest', ...widening].join('; ');

  const everything = skips.length > 0 ? 'admits everything' : 'admits everything, as no binding denies yet';
  const rest = refused.length + patched.length + untilSync.length > 0 ? 'admits the rest' : everything;
  return [
    `an outage ${[...effects, rest].join('; ')}`,
    ...(untilSync.length > 0 ? [`until the next sync it also ${untilSync.join(', and ')}`] : []),
    ...widening,
  ].join('; ');
}

/** Names what some bindings object to, such as "violators of no-host-network" and "Pods that need the patch of mirror". */
export function describeAdmitted(bindings: readonly string[], view: CompiledPolicies): readonly string[] {
  const validating = bindings.filter((name) => view.validating.some((policy) => hasBinding(policy, [name])));
  const mutating = bindings.filter((name) => !validating.includes(name));
  return [
    ...(validating.length > 0 ? [`violators of ${someOf(validating, 'bindings')}`] : []),
    ...(mutating.length > 0 ? [`${describeUnpatched(mutating, view)} of ${someOf(mutating, 'bindings')}`] : []),
  ];
}

/** Returns "Pods that need the patch", or "objects that need the patch" if one of the bindings is for other kinds too. */
function describeUnpatched(bindings: readonly string[] = [], { mutating }: CompiledPolicies): string {
  const resources = mutating
    .filter((policy) => hasBinding(policy, bindings))
    .flatMap(({ matchConstraints }) => matchConstraints?.resourceRules ?? [])
    .flatMap((rule) => rule.resources ?? []);
  const areAllPods = resources.every((entry) => splitResource(entry).resource === 'pods');
  return `${areAllPods ? 'Pods' : 'objects'} that need the patch`;
}

function hasBinding({ bindings }: CompiledPolicy, names: readonly string[]): boolean {
  return bindings.some(({ name }) => names.includes(name));
}
