import { beforeEach, describe, expect, it } from 'vitest';
import {
  connectCluster,
  diagnose,
  disconnectCluster,
  fleetStatus,
  makeMove,
  noteReserve,
  planKeyRemoval,
  readKeyReport,
  readReserve,
  resignStore,
  suspendPolicy,
  syncFleet,
  verifyStore,
} from '#fleet/operations';
import { readCluster } from '#fleet/operations/documents/clusters.ts';
import { podReaders } from '#fleet/operations/keys/readers.ts';
import { gzip, readChannel, toBytes } from '#runtime/bundle';
import { sendProbe } from '#sender';
import { listWarnings } from '../../../../src/apps/cli/fleet/sync-warnings.ts';
import { build, policy } from '../../../support/fixtures/manifests.ts';
import { answeringFormats, documentsIn, readingOtherStore } from '../publish/machines.ts';
import { createWorld } from '../world.ts';
import { deploy, fleetWith, newSigner } from './machine.ts';

const MAPS = policy('maps');

let world: Awaited<ReturnType<typeof createWorld>>;
let [old, next] = ['', ''];
/** A machine that signs with the new key, and trusts both. */
let machine: Parameters<typeof fleetWith>[1];
const fleet = (changes) => fleetWith(world, machine, changes);

beforeEach(async () => {
  world = await createWorld({ prod: { sender: true } });
  await world.sync([MAPS]);
  const signer = await newSigner();
  [old, next] = [world.project.publicKeys[0], signer.publicKey];
  machine = { signer, publicKeys: [old, next] };
  deploy(world, [old, next]);
});

async function makeReserve() {
  const { reserve } = await readReserve(world.bucket, machine.publicKeys, '2027-01-01T00:00:00Z');
  await noteReserve(world.store, reserve.time, reserve.objects);
}

const reportTrusting = (...publicKeys) => sendProbe(world.fleet({ project: { ...world.project, publicKeys } }), 'prod');

describe('the report', () => {
  it('has the documents of each signed folder, also of a disconnected cluster', async () => {
    await world.connect('lab');
    await disconnectCluster(world.fleet(), 'lab', undefined, true);
    await world.store.putIfAbsent('inventories/prod.json.gz', toBytes('{}'));

    const { keys, derived } = await readKeyReport(fleet());

    expect(keys).toMatchObject([
      {
        key: old,
        documents: ['channels/stable.json', 'clusters/lab.json', 'clusters/prod.json', 'inventories/prod.json.gz'],
        revisions: ['channels/stable/1.json'],
      },
      { key: next, documents: [], revisions: [], signsHere: true },
    ]);
    expect(derived).toEqual(['prod']);
  });

  it('has the list of each reader', async () => {
    await reportTrusting(old);

    expect((await readKeyReport(fleet())).keys.map(({ trustedBy }) => trustedBy)).toEqual([
      ['postern.yaml', 'the function', 'the sender of prod'],
      ['postern.yaml', 'the function'],
    ]);
  });

  it("has a local copy's own list, which its sender's probe has brought", async () => {
    await reportTrusting(old);
    const cluster = await readCluster(world.store, 'prod');
    const withCopy = { ...cluster, connection: { ...cluster.connection, service: 'postern/postern' } };

    expect(await podReaders(fleet(), new Map([['prod', withCopy]]))).toEqual([
      { name: 'the sender of prod', keys: [old] },
      { name: 'the local copy of prod', keys: [old, next] },
    ]);
  });

  it('names a `facts watch` that a user runs as not checked', async () => {
    const cluster = { ...(await readCluster(world.store, 'prod')), connection: {}, facts: { source: 'snapshot' } };

    expect(await podReaders(fleet(), new Map([['prod', cluster]]))).toEqual([
      { name: '`facts watch prod`', unchecked: 'restart it when you switch the signing key' },
    ]);
    expect(await podReaders(fleet(), new Map([['prod', { ...cluster, facts: undefined }]]))).toEqual([]);
  });

  it('counts a reserve of an earlier release as needing every key', async () => {
    await world.bucket.putIfAbsent('notes/reserve.json', toBytes('{"note":3,"time":"then","known":[]}'));

    expect((await readKeyReport(fleet())).keys.map(({ reserve }) => reserve)).toEqual(['then', 'then']);
  });
});

