/** Two senders, `sync` and two instances, interleaved at each call, among faults. The judge looks after each step. */
import { expect, vi } from 'vitest';
import { InputError } from '#engine/diagnostics';
import { StoreError } from '#runtime/bundle';
import { withReserve } from '#runtime/store/reserve.ts';
import { random } from '../../support/random.ts';
import { createScheduler, waitForThreads } from '../fleet-simulation/scheduler.ts';
import { actorsOf, CLOCK_ERROR_MS } from './actors.ts';
import { ANSWERED, REQUESTS, RESOURCES, SOURCES, startCluster } from './cluster.ts';
import { createJudge } from './judge.ts';

/** Each episode has a new cluster, and its own seed. */
const EPISODE_STEPS = 1_000;
const SKEWS_MS = [0, 0, -40_000, 40_000];
/** An instance tells a backup by its time, so no clock may date one after the snapshots that follow it. */
const BEYOND_SKEW_SECONDS = 100;

/** Resolves to how often each thing has happened. Rejects with the seed and the last steps of an episode that breaks a rule. */
export async function simulate({ steps, seed }) {
  const counts = {};
  for (let episode = 0; episode * EPISODE_STEPS < steps; episode++) {
    const [trace, cleanUps] = [[], []];
    const note = (what, detail = '') => {
      counts[what] = (counts[what] ?? 0) + 1;
      trace.push(`${what} ${detail}`);
    };

    try {
      await playEpisode(
        await startCluster((cleanUp) => cleanUps.push(cleanUp)),
        random(seed + episode),
        note,
        (seed + episode) % 2 === 0,
      );
    } catch (cause) {
      throw new Error(`seed ${seed + episode}: ${cause.message}, after\n${trace.slice(-80).join('\n')}`, { cause });
    } finally {
      vi.clearAllTimers();
      for (const cleanUp of cleanUps) await cleanUp();
    }
  }
  return counts;
}

