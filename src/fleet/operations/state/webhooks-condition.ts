/** Whether a cluster's webhooks and native policies are those of its revision and its settings. */

import { oneLine, shellCommand } from '#authoring/output';
import { referenceText } from '#cluster-client';
import { PROBE_WEBHOOK } from '#compiler/webhook';
import { missingDefaults, storedWebhookSettings, wayOf } from '#fleet/project';
import type { ProbeReport } from '#runtime/admission';
import { FIRST_FORMAT, isInEffect, pinFor } from '#runtime/bundle';
import { connectionOf, declaredIn } from '../documents/connection.ts';
import { expectedDefaults } from '../documents/defaults.ts';
import { hasEndedSuffix } from '../documents/suffixes.ts';
import { CHECK_FILES, connectCommand } from '../hints.ts';
import { hasEarlyException } from '../installation/early-exceptions.ts';
import { hasAksExemptions } from '../objects/aks.ts';
import { handWrittenIn, usesOnlyHandWritten } from '../objects/hand-written.ts';
import { FIRST, hasBothNames, type Installed } from '../objects/installed.ts';
import { isSuspended } from '../objects/suspend.ts';
import { isSameLabels, isSameView } from '../rollout/views.ts';
import type { ObservedClusterState } from './cluster-state.ts';
import { failing, type Problem, pending } from './condition.ts';
import { leftConfigurationsProblem } from './hand-written.ts';
import { hasOldWebhooks, oldWebhooksProblem } from './older-webhooks.ts';
import { suspensionText } from './suspension.ts';
import { describeEdit, exclusionFix, type WebhookEdit } from './webhook-edit.ts';

/** Returns the first thing that is wrong with a cluster's webhooks, or `undefined`. */
export function webhooksProblem(state: ObservedClusterState): Problem | undefined {
  const { project, cluster, observed, fix } = state;
  const { installed, probed } = observed;
  if (!installed) return problemInStore(state);

  // This must come first: `healthOf` takes this condition's reason as that of the suspension.
  if (isSuspended(installed)) return failing(suspensionText(state));
  if (isExempting(state, installed))
    return failing(`AKS exempts each namespace with the label control-plane=true from its webhooks: ${fix}`);

  // This can be the cause of each difference below.
  if (state.leftoverProblem !== undefined) return failing(state.leftoverProblem);

  if (usesOnlyHandWritten(installed, cluster)) return problemInHandWritten(state, installed);
  if (hasOldWebhooks(installed)) {
    const problem = oldWebhooksProblem(project, cluster, installed);
    return problem === undefined ? problemInStore(state) : failing(`${problem}: ${fix}`);
  }
  if (probed?.kind === 'answered') return problemInWebhooks(state, installed, probed.report);

  const isDeleted = !installed.configurations.some(({ kind }) => kind === 'ValidatingWebhookConfiguration');
  if (isDeleted || (probed?.kind === 'uncalled' && !state.drift?.edited))
    return failing(`the cluster has no validating webhook of postern: ${restoreFix(state)}`);

  // The condition `probe` reports a failed call. A sync may then have opened the webhooks, so they are not compared.
  if (probed?.kind === 'failed') return problemInStore(state);
  return problemInWebhooks(state, installed) ?? problemInStore(state);
}

/** Checks hand-written webhooks like those of store format 1, but advises no sync, because that would replace them. */
function problemInHandWritten(state: ObservedClusterState, installed: Installed): Problem | undefined {
  const { project, name, cluster, channel, wanted, newest } = state;
  const configurations = handWrittenIn(installed, cluster);
  const problem = oldWebhooksProblem(project, cluster, { ...installed, configurations });
  if (problem !== undefined) return failing(`${problem}: give them the URLs of ${connectCommand(name, '-o', 'json')}`);

  if (newest && !isSameView(newest, wanted))
    return pending(
      `its hand-written webhooks get revision ${channel.revision}, which needs other requests or facts. Without a fact, their \`failurePolicy\` decides: check their \`rules\`, and run ${connectCommand(name)} again`,
    );
  return problemInStore(state);
}

