/** The way out: makes a cluster admit everything. It needs the cluster, and no function, store, key or probe. */

import { setTimeout } from 'node:timers/promises';
import pMap from 'p-map';
import type { Io } from '#authoring/output';
import { type ClusterClient, hasCode, kubectlClient, referenceOf, referenceText } from '#cluster-client';
import type { Routing, Webhook, WebhookConfiguration } from '#compiler/webhook';
import { InputError } from '#engine/diagnostics';
import type { JsonObject } from '#engine/values';
import type { Connection } from '../documents/connection.ts';
import { type Fleet, IN_PARALLEL } from '../fleet.ts';
import { retry } from '../retry.ts';
import { asObject, entriesOf, failsClosed, type Installed, installedIn, nativeIn, withEntries } from './installed.ts';
import { replacing } from './objects.ts';

/** No request has this resource. The entries stay, and with them the token. Any apply of the real ones replaces both fields. */
export const SUSPENDED: Partial<Webhook> = {
  rules: [{ apiGroups: ['postern.dev'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['suspended'] }],
  failurePolicy: 'Ignore',
};

/** k8s: the API server reads its policies once a second. */
const RELOAD_MS = 1_500;
const MOST_ATTEMPTS = 4;

export interface Suspension {
  readonly name: string;
  readonly actions: readonly string[];
  readonly failure?: string;
}

/** `contexts` are by the name of their cluster. One that fails does not stop the others. */
export function suspendClusters(contexts: ReadonlyMap<string, string>, io: Io): Promise<readonly Suspension[]> {
  const suspendOne = ([name, context]: readonly [string, string]): Promise<Suspension> => {
    io.progress(`suspending ${name}`);
    return suspendCluster(kubectlClient(io, context), name, setTimeout).then(
      (actions) => ({ name, actions }),
      ({ message }: Error) => ({ name, actions: [], failure: message }),
    );
  };
  return pMap(contexts, suspendOne, IN_PARALLEL);
}

/** Returns what it did, after it has read that back. Throws `InputError`. */
export async function suspendCluster(
  client: ClusterClient,
  name: string,
  sleep: Fleet['sleep'],
): Promise<readonly string[]> {
  const { configurations, otherName } = await installedIn(client, name);
  if (otherName !== undefined)
    throw new InputError(`its context points to the cluster that is connected as \`${otherName}\``);
  const bindingsIn = async (): ReturnType<typeof nativeIn> =>
    (await nativeIn(client)).filter(({ kind }) => kind.endsWith('Binding'));
  // Without the right to list them, the webhooks are still suspended. The second reading reports it.
  const bindings = await bindingsIn().catch(() => []);
  await client.delete(bindings);
  // The validating one first: it may rely on a mutation.
  const suspended = configurations.map((one) => withEntries(one, SUSPENDED)).reverse();
  await whenUnbound(sleep, () => client.apply(suspended));
  await sleep(RELOAD_MS);
  if (
    !entriesOf((await installedIn(client, name)).configurations).every(isSuspendedEntry) ||
    (await bindingsIn()).length > 0
  )
    throw new InputError(
      'its webhooks or native policies were applied again: stop the sync, Flux or Argo CD that does this',
    );
  return [
    ...suspended.map((one) => `suspend ${referenceText(referenceOf(one))}`),
    ...bindings.map((one) => `delete ${referenceText(one)}`),
  ];
}

export function isSuspended({ configurations }: Pick<Installed, 'configurations'>): boolean {
  return entriesOf(configurations).some(isSuspendedEntry);
}

/** Retries a write while a binding or a webhook that was just deleted still refuses it. */
export function whenUnbound(sleep: Fleet['sleep'], write: () => Promise<void>): Promise<void> {
  return retry(write, {
    attempts: MOST_ATTEMPTS,
    isRetryable: (error) => hasCode(error, 'denied'),
    pause: () => sleep(RELOAD_MS),
  });
}

function isSuspendedEntry({ rules = [] }: Webhook): boolean {
  return rules.some(({ apiGroups, resources }) => apiGroups.includes('postern.dev') && resources.includes('suspended'));
}

/** The `present` configurations, of the `routing`, with nothing changed but the fail mode. Empty unless the connection asks for that. */
export function failingOpen(
  { failClosed, prefilter }: Connection,
  present: readonly WebhookConfiguration[],
  routing: Pick<Routing, 'failClosed'> | undefined,
): readonly JsonObject[] {
  if (failClosed || !failsClosed(present)) return [];
  // The entry of a prefilter fails closed in either mode. Webhooks of store format 1 have neither a routing nor a prefilter.
  const hasRouting = entriesOf(present).some(({ clientConfig: { url, service } }) =>
    /\/routing-/.test(url ?? service?.path ?? ''),
  );
  if (prefilter && hasRouting && !routing?.failClosed) return [];
  return present.map((one) => replacing(asObject(one), withEntries(one, { failurePolicy: 'Ignore' })));
}
