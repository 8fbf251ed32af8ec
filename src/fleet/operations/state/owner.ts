/**
 * Whether the webhooks in a cluster belong to this project. They say so in two ways: by their token, which outlasts a
 * new URL and a lost key, and by the function that they call, which outlasts a lost bucket. Every release wrote both.
 */

import { type ClusterReader, hasCode } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { stringAt } from '#engine/values';
import { PROJECT_FILE, type Project, trustOf } from '#fleet/project';
import { FACTS_ACCOUNT } from '#runtime/facts/reader-rights.ts';
import { readCluster } from '../documents/clusters.ts';
import { declaredIn, OWN_NAMESPACE, serviceReference } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { type Installed, installedIn, serviceAddress, webhookEndpointOf } from '../objects/installed.ts';
import { LOCAL_SERVICE } from '../pods/local-copy.ts';

/** The project that claims a cluster as its own. `store` is optional, because `join` has none. */
type Claimant = Pick<Fleet, 'project' | 'certificate'> & Partial<Pick<Fleet, 'store'>>;

const SENDER_SETTINGS = { apiVersion: 'v1', kind: 'ConfigMap', namespace: OWN_NAMESPACE, name: FACTS_ACCOUNT.name };

/**
 * Returns the address of another project's function, for a message, if the cluster's webhooks call one. `askedWebhooks`
 * are those for the cluster `askedName`. If the webhooks use another name, it judges those instead. Throws
 * `InputError`, and rejects with `StoreError`.
 */
export async function otherOwnerOf(
  claimant: Claimant,
  client: ClusterReader,
  askedName: string,
  askedWebhooks: Installed,
): Promise<string | undefined> {
  const name = askedWebhooks.otherName ?? askedName;
  const installed = name === askedName ? askedWebhooks : await installedIn(client, name);
  const endpoint = webhookEndpointOf(installed.configurations);
  if (!endpoint) return undefined;

  const { project } = claimant;
  const { service } = declaredIn(project, name) ?? declaredIn(project, askedName) ?? {};
  const callsService = (text: string): boolean => endpoint.address === serviceAddress(serviceReference(text));
  const callsProjectAddress = endpoint.address === project.url || (service !== undefined && callsService(service));
  if (callsProjectAddress) {
    // Two laptops have the same address, such as host.docker.internal, but each has its own certificate.
    const isOther = areUnrelated(endpoint.certificate, await claimant.certificate());
    if (!isOther || (await knowsToken(claimant, name, installed))) return undefined;
    return `${endpoint.address} with another certificate`;
  }
  if (await knowsToken(claimant, name, installed)) return undefined;

  const behindCopy = callsService(LOCAL_SERVICE) ? await functionOfSender(client) : undefined;
  const address = behindCopy ?? endpoint.address;
  return address === project.url ? undefined : address;
}

/** Builds the `Claimant` of a command that has no store. A clone may lack the file of the certificate. */
export function claimantOf(project: Project): Claimant {
  const certificate = async (): Promise<string | undefined> =>
    (await trustOf(project).catch(() => undefined))?.certificate;
  return { project, certificate };
}

/**
 * Returns a warning if the cluster's webhooks seem to belong to another project. It is for after a suspension, which no
 * doubt may stop: without the store, a project with a new URL looks like another one. Never rejects.
 */
export async function otherOwnerWarning(
  project: Project,
  client: ClusterReader,
  name: string,
): Promise<string | undefined> {
  const owner = await installedIn(client, name)
    .then((installed) => otherOwnerOf(claimantOf(project), client, name, installed))
    .catch(() => undefined);

  return (
    owner &&
    `${name} calls ${owner}, not this project's function. If it belongs to another project, tell that team: it admits everything until they sync`
  );
}

/**
 * Builds the error for a cluster of another project. `owner` is from `otherOwnerOf`. `fix` says what the command
 * offers.
 */
export function otherOwnerError(owner: string, fix: string): InputError {
  return new InputError(
    `the cluster belongs to another project, whose function is ${owner}. Check the context. ${fix}`,
  );
}

export const TAKE_OVER_FIX = "To replace that project's policies with yours, add --take-over";

async function knowsToken({ project, store }: Claimant, name: string, { tokenDigests }: Installed): Promise<boolean> {
  const inGit = Object.values(project.clusters).flatMap(({ credentials = [] }) => credentials);
  if (inGit.some(({ token }) => tokenDigests.includes(token))) return true;

  const stored = store && (await readCluster(store, name));
  return stored?.tokens.some((token) => tokenDigests.includes(token)) ?? false;
}

/**
 * Whether two texts in PEM have no certificate in common. False if one is missing. During a renewal, one of them has
 * the old and the new certificate.
 */
function areUnrelated(installedPem: string | undefined, projectPem: string | undefined): boolean {
  if (!installedPem || !projectPem) return false;

  const bodiesOf = (pem: string): string[] =>
    pem
      .replace(/\s/g, '')
      .split(/-----\w+-----/)
      .filter(Boolean);
  return !bodiesOf(installedPem).some((body) => bodiesOf(projectPem).includes(body));
}

/**
 * Reads the function's URL from the sender's ConfigMap, which pods/sender.ts writes. That tells whose local copy a
 * cluster has: the copies of all projects have the same address.
 */
async function functionOfSender(client: ClusterReader): Promise<string | undefined> {
  const [settings] = await client
    .get([SENDER_SETTINGS])
    .catch((error: unknown) => (hasCode(error, 'forbidden') ? [] : Promise.reject(error)));
  return /"url":"([^"]+)"/.exec(stringAt(settings, 'data', PROJECT_FILE))?.[1];
}
