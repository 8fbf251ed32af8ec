/** Where a sync puts the objects of one cluster: in the cluster itself, or in its folder of exported files. */

import { join } from 'node:path';
import pMap from 'p-map';
import type { ClusterClient } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import type { SyncDelivery } from '#fleet/project';
import { type Disk, type Fleet, IN_PARALLEL } from '../fleet.ts';
import { removeExport, WAITING, WEBHOOKS } from '../gitops/folder.ts';
import { suspendExport } from '../gitops/suspend.ts';
import { webhooksIn } from '../gitops/webhooks-file.ts';
import { type Installed, installedAmong, installedIn } from '../objects/installed.ts';
import { type Suspension, suspendCluster } from '../objects/suspend.ts';

export interface Target {
  /** Absent if the command is not meant to reach the cluster. */
  readonly client?: ClusterClient;
  /** Returns the error if the cluster cannot be read. */
  readWebhooks(): Promise<Installed | InputError>;
  /** `undefined` if the cluster cannot be read. */
  hasWebhooks(): Promise<boolean | undefined>;
  /** Whether the last sync has left a note that it waits for another one. */
  isWaiting(): Promise<boolean>;
  /** Removes the exported files, and returns their folder if there were any. */
  removeFiles(): Promise<string | undefined>;
  /** Makes the cluster admit everything. Throws `InputError`. */
  suspend(): Promise<Suspension>;
}

/** What reaches a target. An emergency may leave no store and no key, so this has neither. */
type Access = Disk & Pick<Fleet, 'cluster' | 'sleep' | 'progress'>;

export function targetOf(access: Access, delivery: SyncDelivery, name: string, context: string = name): Target {
  return delivery.kind === 'export'
    ? inFolder(access, name, join(delivery.folder, name))
    : inCluster(access, name, access.cluster(context));
}

/** Suspends clusters in parallel. `contexts` has their contexts by name. A failure does not stop the others. */
export function suspendClusters(
  access: Access,
  delivery: SyncDelivery,
  contexts: ReadonlyMap<string, string>,
): Promise<readonly Suspension[]> {
  const suspendOne = ([name, context]: readonly [string, string]): Promise<Suspension> =>
    targetOf(access, delivery, name, context)
      .suspend()
      .catch(({ message }: Error) => ({ name, actions: [], failure: message }));
  return pMap(contexts, suspendOne, IN_PARALLEL);
}

function inCluster({ sleep, progress }: Access, name: string, client: ClusterClient): Target {
  return {
    client,
    readWebhooks: () =>
      installedIn(client, name).catch((error: unknown) =>
        error instanceof InputError ? error : Promise.reject(error),
      ),
    async hasWebhooks() {
      const installed = await installedIn(client, name).catch(() => undefined);
      return installed && installed.configurations.length > 0;
    },
    isWaiting: async () => false,
    removeFiles: async () => undefined,
    async suspend() {
      progress(`suspending ${name}`);
      const installed = await installedIn(client, name);
      const actions = await suspendCluster(client, name, sleep, installed);
      return { name, actions, ...(installed.routings.includes(undefined) && { isHandWritten: true }) };
    },
  };
}

function inFolder(disk: Disk, name: string, folder: string): Target {
  const read = (file: string): Promise<string | undefined> => disk.readFile(join(folder, file));
  return {
    readWebhooks: async () => installedAmong(webhooksIn(await read(WEBHOOKS)), name),
    hasWebhooks: async () => (await read(WEBHOOKS)) !== undefined,
    isWaiting: async () => (await read(WAITING)) !== undefined,
    removeFiles: async () => ((await removeExport(disk, folder)) ? folder : undefined),
    suspend: async () => ({ name, actions: await suspendExport(disk, folder) }),
  };
}
