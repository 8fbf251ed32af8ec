/** Puts a mode into force in a cluster, and ends it. A mode is one way to enforce the policies. */
import type { Manifest } from '#compiler/manifest';
import { type RoutingOptions, type WebhookConfiguration, webhookConfigurations } from '#compiler/webhook';
import { DEFAULT_VERSION } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { NATIVE } from '../../scripts/bench/cluster-tables.ts';
import type { Cluster } from '../cluster/harness/cluster.ts';
import type { Client } from '../compiler/webhook/api-client.ts';
import type { Labels } from './cluster-pods.ts';
import type { Webhook } from './webhooks.ts';

const REGISTRATION = 'apis/admissionregistration.k8s.io/v1';
/** The most that Kubernetes allows. On a busy machine, even one cold start of Lambda can exceed the default. */
const TIMEOUT_SECONDS = 30;

export interface Setting {
  readonly mode: string;
  /** Set if it evaluates no policy. */
  readonly isFloor?: boolean;
  readonly pids: Webhook['pids'];
  /** With `only`, the mode judges only the Pods that have these labels, so that other modes can be in force beside it. */
  start(only?: Labels): Promise<void>;
  end(): Promise<void>;
}

export const NO_PROCESSES = (): readonly number[] => [];

/** The defaults of `sync` and of `connect`. */
export const PREFILTER = { prefilter: true, failClosed: true };
export const FAIL_CLOSED = { failClosed: true };

export type FailMode = Pick<RoutingOptions, 'prefilter' | 'failClosed'>;

export function configurationsFor(
  compiled: CompiledPolicies,
  { url, certificate }: Webhook,
  settings: Omit<RoutingOptions, 'service'>,
): readonly WebhookConfiguration[] {
  const options = {
    url,
    caBundle: certificate,
    name: 'bench',
    kubernetes: DEFAULT_VERSION,
    timeoutSeconds: TIMEOUT_SECONDS,
    ...settings,
  };
  return webhookConfigurations(compiled, options).documents.map(({ object }) => object);
}

/** Only `BAD` passes the conditions, since a mode must show that it is in force. That costs about as little as `false`. */
export function withFalseConditions(all: readonly WebhookConfiguration[]): readonly WebhookConfiguration[] {
  const matchConditions = [{ name: 'floor', expression: "request.?name.orValue('') == 'bad'" }];
  return all.map((one) => ({
    ...one,
    webhooks: (one.webhooks ?? []).map((webhook) => ({ ...webhook, matchConditions })),
  }));
}

/** A mode in which the API server calls a webhook. */
export function webhook(
  client: Client,
  mode: string,
  pids: Webhook['pids'],
  configurations: readonly WebhookConfiguration[],
): Setting {
  const pathOf = ({ kind }: WebhookConfiguration): string => `${REGISTRATION}/${kind.toLowerCase()}s`;
  return {
    mode,
    pids,
    start: async (only) => {
      for (const configuration of configurations)
        await client.create(pathOf(configuration), only ? narrowWebhooks(configuration, only) : configuration);
    },
    end: async () => {
      for (const configuration of configurations) await client.send('DELETE', pathOf(configuration));
    },
  };
}

/** The mode in which the API server runs the policies itself. */
export function native(cluster: Cluster, documents: readonly Manifest[]): Setting {
  const objects = documents.map(({ object }) => object);
  const kubectl = async (args: readonly string[], items: readonly object[]): Promise<void> => {
    await cluster.kubectl([...args, '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  };
  return {
    mode: NATIVE,
    pids: NO_PROCESSES,
    start: (only) =>
      kubectl(['apply', '--server-side'], only ? objects.map((object) => narrowBinding(object, only)) : objects),
    end: () => kubectl(['delete', '--wait=false'], objects),
  };
}

/** Returns a configuration that selects only objects with these labels. Its name contains them, so that it replaces no other. */
function narrowWebhooks(configuration: WebhookConfiguration, labels: Labels): object {
  const { metadata, webhooks = [] } = configuration;
  return {
    ...configuration,
    metadata: { ...metadata, name: [metadata.name, ...Object.values(labels)].join('-') },
    webhooks: webhooks.map((webhook) => selecting(webhook, labels)),
  };
}

/** Returns a binding that selects only objects with these labels, and any other object as it is. */
function narrowBinding(object, labels: Labels): object {
  if (!object.kind.endsWith('PolicyBinding')) return object;

  return { ...object, spec: { ...object.spec, matchResources: selecting(object.spec.matchResources ?? {}, labels) } };
}

function selecting(match, labels: Labels): object {
  const matchLabels = { ...match.objectSelector?.matchLabels, ...labels };
  return { ...match, objectSelector: { ...match.objectSelector, matchLabels } };
}
