/**
 * A cluster in the recommended form: it has joined, gets exported files with a prefilter, and runs the sender with the
 * generated rights. The command that syncs has no access to it. The function has its default settings, but logs each review.
 */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { inject } from 'vitest';
import { parse, stringify } from 'yaml';
import { once } from '#engine/values';
import { readCluster } from '#fleet/operations';
import { signedStore } from '#runtime/bundle';
import { startLambdaHost } from '../../hosts/lambda.ts';
import { functionUrlEvent } from '../../hosts/lambda-events.ts';
import { startWorkerHost } from '../../hosts/worker.ts';
import { listOf } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';
import { callApi } from '../production/api.ts';
import { startDeployments } from '../production/deployments.ts';
import { imageFrom } from '../production/images.ts';
import { startIsolation } from '../production/isolation.ts';
import { mustBash } from '../production/shell.ts';
import { tools } from '../production/world.ts';
import { startApiServer } from './api-server.ts';
import { BEFORE_UPGRADE, upgradeControlPlane } from './control-plane.ts';
import { collectEvidence } from './evidence.ts';
import { faultsOf, startRelay } from './faults.ts';

const IMAGE = 'registry.test/postern:1';
/** About one call in 500 to R2 fails. */
const R2_ERROR_RATE = 0.002;

/** `platform` is `Lambda`, `the Worker` or `a local copy`, which has Lambda behind it. `quota` is Lambda's. */
export async function startJoined({ folder, flags, platform, manifests, seed, quota }, onEnd) {
  const hasCopy = platform === 'a local copy';
  const { host, wasThrottled } = await startHost(platform, seed, quota);
  onEnd(host.stop);

  const isolation = hasCopy && (await startIsolation(folder, async () => pods.podOf('postern')?.port, ['cluster']));
  if (isolation) onEnd(isolation.stop);
  const server = await startApiServer({ ...flags, ...isolation.flags, ...BEFORE_UPGRADE }, onEnd);
  const relay = await startRelay(server.url, onEnd);
  const pods = await startPods(folder, server, host, relay);
  onEnd(pods.stop);

  const { root, postern, publicKeys } = await createProject(folder, host, manifests);
  await host.deploy({ POSTERN_PUBLIC_KEYS: publicKeys.join(), POSTERN_LOG_LEVEL: 'info' });
  const records = () => (hasCopy ? recordsIn(pods.podOf('postern').log) : host.logs);
  const keysOfCluster = async () => (await readCluster(signedStore(host.store, { trusted: publicKeys }), 'prod')).keys;
  const snapshotsOf = collectEvidence(host.bucket, records, once(keysOfCluster));

  await postern(`join prod ${hasCopy ? '--local-copy' : ''}`, server.kubeconfig);

  // The first sync brings the sender, and a later one the webhooks that need its facts.
  const sync = async () => {
    await postern('sync');
    await applyFiles(server, join(root, 'clusters/prod'));
  };
  await sync();
  await soon(pods.check).catch((error) => Promise.reject(new Error(`${error.message}\n${pods.logs()}`)));
  await soon(async () => {
    await sync();
    await postern('status');
  });

  // Instances that start together would share two cores here, and miss the timeout.
  const warm = async () => platform === 'Lambda' && host.warm(quota);
  await warm();

  const faults = faultsOf({ server, host, pods, relay, postern, warm });
  const upgrade = () => upgradeControlPlane(server, relay);
  return { ...server, host, postern, sync, wasThrottled, snapshotsOf, faults, upgrade, logs: pods.logs };
}

function recordsIn(log) {
  return (log.match(/^\{.*\}$/gm) ?? []).map((line) => JSON.parse(line));
}

async function startHost(platform, seed, quota) {
  if (platform === 'the Worker')
    return { host: await startWorkerHost({ errorRate: R2_ERROR_RATE, seed }), wasThrottled: () => false };

  const throttled = new Set();
  const eventOf = (call) => {
    const before = host.counts.throttles;
    // The host counts a throttle right after it has made the event.
    queueMicrotask(() => {
      if (host.counts.throttles === before || call.method !== 'POST') return;
      const { namespace, name } = JSON.parse(call.body).request;
      throttled.add(`${namespace}/${name}`);
    });
    return functionUrlEvent(call);
  };
  const host = await startLambdaHost({ quota, eventOf });
  return { host, wasThrottled: ({ namespace, request }) => throttled.has(`${namespace}/${request.name}`) };
}

async function startPods(folder, server, host, relay) {
  const authority = join(folder, 'function.crt');
  await writeFile(authority, host.certificate);

  const image = await imageFrom(
    { folder, programs: inject('programs') },
    resolve('deploy/Dockerfile'),
    resolve('dist'),
  );
  const internet = { KUBERNETES_SERVICE_PORT: String(relay.port) };
  return startDeployments(
    { folder, authority, internet, images: new Map([[IMAGE, image]]), bubblewrap: tools },
    server,
  );
}

async function createProject(folder, host, manifests) {
  const root = join(folder, 'fleet');
  const env = { ...host.storeVariables, HOME: folder, PATH: `${inject('programs')}:${process.env.PATH}` };
  const postern = (line, KUBECONFIG = '/dev/null') =>
    mustBash(`node '${resolve('dist/postern.mjs')}' ${line}`, root, { ...env, KUBECONFIG });

  await mkdir(root);
  await postern(`init . --out clusters --store ${host.storeAddress} --url ${host.url}`);

  const settings = parse(await readFile(join(root, 'postern.yaml'), 'utf8'));
  await writeFile(join(root, 'function.crt'), host.certificate);
  // A cluster that fails closed would hide each wrong answer from old facts behind a refusal.
  const own = {
    image: IMAGE,
    certificate: 'function.crt',
    clusterDefaults: { ...settings.clusterDefaults, failClosed: false },
  };
  await writeFile(join(root, 'postern.yaml'), stringify({ ...settings, ...own }));

  await rm(join(root, 'policies'), { recursive: true });
  await mkdir(join(root, 'policies'));
  await writeFile(join(root, 'policies/all.json'), listOf(manifests));

  return { root, postern, publicKeys: settings.publicKeys };
}

/** Applies the files with the cluster's token, as Flux does. */
async function applyFiles(server, folder) {
  const { resources } = parse(await readFile(join(folder, 'kustomization.yaml'), 'utf8'));
  const texts = await Promise.all(resources.map((name) => readFile(join(folder, name), 'utf8')));
  const { data } = await callApi(server, '/api/v1/namespaces/postern/secrets/postern-token');

  const manifests = texts.join('\n---\n').replace(/\$\{(POSTERN_TOKEN\w*)[^}]*\}/g, (_, name) => atob(data[name]));
  await server.kubectl(['apply', '--server-side', '--force-conflicts', '-f', '-'], manifests);
}
