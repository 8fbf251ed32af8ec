/**
 * A team and its bad days. In each round somebody commits, and up to three commands overlap. A step is one call to the store, a cluster,
 * the function or the disk; before each, its command can be killed or stalled, or get a fault. A seed always gives the same run.
 */

import { deepStrictEqual as equal, ok } from 'node:assert';
import { InputError } from '#engine/diagnostics';
import { parseSelectorText } from '#engine/kubernetes';
import {
  finishMove,
  fleetStatus,
  listDirectClusters,
  makeMove,
  sendFacts,
  suspendCluster,
  syncFleet,
} from '#fleet/operations';
import { StoreError } from '#runtime/bundle';
import { sendProbe } from '#sender';
import { random as seeded } from '../../support/random.ts';
import { createAuditCheck } from './audits.ts';
import { firstCommit, NAMES, nextCommit, weighted } from './commits.ts';
import { runCopy } from './copies.ts';
import { hasNewestToken, joined, withOwnKey } from './joins.ts';
import { createJudge } from './judge.ts';
import { checkOutage } from './outage.ts';
import { createReaders } from './readers.ts';
import { createRecords } from './records.ts';
import { createScheduler } from './scheduler.ts';
import { createSite, REFRESH_MS } from './site.ts';
import { createSuspensions } from './suspensions.ts';

const ROUNDS = 12;
const FLAGS = {
  '--allow-deletion': 'allowDeletion',
  '--allow-any-loss': 'allowAnyLoss',
  '--allow-failing': 'allowFailing',
  '--republish': 'republishes',
};
const COMMANDS = [
  [9, { kind: 'sync' }],
  [2, { kind: 'sync', selector: parseSelectorText('ring=0') }],
  [2, { kind: 'publish' }],
  [1, { kind: 'publish', candidate: { shadow: true } }],
  [1, { kind: 'publish', candidate: { clusters: ['one'] } }],
  [1, { kind: 'promote', from: 'stable' }],
  [2, { kind: 'promote', from: 'stable', channel: 'slow' }],
  [5, { kind: 'rollback' }],
  [1, { kind: 'rollback', channel: 'slow' }],
];
const WRITE = /^\w+ (put\w+ (?!notes|head)|apply|delete|writeFile)/;

/**
 * Runs one seed after the other until there were so many steps, or up to eight times as many until each of `expected` has happened. Rejects at
 * the first fault; returns how often each thing happened.
 */
export async function simulate({ steps, seed, expected = [], broken = {} }) {
  const counts = { steps: 0 };
  const count = (what) => {
    counts[what] = (counts[what] ?? 0) + 1;
  };
  for (let next = seed; counts.steps < steps * (expected.every((what) => counts[what]) ? 1 : 8); next++) {
    const trace = [];
    await run(next, broken, count, trace).catch((cause) => {
      throw new Error(`seed ${next}: ${cause.message}\n${trace.slice(-60).join('\n')}`, { cause });
    });
  }
  return counts;
}

/** As the commands do it: a promotion and a rollback go on to the clusters. `updated` has those that they have proved. */
async function move(fleet, intent) {
  const plan = await makeMove(fleet, intent);
  const direct = intent.kind === 'publish' ? [] : await listDirectClusters(fleet, intent.channel).catch(() => []);
  const { results } = await finishMove(fleet, plan, direct, false);
  return { ...plan, updated: results.filter(({ enforcing }) => enforcing).map(({ name }) => name) };
}

