/** What `doctor` says if a leaked URL of a cluster would not go out of date. */

import { join } from 'node:path';
import { callerText, PROBE, parseCaller } from '#engine/webhook';
import { connectionOf, declaredIn } from '../documents/connection.ts';
import { isSyncedDirectly, recordedWayOf } from '../documents/last-delivery.ts';
import { isRenewalOverdue, PERIOD_MS } from '../documents/suffixes.ts';
import type { Fleet } from '../fleet.ts';
import type { Installed } from '../objects/installed.ts';
import { isSuspended } from '../objects/suspend.ts';
import type { ObservedClusterState } from '../state/cluster-state.ts';
import { type HealthCheck, warningCheck } from './checks.ts';

/** A project with CI has this script, and a schedule that runs it. */
const CI_SCRIPT = 'postern/ci/job.sh';

const ANY_SUFFIX = '0'.repeat(32);

const EFFECT = 'so one that has leaked still gets messages';
const FIND_CAUSE = '`postern sync --refresh --dry-run` says what is in the way';

export async function urlChecks(fleet: Fleet, state: ObservedClusterState): Promise<readonly HealthCheck[]> {
  const warning = await findUrlWarning(fleet, state);
  return warning === undefined ? [] : [warningCheck('url', warning)];
}

async function findUrlWarning(fleet: Fleet, state: ObservedClusterState): Promise<string | undefined> {
  const { name, cluster, observed, now } = state;
  const { record } = connectionOf(name, cluster);
  if (isRenewalOverdue(record, now)) return `its URLs have not been renewed for three days, ${EFFECT}. ${FIND_CAUSE}`;
  if (record.suffixes === undefined)
    return (await missesFirstRenewal(fleet, state))
      ? `the workflow has never renewed its URLs, ${EFFECT}. See the log of its scheduled runs; ${FIND_CAUSE}`
      : undefined;

  const webhook = observed.installed && findWebhookWithoutRoom(observed.installed);
  return (
    webhook &&
    `its URLs cannot be renewed, ${EFFECT}: the path of the webhook ${webhook} is too long for a suffix. Use fewer different namespace selectors, or rotate the token after each outage`
  );
}

/** Whether the project's schedule should have given the cluster a suffix by now. It waits for an hour after a change. */
async function missesFirstRenewal(fleet: Fleet, state: ObservedClusterState): Promise<boolean> {
  const { project, name, cluster, channel, observed, now } = state;
  const { installed, reported } = observed;
  if (!installed?.routings.length || installed.routings.includes(undefined) || isSuspended(installed)) return false;

  // An export learns from the sender which suffix the cluster has.
  const isReportedExport = !recordedWayOf(connectionOf(name, cluster).record).appliesAtOnce && reported !== undefined;
  const isCovered = declaredIn(project, name) && (isSyncedDirectly(project, name, cluster) || isReportedExport);
  if (!isCovered || Math.abs(now - Date.parse(channel.createdAt)) < PERIOD_MS) return false;
  return (await fleet.readFile(join(project.folder, CI_SCRIPT))) !== undefined;
}

/** Names a webhook that calls a Service, and whose path has no room for a suffix. */
function findWebhookWithoutRoom({ configurations }: Installed): string | undefined {
  const webhooks = configurations.flatMap(({ webhooks = [] }) => webhooks);
  return webhooks.find(({ clientConfig: { service } }) => {
    const caller = parseCaller(service?.path?.split('/').at(-1));
    if (caller.routing === undefined || caller.entry === PROBE) return false;
    return !callerText({ ...caller, suffix: ANY_SUFFIX }, { isForService: true }).endsWith(ANY_SUFFIX);
  })?.name;
}
