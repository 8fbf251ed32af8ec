/**
 * The checks of `doctor` for the order of mutations. A native policy mutates before all webhooks, but postern is one
 * webhook among those of other tools, its "neighbours". So the same policy can give another object. These checks warn
 * or are skipped, and never fail.
 */
import { oneLine, someOf } from '#authoring/output';
import type { ClusterReader } from '#cluster-client';
import { viewOf } from '#engine/policy';
import { webhookSettingsOf } from '#fleet/project';
import { unlessLost } from '../bundles/archive.ts';
import type { Fleet } from '../fleet.ts';
import { allWebhooks, earlyConfigurations } from '../objects/installed.ts';
import {
  defaultingLimitRanges,
  earlierWebhooks,
  neighboursAmong,
  resourceDefaulters,
  seesFreshSidecars,
} from '../objects/neighbours.ts';
import type { ObservedClusterState } from '../state/cluster-state.ts';
import { CheckSkipped, type HealthCheck, rejectedCheck, warningCheck } from './checks.ts';

/**
 * Returns warnings about the webhooks and LimitRanges that affect the result of postern's mutations. For a cluster that
 * this machine cannot reach, its sender's report takes the place of `client`.
 */
export async function orderChecks(
  fleet: Fleet,
  state: ObservedClusterState,
  client: ClusterReader,
): Promise<readonly HealthCheck[]> {
  const { installed, reported, neighbours: reportedNeighbours } = state.observed;
  if (!installed || earlyConfigurations(installed).length === 0) return [];

  const neighbours = reported ? reportedNeighbours : await allWebhooks(client).then(neighboursAmong, () => undefined);
  if (!neighbours)
    return [
      skippedCheck('which webhooks mutate before postern', reported ? 'a sender of this release' : 'the cluster'),
    ];

  const { mutateFirst } = webhookSettingsOf(fleet.project, fleet.project.clusters[state.name]);
  return [
    ...earlierWebhooks(neighbours, installed, mutateFirst).map((text) => warningCheck('order', text)),
    ...(seesFreshSidecars(neighbours, installed) ? await limitRangeChecks(fleet, state, client) : []),
  ];
}

/** Warns if a policy can set the resources of an injected sidecar before a LimitRange has given it its defaults. */
async function limitRangeChecks(
  { archive }: Fleet,
  { observed, wanted }: ObservedClusterState,
  client: ClusterReader,
): Promise<readonly HealthCheck[]> {
  const compiled = await unlessLost(archive.policies(wanted.digest));
  const policies = compiled ? resourceDefaulters(viewOf(compiled, wanted)) : [];
  if (policies.length === 0) return [];

  const ranges = observed.reported ? observed.limitRanges : await defaultingLimitRanges(client).catch(() => undefined);
  if (!ranges) return [skippedCheck('whether a LimitRange conflicts with a mutation', 'the right to list limitranges')];
  if (ranges.length === 0) return [];

  const text = `${someOf(policies, 'policies')} can give an injected sidecar its resources before the LimitRange ${someOf(ranges, 'LimitRanges')} does, which may then refuse the Pod: set the sidecar's resources in its injector, or leave those namespaces out of the binding (docs/reference/differences.md)`;
  return [warningCheck('order', oneLine(text))];
}

function skippedCheck(what: string, need: string): HealthCheck {
  return rejectedCheck('order', new CheckSkipped(`not checked ${what}: that needs ${need}`));
}
