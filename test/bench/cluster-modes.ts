/** Puts a mode into force in a cluster, and ends it. A mode is one way to enforce the policies. */
import type { Manifest } from '#compiler/manifest';
import { type RoutingOptions, type WebhookConfiguration, webhookConfigurations } from '#compiler/webhook';
import { DEFAULT_VERSION } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import type { Cluster } from '../cluster/harness/cluster.ts';
import type { Client } from '../compiler/webhook/api-client.ts';
import type { Webhook } from './webhooks.ts';

const REGISTRATION = 'apis/admissionregistration.k8s.io/v1';
/** The most that Kubernetes allows. On a busy machine, even one cold start of Lambda can exceed the default. */
const TIMEOUT_SECONDS = 30;

export interface Setting {
  readonly mode: string;
  /** Set if it evaluates no policy. */
  readonly isFloor?: boolean;
  readonly pids: Webhook['pids'];
  start(): Promise<void>;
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
  const kinds = configurations.map((object) => ({ object, path: `${REGISTRATION}/${object.kind.toLowerCase()}s` }));
  return {
    mode,
    pids,
    start: async () => {
      for (const { object, path } of kinds) await client.create(path, object);
    },
    end: async () => {
      for (const { path } of kinds) await client.send('DELETE', path);
    },
  };
}

export async function inCluster(
  cluster: Cluster,
  verb: 'apply' | 'delete',
  documents: readonly Pick<Manifest, 'object'>[],
): Promise<void> {
  const list = { apiVersion: 'v1', kind: 'List', items: documents.map(({ object }) => object) };
  const flag = verb === 'delete' ? '--wait=false' : '--server-side';
  await cluster.kubectl([verb, '-f', '-', flag], JSON.stringify(list));
}
