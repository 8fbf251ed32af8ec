/** Looks at the cluster behind a context, and makes sure that it is the one that is meant. */

import {
  type ClusterClient,
  type ClusterInfo,
  type ClusterReader,
  KUBE_SYSTEM,
  providerByMarks,
} from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { stringAt } from '#engine/values';
import type { Neighbour } from '#runtime/report-schemas';
import type { Connection } from '../documents/connection.ts';
import { rebuiltFix } from '../hints.ts';
import { allWebhooks, configurationAsJson, type Installed, installedAmong } from '../objects/installed.ts';
import { neighboursAmong } from '../objects/neighbours.ts';
import { isOfOpenShift } from './openshift.ts';

export interface DirectObservation extends ClusterInfo {
  /** The uid of the namespace kube-system; empty where it cannot be read. */
  readonly uid: string;
  readonly installed: Installed;
  readonly neighbours: readonly Neighbour[];
  readonly isOpenShift: boolean;
}

/** Reads the cluster's uid, which is that of `kube-system`. Empty if that is not listed. Throws `InputError`. */
export async function uidOf(client: ClusterReader): Promise<string> {
  // Pass this very object, not an equal query. The sender's clients recognise it by identity, to cache the answer or to
  // do without a watch (`sender/settings.ts`, `snapshots/mirrors.ts`).
  const [system] = await client.list(KUBE_SYSTEM);
  return stringAt(system, 'metadata', 'uid');
}

/**
 * Reads a cluster's version, provider, uid and webhook configurations. Throws `InputError`.
 *
 * A sender calls this too, so a new read needs a right in both rights.ts and `PLAN_RULES` (roles/rules.ts).
 */
export async function observe(client: ClusterClient, name: string): Promise<DirectObservation> {
  const info = await client.info();
  const [system, webhooks] = await Promise.all([client.list(KUBE_SYSTEM), allWebhooks(client)]);
  return {
    ...info,
    provider: providerByMarks(info, [...system, ...webhooks.map(configurationAsJson)]),
    uid: stringAt(system[0], 'metadata', 'uid'),
    installed: installedAmong(webhooks, name),
    neighbours: neighboursAmong(webhooks),
    isOpenShift: isOfOpenShift(system[0]),
  };
}

/**
 * Throws `InputError` if the observed cluster has another uid than the record, or is connected under another name.
 * Contexts get renamed and reused, and the wrong cluster must never get another one's token and policies.
 */
export function refuseOtherCluster(
  name: string,
  { context, record }: Connection,
  { uid, server, installed }: DirectObservation,
): void {
  const fix = `Fix the context; if it is right, run \`postern disconnect ${name} --force\`, and then this command again`;
  if (record.uid !== undefined && record.uid !== uid)
    throw new InputError(
      `the context \`${context}\` points to another cluster than before (${server}). Fix the context. ${rebuiltFix(name, uid)}`,
    );
  if (installed.otherName !== undefined)
    throw new InputError(
      `the context \`${context}\` points to the cluster that is connected as \`${installed.otherName}\`. ${fix}`,
    );
}
