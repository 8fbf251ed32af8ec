/** Format 4: exceptions for some checks and containers, look-ups by value, exact prefilters, probes and audits. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { assumedCluster, buildRequest, clusterKindsFor, decideThroughPhases } from '#authoring/simulate';
import { viewOf } from '#engine/policy';
import { fleetStatus } from '#fleet/operations';
import { readAudit } from '#fleet/operations/audit/document.ts';
import { createArchive } from '#fleet/operations/bundles/archive.ts';
import { loadEngine } from '#runtime/admission';
import { auditKey, decodeBundle, signedStore } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import { NO_ACCESS } from '../fleet/operations/fake-cluster.ts';
import { createWorld } from '../fleet/operations/world.ts';
import { namespace, object } from '../support/fixtures/manifests.ts';

const pod = (namespace, name, spec = {}) => ({
  ...object('Pod', 'web', namespace),
  spec: { containers: [{ name, image: 'app:1', securityContext: { privileged: true } }], ...spec },
});
const ingress = (namespace, host) => ({
  ...object('Ingress', 'web', namespace),
  apiVersion: 'networking.k8s.io/v1',
  spec: { rules: [{ host }] },
});

it.each([
  ['an excepted container', pod('team-a', 'agent-1'), true],
  ['another container', pod('team-a', 'app'), false],
  ['another namespace', pod('shop', 'agent-1'), false],
  ['another check', pod('team-a', 'agent-1', { hostPID: true }), false],
  ['a free host', ingress('blog', 'blog.example.com'), true],
  ['the host of another namespace', ingress('blog', 'shop.example.com'), false],
])('a frozen bundle decides %s', async (_, sent, allowed) => {
  const { compiled } = await decodeBundle(readFileSync('test/compat/fixtures/format-4/bundle.json.gz'), undefined);
  const params = new Map([['networking.k8s.io/v1/Ingress', [ingress('shop', 'shop.example.com')]]]);
  const engine = loadEngine(viewOf(compiled, { now: 0 }));
  const request = buildRequest({ object: sent }, clusterKindsFor({}));
  expect(await decideThroughPhases(engine, request, assumedCluster({ params }))).toMatchObject({ allowed });
});

it('a frozen audit is read, if its key is trusted', async () => {
  const store = memoryStore();
  await store.putIfAbsent(auditKey('prod'), readFileSync('test/compat/fixtures/format-4/audit.json.gz'));
  const read = (senderKey) =>
    readAudit(signedStore(store, { trusted: [] }), 'prod', { connection: { record: { senderKey } } });
  expect(await read('ed25519:9aDzWmxdhPcxCnXVAAZv-FCNJFDXltT-Av2FrsNFO8I')).toMatchObject({
    revision: 2,
    view: { labels: { env: 'prod' }, excluded: ['kube-system', 'kube-node-lease'] },
    findings: [{ kind: 'Deployment', namespace: 'shop', name: 'web', policy: 'no-latest', result: 'denied' }],
    gaps: [{ code: 'secrets', what: 'secrets' }],
    owners: [['shop', 'checkout']],
    shadow: { changes: [{ kind: 'ConfigMap', name: 'bad', effect: 'denies' }] },
    history: {
      namespaces: ['shop'],
      days: [
        { day: '2027-01-01', counts: [1] },
        { day: '2027-01-02', counts: [1] },
      ],
    },
  });
  expect(await read(`ed25519:${'A'.repeat(43)}`)).toMatchObject({ code: 'untrusted' });
});

it('a frozen store serves the webhooks that were made for it, and holds the proof of its sender', async () => {
  const { time, publicKeys, clusters, webhooks } = JSON.parse(
    readFileSync('test/compat/fixtures/format-4/recorded.json', 'utf8'),
  );
  const world = await createWorld(clusters, time);
  // The frozen cluster is from before these were on by default.
  Object.assign(world.project.clusters.prod, { failClosed: false, mutateFirst: false });
  const store = signedStore(fileStore('test/compat/fixtures/format-4/store'), { trusted: publicKeys });
  world.app = world.startFunction({ store });
  world.cluster('prod').put(...webhooks, ...['runner-1', 'openshift-etcd'].map((name) => namespace(name)));
  const sent = [['good'], ['old'], ['bad'], ['bad', 'runner-1'], ['bad', 'openshift-etcd']];
  const verdicts = async () =>
    (await Promise.all(sent.map((one) => world.verdict('prod', 'ConfigMap', ...one)))).join(' ');
  expect(await verdicts()).toBe('admitted admitted denied admitted admitted');
  const fleet = world.fleet({ store, archive: createArchive(store), cluster: () => NO_ACCESS });
  const [prod] = (await fleetStatus(fleet, true)).clusters;
  expect(prod).toMatchObject({ state: 'enforcing', revision: 2, sender: { isSilent: false } });
  expect(prod.outage.summary).toBe('an outage refuses violators of maps; admits the rest');
  world.app = undefined;
  expect(await verdicts()).toBe('admitted admitted refused admitted admitted');
});
