/**
 * What admission costs a cluster: the latency of creating Pods, and the CPU time of the processes, with the same policies in the API
 * server and in postern. A webhook that does nothing is the least that any webhook can cost.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { compilePolicies } from '#compiler/compile';
import type { Manifest } from '#compiler/manifest';
import { type RoutingOptions, type WebhookConfiguration, webhookConfigurations } from '#compiler/webhook';
import { DEFAULT_VERSION } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { type Cluster, startCluster } from '../cluster/harness/cluster.ts';
import { type Client, connect } from '../compiler/webhook/api-client.ts';
import { shippedDocuments } from '../support/fixtures/shipped.ts';
import { cpuTime, median } from './measuring.ts';
import { orderedMutations } from './ordered-mutations.ts';
import type { Peer } from './peers.ts';
import { portable, startPeer } from './run-peers.ts';
import { sized } from './size.ts';
import { atDistance, startPostern, startScript, type Webhook } from './webhooks.ts';

/** For one kind of Pod: medians of the rounds. Times are milliseconds for one request. */
export interface Figures {
  readonly mode: string;
  readonly pod: string;
  /** One at a time. */
  readonly latency: number;
  /** Webhook calls, and how many round trips follow each other: validating webhooks are called together. */
  readonly calls: number;
  readonly inRow: number;
  /** CPU time with eight at a time: of the API server, and of the webhook's process. */
  readonly apiServer: number;
  readonly webhook: number;
  /** The latency of the slowest request from an apply until the policies are in force. */
  readonly pause: number;
}

export interface Options {
  /** Folders below `policies/`. */
  readonly policies: readonly string[];
  /** How many `orderedMutations` are added. With any, the webhooks have `mutateFirst`, and only the small Pod is sent. */
  readonly mutations: number;
  /** Others to compare with. Then all policies must be such that they can run them, and that `BAD` breaks. */
  readonly peers: readonly Peer[];
  /** Whether to add the Worker and the Lambda handler. */
  readonly platforms: boolean;
  /** Round-trip times to the Node server, in milliseconds, besides the loopback. */
  readonly distances: readonly number[];
  readonly rounds: number;
  readonly requests: number;
  /** Measures only the prefilter and its floor, for the small Pod. That leaves time for many rounds. */
  readonly isFloorOnly: boolean;
  /** Called when something takes long. */
  progress(text: string): void;
}

const REGISTRATION = 'apis/admissionregistration.k8s.io/v1';
const PODS = 'api/v1/namespaces/shop/pods?dryRun=All';
const IN_FLIGHT = 8;
/** Node needs 2,000 reviews until it has compiled what they use. */
const WARM_UP = sized(2_000, 8);

const CONTAINER = {
  name: 'web',
  image: `registry.example.com/web@sha256:${'0'.repeat(64)}`,
  resources: { requests: { cpu: '100m', memory: '64Mi' }, limits: { cpu: '100m', memory: '64Mi' } },
  securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } },
};