/** An instance cannot tell a restored snapshot after its clock was set back, so an episode has one fault or the other. */
async function playEpisode(cluster, dice, note, hasWrongClock) {
  const { pick, chance, int } = dice;
  const { world } = cluster;
  const scheduler = createScheduler(dice);
  const { startSender, startCommand, startInstance, slowness } = await actorsOf(cluster, scheduler);
  const judge = createJudge(cluster, note);

  const senders = [startSender(0), startSender(pick(SKEWS_MS))];
  const instances = [startInstance(), startInstance()];
  const reserve = await reserveOf(world);
  const errors = [];
  let backup = [];
  let reviews = 0;
  let isClockAhead = false;
  let wasClockAhead = false;

  /** Moves the clock and the timers together. */
  async function pass(seconds) {
    for (let left = seconds; left > 0; left -= 2) {
      await waitForThreads();
      world.tick(Math.min(left, 2));
      await advanceTimers(1000 * Math.min(left, 2));
    }
  }

  async function takeTurn(writer) {
    if (writer.isBusy) return;
    writer.isBusy = true;
    await writer.send().catch((error) => {
      if (!(error instanceof InputError || error instanceof StoreError)) errors.push(error);
    });
    writer.isBusy = false;
  }

  async function review(instance, name) {
    reviews++;
    await judge.review(instance, name).catch((error) => errors.push(error));
    reviews--;
  }

  async function change(source) {
    cluster.change(source);
    for (const sender of senders) if (chance(0.8)) await sender.receiveEvents();
    return source;
  }

  function kill(index) {
    senders[index].outcome = 'killed';
    senders[index].stop();
    senders[index] = startSender(pick(SKEWS_MS));
    return senders[index].id;
  }

  function setNetwork(sender, network) {
    sender.network = network;
    return `${sender.id} ${network}`;
  }

  async function takeBackup() {
    backup = await objectsBelow(world, 'facts/');
    await pass(BEYOND_SKEW_SECONDS);
  }

  async function restore() {
    for (const [key, bytes] of backup) await world.bucket.putIfMatch(key, bytes, (await world.bucket.get(key)).etag);
    if (backup.length > 0) judge.onRestore();
  }

  /** The clock goes wrong once in an episode. A second jump can break the rules: docs/guides/facts.md#a-snapshot-is-late. */
  function setClock(isAhead) {
    if (isAhead && wasClockAhead) return;
    wasClockAhead ||= isAhead;

    if (isAhead !== isClockAhead) world.tick(((isAhead ? 1 : -1) * CLOCK_ERROR_MS) / 1000);
    isClockAhead = isAhead;
  }

  /** An instance has a pause, in which the label changes. Then it and a new one meet a slow store. */
  async function compareIdleInstance(delayMs) {
    slowness.delayMs = 0;
    await settle();
    const [idle] = instances;
    await settle(review(idle, 'label'));

    await pass(pick([20, 200]));
    await change('label');
    await settle(takeTurn(senders[0]));

    Object.assign(slowness, { delayMs, isScheduled: false });
    await settle(judge.idleInstance(idle, startInstance()));
    Object.assign(slowness, { delayMs: 0, isScheduled: true });
    return `${delayMs} ms`;
  }

  /** By name: the weight of each event, and how to cause it. */
  const events = {
    turn: [30, () => void takeTurn(senders[chance(0.65) ? 0 : 1])],
    change: [25, () => change(pick([...SOURCES, 'secret']))],
    review: [20, () => void (reviews < 3 && review(pick(instances), pick(Object.keys(REQUESTS))))],
    sync: [1, () => void takeTurn(startCommand(pick(SKEWS_MS)))],
    kill: [2, () => kill(int(2))],
    partition: [3, () => setNetwork(pick(senders), pick(['down', 'stalled']))],
    backlog: [4, () => setNetwork(pick(senders), 'backlog')],
    reconnection: [8, () => setNetwork(pick(senders), 'up')],
    'failing list': [3, () => [...cluster.failing.add(pick(RESOURCES))].join()],
    'lists work': [2, () => cluster.failing.clear()],
    'deleted namespace': [2, cluster.deleteNamespace],
    'applied Role': [2, () => void Object.assign(cluster, { hasRole: true })],
    'new policy': [1, cluster.addPolicy],
    'other size': [1, () => cluster.setLarge(chance(0.8))],
    'new instance': [1, () => void instances.splice(1, 1, startInstance())],
    pause: [2, () => pass(pick([15, 60, 400]))],
    'slow store': [2, () => Object.assign(slowness, { delayMs: pick([0, 0, 0, 1_400, 60_000]) }).delayMs],
    'idle instance': [1, () => compareIdleInstance(int(4_500))],
    'clock ahead': [hasWrongClock ? 2 : 0, () => setClock(true)],
    'corrected clock': [hasWrongClock ? 2 : 0, () => setClock(false)],
    backup: [hasWrongClock ? 0 : 2, takeBackup],
    restore: [hasWrongClock ? 0 : 2, restore],
  };
  const weighted = Object.entries(events).flatMap(([name, [weight]]) => Array(weight).fill(name));

  async function finishCall(call, mayFail) {
    const fails = mayFail && !call.label.includes('mirrors') && chance(0.02);
    note(fails ? 'lost call or answer' : 'call', `${call.actor.id}: ${call.label}`);
    await scheduler.finish(call, fails && new StoreError('unavailable', 'lost'), !fails || chance(0.5));
  }

  /** Resolves to the next call, once all actors wait. */
  async function endStep() {
    await pass(0.1);
    const call = await scheduler.next();
    await judge.store();
    if (errors.length > 0) throw errors[0];
    return call;
  }

  /** Goes on without faults until all that has begun has ended. Some of that waits for a timer, and for no call. */
  async function settle(running = Promise.resolve()) {
    let isRunning = true;
    const end = () => {
      isRunning = false;
    };
    running.then(end, end);

    for (;;) {
      const call = await endStep();
      if (call) await finishCall(call, false);
      else if (!isRunning && reviews === 0 && !senders.some(({ isBusy }) => isBusy)) return running;
    }
  }

  cluster.setLarge(true);
  for (let step = 0; step < EPISODE_STEPS; step++) {
    const call = await endStep();
    const event = call && chance(0.7) ? undefined : pick(weighted);
    if (event) note(event, await events[event][1]());
    else await finishCall(call, true);
  }

  // Nothing is frozen: once the faults end, one turn of a sender brings each fact to the store and to each instance.
  slowness.delayMs = 0;
  await settle();
  setClock(false);
  cluster.failing.clear();
  cluster.hasRole = true;
  setNetwork(senders[0], 'up');
  await pass(BEYOND_SKEW_SECONDS);
  for (const source of SOURCES) cluster.change(source);
  await senders[0].receiveEvents();
  await settle(takeTurn(senders[0]));

  await pass(2);
  for (const source of SOURCES) expect(Number((await judge.store())[source]), source).toBe(cluster.versions[source]);
  for (const instance of instances)
    for (const source of ANSWERED)
      expect(Number(await settle(judge.review(instance, source))), source).toBe(cluster.versions[source]);

  for (const sender of senders) sender.stop();
  world.tick(3_600);
  await judge.reserve(startInstance(reserve));
}

/** Runs the timers one by one. Work in other threads ends in between, or the machine's speed would change the run. */
async function advanceTimers(milliseconds) {
  let hasPassed = false;
  setTimeout(() => {
    hasPassed = true;
  }, milliseconds);

  while (!hasPassed) {
    vi.advanceTimersToNextTimer();
    await waitForThreads();
  }
}

async function objectsBelow({ bucket }, prefix) {
  return Promise.all((await bucket.list(prefix)).map(async (key) => [key, (await bucket.get(key)).bytes]));
}

/** A store that is down, with a reserve of this moment. */
async function reserveOf(world) {
  const objects = (await objectsBelow(world, '')).map(([key, bytes]) => [key, Buffer.from(bytes).toString('base64')]);
  const down = { ...world.bucket, get: () => Promise.reject(new StoreError('unavailable', 'the store is down')) };
  return withReserve(down, { time: new Date(world.now()).toISOString(), objects: Object.fromEntries(objects) });
}
