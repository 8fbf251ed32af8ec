/**
 * What admission costs a cluster: the latency of creating Pods, and the CPU time of the processes, with the same policies in the API
 * server and in postern. A webhook that does nothing is the least that any webhook can cost.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { compilePolicies } from '#compiler/compile';
import type { Manifest } from '#compiler/manifest';
import type { WebhookConfiguration } from '#compiler/webhook';
import { canonicalJson } from '#runtime/bundle';
import {
  distantMode,
  FALSE_CONDITIONS,
  type Figures,
  hostModes,
  NO_POLICIES,
} from '../../scripts/bench/cluster-tables.ts';
import { startCluster } from '../cluster/harness/cluster.ts';
import { type Client, connect } from '../compiler/webhook/api-client.ts';
import { shippedDocuments } from '../support/fixtures/shipped.ts';
import { measureLatencies } from './cluster-latency.ts';
import {
  configurationsFor,
  FAIL_CLOSED,
  type FailMode,
  NO_PROCESSES,
  native,
  PREFILTER,
  type Setting,
  webhook,
  withFalseConditions,
} from './cluster-modes.ts';
import {
  BAD,
  callsSoFar,
  DENIAL,
  denyingPolicy,
  KINDS,
  NEEDS_PATCHES,
  PODS,
  send,
  untilWarned,
} from './cluster-pods.ts';
import { cpuTime, median, totalCpuTime } from './measuring.ts';
import { orderedMutations } from './ordered-mutations.ts';
import { DENYING, type Peer } from './peers.ts';
import { PATCH_TEXTS, podPatches, UNPATCHED_POD } from './pod-patches.ts';
import { addMutations, portable, startPeer } from './run-peers.ts';
import { sized } from './size.ts';
import { atDistance, HOST_NAMES, type Host, startEmpty, startPostern, type Webhook } from './webhooks.ts';

export interface Options {
  /** Folders below `policies/`. */
  readonly policies: readonly string[];
  /** How many `orderedMutations` are added. With any, the webhooks have `mutateFirst`, and only the small Pod is sent. */
  readonly mutations: number;
  /** Replaces all policies by `podPatches`, and sends only the Pod that needs them. Each peer must have `mutating`. */
  readonly patches?: boolean;
  /** Others to compare with. Then all policies must be such that they can run them, and that `BAD` breaks. */
  readonly peers: readonly Peer[];
  /** Whether to add the Worker and the Lambda handler, each with an empty handler on its host. */
  readonly platforms: boolean;
  /** Round-trip times to the Node server, in milliseconds, besides the loopback. */
  readonly distances: readonly number[];
  /** For the CPU time: how often each mode is applied, and how many Pods of each kind it then gets. */
  readonly rounds: number;
  readonly requests: number;
  /** For the latency: how often each mode gets a few Pods of each kind. */
  readonly turns: number;
  /** Measures only the prefilter and its floor, for the small Pod. That leaves time for many rounds and turns. */
  readonly isFloorOnly: boolean;
  /** Called when something takes long. */
  progress(text: string): void;
}

const IN_FLIGHT = 8;
/** V8 needs 2,000 reviews in each process until it has compiled what they use. */
const WARM_UP = sized(2_000, 8);

