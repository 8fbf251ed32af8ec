/**
 * The emergency switch: makes a cluster admit everything. It needs the cluster, but no function, store, key or probe.
 */

import { type ClusterClient, hasCode, referenceOf, referenceText } from '#cluster-client';
import type { Routing, Webhook, WebhookConfiguration } from '#compiler/webhook';
import { InputError } from '#engine/diagnostics';
import type { JsonObject } from '#engine/values';
import type { Connection } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { retry } from '../retry.ts';
import {
  admissionWebhooks,
  configurationAsJson,
  failsClosed,
  type Installed,
  installedIn,
  nativeIn,
  withEntries,
} from './installed.ts';
import { withResourceVersion } from './objects.ts';
import { describeOtherWebhooks } from './other-webhooks.ts';

/**
 * The fields that switch a webhook off: its rule names a resource that no request has. The entry itself stays, and with
 * it the token. Any apply of the real webhooks replaces both fields.
 *
 * Nothing else records the suspension. `isSuspendedEntry` recognises it by this group and resource, so they
 * must not change.
 */
export const SUSPENDED: Partial<Webhook> = {
  rules: [{ apiGroups: ['postern.dev'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['suspended'] }],
  failurePolicy: 'Ignore',
};

/** k8s: the API server reads its policies once a second. */
const RELOAD_MS = 1_500;
const MOST_ATTEMPTS = 4;
const OTHERS_SUSPENDED = 'that also switches off webhooks of other servers, until you apply them again';

/** What `postern suspend` did in one cluster: a line for each change, or why it failed. */
export interface Suspension {
  readonly name: string;
  readonly actions: readonly string[];
  readonly failure?: string;
  /** Its webhooks name no routing, as hand-written ones do, so no command of postern restores them. */
  readonly isHandWritten?: true;
}

/**
 * Deletes the bindings of a cluster's native copies, and switches its webhooks off. It then reads both back to confirm
 * that, and returns a line for each change. Throws `InputError`, for example if something has applied them again.
 * `installed` saves a read, if the caller has just made it.
 */
export async function suspendCluster(
  client: ClusterClient,
  name: string,
  sleep: Fleet['sleep'],
  installed?: Installed,
): Promise<readonly string[]> {
  const { configurations, otherName } = installed ?? (await installedIn(client, name));
  if (otherName !== undefined)
    throw new InputError(`its context points to the cluster that is connected as \`${otherName}\``);

  const bindingsIn = async (): ReturnType<typeof nativeIn> =>
    (await nativeIn(client)).filter(({ kind }) => kind.endsWith('Binding'));
  // Without the right to list bindings, still suspend the webhooks. The second read below then reports the error.
  const bindings = await bindingsIn().catch(() => []);
  await client.delete(bindings);

  // Suspend the validating configuration first, because it may rely on a mutation.
  const suspended = configurations.map((configuration) => withEntries(configuration, SUSPENDED)).reverse();
  await retryWhileDenied(sleep, () => client.apply(suspended));

  await sleep(RELOAD_MS);
  const webhooksAfter = admissionWebhooks((await installedIn(client, name)).configurations);
  if (!webhooksAfter.every(isSuspendedEntry) || (await bindingsIn()).length > 0)
    throw new InputError(
      'its webhooks or native policies were applied again: stop the sync, Flux or Argo CD that does this',
    );

  const others = describeOtherWebhooks(configurations, name);
  return [
    ...suspended.map((configuration) => `suspend ${referenceText(referenceOf(configuration))}`),
    ...(others ? [`${OTHERS_SUSPENDED}: ${others}`] : []),
    ...bindings.map((binding) => `delete ${referenceText(binding)}`),
  ];
}

/** Whether `postern suspend` has switched off any of these webhooks. */
export function isSuspended({ configurations }: Pick<Installed, 'configurations'>): boolean {
  return admissionWebhooks(configurations).some(isSuspendedEntry);
}

/** Retries a write while a binding or a webhook that was just deleted still refuses it. */
export function retryWhileDenied(sleep: Fleet['sleep'], write: () => Promise<void>): Promise<void> {
  return retry(write, {
    attempts: MOST_ATTEMPTS,
    isRetryable: (error) => hasCode(error, 'denied'),
    pause: () => sleep(RELOAD_MS),
  });
}

function isSuspendedEntry({ rules = [] }: Webhook): boolean {
  return rules.some(({ apiGroups, resources }) => apiGroups.includes('postern.dev') && resources.includes('suspended'));
}

/**
 * Returns the `present` configurations with each webhook set to fail open, and nothing else changed. `routing` is the
 * one that they were made from. Empty if the connection asks to fail closed, or if there is nothing to open.
 */
export function failingOpen(
  { failClosed, prefilter }: Connection,
  present: readonly WebhookConfiguration[],
  routing: Pick<Routing, 'failClosed'> | undefined,
): readonly JsonObject[] {
  if (failClosed || !failsClosed(present)) return [];

  // A prefilter's webhook fails closed even without `failClosed`, to refuse violators. If that is the only reason why
  // these fail closed, they stay. Webhooks of store format 1 have neither a routing nor a prefilter.
  const hasRouting = admissionWebhooks(present).some(({ clientConfig: { url, service } }) =>
    /\/routing-/.test(url ?? service?.path ?? ''),
  );
  if (prefilter && hasRouting && !routing?.failClosed) return [];

  return present.map((configuration) =>
    withResourceVersion(configurationAsJson(configuration), withEntries(configuration, { failurePolicy: 'Ignore' })),
  );
}
