/** The plan of a cluster, for people. */

import { referenceOf, referenceText } from '#authoring/cluster';
import { DEFAULT_TIMEOUT_SECONDS, excludedNamespacesOf } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import type { Cluster } from '#runtime/bundle';
import { lookupText } from '#runtime/facts';
import { unlessLost } from '../archive/archive.ts';
import { RENEW_CREDENTIALS } from '../connect/live-facts.ts';
import type { ConnectionPlan } from '../connect/plan.ts';
import type { Fleet } from '../fleet.ts';
import type { ObjectChanges } from '../objects/objects.ts';
import { labelsText } from '../revisions/views.ts';
import { canDeploySender, connectionOf, routingOptionsOf } from '../stored/connection.ts';
import { rangesText } from './source-ranges.ts';

/** What a plan changes in the settings of a cluster, for people. */
export async function settingChanges(
  { archive }: Fleet,
  { request, before, document, connection, observed, facts }: ConnectionPlan,
): Promise<readonly string[]> {
  const mode = connection.failClosed ? 'closed' : 'open';
  const rights = rightChanges(
    lookupRights(before),
    lookupRights({ ...document, ...(facts.field && { facts: facts.field }) }),
  );
  if (!before) return [connection.prefilter ? 'connect, with a prefilter' : `connect, failing ${mode}`, ...rights];
  const old = connectionOf(request.name, before);
  // After a sync that failed, the store is ahead of the cluster.
  const [applied] = observed?.installed.routings ?? [];
  const routing = applied === undefined ? undefined : await unlessLost(archive.routing(applied));
  const {
    failClosed,
    prefilter,
    excluded: was,
  } = routing ?? { ...old, excluded: excludedNamespacesOf(routingOptionsOf(old)) };
  const is = excludedNamespacesOf(routingOptionsOf(connection));
  const rows = [
    ['channel', before.channel, document.channel],
    ['Kubernetes', before.kubernetes, document.kubernetes],
    ['fail', failClosed ? 'closed' : 'open', mode],
    ['prefilter', prefilter ? 'on' : 'off', connection.prefilter ? 'on' : 'off'],
    ['timeout', ...[old, connection].map((one) => `${one.timeoutSeconds ?? DEFAULT_TIMEOUT_SECONDS} s`)],
    ['sender', old.sender ? 'on' : 'off', connection.sender ? 'on' : 'off'],
    // A new sender audits by default, and that needs no line of its own.
    ['audit', ...[old, connection].map(({ audit }) => (audit === undefined ? 'default' : audit ? 'on' : 'off'))],
    ['facts', old.facts, connection.facts],
    ['source ranges', rangesText(before), rangesText(document)],
    ['labels', labelsText(old.labels), labelsText(connection.labels)],
  ];
  const changed = rows
    .filter(([, from, to]) => from !== to)
    .map(([what, from, to]) => `${what}: ${from || 'none'} to ${to || 'none'}`);
  return [
    ...changed,
    ...(prefilter && !connection.prefilter
      ? [`an outage then ${connection.failClosed ? 'refuses compliant requests' : 'admits violators'} too`]
      : []),
    ...rights,
    ...is.filter((one) => !was.includes(one)).map((one) => `exclude the namespace ${one} from all policies`),
    ...was.filter((one) => !is.includes(one)).map((one) => `enforce policies in the namespace ${one}`),
    ...(before.facts?.source === 'live' && facts.source === 'live' && !facts.field ? [RENEW_CREDENTIALS] : []),
    ...(connection.isRotating && (request.mode !== 'export' || request.rotates) ? ['rotate the token'] : []),
  ];
}

/** The sender of a snapshot also lists what a policy gets by name. */
function lookupRights(cluster: Pick<Cluster, 'routings' | 'facts'> | undefined): readonly string[] {
  const texts = (cluster?.routings ?? []).flatMap(({ facts }) => facts?.lookups ?? []).map(lookupText);
  return [
    ...new Set(
      cluster?.facts?.source === 'snapshot' ? texts.map((text) => text.replace(/^\w+/, 'list and watch')) : texts,
    ),
  ];
}

function rightChanges(old: readonly string[], wanted: readonly string[]): readonly string[] {
  return [
    ...wanted.filter((one) => !old.includes(one)).map((one) => `look-ups may ${one}`),
    ...old.filter((one) => !wanted.includes(one)).map((one) => `look-ups may no longer ${one}`),
  ];
}

export function actionsOf({ apply, prune }: ObjectChanges): readonly string[] {
  return [
    ...apply.map((one) => `apply ${referenceText(referenceOf(one))}`),
    ...prune.map((one) => `delete ${referenceText(one)}`),
  ];
}

/** What a sync cannot do for a cluster. */
export function notes(
  { project }: Fleet,
  { facts, request }: ConnectionPlan,
  leftOut: readonly string[],
): readonly Diagnostic[] {
  const notNative = leftOut.map(
    (why): Diagnostic => ({ severity: 'warning', code: 'not-native', message: `only the function runs ${why}` }),
  );
  if ((facts.source !== 'snapshot' && !facts.prober) || canDeploySender(project) || request.sender) return notNative;
  const effect = facts.source === 'snapshot' ? 'its snapshot of facts goes stale' : 'nothing probes it';
  const message = `${effect} unless \`postern facts watch\` runs`;
  return [
    ...notNative,
    {
      severity: 'warning',
      code: 'no-sender',
      message,
      help: 'with a bucket and `image` in postern.yaml, sync runs it in the cluster',
    },
  ];
}
