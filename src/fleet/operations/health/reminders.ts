/**
 * Words the reminders that `status` and the console show: what somebody has to do soon, although every cluster may be
 * enforcing. They do not change whether the fleet is healthy.
 */

import { credentialsModeOf, type Project } from '#fleet/project';
import { declaredIn } from '../documents/connection.ts';
import { connectCommand, endTokenFix } from '../hints.ts';
import { suspensionLines } from '../rollout/suspensions.ts';
import { describeEndings, newerVersionWarnings } from '../rollout/time-warnings.ts';
import { missedRulesLines } from '../state/hand-written.ts';
import { copyReminder } from '../state/identity-condition.ts';
import type { ClusterStatus, FleetStatus } from './status.ts';

/** One line for each thing to do. `now` is in milliseconds since the epoch. */
export function reminders(
  { clusters, exceptions, warnings, fix }: FleetStatus,
  project: Project,
  now: number,
): readonly string[] {
  return [
    ...suspensionLines(new Map(clusters.map((cluster) => [cluster.name, cluster])), now),
    ...warnings,
    ...clusters.flatMap(({ name, missedRules }) => missedRulesLines(name, missedRules)),
    ...clusters.flatMap(({ name, missingParams = [] }) => missingParams.map((text) => `${name}: ${text}`)),
    ...clusters.flatMap(senderReminders),
    ...clusters.flatMap(reserveReminders),
    ...clusters.flatMap(sharedSecretsReminders),
    ...clusters
      .filter(({ tokens }) => tokens > 1)
      .map((cluster) => `${cluster.name} has two tokens: ${rotationFix(project, cluster, fix)}`),
    ...clusters.flatMap(({ name, kubernetes }) => newerVersionWarnings(kubernetes).map((text) => `${name}: ${text}`)),
    ...describeEndings(exceptions, now).map((text) => `exception ${text}`),
  ];
}

function senderReminders({ name, lacksSender }: ClusterStatus): readonly string[] {
  if (!lacksSender) return [];
  return [`${name}: no sender renews its snapshot of facts, so keep \`postern facts watch ${name}\` running`];
}

function reserveReminders({ name, reserve }: ClusterStatus): readonly string[] {
  if (reserve === undefined) return [];
  return [`${name}: its server started in an outage, with revision ${reserve} from its reserve`];
}

/** Reminds of another cluster that has this one's Secrets, unless the condition `identity` reports that already. */
function sharedSecretsReminders({ name, copy, unmet = [] }: ClusterStatus): readonly string[] {
  const isReported = unmet.some(({ type }) => type === 'identity');
  return copy && !isReported ? [copyReminder(name, copy.uid)] : [];
}

function rotationFix(project: Project, cluster: ClusterStatus, fix: string): string {
  const { name, unseenRotation, mayBeHandWritten, missedRules } = cluster;
  const declared = declaredIn(project, name);
  if (credentialsModeOf(declared ?? {}).kind === 'joined')
    return `a sync ends the old one once the webhooks have the new one. With Argo CD, run the commands that \`postern join ${name}\` prints`;
  if (unseenRotation) return endTokenFix(name, mayBeHandWritten === true);

  const isHandWritten = missedRules !== undefined;
  const lastStep = `\`postern rotate ${name}\` ends the old one`;
  if (isHandWritten) return `once its webhooks have the URLs of ${connectCommand(name, '-o', 'json')}, ${lastStep}`;
  if (!declared) return `once its webhooks have the new one, ${lastStep}`;
  return `to end the old one, ${fix}`;
}