/**
 * Whether AKS has added its exemptions to the webhooks. Without a probe entry, the selector of a policy could look the
 * same.
 */
function isExempting({ name, cluster }: ObservedClusterState, { configurations }: Installed): boolean {
  const isAks = connectionOf(name, cluster).provider === 'aks';
  return configurations.some(
    (configuration) =>
      hasAksExemptions(configuration) &&
      (isAks || configuration.webhooks?.some((entry) => entry.name === PROBE_WEBHOOK)),
  );
}

/**
 * Returns a problem if the store shows that a cluster needs new webhooks or native copies. `undefined` proves nothing:
 * the store cannot show that a cluster is up to date.
 */
function problemInStore(state: ObservedClusterState): Problem | undefined {
  const { channel, wanted, newest, areNativeCopiesDue, fix } = state;
  if (newest && !isSameView(newest, wanted)) return pending(`revision ${channel.revision} needs new webhooks: ${fix}`);
  return areNativeCopiesDue ? pending(`its native policies are out of date: ${fix}`) : problemInOutage(state);
}

function problemInOutage({ admittedInOutage = [], fix }: ObservedClusterState): Problem | undefined {
  if (admittedInOutage.length === 0) return undefined;
  return pending(`its webhooks are out of date, so an outage would admit ${admittedInOutage.join(', and ')}: ${fix}`);
}

/**
 * Compares the installed webhooks with the wanted revision and settings, and returns the first difference. `report` is
 * absent when the probe was not answered, as when another policy refuses it.
 */
function problemInWebhooks(
  state: ObservedClusterState,
  installed: Installed,
  report?: ProbeReport,
): Problem | undefined {
  const { project, name, cluster, channel, observed, wanted, drift, fix } = state;
  const leftProblem = leftConfigurationsProblem(state);
  if (leftProblem !== undefined) return pending(leftProblem);
  if (hasEndedSuffix(connectionOf(name, cluster).record, installed.suffixes))
    return failing(
      `its URLs are out of date, as after a restore, so its users see no messages and violations leave no records: ${restoreFix(state)}`,
    );
  if (installed.hasGuards && report?.format !== undefined && report.format < FIRST_FORMAT.guards)
    return failing(
      'the function that it calls is older than its webhooks, and can skip a mutation with `Fail`: deploy this version, or finish going back (docs/operate/upgrade.md#go-back)',
    );
  if (hasBothNames(installed))
    return pending(`its mutations run twice, in the configurations ${FIRST} and postern: ${fix}`);
  if (installed.routings.length > 1)
    return pending(`its two webhook configurations are of different revisions: ${fix}`);

  // The revision that the webhooks get.
  const pin = pinFor(channel, name, cluster, report?.routing ?? installed.routings[0] ?? '');
  if (!pin) return pending(`its webhooks are old ones, which no longer follow the channel: ${fix}`);
  // An export adds such exceptions to webhooks that wait for their successors. The cluster is pending either way.
  const isEditedByExport = !isSameView(pin, wanted) && hasEarlyException(installed.configurations);
  if (drift?.edited && !isEditedByExport) return failing(editText(state, drift.edited));
  if (!isSameView(pin, wanted)) return pending(`revision ${channel.revision} needs ${missingWebhooks(state)}`);

  // The function still answers with an earlier revision. In a channel with `labels`, the digest alone does not show
  // that, because a revision may change only the labels.
  const servesOtherBundle = report && report.digest !== wanted.digest;
  const servesOlderLabels = report && channel.labels && report.revision < pin.revision;
  if (servesOtherBundle || servesOlderLabels)
    return pending(
      observed.reported
        ? `its sender has not seen revision ${channel.revision} yet, and probes again within a minute`
        : `the function switches to revision ${channel.revision} within seconds`,
    );

  // The settings and the labels.
  if (drift?.setting !== undefined) return pending(`${drift.setting}: ${settingFix(state)}`);
  const declared = declaredIn(project, name);
  if (declared && !isSameLabels(declared.labels, wanted.labels))
    return pending(`it has other labels than postern.yaml: ${fix}, or after a rollback revert them in Git`);

  // What matters in an outage.
  if (drift?.native)
    return pending(`${referenceText(drift.native)} is out of date in the cluster: ${nativeCopyFix(state)}`);
  if (state.outage?.outdated && state.lacksFiles)
    return pending(`its webhooks are of an earlier sync, which matters in an outage: ${fix}`);
  return problemInOutage(state);
}