describe('resign', () => {
  it('lets a rollback work without the old key', async () => {
    await world.publish([MAPS, policy('more')]);
    await resignStore(fleet());
    machine.publicKeys = [next];
    deploy(world, [next]);

    expect((await makeMove(fleet(), { kind: 'rollback', channel: 'stable' })).restored.revision).toBe(1);
    expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
  });

  it('does not sign what no trusted key has signed', async () => {
    const stranger = await newSigner();
    const { store } = fleetWith(world, { signer: stranger, publicKeys: [stranger.publicKey] });
    await store.putIfAbsent('channels/forged.json', toBytes('{}'));

    expect((await resignStore(fleet())).documents).not.toContain('channels/forged.json');
    expect((await readKeyReport(fleet())).untrusted).toMatchObject([{ path: 'channels/forged.json' }]);
  });

  it.each([
    ['the function distrusts the key', () => deploy(world, [old]), 'the function does not trust'],
    ['the function is down', () => Object.assign(world, { app: undefined }), 'add --deployed'],
    ['a sender distrusts the key', () => reportTrusting(old), 'not yet trusted by the sender of prod'],
  ])('signs nothing while %s', async (_, arrange, says) => {
    await arrange();
    const before = await documentsIn(world);

    await expect(resignStore(fleet())).rejects.toThrow(says);
    expect(await documentsIn(world)).toEqual(before);
  });

  it.each([
    ['is silent', () => reportTrusting(old).then(() => world.tick(600)), 'its last report is from'],
    ['has never reported', () => undefined, 'there is no report'],
    [
      'is older',
      () => {
        const time = new Date(world.now()).toISOString();
        const report = JSON.stringify({ probe: 4, time, sender: { time, format: 10, failures: {} } });
        return world.store.putIfAbsent('probes/prod.json.gz', gzip(toBytes(report)));
      },
      'too old',
    ],
  ])('names a sender that %s as not checked', async (_, arrange, says) => {
    await arrange();

    expect((await resignStore(fleet())).unchecked).toEqual([
      { name: 'the sender of prod', unchecked: expect.stringContaining(says) },
    ]);
  });

  it('shows its plan before the first write, and a dry run writes nothing', async () => {
    const before = await documentsIn(world);
    const shown = [];

    await resignStore(fleet(), { isDryRun: true, show: ({ documents }) => shown.push(...documents) });

    expect(shown).toEqual(['channels/stable.json', 'clusters/prod.json', 'channels/stable/1.json']);
    expect(await documentsIn(world)).toEqual(before);
  });
});

describe('remove', () => {
  it('waits for the documents, and then for the reserve', async () => {
    await makeReserve();
    await expect(planKeyRemoval(fleet(), old, false)).rejects.toThrow(/1 revision, the reserve of.*keys resign/);

    await resignStore(fleet());
    await expect(planKeyRemoval(fleet(), old, false)).rejects.toThrow(/needed for the reserve of.*make a new reserve/);

    await makeReserve();
    expect((await planKeyRemoval(fleet(), old, false)).report.derived).toEqual(['prod']);
  });

  it.each([
    ['the key that signs', () => [fleet(), next], 'still signs with'],
    ['the only key', () => [world.fleet({ signer: undefined }), old], 'no other key would be left'],
    ['an unknown key', () => [fleet(), `ed25519:${'a'.repeat(43)}`], 'is not a trusted key'],
  ])('refuses %s, even after a leak', async (_, given, says) => {
    await expect(planKeyRemoval(...given(), true)).rejects.toThrow(says);
  });

  it('stops if the function reads another store, which may need the key', async () => {
    await resignStore(fleet());

    await expect(planKeyRemoval(fleet(readingOtherStore(world)), old, false)).rejects.toThrow('reads another store');
  });

  it('too early gives an error that names the repair', async () => {
    machine.publicKeys = [next];

    await expect(readChannel(fleet().store, 'stable')).rejects.toThrow(/too early.*keys add.*keys resign/);
  });
});

