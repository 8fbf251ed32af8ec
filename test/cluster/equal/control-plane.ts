/** A managed control plane: two API servers share one etcd behind one address, and are upgraded one after the other. */
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect as connectTcp } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, inject } from 'vitest';
import { hasCode, kubectlClient, podApi, podClient } from '#cluster-client';
import { connect } from '../../compiler/webhook/api-client.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { freePort } from '../harness/cluster.ts';
import { kubeconfigOf } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';
import { GROUP } from './policies.ts';

/** The server of go.mod, as the minor version before its own. The upgrade drops this flag. */
export const BEFORE_UPGRADE = { 'emulated-version': '1.35' };

/** A built-in resource outside the core group, and a custom one. Both exist throughout. */
const SERVED = ['priorityclasses.v1.scheduling.k8s.io', `limits.v1.${GROUP}`];
const RESOURCE_NAMES = SERVED.map((resource) => resource.replace('.v1.', '.')).join();

/** The harness's users, whose tokens are their names. A starting server never refuses `admin`, who needs no role. */
const [ADMIN, READER] = ['admin', 'jane'];

const urlOf = (port) => `https://127.0.0.1:${port}`;

/**
 * A client for the stories. It uses one server that is ready, as behind a load balancer with a health check.
 * `moveTo` resolves when the requests to the former server have ended.
 */
export function movableClient(url) {
  const clients = [];
  const running = new Set();
  const moveTo = (next) => {
    clients.push(connect({ url: next, token: 'admin' }));
    return Promise.allSettled(running);
  };
  moveTo(url);

  const tracked =
    (method) =>
    (...call) => {
      const answer = clients.at(-1)[method](...call);
      running.add(answer);
      return answer.finally(() => running.delete(answer));
    };
  const close = () => {
    for (const client of clients) client.close();
  };
  return { send: tracked('send'), create: tracked('create'), close, moveTo };
}

/**
 * Adds a second server, and then stops each of the two and starts it with the next minor version. `relay` is the address
 * of the sender, and has no health check: it prefers the server that is starting.
 *
 * Resolves to what postern's clients have made of the servers that were not ready.
 */
export async function upgradeControlPlane(server, relay) {
  const first = { port: Number(new URL(server.url).port), pid: server.processes['kube-apiserver'] };
  const second = { port: await freePort() };
  const { 'emulated-version': _, ...upgraded } = server.flags;
  const seen = { refusals: 0, falsehoods: [] };

  await server.kubectl(['create', 'clusterrole', 'reader', '--verb=list', `--resource=${RESOURCE_NAMES}`]);
  await server.kubectl(['create', 'clusterrolebinding', 'reader', '--clusterrole=reader', `--user=${READER}`]);

  async function start(node, flags, user) {
    const clients = await clientsOf(server, node.port, user);
    await server.start('kube-apiserver', { ...flags, 'secure-port': String(node.port) });
    node.pid = server.processes['kube-apiserver'];
    await untilListening(node.port, true);
    if (flags === upgraded) relay.moveTo(node.port);

    let isReady = false;
    const asking = clients.map(async (client) => {
      while (!isReady) await askStartingServer(client, seen);
    });
    const { send, close } = connect({ url: urlOf(node.port), token: 'admin' });
    await soon(async () => expect((await send('GET', 'readyz')).status).toBe(200)).finally(() => {
      isReady = true;
      close();
    });
    await Promise.all(asking);
  }

  async function stop(node, other) {
    await server.api.moveTo(urlOf(other.port));
    relay.moveTo(other.port);
    process.kill(node.pid, 'SIGKILL');
    await untilListening(node.port, false);
  }

  await start(second, server.flags, ADMIN);
  for (const [node, other] of [
    [first, second],
    [second, first],
  ]) {
    await stop(node, other);
    await start(node, upgraded, READER);
  }
  await stop(second, first);
  return seen;
}

/** The clients of a sender and of a command, for the server on this port. */
async function clientsOf({ certificate }, port, token) {
  const folder = temporaryFolder('control-plane');
  const KUBECONFIG = join(folder, 'kubeconfig');
  await writeFile(join(folder, 'ca.crt'), certificate);
  await writeFile(join(folder, 'token'), token);

  const kubeconfig = kubeconfigOf([['prod', { url: urlOf(port), certificate }]]);
  kubeconfig.users[0].user.token = token;
  await writeFile(KUBECONFIG, JSON.stringify(kubeconfig));

  const inPod = { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: String(port) };
  return [
    podClient(podApi({ ...inPod, POSTERN_SERVICE_ACCOUNT_DIR: folder })),
    kubectlClient({ env: { KUBECONFIG, HOME: folder, PATH: inject('programs') } }, 'prod'),
  ];
}

/** A client may fail, but must not say that the cluster lacks a resource, or that its user lacks a right. */
async function askStartingServer(client, seen) {
  const fail = (error) => {
    if (hasCode(error, 'not-served', 'forbidden')) seen.falsehoods.push(error.message);
    else seen.refusals++;
  };

  const discovered = await client.resources().catch(fail);
  const served = discovered?.served.map(({ resource, version, group }) => `${resource}.${version}.${group}`);
  for (const resource of SERVED) {
    const isMissing = served && !served.includes(resource) && discovered.unavailable.length === 0;
    if (isMissing) seen.falsehoods.push(`discovery lacks ${resource}`);
    await client.list({ resource }).catch(fail);
  }
  await sleep(20);
}

/** Waits until a port accepts connections, or until it does not. It asks often, because a server starts within seconds. */
async function untilListening(port, isWanted) {
  for (let tries = 0; tries < 12_000; tries++) {
    const socket = connectTcp(port, '127.0.0.1');
    const isListening = await once(socket, 'connect').then(Boolean, () => false);
    socket.destroy();
    if (isListening === isWanted) return;
    await sleep(20);
  }
  throw new Error(`the port ${port} does not ${isWanted ? 'open' : 'close'}`);
}