/**
 * Says how to update a native copy, with a caution during a suspension. Somebody may have deleted the copy on purpose,
 * as `suspend --policy` advises.
 */
function nativeCopyFix({ cluster, now, fix }: ObservedClusterState): string {
  const hasSuspension = cluster.suspensions?.some((suspension) => isInEffect(suspension, now));
  return hasSuspension ? `${fix}. After that, any native copy of a suspended policy denies again` : fix;
}

function editText(state: ObservedClusterState, edit: WebhookEdit): string {
  const { kind, name, additions } = edit;
  const what = describeEdit(edit);
  if (edit.addedExclusions.length > 0) return `${what}: ${exclusionFix(edit)}. Otherwise, ${restoreFix(state)}`;
  if (wayOf(state.delivery).replacesObjects || additions.length === 0) return `${what}: ${restoreFix(state)}`;

  // Backwards, because a removal shifts the later items of a list.
  const patch = JSON.stringify(additions.toReversed().map((path) => ({ op: 'remove', path })));
  const command = shellCommand(['kubectl', 'patch', kind, name, '--type=json', '-p', patch]);
  return `${what}: an apply keeps what was added, so run \`${command}\` in the cluster`;
}

/** Says how to get the webhooks back. If the files are right already, a sync alone changes nothing. */
function restoreFix(state: ObservedClusterState): string {
  if (wayOf(state.delivery).appliesAtOnce || state.lacksFiles) return state.fix;
  return `let Flux or Argo CD apply its files again. If those were edited, ${state.fix}`;
}

/**
 * Says how to make a declared setting take effect. Webhooks move to or from a local copy only once the new address
 * answers, so after a failed probe of that address another sync alone does not help.
 */
function settingFix(state: ObservedClusterState): string {
  const { fix } = state;
  const { preflight } = state.observed;
  if (lacksDefaults(state) && fix.includes('no-publish'))
    return `only a sync that publishes gives it the defaults. To get them now, write \`failClosed\`, \`prefilter\` and \`mutateFirst\` into postern.yaml, and ${fix}`;
  if (preflight?.failure === undefined) return fix;
  return `the last probe of ${preflight.address} failed (${oneLine(preflight.failure)}); once that answers, ${fix}`;
}

/** Whether a declared cluster waits for its first plain sync with today's defaults (documents/defaults.ts). */
function lacksDefaults({ project, name, cluster }: ObservedClusterState): boolean {
  const settings = declaredIn(project, name);
  const stored = connectionOf(name, cluster);
  if (!settings || stored.record.hasDefaults) return false;
  return missingDefaults(project, settings, storedWebhookSettings(stored), expectedDefaults(name, cluster)).length > 0;
}

/** Completes "revision 5 needs …". */
function missingWebhooks({ name, cluster, delivery, wanted, newest, fix }: ObservedClusterState): string {
  if (wayOf(delivery).appliesAtOnce) return `new webhooks: ${fix}`;

  const { unwritten } = connectionOf(name, cluster).record;
  if (unwritten) return `new webhooks: ${fix}. They wait for facts, so ${CHECK_FILES}`;
  const areWritten = newest && isSameView(newest, wanted);
  return areWritten ? 'its newest files: commit them, and let Flux or Argo CD apply them' : `new webhooks: ${fix}`;
}
