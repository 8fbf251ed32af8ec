/** Each recovery of docs/operate/recovery.md, for a cluster that `sync` changes and for one that applies the files of `sync --out`. */
import { readFileSync } from 'node:fs';
import { beforeEach, describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import {
  fleetStatus,
  noteReserve,
  readCluster,
  readClusters,
  readReserve,
  sendFacts,
  suspendCluster,
  suspendPolicy,
  syncFleet,
  uninstallCluster,
  verifyStore,
} from '#fleet/operations';
import { outageText } from '#fleet/report/status-words.ts';
import {
  bundleKey,
  clusterKey,
  createSigningKey,
  readSigningKey,
  StoreError,
  signedStore,
  toBytes,
} from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';
import { withReserve } from '#runtime/store/reserve.ts';
import { createWorld } from '../fleet/operations/world.ts';
import { build, NATIVE, NOT_BAD, namespace, policy } from '../support/fixtures/manifests.ts';
import { putDocument } from '../support/fixtures/served.ts';

const POLICIES = [policy('maps', NOT_BAD, NATIVE), policy('frozen', 'namespaceObject != null')];
const WIDER = [...POLICIES, policy('secrets', NOT_BAD, { resources: ['secrets'] })];
const VALIDATING = 'ValidatingWebhookConfiguration postern';
const SECRETS_FILE = '.postern/clusters/prod.yaml';
/** Certificates have their own tests, and the last section has no procedure. */
const OTHERS = /certificate|Less common cases/;
/** The procedures of the emergency runbook, of troubleshooting and of the teardown. */
const ON_OTHER_PAGES = [
  'A policy blocks production',
  'Open a cluster in an outage',
  'Facts are old',
  'Remove postern from a cluster',
];
const headings = [
  ...readFileSync(new URL('../../docs/operate/recovery.md', import.meta.url), 'utf8').matchAll(/^## (.*)/gm),
]
  .map(([, text]) => text)
  .filter((text) => !OTHERS.test(text));

describe.each([
  ['direct', undefined],
  ['GitOps', 'out'],
])('%s', (_, out) => {
  let world: Awaited<ReturnType<typeof createWorld>>;
  let prod: ReturnType<typeof world.cluster>;
  const files = new Map();
  const hasPresentSignature = (key) =>
    signedStore(world.bucket, { trusted: [world.fleet().signer.publicKey] })
      .get(key)
      .then(
        () => true,
        () => false,
      );
  const fleet = () =>
    world.fleet({
      hasPresentSignature,
      readFile: async (path) => files.get(path),
      writeFile: async (path, text) => files.set(path, text),
    });
  const run = async (manifests = POLICIES, more = {}) =>
    syncFleet(fleet(), { ...(await build(manifests)), allowAnyLoss: true, out, ...more });
  async function sync(...args) {
    const { clusters, warnings } = await run(...args);
    if (out) {
      const [, token] = /POSTERN_TOKEN: "?(\w+)/.exec(files.get(SECRETS_FILE));
      const text = [SECRETS_FILE, ...['facts', 'webhooks', 'native'].map((name) => `out/prod/${name}.yaml`)]
        .map((path) => files.get(path))
        .join('---\n');
      prod.put(...parseAllDocuments(text.replace(/\$\{POSTERN_TOKEN\}/g, token)).flatMap((one) => one.toJS() ?? []));
      await sendFacts(fleet(), 'prod');
    }
    return { ...clusters[0], warnings };
  }
  async function verdicts() {
    world.tick();
    return `${await world.verdict('prod', 'ConfigMap', 'bad')} ${await world.verdict('prod', 'ConfigMap', 'good')}`;
  }
  const expectEnforcing = async () => expect(await verdicts()).toBe('denied admitted');
  const status = async () => (await fleetStatus(fleet(), true)).clusters[0];
  /** The key that the sender has must be the one that the function trusts. */
  async function factsKey() {
    const { publicKey } = await readSigningKey(
      atob(prod.objects.get('Secret postern/postern-facts-key').data['signing-key.pem']),
    );
    expect((await readCluster(world.store, 'prod')).facts.key).toBe(publicKey);
    if (out) expect(files.get(SECRETS_FILE)).toContain('postern-facts-key');
    return publicKey;
  }
  /** Returns the webhooks of now, after so many syncs that their routing is retired. */
  async function retire() {
    const backup = prod.objects.get(VALIDATING);
    for (let left = out ? 8 : 2; left > 0; left--) {
      world.project.clusters.prod.excludedNamespaces = [`n${left}`];
      await sync();
    }
    return backup;
  }
  const loseBucket = () => Object.assign(world.bucket, memoryStore());

  beforeEach(async () => {
    files.clear();
    world = await createWorld({ prod: { failClosed: true, facts: 'snapshot', kubernetes: '1.36' } });
    Object.assign(world.project, { store: 's3://bundles', image: 'postern:1' });
    prod = world.cluster('prod');
    await sync();
    world.tick();
    expect((await sync()).failure).toBeUndefined();
  });

  const SECTIONS = {
    async 'Open a cluster in an outage'() {
      world.app = undefined;
      expect(await verdicts()).toBe('refused refused');
      const binding = prod.objects.get('ValidatingAdmissionPolicyBinding maps');
      await suspendCluster(prod.client, 'prod', world.sleep);
      expect([await verdicts(), await status()]).toMatchObject(['admitted admitted', { suspended: true }]);
      expect(prod.objects.has('ValidatingAdmissionPolicyBinding maps')).toBe(false);
      expect((await status()).reason.endsWith('resume it')).toBe(Boolean(out));
      expect(outageText(await status())).toBe('admits requests');
      // Of a cluster that is not seen, only the files show the suspension.
      expect(outageText({ ...(await status()), failClosed: true })).toBe('not verified');

      expect((await status()).reason).not.toContain('could not be checked');
      const list = (query) =>
        /policies/.test(query.resource) ? Promise.reject(new Error('timeout')) : prod.client.list(query);
      const unread = await fleetStatus({ ...fleet(), cluster: () => ({ ...prod.client, list }) }, true);
      expect(unread.clusters[0].reason).toContain('unless a native copy is left, which could not be checked');

      // Nobody has pruned a native copy.
      prod.put(binding);
      expect((await status()).reason).toContain('such as maps: run `postern suspend prod --context prod`');
      expect(outageText(await status())).toBe('native copies deny');
      await suspendCluster(prod.client, 'prod', world.sleep);
      world.app = world.startFunction();
      await sync();
      expect(await status()).toMatchObject({ state: 'enforcing', failClosed: true });
      world.app = undefined;
      Object.assign(world.project.clusters.prod, { failClosed: false, prefilter: false });
      expect((await sync()).failure).toContain('delivered without a probe');
      expect([await verdicts(), await status()]).toMatchObject(['admitted admitted', { failClosed: false }]);
    },
    async 'A policy blocks production'() {
      await sync([POLICIES[0], policy('frozen', 'false')]);
      expect(await verdicts()).toBe('denied denied');
      await suspendPolicy(world.fleet(), (await readClusters(world.store)).clusters, 'frozen', 60_000);
      world.tick();
      await expectEnforcing();
      await sync();

      await sync([policy('maps', 'false', NATIVE), WIDER.at(-1)]);
      await world.move({ kind: 'rollback' });
      await expectEnforcing();
      world.app = undefined;
      await sync();
      expect(prod.objects.get('ValidatingAdmissionPolicy maps').spec.validations).toEqual([{ expression: NOT_BAD }]);
    },
    async 'A cluster was restored from a backup'() {
      prod.put(await retire());
      await expectEnforcing();
      expect((await status()).state).toBe('pending');
      await sync();
      expect((await status()).state).toBe('enforcing');
    },
    async 'A token has leaked'() {
      const [old, key] = [prod.objects.get(VALIDATING), await factsKey()];
      files.delete(SECRETS_FILE);
      await sync(POLICIES, { rotates: true });
      await sync();
      await expectEnforcing();
      expect(await factsKey()).toBe(key);
      prod.put(old);
      expect(await verdicts()).toBe('refused refused');
    },
    async 'The signing key is lost'() {
      const [backup, key] = [await retire(), await factsKey()];
      const { publicKeys } = world.project;
      publicKeys.push(Object.assign(world.fleet().signer, await readSigningKey(await createSigningKey())).publicKey);
      await sync();
      publicKeys.shift();
      world.app = world.startFunction();
      await expectEnforcing();
      prod.put(backup);
      await expectEnforcing();
      expect(await factsKey()).toBe(key);
      await sync(POLICIES, { rotates: true });
      expect(await factsKey()).not.toBe(key);
      await expectEnforcing();
    },
    async 'The bucket is lost or restored'() {
      for (const manifests of [WIDER, POLICIES]) await sync(manifests);
      const before = prod.objects.get(VALIDATING);
      loseBucket();
      files.delete(SECRETS_FILE);
      prod.isDown = out !== undefined;
      await run();
      prod.isDown = false;
      await sendFacts(fleet(), 'prod');
      prod.put(before);
      world.app = world.startFunction();
      await expectEnforcing();
      await factsKey();
      await sync();
      expect(await status()).toMatchObject({ state: 'enforcing', failClosed: true });
      expect((await readCluster(world.store, 'prod')).tokens).toHaveLength(1);
    },
    async 'Facts are old'() {
      world.tick(600);
      expect((await status()).reason).toContain('#facts-are-old');
      await sendFacts(fleet(), 'prod');
      world.tick();
      await expectEnforcing();
    },
    async 'The store is down'() {
      const { publicKeys: trusted } = world.project;
      const { reserve } = await readReserve(world.bucket, trusted, new Date(world.now()).toISOString());
      await noteReserve(world.store, reserve.time);
      expect((await sync()).warnings).toEqual([]);
      const down = { get: () => Promise.reject(new StoreError('unavailable', 'down')) };
      world.app = world.startFunction({ store: signedStore(withReserve(down, reserve), { trusted }) });
      await expectEnforcing();
      world.app = world.startFunction();
      expect((await sync(WIDER)).warnings).toEqual([
        expect.stringContaining('does not know the newest webhooks; make a new one'),
      ]);

      // Hand-written webhooks follow the channel, also while the generated ones are pending.
      const widest = [...WIDER, policy('services', NOT_BAD, { resources: ['services'] })];
      await world.publish(widest);
      const pending = await readReserve(world.bucket, trusted, reserve.time);
      expect(pending.reserve.objects).toHaveProperty([bundleKey((await build(widest)).bundle.digest)]);
    },
    async 'Somebody changed the bucket'() {
      await putDocument(world.bucket, clusterKey('prod'), toBytes('{}'));
      await expectEnforcing();
      expect(await verifyStore(fleet())).toMatchObject([{ result: 'ok' }, { check: 'cluster prod', result: 'failed' }]);
      const old = { ...world.bucket };
      loseBucket();
      for (const key of await old.list(''))
        if (key !== clusterKey('prod')) await putDocument(world.bucket, key, (await old.get(key)).bytes);
      await run();
      world.app = world.startFunction();
      await expectEnforcing();
    },
    async 'Remove postern from a cluster'() {
      await uninstallCluster(fleet(), 'prod');
      expect([...prod.objects.keys()].filter((key) => !/^Namespace|flux-system/.test(key))).toEqual([]);
      expect(await readCluster(world.store, 'prod')).toBeUndefined();
    },
  };
  it.each([...headings, ...ON_OTHER_PAGES])('%s', (heading) => SECTIONS[heading]());

  it('the sender can start while facts are stale, and nothing else', async () => {
    world.tick(600);
    const inNamespace = (space) => world.verdict('prod', 'ConfigMap', 'postern-facts', space);
    prod.put(namespace('postern'));
    expect([await inNamespace('postern'), await inNamespace('default')]).toEqual(['admitted', 'refused']);
  });

  if (out)
    it('files of an older postern get their token from the cluster, or the sync refuses', async () => {
      loseBucket();
      files
        .set('out/prod/Chart.yaml', '# Made by `postern sync --out`. Do not edit.\nname: postern-cluster')
        .delete(SECRETS_FILE);
      prod.isDown = true;
      expect((await run()).clusters[0].failure).toContain('has lost its token');
      prod.isDown = false;
      await run();
      await sendFacts(fleet(), 'prod');
      await expectEnforcing();
    });
});