/** Measures all modes in turns. */
export async function measureCluster(programs: string, options: Options): Promise<readonly Figures[]> {
  const cluster = await startCluster(programs);
  const client = connect({ url: cluster.url, token: 'admin' });
  const { patches = false } = options;
  const written = patches
    ? podPatches()
    : [...shippedDocuments(options.policies), ...denyingPolicy(), ...orderedMutations(options.mutations)];
  const documents = options.peers.length === 0 ? written : portable(written);
  const { compiled } = compilePolicies(documents);
  if (!compiled) throw new Error('the policies do not compile');
  const mutateFirst = options.mutations > 0 || patches;
  const configurations = (target: Webhook, failMode: FailMode): readonly WebhookConfiguration[] =>
    configurationsFor(compiled, target, { ...failMode, mutateFirst });
  const calling = (mode: string, target: Webhook, failMode: FailMode = FAIL_CLOSED): Setting =>
    webhook(client, mode, target.pids, configurations(target, failMode));
  const pods = options.isFloorOnly || mutateFirst ? ['small'] : Object.keys(KINDS);
  const kinds = patches
    ? [NEEDS_PATCHES]
    : pods.filter((name) => compiled.mutating.length > 0 || name !== 'needs a patch');
  const apiServer = cluster.processes['kube-apiserver'] ?? 0;
  const started: Pick<Webhook, 'stop'>[] = [cluster];
  try {
    await client.create('api/v1/namespaces', { metadata: { name: 'shop', labels: { env: 'prod' } } });

    const settings: Setting[] = [
      { mode: NO_POLICIES, isFloor: true, pids: NO_PROCESSES, start: async () => {}, end: async () => {} },
    ];
    const hosts: readonly Host[] = options.platforms ? ['worker', 'lambda', 'node'] : ['node'];
    for (const host of hosts) {
      const names = hostModes(HOST_NAMES[host]);
      const [empty, postern] = [await startEmpty(host), await startPostern(host, compiled)];
      started.push(empty, postern);
      settings.push(
        // The empty handler patches nothing, so a webhook that fails closed would be called after it.
        { ...calling(names.empty, empty, patches ? {} : FAIL_CLOSED), isFloor: true },
        calling(names.unfiltered, postern),
        calling(names.prefilter, postern, PREFILTER),
      );
      if (host !== 'node') continue;

      // What these add does not depend on the host.
      for (const delay of options.distances) {
        const distant = await atDistance(postern, delay);
        started.push(distant);
        settings.push(
          calling(distantMode(names.unfiltered, delay), distant),
          calling(distantMode(names.prefilter, delay), distant, PREFILTER),
        );
      }
      const neverCalled = withFalseConditions(configurations(empty, PREFILTER));
      settings.push({ ...webhook(client, FALSE_CONDITIONS, NO_PROCESSES, neverCalled), isFloor: true });
    }

    settings.push(native(cluster, documents));
    const policies = documents.filter(({ kind }) => kind === 'ValidatingAdmissionPolicy');
    for (const peer of options.peers) {
      options.progress(`starting ${peer.name}`);
      const configuration = await startPeer(peer, cluster, client, policies);
      const mutations = documents.filter(({ kind }) => kind === 'MutatingAdmissionPolicy');
      const configurations = patches
        ? [await addMutations(peer, client, configuration, mutations), ...withFalseConditions([configuration])]
        : [configuration];
      settings.push(webhook(client, peer.name, () => [cluster.processes[peer.program]], configurations));
    }
    const engines = settings.filter(({ isFloor }) => !isFloor);
    if (options.peers.length > 0) await compareDecisions(client, engines, policies);
    if (patches) await compareStoredPods(client, engines);

    const floorModes = [NO_POLICIES, FALSE_CONDITIONS, hostModes(HOST_NAMES.node).prefilter];
    const modes = settings
      .filter(({ mode }) => !options.isFloorOnly || floorModes.includes(mode))
      .map((setting) => ({ ...setting, runs: [] as Run[] }));
    const warm = new Set<number>();
    // Round 0 only warms up.
    for (let round = sized(0, 1); round <= options.rounds; round++) {
      for (const { mode, pids, start, end, runs } of modes) {
        options.progress(`${round === 0 ? 'warming up' : `round ${round} of ${options.rounds}`}: ${mode}`);
        await start();
        const pause = await untilWarned(client, mode !== NO_POLICIES);

        const [pid] = pids();
        if (pid && !warm.has(pid) && !options.isFloorOnly)
          await warmUp(client, patches ? NEEDS_PATCHES : 'violator', pids);
        else await send(client, 'small', sized(5, 1) * IN_FLIGHT, IN_FLIGHT);
        warm.add(pid);

        for (const pod of round > 0 ? kinds : [])
          runs.push({ pod, pause, ...(await measure(client, pod, options.requests, apiServer, pids)) });
        await end();
        await untilWarned(client, false);
      }
    }

    const latencyOf = await measureLatencies(client, modes, kinds, options);
    return modes.flatMap(({ mode, runs }) =>
      kinds.map((pod) => ({ mode, latency: latencyOf(mode, pod), ...medians(runs, pod) })),
    );
  } finally {
    client.close();
    await Promise.all(started.map(({ stop }) => stop()));
  }
}

