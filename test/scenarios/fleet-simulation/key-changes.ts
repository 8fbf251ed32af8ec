/**
 * A careless team changes its signing key. It takes the steps in any order, between syncs, promotions, rollbacks,
 * disconnects and reserves, and any command can be killed before one of its writes. Only the commands' own checks
 * protect it. A seed always gives the same steps.
 */
import { deepStrictEqual as equal, ok } from 'node:assert';
import { InputError } from '#engine/diagnostics';
import {
  connectCluster,
  disconnectCluster,
  makeMove,
  noteReserve,
  planKeyRemoval,
  readHistory,
  readReserve,
  resignStore,
  syncFleet,
  verifyStore,
} from '#fleet/operations';
import { StoreError } from '#runtime/bundle';
import { withReserve } from '#runtime/store/reserve.ts';
import { deploy, fleetWith, newSigner } from '../../fleet/operations/keys/machine.ts';
import { createWorld } from '../../fleet/operations/world.ts';
import { build, NOT_BAD, policy } from '../../support/fixtures/manifests.ts';
import { random as seeded } from '../../support/random.ts';

const DOWN = { get: () => Promise.reject(new StoreError('unavailable', 'down')) };
/** With a prefilter, each version would need its own webhooks. */
const CLUSTERS = { dev: { prefilter: false }, prod: { channel: 'production', prefilter: false } };

class Killed extends Error {}

/** Each version denies the same violator, with the same webhooks. */
const version = (number) => build([policy('maps', `${NOT_BAD} && ${number} >= 0`)]);

