/**
 * Reads the webhook configurations and native copies that a cluster has, and what the webhooks' URLs say.
 *
 * A new configuration needs its name in `SYNC_RULES` (roles/rules.ts). test/compiler/native/own-requests.test.ts then
 * checks that native copies do not deny the sync that writes it.
 */

import { type ClusterReader, hasCode, type ObjectReference, referenceOf } from '#cluster-client';
import { isParamWatch, MUTATING_COPIES_SINCE } from '#compiler/native';
import {
  firstName,
  lateName,
  PROBE_WEBHOOK,
  providerLabels,
  type ServiceReference,
  type Webhook,
  type WebhookConfiguration,
} from '#compiler/webhook';
import { minorOf } from '#engine/kubernetes';
import { type JsonObject, parseJson, stringifyJson } from '#engine/values';
import { PROBE, parseCaller, withoutSuffixes } from '#engine/webhook';
import { isDigest } from '#runtime/bundle';
import { tokenDigest } from '../tokens.ts';
import { isOwn, REVIEW_PATH } from './objects.ts';

/** The temporary configuration of `sync`. It decides nothing, so it does not count as installed. */
export const PREFLIGHT = 'postern-preflight';
export const PREFLIGHT_REFERENCE: ObjectReference = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  name: PREFLIGHT,
};

/** The second mutating configuration of a prefilter. It runs after the webhooks of others. */
export const LATE: string = lateName('postern');
export const isLate = ({ metadata }: WebhookConfiguration): boolean => metadata.name === LATE;

/** The mutating configuration with `mutateFirst`. It runs before the webhooks of others. */
export const FIRST: string = firstName('postern');

export function mutatingName(mutateFirst: boolean | undefined): string {
  return mutateFirst ? FIRST : 'postern';
}

export function isMutatingConfiguration({ kind }: Pick<ObjectReference, 'kind'>): boolean {
  return kind === 'MutatingWebhookConfiguration';
}

/** Whether a reference names the mutating configuration that a cluster with this `mutateFirst` does not use. */
export function isVacated(reference: ObjectReference, mutateFirst: boolean | undefined): boolean {
  return isMutatingConfiguration(reference) && reference.name === mutatingName(!mutateFirst);
}

/**
 * Returns the mutating configurations that have webhooks, except the late one. There are two only while `mutateFirst`
 * is being changed.
 */
export function earlyConfigurations(
  installed: Pick<Installed, 'configurations'> | undefined,
): readonly WebhookConfiguration[] {
  return (installed?.configurations ?? []).filter(
    (configuration) =>
      isMutatingConfiguration(configuration) && !isLate(configuration) && configuration.webhooks?.length,
  );
}

/** Whether a change of `mutateFirst` is unfinished, so that mutations run twice. */
export function hasBothNames(installed: Installed | undefined): boolean {
  const names = earlyConfigurations(installed).map(({ metadata }) => metadata.name);
  return names.includes(FIRST) && names.includes('postern');
}

export const WEBHOOK_RESOURCES: readonly string[] = [
  'mutatingwebhookconfigurations',
  'validatingwebhookconfigurations',
];
export const NATIVE_RESOURCES: readonly string[] = ['validatingadmissionpolicies', 'validatingadmissionpolicybindings'];
export const MUTATING_RESOURCES: readonly string[] = ['mutatingadmissionpolicies', 'mutatingadmissionpolicybindings'];

/** Whether an object, or a reference to one, is a native mutating policy or its binding. */
export function isMutatingCopy({ kind }: { readonly kind?: unknown }): boolean {
  return kind === 'MutatingAdmissionPolicy' || kind === 'MutatingAdmissionPolicyBinding';
}

export interface Installed {
  /** The webhook configurations that call postern in the name of this cluster. */
  readonly configurations: readonly WebhookConfiguration[];
  /** The tokens in the webhooks' URLs, each once. */
  readonly tokens: readonly string[];
  /** The digests of `tokens`. A sender's report has only digests, in place of the tokens. */
  readonly tokenDigests: readonly string[];
  /** The ids of the routings in the webhooks' URLs, each once. `undefined` stands for URLs that name no routing. */
  readonly routings: readonly (string | undefined)[];
  /** The suffixes in the URLs, each once, with `''` for none. The probe's URL has none, and does not count. */
  readonly suffixes: readonly string[];
  /** Set if a URL says that a guard follows its call. */
  readonly hasGuards?: true;
  /** The other cluster's name, if the configuration `postern` calls the function in the name of another cluster. */
  readonly otherName: string | undefined;
  /** The address that the configuration `postern-preflight` calls, while that exists. */
  readonly preflightAddress?: string | undefined;
}