async function run(seed, broken, count, trace) {
  const random = seeded(seed);
  // By the seed, so that a short run has such a fleet too.
  const hasSenders = seed % 4 === 2;
  const { pick, chance, int } = random;
  const scheduler = createScheduler(random);
  const [out, isSkewed] = [chance(0.2) || hasSenders ? 'out' : undefined, chance(0.3)];
  const site = createSite(scheduler, random, isSkewed ? 4_000 : 0, broken);
  site.hasSenders = hasSenders;
  const commits = [await firstCommit(random)];
  const suspensions = createSuspensions(scheduler, seeded(seed), count);
  const judge = createJudge(site, scheduler, random, commits, isSkewed, count, suspensions);
  const checkAudits = createAuditCheck(site, judge, seeded(seed), count);
  const readers = createReaders(site, seeded(seed), count, broken.hidesFormat);
  const records = createRecords(site, scheduler, seeded(seed));
  const operators = [0, isSkewed ? pick([-90_000, 90_000]) : 0].map((skewMs) => ({ skewMs, commit: commits[0] }));
  const backups = [];
  const state = { actors: 0, lastHolder: undefined, isConnected: false, sentAt: 0 };
  const log = (text) => trace.push(`${new Date(scheduler.time).toISOString().slice(11, 21)} ${text}`);
  /** For what runs while no command does. */
  const alone = (isInCluster = true) =>
    site.fleetOf({ commit: commits.at(-1), isInCluster }, async (_, call, delayMs = 0) => {
      scheduler.time += delayMs;
      return call();
    });

  function start(operator, flags) {
    const actor = { ...operator, id: ++state.actors, kind: flags.kind, flags, channel: flags.channel ?? 'stable' };
    const fleet = site.fleetOf(actor, (...call) => scheduler.call(actor, ...call));
    const { compiled, bundle, number } = actor.commit;
    log(`#${actor.id} starts at commit ${number}: ${JSON.stringify(flags)}`);
    const end = (outcome, result) => {
      log(`#${actor.id} ends: ${outcome}`);
      for (const { name, failure } of result?.clusters ?? []) if (failure) log(`  ${name}: ${failure}`);
      Object.assign(actor, { outcome, result });
      if (result?.clusters?.some(({ actions }) => actions.includes('end the old token'))) count('rotation ends');
      if (outcome.startsWith('deploy first')) count('format held back');
      count(`${actor.kind} ${outcome === 'ok' ? 'ok' : 'failed'}`);
    };
    // Only the end of a rotation changes nothing in what a cluster enforces.
    const obstacleOf = ({ failure, waiting }) =>
      failure ?? (/lacks facts|fails open/.test(waiting) ? waiting : undefined);
    const failureOf = ({ withheld, clusters = [] }) => withheld ?? clusters.map(obstacleOf).find(Boolean);
    const run = () => {
      if (flags.kind === 'sync') return syncFleet(fleet, { compiled, bundle, out, ...flags });
      return flags.kind === 'roll-up' ? records.rollUp(fleet) : move(fleet, { channel: 'stable', bundle, ...flags });
    };
    run().then(
      (result) => end(failureOf(result) ?? 'ok', result),
      (error) =>
        end(error instanceof InputError || error instanceof StoreError ? error.message : `crash: ${error.stack}`),
    );
    return actor;
  }

  /** The senders of snapshots and probes. */
  async function send() {
    state.sentAt = scheduler.time;
    for (const name of out ? NAMES : []) {
      if (!(await site.read(`clusters/${name}.json`))) continue;
      await sendFacts(alone(), name);
      await sendProbe(await withOwnKey(site, name, alone()), name);
      await readers.editReport(name);
    }
  }

  async function onCall(share) {
    const done = await suspensions.changeByChance(share, () => alone(false), judge.wanted);
    if (done) log(done);
    if (done) await readers.check();
    await records.writeByChance();
  }

  async function step(call, risk) {
    const { actor, label } = call;
    const isWrite = WRITE.test(label);
    const fault = chance(isWrite ? risk : risk / 15) && pick(['kill', 'stall', 'stall', 'fault', 'lost response']);
    if (fault || isWrite) log(`#${actor.id} ${label} ${fault || ''}`);
    if (fault) count(fault);
    if (fault === 'kill') return Object.assign(actor, { outcome: 'killed' });
    if (fault === 'stall')
      return Object.assign(actor, { stalledUntil: scheduler.time + pick([2_000, 20_000, 70_000]) });
    // The question about the function's store comes after a command's last write, and may be repeated after a second.
    actor.hasFinished ||= label.includes('formats?head');
    ok(actor.kind !== 'rollback' || label !== 'sleep' || actor.hasFinished, 'a rollback waits');
    if (!/^(sleep|timer)/.test(label)) count('steps');
    // `withHead` would retry an outage on the real clock.
    const code = label.includes('head.json') ? 'denied' : 'unavailable';
    const error = fault && (label.startsWith('store') ? new StoreError(code, fault) : isWrite && new InputError(fault));
    if (state.isConnected) await onCall(isWrite ? 0.05 : 0.005);
    const lease = await site.read('notes/lease.json');
    await scheduler.finish(call, error, !error || fault === 'lost response');
    if (lease?.id !== (await site.read('notes/lease.json'))?.id) state.lastHolder = actor;
    if (scheduler.time - state.sentAt > 60_000 || (isWrite && label.includes(' clusters/'))) await send();
    if (!isWrite) return;
    // Bound: a delete, a creation or a file that was under way when the lease was lost has no precondition.
    if (actor !== state.lastHolder && !label.startsWith('store') && state.lastHolder) {
      state.lastHolder.isDisturbed = true;
      for (const name of NAMES) judge.allowPast(name);
    }
    await judge.afterWrite(actor);
    await readers.check(actor);
    if (actor.kind === 'roll-up') await records.check();
    if (state.isConnected && !site.isDown) await judge.sample(3);
  }

  /** Each command starts at some step of those before. */
  async function overlap(commands, risk) {
    const actors = [];
    for (let wait = 0; ; wait--) {
      const call = await scheduler.next();
      if (commands.length > 0 && (!call || wait <= 0)) {
        actors.push(start(...commands.shift()));
        wait = int(110);
      } else if (call) await step(call, risk);
      else break;
    }
    for (const { outcome } of actors) ok(!outcome.startsWith('crash'), outcome);
    return actors;
  }

  async function pause() {
    for (const _ of [1, 2, 3, 4]) {
      scheduler.time += REFRESH_MS / 2;
      await send();
      if (state.isConnected && !site.isDown) await judge.sample(4);
    }
    // A switch is timed by the clock of the operator.
    if (isSkewed) scheduler.time += 120_000;
    await send();
  }

  function applyFiles() {
    log('the files are applied');
    for (const name of NAMES) {
      site.applyFiles(name);
      judge.allowPast(name);
    }
  }

  /** Exit 0 means that the effect holds, unless a later command has changed it. */
  async function checkEffect(actor, restored) {
    const { kind, flags, commit, result, channel } = actor;
    const isLast =
      kind === 'sync'
        ? actor === state.lastHolder && !actor.isDisturbed
        : judge.history[channel].at(-1)?.actor === actor;
    if (actor.outcome !== 'ok' || !isLast) return;
    if (kind === 'sync') judge.synced(actor);
    if (kind === 'sync' && out && chance(0.5)) return;
    if (kind === 'sync' && out) applyFiles();
    for (const name of NAMES) {
      const settings = commit.clusters[name];
      const isOfCommit = settings.channel === 'stable' && (kind === 'sync' || (kind === 'publish' && !flags.candidate));
      const view = isOfCommit ? { commit, labels: settings.labels } : judge.wanted(name);
      if (kind === 'sync' && result.clusters.some((one) => one.name === name)) {
        await judge.enforces('sync exits 0', name, view, settings);
        if (settings.prefilter) await checkOutage(site, name, view, settings, count);
      }
      if (result.updated?.includes(name) && actor === state.lastHolder && !actor.isDisturbed)
        await judge.enforces('a move updates a cluster', name, view, settings);
      const isPromised =
        kind !== 'sync' && !restored.has(name) && ![...result.pending, ...result.unconfirmed].includes(name);
      if (isPromised && judge.channelOf(name) === channel && actor.members.includes(name))
        await judge.enforces(`${kind} exits 0`, name, view);
    }
  }

  async function checkStatus() {
    const isSilent = site.hasSenders && chance(0.1);
    if (isSilent) scheduler.time += 6 * 60_000;
    else if (site.hasSenders) await send();
    const { clusters } = await fleetStatus(alone(false), true);
    if (isSilent) {
      ok(!clusters.some(({ state }) => state === 'enforcing'), 'a cluster with a silent sender is enforcing');
      return pause();
    }
    for (const { name, state, failClosed, suspended = false, sender, outage } of clusters) {
      equal({ failClosed, suspended }, { failClosed: judge.failsClosed(name), suspended: judge.isSuspended(name) });
      if (sender) count(`sender says ${state}`);
      count(`status ${state}`);
      if (state !== 'enforcing') continue;
      const [view, settings] = [judge.wanted(name), commits.at(-1).clusters[name]];
      await judge.enforces('status says enforcing', name, view, settings);
      // After a rollback or a publish, the filter is that of the last sync, and `status` must say so.
      if (outage?.outdated) count('status says that the filter is outdated');
      else if (outage && settings.prefilter && !site.isDown) await checkOutage(site, name, view, settings, count);
    }
  }

  /** One undisturbed sync converges, or names a flag. An export can also wait once for its files to be applied. */
  async function converge() {
    const flags = { kind: 'sync' };
    for (let [isApplied, isUpgraded] = [false, false]; ; ) {
      const [actor] = await overlap([[{ commit: commits.at(-1) }, flags]], 0);
      const flag = FLAGS[/--(?!out )[a-z-]+/.exec(actor.outcome)];
      if (out && actor.result) applyFiles();
      // The files have the new Pods.
      const upgrades = actor.outcome.startsWith('deploy first') && !isUpgraded;
      if (upgrades) readers.upgrade();
      isUpgraded ||= upgrades;
      if (site.hasSenders) await send();
      if (actor.outcome === 'ok') return actor;
      if (upgrades) continue;
      if (flag && !flags[flag]) flags[flag] = true;
      else {
        ok(
          !isApplied && /waits for|nothing probes it/.test(actor.outcome),
          `a sync does not converge: ${actor.outcome}`,
        );
        isApplied = true;
      }
    }
  }

  /** Clusters with webhooks that no command knows of. */
  const restored = new Set();
  const EVENTS = [
    [5, () => undefined],
    [2, () => site.restart(int(2))],
    [2, () => out && applyFiles()],
    [
      3,
      () => {
        const [name, objects] = backups[Math.min(int(backups.length), int(backups.length))];
        if (!hasNewestToken(site, name, objects)) return;
        log(`${name} is restored from a backup`);
        site.restore(name, objects);
        restored.add(name);
        judge.allowPast(name);
      },
    ],
    [
      1,
      async () => {
        const [name, { cluster, sleep }] = [pick(NAMES), alone()];
        log(`${name} is suspended`);
        site.isDown = true;
        await suspendCluster(cluster(name), name, sleep);
        await judge.admitsAll(name);
        site.isDown = false;
      },
    ],
    [
      1,
      async () => {
        log('an outage, in which all clusters are to fail open');
        const { number, clusters, ...rest } = commits.at(-1);
        const opened = NAMES.map((name) => [name, { ...clusters[name], failClosed: false, prefilter: false }]);
        commits.push({ ...rest, number: number + 1, clusters: Object.fromEntries(opened) });
        site.isDown = true;
        const sync = (isDeployed) =>
          overlap(
            [
              [
                { commit: commits.at(-1), isDeployed },
                { kind: 'sync', allowAnyLoss: true },
              ],
            ],
            0,
          );
        // A function that is down cannot say that it reads a newer format.
        const [{ outcome }] = await sync(false);
        if (outcome.includes('add --deployed')) await sync(true);
        if (out) applyFiles();
        ok(!NAMES.some(judge.failsClosed), 'a cluster still fails closed');
        await checkStatus();
        site.isDown = false;
        await pause();
      },
    ],
  ];

  await converge();
  state.isConnected = true;
  for (let round = 0; round < ROUNDS; round++) {
    for (const name of NAMES) backups.push([name, site.backUp(name).map(([, one]) => one)]);
    if (hasSenders && round % 4 === 1) {
      log('two joins, or rotates its credentials');
      commits.push(await joined(site, commits.at(-1), 'two'));
      count('join');
    }
    if (round % 3 === 1) {
      const index = round % 2;
      const change = site.switchRelease(index);
      log(`instance ${index}: ${change}`);
      count(change);
    }
    if (hasSenders) {
      log(await readers.changeByChance());
      await send();
    }
    const commands = [];
    for (let left = int(3); left >= 0; left--) {
      const operator = pick(operators);
      if (chance(0.6)) commits.push(await nextCommit(commits.at(-1), random, readers.hasOldest()));
      if (chance(0.8)) operator.commit = commits.at(-1);
      commands.push([{ ...operator }, { ...weighted(COMMANDS, random), allowAnyLoss: chance(0.7) }]);
    }
    for (let left = round % 3; left > 0; left--)
      commands.splice(int(commands.length), 0, [{ ...operators[0] }, { kind: 'roll-up' }]);
    const channels = Object.fromEntries(NAMES.map((name) => [name, judge.channelOf(name)]));
    const actors = chance(0.25)
      ? [await converge().finally(() => restored.clear())]
      : await overlap(commands, pick([0, 0.05, 0.15]));
    await pause();
    for (const actor of actors)
      await checkEffect(
        Object.assign(actor, { members: NAMES.filter((name) => channels[name] === actor.channel) }),
        restored,
      );
    await weighted(EVENTS, random)();
    for (const name of NAMES) await judge.settle(name);
    await checkStatus();
    if (hasSenders) await checkAudits(alone);
    if (hasSenders && round % 3 === 2) {
      const name = NAMES[round % NAMES.length];
      log(`a backup of ${name} is restored into another cluster`);
      await runCopy(site, name, alone);
      count('copy');
    }
  }
  await converge();
}
