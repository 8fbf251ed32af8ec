/** Tries each command of each way of writing with each fault that a guard looks for, and compares the outcome with the table. */
import { describe, expect, it } from 'vitest';
import { InputError } from '#engine/diagnostics';
import {
  connectCluster,
  endOldToken,
  makeMove,
  readCluster,
  rotateWithoutCluster,
  signStore,
  suspendPolicy,
  syncFleet,
} from '#fleet/operations';
import { GUARDS } from '#fleet/operations/publish/guards.ts';
import { createSealingKey, toBytes } from '#runtime/bundle';
import { pushSnapshot } from '#sender';
import { build, exception, NOT_BAD, object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';
import { answeringFormats, atCommit, documentsIn, readingOtherStore, withNewKey } from './machines.ts';

const MAPS = policy('maps', `${NOT_BAD} && namespaceObject != null`);
const EXTRA = policy('extra');
const LOGIN = policy('login', 'true', withParam({ name: 's', namespace: 'a' }, 'Secret'));
const FAILING = policy('typo', 'object.dta.owner != ""');
const EVERYWHERE = exception('agent', {
  policies: ['maps'],
  namespaces: undefined,
  objects: [{ kind: 'ConfigMap', name: 'agent' }],
  expires: '2099-01-01',
});
const warningIn = (clusters) => policy('advice', NOT_BAD, { clusters, binding: { validationActions: ['Warn'] } });

const move =
  (intent) =>
  async (fleet, { bundle, warn }) =>
    makeMove(fleet, { channel: 'stable', bundle, ...intent }, { warn });
const sync =
  (flags) =>
  async (fleet, { bundle, compiled, warn }) => {
    const { warnings, withheld } = await syncFleet(fleet, { bundle, compiled, ...flags });
    for (const text of [...warnings, withheld ?? '']) warn(text);
  };

/** How each command brings the policies `next` to the cluster `prod`, or else does its own write. Its `way` is `publish` by default. */
const COMMANDS = {
  publish: { run: move({ kind: 'publish' }) },
  publishFile: { run: move({ kind: 'publish', isFromFile: true }) },
  compile: { run: move({ kind: 'publish', command: 'compile' }) },
  sync: { run: sync({}) },
  syncShadow: { way: 'shadow', run: sync({ isShadow: true }) },
  promoteChannel: {
    prepare: (world, { next }) => world.publish(next, { channel: 'staging' }),
    run: move({ kind: 'promote', from: 'staging' }),
  },
  promoteCandidate: {
    prepare: (world, { next }) => world.publish(next, { candidate: { shadow: true } }),
    run: move({ kind: 'promote', from: 'stable' }),
  },
  rollback: {
    way: 'rollback',
    async prepare(world, { present, next }) {
      for (const manifests of [next, [...present, policy('latest')]]) await world.publish(manifests);
    },
    run: move({ kind: 'rollback' }),
  },
  connect: {
    way: 'connect',
    prepare: (world, { next }) => world.publish(next, { channel: 'lab' }),
    run: (fleet, { relabels }) => connectCluster(fleet, 'prod', relabels ? {} : { channel: 'lab' }),
  },
  revoke: {
    way: 'revoke',
    prepare: (world) => rotateWithoutCluster(world.fleet(), 'prod'),
    run: (fleet) => endOldToken(fleet, 'prod'),
  },
  suspend: {
    way: 'suspend',
    async run(fleet, { warn }) {
      const clusters = new Map([['prod', await readCluster(fleet.store, 'prod')]]);
      for (const text of (await suspendPolicy(fleet, clusters, 'maps', 60_000)).warnings) warn(text);
    },
  },
  pushFacts: { way: 'sign', run: (fleet) => pushSnapshot(fleet, 'prod') },
  sign: {
    way: 'sign',
    prepare: (world) => world.bucket.putIfAbsent('facts/old.json.gz', toBytes('{}')),
    run: signStore,
  },
};

const PROMOTIONS = ['promoteChannel', 'promoteCandidate'];

const relabel = (world) => {
  world.project.clusters.prod.labels = { env: 'other' };
};

/**
 * The fault of each guard, and the words by which its message is known. The channel has `present`, and the way brings
 * `next`. `arrange` runs after the way's preparation, and returns how the command's machine differs. `relabels` makes
 * `connect` change the cluster's labels instead of its channel. `for` has the changes for single commands, and
 * `notFor` lists those that cannot have the fault.
 */
const FAULTS = {
  trustedKey: { says: /does not trust the signing key.*POSTERN_PUBLIC_KEYS and deploy/, arrange: withNewKey },
  readableFormat: { says: /deploy first/, arrange: (world) => answeringFormats(world, { documents: 10 }) },
  sameStore: { says: /reads another store/, arrange: readingOtherStore },
  lease: {
    says: /holds the lease/,
    async arrange({ bucket }) {
      const lease = { note: 3, id: 'other', holder: 'ann', command: 'sync', since: '', expires: '' };
      const { etag } = await bucket.get('notes/lease.json');
      await bucket.putIfMatch('notes/lease.json', toBytes(JSON.stringify(lease)), etag);
      return { notify: (text) => /holds the lease/.test(text) && raise(new InputError(text)) };
    },
  },
  commitOrder: {
    says: /lacks the commit|would undo them/,
    relabels: true,
    async arrange(world) {
      const intent = { kind: 'publish', channel: 'stable', keepsCandidate: true, allowAnyLoss: true };
      await makeMove(world.fleet(atCommit('a', 'b')), { ...intent, ...(await build([MAPS, policy('merged')])) });
      relabel(world);
      return atCommit('a');
    },
    next: [MAPS, policy('merged'), EXTRA],
  },
  secretInBundle: {
    says: /would be readable in the store/,
    next: [MAPS, LOGIN, object('Secret', 's', 'a')],
    // These commands take a bundle from the store, where none has a Secret.
    notFor: PROMOTIONS,
    for: Object.fromEntries(
      [...PROMOTIONS, 'rollback', 'connect'].map((command) => [command, { next: [MAPS, EXTRA] }]),
    ),
  },
  removal: { says: /Policy extra.* would be removed/, present: [MAPS, EXTRA], next: [MAPS] },
  lostDenial: {
    says: /prod would lose the Deny binding extra/,
    present: [MAPS, policy('extra', NOT_BAD, { clusters: 'env' })],
    next: [MAPS, policy('extra', NOT_BAD, { clusters: 'env=dev' })],
    for: {
      connect: {
        relabels: true,
        arrange(world) {
          world.project.clusters.prod.labels = {};
        },
      },
    },
  },
  exceptionEverywhere: {
    says: /agent would hold in every namespace/,
    next: [MAPS, EVERYWHERE],
    ofSources: { exceptionsWithoutNamespaces: ['agent'] },
    // A bundle does not show whether its sources had `["*"]`.
    notFor: ['publishFile', ...PROMOTIONS],
    for: { publishFile: { ofSources: {} } },
  },
  lostByChannel: {
    says: /prod (would lose|loses) the Deny binding maps/,
    notFor: ['publish', 'publishFile', 'compile', ...PROMOTIONS],
    async arrange(world) {
      await world.publish([EXTRA], { channel: 'lab' });
      world.project.clusters.prod.channel = 'lab';
    },
  },
  idleBinding: {
    says: /advice would apply to no cluster/,
    present: [MAPS, warningIn('env=prod')],
    next: [MAPS, warningIn('env=nowhere')],
    for: { connect: { relabels: true, arrange: relabel } },
  },
  newIdleBinding: {
    says: /new binding advice \(`env=nowhere`\) selects no cluster/,
    // These report it of their sources, or have done so for the candidate.
    notFor: ['publish', 'sync', 'promoteCandidate'],
    next: [MAPS, warningIn('env=nowhere')],
  },
  failingPolicy: { says: /typo would refuse every request/, next: [MAPS, FAILING] },
  undoneRollback: {
    says: /stable has rolled back/,
    watches: ['channels/'],
    async before(world) {
      await world.publish([MAPS, EXTRA]);
      await world.move({ kind: 'rollback' });
    },
    for: {
      connect: {
        relabels: true,
        async before(world) {
          relabel(world);
          await world.publish([MAPS]);
          await world.move({ kind: 'rollback' });
        },
      },
    },
  },
  replacedFile: {
    says: /published as a file, and these sources replace it/,
    notFor: ['publishFile', ...PROMOTIONS],
    before: (world) => world.publish([MAPS], { isFromFile: true }),
  },
};

function raise(error) {
  throw error;
}

/** Runs a command with a fault, and names the outcome as the table does. */
async function outcomeOf(command, fault) {
  const { says, present = [MAPS], next = [MAPS, EXTRA], before, arrange, relabels, watches, ofSources } = fault;
  const world = await createWorld({
    prod: { labels: { env: 'prod' }, facts: 'snapshot', secretParams: true },
    dev: { labels: { env: 'dev' } },
  });
  await world.publish(present);
  await world.connect('prod');
  await before?.(world);
  await COMMANDS[command].prepare?.(world, { present, next });
  const machine = await arrange?.(world);
  world.tick();

  const messages = [];
  const warn = (text) => messages.push(text);
  const stored = await documentsIn(world, watches);
  const { compiled, bundle } = await build(next);
  const error = await COMMANDS[command]
    .run(world.fleet({ notify: warn, ...machine }), { compiled, bundle: { ...bundle, ...ofSources }, relabels, warn })
    .then(
      () => undefined,
      (thrown) => (says.test(thrown.message) ? thrown : raise(thrown)),
    );
  const hasWritten = String(await documentsIn(world, watches)) !== String(stored);

  if (error) return hasWritten ? 'after' : 'stop';
  if (!messages.some((text) => says.test(text))) return 'off';
  return hasWritten ? 'warn' : 'stop';
}

describe.each(Object.entries(GUARDS))('the guard %s', (guard, cells) => {
  const fault = FAULTS[guard];

  it.each(Object.keys(COMMANDS))('for %s', async (command) => {
    const action = fault.notFor?.includes(command) ? 'off' : cells[COMMANDS[command].way ?? 'publish'];
    expect(await outcomeOf(command, { ...fault, ...fault.for?.[command] })).toBe(action);
  });
});

it.each(['publish', 'publishFile', 'compile', 'sync', ...PROMOTIONS])(
  '%s does not bring a policy that refuses everything from a canary to the other clusters',
  async (command) => {
    const arrange = async (world) => void (await world.publish([MAPS, FAILING], { candidate: { clusters: ['dev'] } }));
    expect(await outcomeOf(command, { ...FAULTS.failingPolicy, arrange })).toBe('stop');
  },
);

it('`facts push` warns if the function cannot decrypt its Secrets', async () => {
  const fault = {
    says: /cannot decide login with this snapshot.*`sealingKey`/,
    present: [MAPS, LOGIN],
    next: [MAPS, LOGIN, EXTRA],
    async arrange(world) {
      world.project.sealingKey = (await createSealingKey()).publicKey;
    },
  };
  expect(await outcomeOf('pushFacts', fault)).toBe('warn');
});

it('only a function that could not read it keeps a rollback from writing', () => {
  expect(Object.keys(GUARDS).filter((guard) => GUARDS[guard].rollback === 'stop')).toEqual(['readableFormat']);
});