/** Rejects at the first fault. `count` gets each thing that has happened. `removesBlindly` plants a fault. */
export async function simulateKeyChanges({ seed, steps, count, removesBlindly = false }) {
  const random = seeded(seed);
  const world = await createWorld(CLUSTERS);
  const { signer: first } = world.fleet();
  const signers = new Map([[first.publicKey, first]]);
  /** What the operator's checkout and machine have. */
  const machine = { signer: first, publicKeys: [first.publicKey], leakedKeys: [] };
  const deployed = { keys: machine.publicKeys, reserve: undefined };
  const trace = [];
  let [latest, nextReserve, hasHistory] = [0, undefined, true];

  async function checkEnforcement() {
    const buckets = [world.bucket, ...(deployed.reserve ? [withReserve(DOWN, deployed.reserve)] : [])];
    for (const bucket of buckets.toReversed()) {
      deploy(world, deployed.keys, bucket);
      for (const name of Object.keys(CLUSTERS))
        equal(await world.verdict(name, 'ConfigMap', 'bad'), 'denied', `a new instance does not deny in ${name}`);
    }
  }

  /** Runs a command, which dies before its write number `diesAt`. Returns `ok`, `refused` or `killed`. */
  async function command(run, diesAt = random.chance(0.3) ? random.int(12) : Number.POSITIVE_INFINITY) {
    let writes = 0;
    const mortal = (method) => (key, bytes, etag) =>
      writes++ >= diesAt ? Promise.reject(new Killed()) : world.bucket[method](key, bytes, etag);
    const bucket = { ...world.bucket, putIfAbsent: mortal('putIfAbsent'), putIfMatch: mortal('putIfMatch') };

    try {
      await run(fleetWith(world, { ...machine, bucket }));
      return writes > diesAt ? 'killed' : 'ok';
    } catch (error) {
      if (writes > diesAt) return 'killed';
      if (error instanceof InputError) return 'refused';
      throw error;
    }
  }

  /** Runs a command that may be killed, and then again to its end. */
  async function finish(run) {
    if ((await command(run)) !== 'ok') equal(await command(run, Number.POSITIVE_INFINITY), 'ok');
  }

  const sync = async (fleet) => syncFleet(fleet, { ...(await version(latest)), republishes: true });

  async function addKey() {
    const signer = await newSigner();
    signers.set(signer.publicKey, signer);
    machine.publicKeys = [...machine.publicKeys, signer.publicKey];
    return signer;
  }

  function deployFunction() {
    Object.assign(deployed, { keys: machine.publicKeys, reserve: nextReserve });
    deploy(world, deployed.keys);
  }

  async function makeReserve(fleet) {
    const time = new Date(world.now()).toISOString();
    const { reserve } = await readReserve(world.bucket, machine.publicKeys, time, machine.leakedKeys);
    await noteReserve(fleet.store, time, reserve.objects);
    nextReserve = reserve;
  }

  /** The contents of the signed documents, without their signatures. */
  async function contents() {
    const keys = (await Promise.all(['channels/', 'clusters/', 'retired/'].map(world.bucket.list))).flat();
    const texts = await Promise.all(keys.map(async (key) => String(Buffer.from((await world.bucket.get(key)).bytes))));
    return texts.map((text) => text.slice(text.indexOf('\n')));
  }

  async function resign() {
    const before = await contents();
    const outcome = await command(resignStore, random.chance(0.5) ? 2 + random.int(3) : Number.POSITIVE_INFINITY);
    equal(await contents(), before, 'resign has changed a document');
    return outcome;
  }

  async function remove(fleet) {
    const [key] = machine.publicKeys;
    if (!removesBlindly || machine.signer.publicKey === key) await planKeyRemoval(fleet, key, false);
    machine.publicKeys = machine.publicKeys.slice(1);

    if (removesBlindly) return deployFunction();
    const after = fleetWith(world, machine);
    equal(
      (await verifyStore(after)).filter(({ result }) => result !== 'ok'),
      [],
    );
    if (hasHistory) ok((await readHistory(after.store, 'production', 99)).every(({ problem }) => !problem));
  }

  /** The steps of the manual, after somebody has published a policy that admits everything. */
  async function leak() {
    const leakedKeys = machine.publicKeys;
    const signer = await addKey();
    deployFunction();
    const { bundle } = await build([policy('maps', 'true')]);
    await finish((fleet) => makeMove(fleet, { kind: 'publish', channel: 'production', bundle }));

    machine.signer = signer;
    for (const key of leakedKeys) {
      await planKeyRemoval(fleetWith(world, machine), key, true);
      machine.publicKeys = machine.publicKeys.filter((other) => other !== key);
      machine.leakedKeys = [...machine.leakedKeys, key];
    }
    hasHistory = false;

    const promoted = await version(0);
    await finish((fleet) => makeMove(fleet, { kind: 'publish', channel: 'production', ...promoted }));
    await checkEnforcement();
    await finish(sync);
    if (nextReserve) await finish(makeReserve);
    deployFunction();
    return 'ok';
  }

  const move = (intent) => command((fleet) => makeMove(fleet, { channel: 'production', ...intent }));

  /** Each returns its outcome, or `false` if it does not apply now. */
  const STEPS = {
    sync() {
      latest++;
      return command(sync);
    },
    promote: () => move({ kind: 'promote', from: 'stable', republishes: true }),
    // A rollback writes before it asks the function, so nothing protects it from a key that is not deployed.
    rollback: () => deployed.keys.includes(machine.signer.publicKey) && move({ kind: 'rollback' }),
    connect: () => command((fleet) => connectCluster(fleet, 'lab', {}, { withoutCluster: true })),
    disconnect: () => command((fleet) => disconnectCluster(fleet, 'lab', undefined, true)),
    reserve: () => command(makeReserve),
    add: () => machine.publicKeys.length < 2 && addKey().then(() => 'ok'),
    deploy() {
      deployFunction();
      return 'ok';
    },
    switch() {
      machine.signer = signers.get(machine.publicKeys.at(-1));
      return 'ok';
    },
    resign,
    remove: () => command(remove),
    leak: () => random.chance(0.3) && leak(),
  };

  await finish(sync);
  for (let step = 0; step < steps; step++) {
    const name = random.pick([...Object.keys(STEPS), 'resign', 'remove']);
    try {
      const outcome = await STEPS[name]();
      if (!outcome) continue;
      trace.push(`${name} ${outcome}`);
      count(`${name} ${outcome}`);
      world.tick();
      await checkEnforcement();
    } catch (cause) {
      throw new Error(`seed ${seed}, in ${name}: ${cause.message}\n${trace.join('\n')}`, { cause });
    }
  }
}