describe('after a leak', () => {
  const sync = async () => syncFleet(fleet(), await build([MAPS]));
  beforeEach(() => {
    machine = { ...machine, publicKeys: [next], leakedKeys: [old] };
  });

  it("a sync keeps the cluster's token and the numbers of revisions, but nothing of an attacker's", async () => {
    const { bytes, etag } = await world.store.get('clusters/prod.json');
    const stored = JSON.parse(Buffer.from(bytes));
    const forged = { ...stored, tokens: [...stored.tokens, `sha256-${'0'.repeat(64)}`] };
    await world.store.putIfMatch('clusters/prod.json', toBytes(JSON.stringify(forged)), etag);
    await world.publish([policy('maps', 'true')]);
    await world.publish([MAPS], { channel: 'planted' });

    await sync();
    deploy(world, [next]);

    expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
    expect((await readCluster(fleet().store, 'prod')).tokens).toEqual(stored.tokens);
    expect((await readChannel(fleet().store, 'stable')).channel.revision).toBe(3);
    expect(await fleet().store.list('channels/')).not.toContain('channels/planted.json');
    await expect(makeMove(fleet(), { kind: 'rollback', channel: 'stable' })).rejects.toThrow('has no revision 2');
  });

  it('`connect` gives an undeclared cluster no default settings in place of those that were given up', async () => {
    world.project.clusters = {};
    await makeMove(fleet(), { kind: 'publish', channel: 'stable', ...(await build([MAPS])) });

    await expect(connectCluster(fleet(), 'prod', {})).rejects.toThrow('Give --channel');
    await connectCluster(fleet(), 'prod', { channel: 'stable' });
    await connectCluster(fleet(), 'prod', {});
    expect(await readCluster(fleet().store, 'prod')).toMatchObject({ channel: 'stable' });
  });

  it.each([
    { cluster: 'connected', result: 'failed', rows: [{ name: 'prod', state: 'failing' }] },
    { cluster: 'overwritten', result: 'failed', rows: [{ name: 'prod', state: 'failing' }] },
    { cluster: 'disconnected', result: 'ok', rows: [] },
  ])('an undeclared cluster that was $cluster, and is not written anew: $result', async ({ cluster, result, rows }) => {
    world.project.clusters = {};
    const { etag } = await world.store.get('clusters/prod.json');
    if (cluster === 'overwritten') await world.store.putIfMatch('clusters/prod.json', toBytes('{}'), etag);
    if (cluster === 'disconnected') await disconnectCluster(world.fleet(), 'prod', undefined, true);
    await makeMove(fleet(), { kind: 'publish', channel: 'stable', ...(await build([MAPS])) });

    expect(await fleetStatus(fleet(), false)).toMatchObject({ healthy: result === 'ok', clusters: rows });
    expect(await verifyStore(fleet())).toContainEqual(expect.objectContaining({ check: 'cluster prod', result }));
  });

  it('`doctor` names a cluster that is not written anew, until it is', async () => {
    const findings = async () => JSON.stringify(await diagnose(fleet()));
    world.project.clusters = {};
    await makeMove(fleet(), { kind: 'publish', channel: 'stable', ...(await build([MAPS])) });
    expect(await findings()).not.toContain('does not exist');
    expect((await diagnose(fleet(), 'prod')).clusters[0].findings).toMatchObject([
      { result: 'failed', message: expect.stringContaining('given up with a leaked key') },
    ]);

    await connectCluster(fleet(), 'prod', { channel: 'stable' });
    expect(await findings()).not.toContain('given up with a leaked key');
  });

  it('a sync writes nothing until the function trusts the new key', async () => {
    deploy(world, [old]);

    await expect(sync()).rejects.toThrow('nothing was written');
  });
});

describe('the gate', () => {
  const withOldKey = (changes) => fleetWith(world, { ...machine, signer: world.fleet().signer }, changes);
  const MOVES = {
    connect: (changes) => connectCluster(withOldKey(changes), 'prod', { channel: 'next' }),
    async sync(changes) {
      world.project.clusters.prod.channel = 'next';
      return syncFleet(withOldKey(changes), { ...(await build([MAPS])), noPublish: true });
    },
  };

  describe.each(Object.entries(MOVES))('%s to a channel that another key has signed', (_, move) => {
    beforeEach(async () => makeMove(fleet(), { kind: 'publish', channel: 'next', ...(await build([MAPS])) }));

    it('stops if the function distrusts that key', async () => {
      deploy(world, [old]);

      await expect(move()).rejects.toThrow('prod cannot follow the channel `next`');
      expect((await readCluster(world.store, 'prod')).channel).toBe('stable');
    });

    it('goes on if the function does not list its keys', async () => {
      await move(answeringFormats(world, { documents: 11 }));

      expect((await readCluster(world.store, 'prod')).channel).toBe('next');
    });
  });

  it('a suspension asks a function that hangs only once', async () => {
    let calls = 0;
    const call = () => Promise.reject(new Error(`timeout ${++calls}`));

    await suspendPolicy(fleet({ call }), new Map([['prod', await readCluster(world.store, 'prod')]]), 'maps', 60_000);

    expect(calls).toBe(1);
  });

  it('a sync names a channel that keeps the old signature', async () => {
    const result = await syncFleet(fleet(), { ...(await build([MAPS])), noPublish: true });

    expect(result.signedByOtherKey).toEqual(['stable']);
    expect(listWarnings(result)).toContainEqual(expect.stringMatching(/^stable: .*postern keys resign/));
  });

  it.each(['publish', 'rollback'])('a %s only warns of a function with other keys and another store', async (kind) => {
    await world.publish([MAPS, policy('more')]);
    const { call } = readingOtherStore(world);
    const distrusting = async (path) => {
      const reply = await call(path);
      return { ...reply, text: JSON.stringify({ ...JSON.parse(reply.text), keys: [old] }) };
    };
    const warnings = [];

    const intent = { kind, channel: 'stable', allowAnyLoss: true, ...(await build([MAPS])) };
    await makeMove(fleet({ call: distrusting }), intent, { warn: (text) => warnings.push(text) });

    expect(warnings).toEqual([expect.stringContaining('reads another store')]);
  });
});
