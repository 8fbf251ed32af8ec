/**
 * Asks who trusts which keys. The function, each sender and each local copy check signatures with a list of their own,
 * which they get when they are deployed.
 */

import pMap from 'p-map';
import type { Cluster } from '#runtime/bundle';
import { connectionOf } from '../documents/connection.ts';
import { askFunction } from '../documents/deployed.ts';
import { readReport } from '../documents/reports.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { isRecent } from '../observe/by-sender.ts';
import { LOCAL_SERVICE } from '../pods/local-copy.ts';

/** Something that checks signatures. It has either `keys` or `unchecked`. */
export interface KeyReader {
  /** Like "the sender of prod". */
  readonly name: string;
  /** The public keys that it trusts. */
  readonly keys?: readonly string[];
  /** Why its keys are not known. */
  readonly unchecked?: string;
}

const TOO_OLD = 'it is too old to list its keys';

/** Asks the function for its keys. Never rejects. */
export async function functionReader(fleet: Fleet): Promise<KeyReader> {
  const { keys, failure = TOO_OLD } = await askFunction(fleet);
  return { name: 'the function', ...(keys ? { keys } : { unchecked: failure }) };
}

/** Reads the keys of postern's Pods from the senders' reports. Rejects with `StoreError`. */
export async function podReaders(fleet: Fleet, clusters: ReadonlyMap<string, Cluster>): Promise<readonly KeyReader[]> {
  return (await pMap(clusters, ([name, cluster]) => readersIn(fleet, name, cluster), IN_PARALLEL)).flat();
}

async function readersIn({ store, now }: Fleet, name: string, cluster: Cluster): Promise<readonly KeyReader[]> {
  const { sender: reports, service, record } = connectionOf(name, cluster);
  // The report of a sender that was removed stays in the store.
  const hasSender = reports || record.hasSender;
  const report = hasSender ? await readReport(store, name, cluster) : {};
  const { sender, proof } = report instanceof Error ? {} : report;

  const readerOf = (what: string, time: string | undefined, keys: readonly string[] | undefined): KeyReader => {
    const reader = { name: `the ${what} of ${name}` };
    if (time === undefined) return { ...reader, unchecked: 'there is no report of it' };
    if (!isRecent(time, now())) return { ...reader, unchecked: `its last report is from ${time}` };
    return keys ? { ...reader, keys } : { ...reader, unchecked: TOO_OLD };
  };

  const readers = hasSender ? [readerOf('sender', sender?.time ?? proof?.time, sender?.trusted)] : [];
  if (!hasSender && cluster.facts?.source === 'snapshot')
    readers.push({ name: `\`facts watch ${name}\``, unchecked: 'restart it when you switch the signing key' });
  if (service === undefined) return readers;

  // If the webhooks call a Service, it is a server in the cluster that has answered the sender's probe.
  const answer = proof?.probed.kind === 'answered' ? proof.probed.report : undefined;
  const server = service === LOCAL_SERVICE ? 'local copy' : 'server';
  return [...readers, readerOf(server, answer && proof?.time, answer?.keys?.split(','))];
}