/** It has what `namespace-labels` and `namespace-scheduling` would copy from its namespace. */
const podOf = (...containers: readonly object[]): object => ({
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

/** Policies neither change nor warn of the first two. The violator gets one warning. */
const KINDS: Readonly<Record<string, object>> = {
  small: podOf(CONTAINER),
  'three containers': podOf(...['web', 'cache', 'logs'].map((name) => ({ ...CONTAINER, name }))),
  'needs a patch': podOf({ ...CONTAINER, securityContext: { readOnlyRootFilesystem: true } }),
  violator: podOf({ ...CONTAINER, image: 'registry.example.com/web:1' }),
};
/** It breaks each validating policy. */
const BAD = {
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

/** Measures all modes in turns. */
export async function measureCluster(programs: string, options: Options): Promise<readonly Figures[]> {
  const cluster = await startCluster(programs);
  const client = connect({ url: cluster.url, token: 'admin' });
  const written = [...shippedDocuments(options.policies), ...orderedMutations(options.mutations)];
  const documents = options.peers.length === 0 ? written : portable(written);
  const { compiled } = compilePolicies(documents);
  if (!compiled) throw new Error('the policies do not compile');
  const idle = await startScript('allow-all.mjs');
  const postern = await startPostern('node', compiled);
  const lanes: Record<string, Webhook> = { postern };
  if (options.platforms) {
    lanes['postern as a Worker'] = await startPostern('worker', compiled);
    lanes['postern on Lambda'] = await startPostern('lambda', compiled);
  }
  const filtered: Record<string, Webhook> = { prefilter: postern };
  for (const delay of options.distances) {
    const distant = await atDistance(postern, delay);
    lanes[`postern, ${delay} ms away`] = distant;
    filtered[`prefilter, ${delay} ms away`] = distant;
  }
  const mutateFirst = options.mutations > 0;
  const configurations = (lane: Webhook, failMode: FailMode = FAIL_CLOSED): readonly WebhookConfiguration[] =>
    configurationsFor(compiled, lane, { ...failMode, mutateFirst });
  const pods = options.isFloorOnly || mutateFirst ? ['small'] : Object.keys(KINDS);
  const kinds = pods.filter((name) => compiled.mutating.length > 0 || name !== 'needs a patch');
  const apiServer = cluster.processes['kube-apiserver'] ?? 0;
  try {
    await client.create('api/v1/namespaces', { metadata: { name: 'shop', labels: { env: 'prod' } } });
    const engines: Setting[] = [
      ...Object.entries(filtered).map(([mode, lane]) =>
        webhook(client, mode, lane.pid, configurations(lane, PREFILTER)),
      ),
      webhook(client, 'prefilter and failClosed', postern.pid, configurations(postern, BOTH)),
      ...Object.entries(lanes).map(([mode, lane]) => webhook(client, mode, lane.pid, configurations(lane))),
      {
        mode: 'native policies',
        pid: 0,
        start: () => inCluster(cluster, 'apply', documents),
        end: () => inCluster(cluster, 'delete', documents),
      },
    ];
    const policies = documents.filter(({ kind }) => kind === 'ValidatingAdmissionPolicy');
    for (const peer of options.peers) {
      options.progress(`starting ${peer.name}`);
      const configuration = await startPeer(peer, cluster, client, policies);
      engines.push(webhook(client, peer.name, cluster.processes[peer.program] ?? 0, [configuration]));
    }
    if (options.peers.length > 0) await compareDecisions(client, engines, policies.length);
    const floors: readonly Setting[] = [
      { mode: 'no policies', pid: 0, start: async () => {}, end: async () => {} },
      webhook(client, 'a webhook that does nothing', idle.pid, configurations(idle)),
      webhook(client, FLOOR, 0, withFalseConditions(configurations(idle, PREFILTER))),
    ];
    const modes = [...floors, ...engines]
      .filter(({ mode }) => !options.isFloorOnly || ['no policies', FLOOR, 'prefilter'].includes(mode))
      .map((setting) => ({ ...setting, runs: [] as Run[] }));
    const warm = new Set<number>();
    // Round 0 only warms up.
    for (let round = sized(0, 1); round <= options.rounds; round++) {
      for (const { mode, pid, start, end, runs } of modes) {
        options.progress(`${round === 0 ? 'warming up' : `round ${round} of ${options.rounds}`}: ${mode}`);
        await start();
        const pause = await untilWarned(client, mode !== 'no policies');
        // A prefilter would keep these requests from the webhook.
        const isCold = !warm.has(pid) && pid !== 0 && !options.isFloorOnly;
        await send(client, isCold ? 'violator' : 'small', isCold ? WARM_UP : sized(5, 1) * IN_FLIGHT, IN_FLIGHT);
        warm.add(pid);
        for (const pod of round > 0 ? kinds : [])
          runs.push({ pod, pause, ...(await measure(client, pod, options.requests, apiServer, pid)) });
        await end();
        await untilWarned(client, false);
      }
    }
    return modes.flatMap(({ mode, runs }) => kinds.map((pod) => ({ mode, ...medians(runs, pod) })));
  } finally {
    client.close();
    await Promise.all([...Object.values(lanes), idle, cluster].map(({ stop }) => stop()));
  }
}

interface Setting {
  readonly mode: string;
  /** The process of the webhook; 0 when there is none. */
  readonly pid: number;
  start(): Promise<void>;
  end(): Promise<void>;
}

/** The fail modes. The manual recommends the first. With both settings, each mutating webhook has a twin, and that takes time. */
const PREFILTER = { prefilter: true };
const BOTH = { prefilter: true, failClosed: true };
const FAIL_CLOSED = { failClosed: true };

type FailMode = Pick<RoutingOptions, 'prefilter' | 'failClosed'>;

function configurationsFor(
  compiled: CompiledPolicies,
  { url, certificate }: Webhook,
  settings: Omit<RoutingOptions, 'service'>,
): readonly WebhookConfiguration[] {
  const options = { url, caBundle: certificate, name: 'bench', kubernetes: DEFAULT_VERSION, ...settings };
  return webhookConfigurations(compiled, options).documents.map(({ object }) => object);
}

/** The least that a prefilter can cost. */
export const FLOOR = 'the same webhooks with `false`';

/** Only `BAD` passes the conditions, since a mode must show that it is in force. That costs about as little as `false`. */
function withFalseConditions(all: readonly WebhookConfiguration[]): readonly WebhookConfiguration[] {
  const matchConditions = [{ name: 'floor', expression: "request.?name.orValue('') == 'bad'" }];
  return all.map((one) => ({
    ...one,
    webhooks: (one.webhooks ?? []).map((webhook) => ({ ...webhook, matchConditions })),
  }));
}

/** A mode in which the API server calls a webhook. */
function webhook(client: Client, mode: string, pid: number, configurations: readonly WebhookConfiguration[]): Setting {
  const kinds = configurations.map((object) => ({ object, path: `${REGISTRATION}/${object.kind.toLowerCase()}s` }));
  return {
    mode,
    pid,
    start: async () => {
      for (const { object, path } of kinds) await client.create(path, object);
    },
    end: async () => {
      for (const { path } of kinds) await client.send('DELETE', path);
    },
  };
}

async function inCluster(
  cluster: Cluster,
  verb: 'apply' | 'delete',
  documents: readonly Pick<Manifest, 'object'>[],
): Promise<void> {
  const list = { apiVersion: 'v1', kind: 'List', items: documents.map(({ object }) => object) };
  const flag = verb === 'delete' ? '--wait=false' : '--server-side';
  await cluster.kubectl([verb, '-f', '-', flag], JSON.stringify(list));
}

/** Native policies are reloaded once a second, so the last of an apply may come into force that much after the first. */
const RELOAD_MS = 1_200;

/**
 * Sends a bad Pod until it has got warnings, or none, for `RELOAD_MS`: the API server uses policies and webhooks a moment after they were
 * made. Resolves to the latency of the slowest request, in milliseconds.
 */
async function untilWarned(client: Client, expected: boolean): Promise<number> {
  let slowest = 0;
  let since: number | undefined;
  for (let tries = 1; since === undefined || performance.now() - since < RELOAD_MS; tries++) {
    const started = performance.now();
    const { status, text, warnings } = await client.send('POST', PODS, BAD);
    slowest = Math.max(slowest, performance.now() - started);
    if (warnings.length > 0 === expected) since ??= performance.now();
    if (tries === 300) throw new Error(`a bad Pod gets ${warnings.length} warnings, and ${status}: ${text}`);
    await sleep(100);
  }
  return slowest;
}

/** What each program writes around the name and the message of a policy. */
const WARNING =
  /^(?:Validation failed for ValidatingAdmissionPolicy '(.+?)' with binding '.+?'|Policy (\S+) failed|\[(\S+)\]):? /;

/**
 * Fails unless each program warns for each policy about a Pod that breaks them all, since figures for different rules are worth nothing.
 * A program may stop at a policy's first failed validation, but each of its messages must be one that the first program gave.
 * It gives programs that just started the time to load their policies.
 */
async function compareDecisions(client: Client, settings: readonly Setting[], policies: number): Promise<void> {
  let expected: readonly string[] | undefined;
  for (const { mode, start, end } of settings) {
    await start();
    let said: readonly string[] = [];
    const warned = (): number => new Set(said.map((text) => text.split(':')[0])).size;
    for (let tries = 0; tries < 600 && warned() < policies; tries++) {
      await sleep(100);
      const { warnings } = await client.send('POST', 'api/v1/namespaces/default/pods?dryRun=All', BAD);
      said = warnings.map((text) => text.replace(WARNING, '$1$2$3: ')).sort();
    }
    expected ??= said;
    if (warned() !== policies || said.some((text) => !expected?.includes(text)))
      throw new Error(`${mode} does not enforce all policies as the others do:\n${said.join('\n')}`);
    await end();
    await untilWarned(client, false);
  }
}

type Run = Omit<Figures, 'mode'>;

async function measure(
  client: Client,
  pod: string,
  requests: number,
  apiServer: number,
  webhook: number,
): Promise<Omit<Run, 'pod' | 'pause'>> {
  const first = await callsSoFar(client);
  const serial = Math.ceil(requests / 4);
  const alone = await send(client, pod, serial, 1);
  const before = [cpuTime(apiServer), cpuTime(webhook)] as const;
  await send(client, pod, requests, IN_FLIGHT);
  const spent = {
    apiServer: (cpuTime(apiServer) - before[0]) / requests,
    webhook: (cpuTime(webhook) - before[1]) / requests,
  };
  const [mutating = 0, validating = 0] = (await callsSoFar(client)).map(
    (calls, index) => (calls - (first[index] ?? 0)) / (serial + requests),
  );
  return { latency: median(alone), calls: mutating + validating, inRow: mutating + Math.min(1, validating), ...spent };
}

/** Calls of mutating and of validating webhooks, as the API server counts them. */
async function callsSoFar(client: Client): Promise<readonly number[]> {
  const lines =
    (await client.send('GET', 'metrics')).text.match(/^apiserver_admission_webhook_request_total.*/gm) ?? [];
  return ['admit', 'validating'].map((type) =>
    lines
      .filter((line) => line.includes(`type="${type}"`))
      .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0),
  );
}

/** The latencies in milliseconds. */
async function send(client: Client, pod: string, requests: number, inFlight: number): Promise<readonly number[]> {
  const times: number[] = [];
  let left = requests;
  const lane = async (): Promise<void> => {
    while (left-- > 0) {
      const started = performance.now();
      const { status, text, warnings } = await client.send('POST', PODS, KINDS[pod]);
      times.push(performance.now() - started);
      if (status !== 201) throw new Error(text);
      if (pod !== 'violator' && warnings.some((warning) => warning !== IDLE))
        throw new Error(`a warning: ${warnings[0]}`);
    }
  };
  await Promise.all(Array.from({ length: inFlight }, lane));
  return times;
}

function medians(runs: readonly Run[], pod: string): Run {
  const of = (key: Exclude<keyof Run, 'pod'>): number =>
    median(runs.filter((run) => run.pod === pod).map((run) => run[key]));
  return {
    pod,
    latency: of('latency'),
    calls: of('calls'),
    inRow: of('inRow'),
    apiServer: of('apiServer'),
    webhook: of('webhook'),
    pause: of('pause'),
  };
}

/** What the webhook that does nothing says, so that one can see when it is called. */
const IDLE = 'a webhook that does nothing';