/**
 * Sends a Pod that passes a prefilter until each process of a webhook is warm. The requests in flight rise one by
 * one: Lambda starts an instance for each, and on a busy machine eight starts at once exceed the webhook's timeout.
 */
async function warmUp(client: Client, pod: string, pids: Webhook['pids']): Promise<void> {
  for (let inFlight = 1; inFlight <= IN_FLIGHT; inFlight++) await send(client, pod, 10 * inFlight, inFlight);

  await send(client, pod, WARM_UP * pids().length, IN_FLIGHT);
}

/** What each program writes around the name and the message of a policy. */
const WARNING =
  /^(?:Validation failed for ValidatingAdmissionPolicy '(.+?)' with binding '.+?'|Policy (\S+) failed|\[(\S+)\]):? /;

/**
 * Fails unless each program denies the violator, and warns for each policy about a Pod that breaks them all, since figures for different rules are worth nothing.
 * A program may stop at a policy's first failed validation, but each of its messages must be one that the first program gave.
 * It gives programs that just started the time to load their policies.
 */
async function compareDecisions(client: Client, settings: readonly Setting[], all: readonly Manifest[]): Promise<void> {
  const policies = all.filter(({ name }) => name !== DENYING).length;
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

    const isDenied = async (): Promise<boolean> =>
      (await client.send('POST', PODS, KINDS['violator'])).text.includes(DENIAL);
    for (let tries = 0; policies < all.length && !(await isDenied()); tries++) {
      if (tries === 100) throw new Error(`${mode} does not deny the violator`);
      await sleep(100);
    }
    await end();
    await untilWarned(client, false);
  }
}

/** Fails unless all programs store the same Pod, with each patch. */
async function compareStoredPods(client: Client, settings: readonly Setting[]): Promise<void> {
  let expected: string | undefined;
  for (const { mode, start, end } of settings) {
    await start();
    await untilWarned(client, true);
    const { status, text } = await client.send('POST', PODS, UNPATCHED_POD);
    if (status !== 201) throw new Error(`${mode} refuses the Pod: ${text}`);

    const { metadata, spec } = JSON.parse(text);
    const stored = canonicalJson({ labels: metadata.labels, annotations: metadata.annotations ?? {}, spec });
    expected ??= stored;
    if (stored !== expected || !PATCH_TEXTS.every((patch) => stored.includes(patch)))
      throw new Error(`${mode} does not store the Pod with all patches, as the others do:\n${stored}\n${expected}`);

    await end();
    await untilWarned(client, false);
  }
}

type Run = Omit<Figures, 'mode' | 'latency'>;

async function measure(
  client: Client,
  pod: string,
  requests: number,
  apiServer: number,
  pids: Webhook['pids'],
): Promise<Omit<Run, 'pod' | 'pause'>> {
  const first = await callsSoFar(client);
  const before = [cpuTime(apiServer), totalCpuTime(pids())] as const;
  await send(client, pod, requests, IN_FLIGHT);
  const spent = {
    apiServer: (cpuTime(apiServer) - before[0]) / requests,
    webhook: (totalCpuTime(pids()) - before[1]) / requests,
  };
  const calls = ((await callsSoFar(client)) - first) / requests;
  return { calls, ...spent };
}

function medians(runs: readonly Run[], pod: string): Run {
  const of = (key: Exclude<keyof Run, 'pod'>): number =>
    median(runs.filter((run) => run.pod === pod).map((run) => run[key]));
  return {
    pod,
    calls: of('calls'),
    apiServer: of('apiServer'),
    webhook: of('webhook'),
    pause: of('pause'),
  };
}
