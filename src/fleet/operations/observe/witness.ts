/** Who tells a command what a cluster has: the cluster itself through kubectl, or else its sender through the store. */

import { type ClusterClient, type ClusterReader, referenceOf, referenceText } from '#authoring/cluster';
import { age, oneLine } from '#authoring/output';
import { type JsonObject, stringAt } from '#engine/values';
import { BundleError, type Cluster, StoreError } from '#runtime/bundle';
import { canDeploySender, connectionOf } from '../documents/connection.ts';
import { FACTS_ACCOUNT } from '../facts/rights.ts';
import type { Fleet } from '../fleet.ts';
import { NO_SENDER_FIX } from '../hints.ts';
import { type Installed, installedIn } from '../objects/installed.ts';
import { type Probed, probeCluster } from './probe.ts';
import { type Proof, readProof } from './proof.ts';

export interface Witness {
  readonly reader: ClusterReader;
  /** Absent when the webhook configurations cannot be read. */
  readonly installed: Installed | undefined;
  probe(): Promise<Probed>;
  /** The minor version of the cluster. Throws `InputError`. */
  kubernetes(): Promise<string | undefined>;
  /** Present when the witness is the sender. */
  readonly proof?: Proof;
}

/** A cluster whose sender should have reported, and has not. */
export interface Silence {
  /** With the fix. */
  readonly silence: string;
  /** Its last report. */
  readonly proof?: Proof;
}

/** A sender reports each minute, so this allows for a restart or a short outage of the store. */
const MAX_AGE_MS = 5 * 60_000;
/** A report from further in the future would go on counting after its sender has stopped. */
const MAX_SKEW_MS = 60_000;

export const SENDER_LOGS = `\`kubectl -n ${FACTS_ACCOUNT.namespace} logs deployment/${FACTS_ACCOUNT.name}\` in the cluster says why`;

/**
 * The cluster itself if `client` reaches it, because that is more recent. Otherwise its sender, if it has one. `undefined` with neither a
 * client nor a sender. Rejects with `StoreError` when the store does not answer.
 */
export async function findWitness(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  client: ClusterClient | undefined,
): Promise<Witness | Silence | undefined> {
  const installed = client && (await installedIn(client, name).catch(() => undefined));
  if (!installed && connectionOf(name, cluster).sender) return senderWitness(fleet, name, cluster);
  return (
    client && {
      reader: client,
      installed,
      probe: () => probeCluster(client, 'installed'),
      kubernetes: async () => (await client.info()).kubernetes,
    }
  );
}

/** The sender of a cluster, if it has one that has reported lately. Rejects with `StoreError` when the store does not answer. */
export async function recentSender(
  fleet: Fleet,
  name: string,
  cluster: Cluster | undefined,
): Promise<Witness | undefined> {
  const found = cluster && (await findWitness(fleet, name, cluster, undefined));
  return isWitness(found) ? found : undefined;
}

/**
 * A sender with its own key reports through the function. So during an `outage` its last report can be recent and still wrong: the cluster
 * may have applied an urgent exception since. A cluster with a `service` is left alone, because this machine need not reach its function.
 */
export function unlessCutOff(
  found: Witness | Silence | undefined,
  name: string,
  cluster: Cluster,
  outage: string | undefined,
): Witness | Silence | undefined {
  const isCutOff = outage !== undefined && cluster.keys && !connectionOf(name, cluster).service;
  if (!isCutOff || !found?.proof) return found;
  return { proof: found.proof, silence: 'its sender cannot report while the function does not answer' };
}

export function isWitness(found: Witness | Silence | undefined): found is Witness {
  return found !== undefined && !('silence' in found);
}

async function senderWitness(
  { store, now, project }: Fleet,
  name: string,
  cluster: Cluster,
): Promise<Witness | Silence> {
  const proof = await readProof(store, name, cluster).catch((error: unknown) => {
    if (error instanceof BundleError || (error instanceof StoreError && error.code !== 'unavailable')) return error;
    throw error;
  });
  if (proof instanceof StoreError && proof.code === 'denied')
    return { silence: `the report of its sender cannot be read from the store: ${proof.message}` };
  if (proof instanceof Error)
    return {
      silence: `the report of its sender cannot be used (${proof.message}): ${cluster.keys ? SENDER_LOGS : `give the sender its present key, from .postern/clusters/${name}.yaml`}`,
    };
  const help = canDeploySender(project, cluster.keys !== undefined) ? SENDER_LOGS : NO_SENDER_FIX;
  if (!proof) return { silence: `its sender has not reported yet; once its files are applied, ${help}` };
  const { time, probed, objects } = proof;
  const ageMs = now() - Date.parse(time);
  if (ageMs > MAX_AGE_MS) return { proof, silence: `its sender has been silent for ${age(time, now())}; ${help}` };
  if (ageMs < -MAX_SKEW_MS)
    return {
      proof,
      silence: `its sender's report is dated ${time}, in the future: set the clock of its node, or of this machine`,
    };
  // A status with another time than the probe's was stored after a later probe had failed.
  const { time: statusTime, failures } = proof.sender ?? {};
  if (failures?.probe !== undefined && statusTime !== time)
    return { proof, silence: `its sender can no longer probe: ${oneLine(failures.probe)}` };
  const reader = readerOf(objects);
  return {
    reader,
    installed: await installedIn(reader, name),
    probe: async () => probed,
    kubernetes: async () => proof.kubernetes,
    proof,
  };
}

/** A report has objects of four kinds, whose resources are named by this rule. */
function readerOf(objects: readonly JsonObject[]): ClusterReader {
  const resourceOf = (one: JsonObject): string => `${stringAt(one, 'kind').toLowerCase().replace(/y$/, 'ie')}s`;
  const byKey = new Map(objects.map((one) => [referenceText(referenceOf(one)), one]));
  return {
    list: async ({ resource }) => objects.filter((one) => resource.split(',').includes(resourceOf(one))),
    get: async (references) =>
      references.map((one) => byKey.get(referenceText(one))).filter((one) => one !== undefined),
  };
}
