/**
 * Interprets the report of a cluster's sender, for a command that cannot reach the cluster. A report has two parts:
 * `proof` is the sender's last probe, with the objects that it saw then, and `sender` is its own status. A sender is
 * "silent" if its report says nothing about the present.
 */

import { age, oneLine } from '#authoring/output';
import { type JsonObject, MINUTE_MS, stringAt } from '#engine/values';
import { type Cluster, StoreError } from '#runtime/bundle';
import type { SenderReport } from '#runtime/report-schemas';
import { canDeploySender } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { NO_SENDER_FIX, SENDER_LOGS, silentSenderFix } from '../hints.ts';
import { asConfigurations, installedAmong } from '../objects/installed.ts';
import type { Observation } from './observation.ts';

/**
 * A sender reports each minute, so this allows for a restart or a short outage of the store. A message in
 * sync/remove-folders.ts states this time in words.
 */
export const MAX_REPORT_AGE_MS = 5 * MINUTE_MS;
/** A report from further in the future would go on counting after its sender has stopped. */
const MAX_SKEW_MS = 60_000;

type ReportContext = Pick<Fleet, 'project' | 'now'>;

/**
 * Turns a sender's report into an observation. Of a silent sender, only the version of Kubernetes and the time of its
 * report count.
 *
 * `report` is from `readReport`. With `isCutOff`, the sender cannot reach its store, so its last report can be recent
 * and still wrong: the cluster may have applied an urgent exception since.
 */
export function observeBySender(
  context: ReportContext,
  name: string,
  cluster: Cluster,
  report: SenderReport | Error,
  isCutOff = false,
): Observation {
  const { proof } = report instanceof Error ? {} : report;
  const silence = proof && isCutOff ? CUT_OFF : explainSilence(context, name, cluster, report);
  if (!proof || silence !== undefined)
    return {
      // An old report is still newer than the version that the cluster joined with.
      kubernetes: proof?.kubernetes,
      probed: { kind: 'unknown', reason: silence ?? '' },
      reported: { isSilent: true, ...(proof && { time: proof.time }) },
    };

  const { time, objects, mutatingCopies, ...details } = proof;
  const isConfiguration = (object: JsonObject): boolean => stringAt(object, 'kind').endsWith('WebhookConfiguration');
  return {
    ...(details satisfies Pick<Observation, keyof typeof details>),
    installed: installedAmong(asConfigurations(objects.filter(isConfiguration)), name),
    natives: [...objects.filter((object) => !isConfiguration(object)), ...(mutatingCopies ?? [])],
    reported: { isSilent: false, time, ...(!mutatingCopies && { omitsMutatingCopies: true }) },
  };
}

/**
 * Whether a `time` that a sender has written, in RFC 3339, is within `MAX_REPORT_AGE_MS` of `now`, in milliseconds
 * since the epoch.
 *
 * Unlike `explainSilence`, it allows as much time ahead as behind. Two guards rely on it to see that a sender still
 * runs, even with a fast clock: sync/remove-folders.ts then keeps its cluster, and publish/older-readers.ts holds back
 * a store format that it cannot read.
 */
export function isRecent(time: string, now: number): boolean {
  return Math.abs(now - Date.parse(time)) <= MAX_REPORT_AGE_MS;
}

const CUT_OFF = 'its sender cannot report while the function does not answer';

/** Why a report says nothing about the present, with the fix. */
function explainSilence(
  { project, now }: ReportContext,
  name: string,
  cluster: Cluster,
  report: SenderReport | Error,
): string | undefined {
  if (report instanceof StoreError && report.code === 'denied')
    return `the report of its sender cannot be read from the store: ${report.message}`;
  if (report instanceof Error) {
    const fix = cluster.keys ? SENDER_LOGS : `give the sender its present key, from .postern/clusters/${name}.yaml`;
    return `the report of its sender cannot be used (${report.message}): ${fix}`;
  }

  const { proof, sender } = report;
  const deployedFix = proof ? silentSenderFix(name, cluster) : SENDER_LOGS;
  const help = canDeploySender(project, cluster.keys !== undefined) ? deployedFix : NO_SENDER_FIX;
  if (!proof) return `its sender has not reported yet; once its files are applied, ${help}`;

  const ageMs = now() - Date.parse(proof.time);
  if (ageMs > MAX_REPORT_AGE_MS) return `its sender has been silent for ${age(proof.time, now())}; ${help}`;
  if (ageMs < -MAX_SKEW_MS)
    return `its sender's report is dated ${proof.time}, in the future: set the clock of its node, or of this machine`;

  // A status with another time than the probe's was stored after a later probe had failed.
  if (sender?.failures.probe !== undefined && sender.time !== proof.time)
    return `its sender can no longer probe: ${oneLine(sender.failures.probe)}`;
  return undefined;
}
