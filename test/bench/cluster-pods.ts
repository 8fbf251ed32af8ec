/** The Pods that the benchmark of a cluster creates, and the requests that create them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Manifest, manifestOf } from '#compiler/manifest';
import type { Client } from '../compiler/webhook/api-client.ts';
import { policy } from '../support/fixtures/manifests.ts';
import { EMPTY_WARNING } from './empty/answer.mjs';
import { DENYING } from './peers.ts';
import { UNPATCHED_POD } from './pod-patches.ts';

export const PODS = 'api/v1/namespaces/shop/pods?dryRun=All';

const CONTAINER = {
  name: 'web',
  image: `registry.example.com/web@sha256:${'0'.repeat(64)}`,
  resources: { requests: { cpu: '100m', memory: '64Mi' }, limits: { cpu: '100m', memory: '64Mi' } },
  securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } },
};

/** It has what `namespace-labels` and `namespace-scheduling` would copy from its namespace. */
const podOf = (...containers: readonly object[]) => ({
  metadata: {
    generateName: 'web-',
    labels: { 'app.kubernetes.io/name': 'web', team: 'shop', owner: 'jane', 'cost-center': '1' },
    annotations: { contact: 'jane' },
    ownerReferences: [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: '1', controller: true }],
  },
  spec: {
    automountServiceAccountToken: false,
    serviceAccountName: 'web',
    nodeSelector: { 'node-pool': 'web' },
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    containers,
  },
});

export const DENIAL = 'the label debug is not allowed';

/** The policy that denies the violator. */
export function denyingPolicy(): readonly Manifest[] {
  const validations = [{ expression: '!object.metadata.?labels.?debug.hasValue()', message: DENIAL }];
  const objects = policy(DENYING, undefined, { resources: ['pods'], spec: { validations } });
  return JSON.parse(JSON.stringify(objects)).flatMap((object) => manifestOf(object).documents);
}

function violator(): object {
  const { metadata, spec } = podOf(CONTAINER);
  return { metadata: { ...metadata, labels: { ...metadata.labels, debug: 'true' } }, spec };
}

/** Policies neither change nor warn of the first two. The violator is denied. */
export const KINDS: Readonly<Record<string, object>> = {
  small: podOf(CONTAINER),
  'three containers': podOf(...['web', 'cache', 'logs'].map((name) => ({ ...CONTAINER, name }))),
  'needs a patch': podOf({ ...CONTAINER, securityContext: { readOnlyRootFilesystem: true } }),
  violator: violator(),
};
export const NEEDS_PATCHES = 'needs five patches';
const bodyOf = (pod: string): object => (pod === NEEDS_PATCHES ? UNPATCHED_POD : KINDS[pod]);

export type Labels = Readonly<Record<string, string>>;

function withLabels(pod, labels?: Labels): object {
  return labels ? { ...pod, metadata: { ...pod.metadata, labels: { ...pod.metadata.labels, ...labels } } } : pod;
}

/** It breaks each validating policy. */
export const BAD = {
  metadata: { name: 'bad' },
  spec: {
    hostNetwork: true,
    priorityClassName: 'system-node-critical',
    volumes: [{ name: 'token', emptyDir: {} }],
    containers: [
      {
        name: 'a',
        image: 'a',
        env: [
          { name: 'PASSWORD', value: 'a' },
          { name: 'B', valueFrom: { secretKeyRef: { name: 'b', key: 'b' } } },
        ],
        securityContext: { privileged: true },
        volumeMounts: [{ name: 'token', mountPath: '/var/run/secrets/kubernetes.io/serviceaccount' }],
      },
    ],
  },
};

/** Native policies are reloaded once a second, so the last of an apply may come into force that much after the first. */
const RELOAD_MS = 1_200;

/**
 * Sends a bad Pod until it has got warnings, or none, for `RELOAD_MS`: the API server uses policies and webhooks a moment after they were
 * made. Resolves to the latency of the slowest request, in milliseconds.
 */
export async function untilWarned(client: Client, expected: boolean, labels?: Labels): Promise<number> {
  let slowest = 0;
  let since: number | undefined;
  for (let tries = 1; since === undefined || performance.now() - since < RELOAD_MS; tries++) {
    const started = performance.now();
    const { status, text, warnings } = await client.send('POST', PODS, withLabels(BAD, labels));
    slowest = Math.max(slowest, performance.now() - started);
    if (warnings.length > 0 === expected) since ??= performance.now();
    if (tries === 300) throw new Error(`a bad Pod gets ${warnings.length} warnings, and ${status}: ${text}`);
    await sleep(100);
  }
  return slowest;
}

/** The latencies in milliseconds. */
export async function send(
  client: Client,
  pod: string,
  requests: number,
  inFlight: number,
  labels?: Labels,
): Promise<readonly number[]> {
  const body = withLabels(bodyOf(pod), labels);
  const times: number[] = [];
  let left = requests;
  const lane = async (): Promise<void> => {
    while (left-- > 0) {
      const started = performance.now();
      const { status, text, warnings } = await client.send('POST', PODS, body);
      times.push(performance.now() - started);
      if (status !== 201 && !(pod === 'violator' && text.includes(DENIAL))) throw new Error(text);
      if (pod !== 'violator' && warnings.some((warning) => warning !== EMPTY_WARNING))
        throw new Error(`a warning: ${warnings[0]}`);
    }
  };
  await Promise.all(Array.from({ length: inFlight }, lane));
  return times;
}

/** Calls of webhooks, as the API server counts them. Throws if one has failed open, which can look like a fast one. */
export async function callsSoFar(client: Client): Promise<number> {
  const { text } = await client.send('GET', 'metrics');
  const [failures] = /^apiserver_admission_webhook_fail_open_count.*/m.exec(text) ?? [];
  if (failures) throw new Error(`a call has failed, so the figures would be wrong: ${failures}`);

  const lines = text.match(/^apiserver_admission_webhook_request_total.*/gm) ?? [];
  return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}