export interface Endpoint {
  /** A URL, or a Service as `<namespace>/<name>:<port>`. */
  readonly address: string;
  /** PEM. Absent for a public authority. */
  readonly certificate: string | undefined;
}

/**
 * The path of a cluster in the function. The function's route (`runtime/serve/app.ts`) has the same form, and
 * `REVIEW_PATH` in objects.ts reads it back from installed webhooks.
 */
export function reviewPath(cluster: string, token: string): string {
  return `/v1/clusters/${cluster}/${token}`;
}

/** All webhook configurations of a cluster. Throws `InputError`. */
export async function allWebhooks(client: ClusterReader): Promise<readonly WebhookConfiguration[]> {
  return asConfigurations(await client.list({ resource: WEBHOOK_RESOURCES.join() }));
}

/** Casts objects to configurations. Use it only after the API server or a report's schema has checked their types. */
export function asConfigurations(objects: readonly JsonObject[]): readonly WebhookConfiguration[] {
  return objects as unknown as readonly WebhookConfiguration[];
}

/** The webhook configurations that call postern, in the name of any cluster. Throws `InputError`. */
export async function posternWebhooks(client: ClusterReader): Promise<readonly WebhookConfiguration[]> {
  return (await allWebhooks(client)).filter(callsPostern);
}

export function callsPostern({ webhooks = [] }: WebhookConfiguration): boolean {
  return webhooks.some(hasReviewPath);
}

function hasReviewPath({ clientConfig: { url, service } }: Webhook): boolean {
  return REVIEW_PATH.test(url ?? service?.path ?? '');
}

/** Reads what a cluster has installed under this name. Throws `InputError`. */
export async function installedIn(client: ClusterReader, name: string): Promise<Installed> {
  return installedAmong(await allWebhooks(client), name);
}

/** Picks the configurations that call postern in the name of this cluster, and collects what their URLs say. */
export function installedAmong(all: readonly WebhookConfiguration[], name: string): Installed {
  const calls = all
    .filter(({ metadata }) => metadata.name !== PREFLIGHT)
    .flatMap((configuration) =>
      (configuration.webhooks ?? []).flatMap(({ clientConfig: { url, service } }) => {
        const [, cluster, token = '', caller] = REVIEW_PATH.exec(url ?? service?.path ?? '') ?? [];
        return cluster === undefined ? [] : [{ configuration, cluster, token, ...parseCaller(caller) }];
      }),
    );

  const clusterCalls = calls.filter(({ cluster }) => cluster === name);
  return {
    configurations: [...new Set(clusterCalls.map(({ configuration }) => configuration))],
    tokens: [...new Set(clusterCalls.map(({ token }) => token))],
    tokenDigests: [...new Set(clusterCalls.map(({ token }) => (isDigest(token) ? token : tokenDigest(token))))],
    routings: [...new Set(clusterCalls.map(({ routing }) => routing))],
    suffixes: [...new Set(clusterCalls.flatMap(({ entry, suffix = '' }) => (entry === PROBE ? [] : [suffix])))],
    ...(clusterCalls.some(({ isGuarded }) => isGuarded) && { hasGuards: true }),
    otherName: calls.find(({ cluster, configuration }) => cluster !== name && configuration.metadata.name === 'postern')
      ?.cluster,
    preflightAddress: webhookEndpointOf(all.filter(({ metadata }) => metadata.name === PREFLIGHT))?.address,
  };
}

/** Casts a configuration to `JsonObject`. It is plain JSON, and its interface only lacks the index signature. */
export function configurationAsJson(configuration: WebhookConfiguration): JsonObject {
  return configuration as unknown as JsonObject;
}

/** Returns an object without the suffixes of the URLs in it. */
export function withoutUrlSuffixes(object: JsonObject): JsonObject {
  return parseJson(withoutSuffixes(stringifyJson(object))) as JsonObject;
}

