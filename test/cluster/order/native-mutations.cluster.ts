/** Native copies of the shipped mutations change no stored Pod, and get Pods through an outage. */
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { soon } from '../harness/soon.ts';
import { borrow, create, pod, startOnNode } from '../prefilter/outage-project.ts';
import { startNeighbours } from './neighbours.ts';

const SHIPPED = readdirSync('policies', { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name)
  .filter((name) => /^kind: MutatingAdmissionPolicy$/m.test(readFileSync(`policies/${name}/policy.yaml`, 'utf8')));

/** It asks a registry, so only the function can run it. */
const PINNING = 'image-pinning';
const USUAL = ['default-resource-requests', 'image-mirror', 'inject-sidecar'];

const withMetadata = (name, metadata) => ({ ...pod(name), metadata: { name, namespace: 'shop', ...metadata } });
const PODS = {
  plain: withMetadata('plain'),
  injected: withMetadata('injected', { annotations: { 'example.com/inject-proxy': 'true' } }),
  meshed: withMetadata('meshed', { labels: { mesh: 'true' } }),
  excluded: pod('excluded', 'kube-system'),
};

it('a marked mutation stores the same Pods, with the function up, stopped and hanging', async () => {
  const cluster = await borrow();
  const neighbours = await startNeighbours();
  onTestFinished(neighbours.stop);
  const labels = { 'node-pool': 'blue', team: 'shop' };
  const setUp = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', labels } },
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace: 'shop' } },
    neighbours.configuration('mesh', 'istio'),
  ];
  await cluster.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items: setUp }));

  const project = await startOnNode(cluster);
  await project.run(`echo 'timeoutSeconds: 2' >> postern.yaml; rm -r policies/*; postern add ${SHIPPED.join(' ')}`);
  await project.run(
    "sed -i 's|^data: {}|data: {docker.io: mirror.example.com/hub}|' policies/image-mirror/params.yaml",
  );
  await project.run('mv policies all');

  /** Publishes these policies, and returns the names of the copies that the cluster then has. */
  async function sync(names, { isMarked }) {
    const mark = 'sed -i \'s|^    postern/category:|    postern/native: "true"\\n&|\' policies/*/policy.yaml';
    await project.run(`rm -rf policies; mkdir policies; cd all; cp -r ${names.join(' ')} ../policies; cd ..`);
    await project.run(`${isMarked ? `${mark}; ` : ''}postern sync --allow-any-loss`);
    const listed = await cluster.kubectl(['get', 'mutatingadmissionpolicybindings', '-o', 'jsonpath={..policyName}']);
    return listed.split(' ').filter(Boolean);
  }

  /** What the API server would store for each Pod, or `refused`. The name of the token's volume is random. */
  async function stored() {
    const resultOf = ({ metadata, spec }) =>
      JSON.parse(
        JSON.stringify([metadata.labels, metadata.annotations, spec]).replace(/kube-api-access-\w+/g, 'token'),
      );
    const refusalOf = ({ message }) => (/failed calling webhook/.test(message) ? 'refused' : message);
    const results = await Promise.all(Object.values(PODS).map((one) => create(cluster, one).then(resultOf, refusalOf)));
    return Object.fromEntries(Object.keys(PODS).map((name, index) => [name, results[index]]));
  }

  /** The API server loads its policies once a second, and does not say when. */
  const loaded = () => new Promise((resolve) => setTimeout(resolve, 2_000));

  async function compare(names) {
    expect(await sync(names, { isMarked: false })).toEqual([]);
    await loaded();
    const byFunction = await stored();
    expect(Object.values(byFunction).filter((result) => typeof result === 'string')).toEqual([]);

    const copies = await sync(names, { isMarked: true });
    await loaded();
    expect({ names, pods: await stored() }).toEqual({ names, pods: byFunction });
    return { copies, byFunction };
  }

  const copyable = SHIPPED.filter((name) => name !== PINNING);
  for (const name of copyable) expect((await compare([name])).copies).toEqual([name]);
  expect((await compare(copyable)).copies).toEqual(expect.arrayContaining(USUAL));

  // The sidecar of another webhook still needs the function, unless it lacks nothing.
  const { copies, byFunction } = await compare(USUAL);
  const inOutage = { ...byFunction, meshed: 'refused' };
  expect(copies).toEqual(USUAL);
  await project.write('pod.json', JSON.stringify(PODS.injected));
  expect(await project.run('postern check --outage pod.json')).toContain('an outage refuses 0 of 1 objects');

  await project.stopFunction();
  await soon(async () => expect(await stored()).toEqual(inOutage));

  const [, port] = /127\.0\.0\.1:(\d+)/.exec(await project.run('grep ^url: postern.yaml'));
  const hanging = createServer((socket) => socket.on('error', () => undefined).unref()).listen(port, '127.0.0.1');
  onTestFinished(() => void hanging.close());
  expect(await stored()).toEqual(inOutage);

  await project.run('postern disconnect prod --uninstall');
  expect(
    await cluster.kubectl(['get', 'mutatingadmissionpolicies,mutatingadmissionpolicybindings', '-o', 'name']),
  ).toBe('');
}, 900_000);