/** Returns the webhooks that get real requests: all but that of the probe. */
export function admissionWebhooks(configurations: readonly WebhookConfiguration[]): readonly Webhook[] {
  return configurations.flatMap(({ webhooks = [] }) => webhooks).filter(({ name }) => name !== PROBE_WEBHOOK);
}

/** Whether some requests are refused while the function does not answer. */
export function failsClosed(configurations: readonly WebhookConfiguration[]): boolean {
  return admissionWebhooks(configurations).some(({ failurePolicy }) => failurePolicy !== 'Ignore');
}

/**
 * Returns a configuration to apply, with `changes` set in every webhook but that of the probe. If it has webhooks, its
 * metadata is reduced to its name and postern's labels.
 */
export function withEntries(configuration: WebhookConfiguration, changes: Partial<Webhook>): JsonObject {
  const webhooks = (configuration.webhooks ?? []).map((webhook) =>
    webhook.name === PROBE_WEBHOOK ? webhook : { ...webhook, ...changes },
  );
  if (webhooks.length === 0) return configurationAsJson(configuration);

  const metadata = { name: configuration.metadata.name, labels: providerLabels(webhooks[0]?.clientConfig) };
  return configurationAsJson({ ...configuration, metadata, webhooks });
}

/** The native copies in a cluster, found by their mark: policies, then bindings. Throws `InputError`. */
export async function nativeIn(client: ClusterReader, kubernetes?: string): Promise<readonly ObjectReference[]> {
  return removableNatives(await nativeObjectsIn(client, kubernetes));
}

/**
 * Returns references to the native objects, except the param watches. Those are policies that match nothing, and stay
 * in a cluster for good so that its API server goes on watching a kind of param (`compiler/native/param-watch.ts`).
 */
export function removableNatives(natives: readonly JsonObject[]): readonly ObjectReference[] {
  return natives.map(referenceOf).filter((reference) => !isParamWatch(reference));
}

/**
 * The native copies as whole objects, with the policies that watch params. The cluster's minor version, if it is known,
 * can save a call. Throws `InputError`.
 */
export async function nativeObjectsIn(client: ClusterReader, kubernetes?: string): Promise<readonly JsonObject[]> {
  // A cluster can serve one phase alone, so each has its own call.
  const found = await Promise.all([validatingCopiesIn(client), mutatingCopiesIn(client, kubernetes)]);
  return found.flat();
}

/** The validating part of `nativeObjectsIn`. */
export function validatingCopiesIn(client: ClusterReader): Promise<readonly JsonObject[]> {
  return listOwn(client, NATIVE_RESOURCES);
}

/** The mutating part of `nativeObjectsIn`. */
export async function mutatingCopiesIn(client: ClusterReader, kubernetes?: string): Promise<readonly JsonObject[]> {
  const isTooOld = kubernetes !== undefined && minorOf(kubernetes) < MUTATING_COPIES_SINCE;
  return isTooOld ? [] : listOwn(client, MUTATING_RESOURCES);
}

async function listOwn(client: ClusterReader, resources: readonly string[]): Promise<readonly JsonObject[]> {
  const found = await client.list({ resource: resources.join() }).catch((error: unknown) => {
    if (hasCode(error, 'not-served')) return [];
    throw error;
  });
  return found.filter(isOwn);
}

/**
 * Returns where some configurations send requests, without the path and the token. It reads the probe's webhook, or
 * else the first that calls postern. `undefined` if there is no webhook.
 */
export function webhookEndpointOf(configurations: readonly WebhookConfiguration[]): Endpoint | undefined {
  const entries = configurations.flatMap(({ webhooks = [] }) => webhooks);
  const { clientConfig } =
    entries.find(({ name }) => name === PROBE_WEBHOOK) ?? entries.find(hasReviewPath) ?? entries[0] ?? {};
  if (!clientConfig) return undefined;
  const { url = '', service, caBundle } = clientConfig;
  return {
    address: service ? serviceAddress(service) : url.replace(REVIEW_PATH, ''),
    certificate: caBundle && Buffer.from(caBundle, 'base64').toString('utf8'),
  };
}

/** Formats a Service like the `address` of an `Endpoint`. */
export function serviceAddress({ namespace, name, port = 443 }: ServiceReference): string {
  return `${namespace}/${name}:${port}`;
}
