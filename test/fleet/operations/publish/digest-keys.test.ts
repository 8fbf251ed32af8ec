/** A key in a service is kept from a function or a Pod that cannot use it. */
import { beforeEach, expect, it } from 'vitest';
import {
  disconnectCluster,
  makeMove,
  readCluster,
  refuseOlderReaders,
  resignStore,
  suspendPolicy,
  syncFleet,
} from '#fleet/operations';
import { digestKeyOf, StoreError } from '#runtime/bundle';
import { build, policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { NO_ACCESS } from '../fake-cluster.ts';
import { deploy, fleetWith, newSigner } from '../keys/machine.ts';
import { answeringFormats } from './machines.ts';

const NEXT = await build([policy('maps'), policy('more'), policy('next')]);
const { sign, publicKey: plainKey } = await newSigner();
const KEY = digestKeyOf(plainKey);

let exported: Awaited<ReturnType<typeof exportedFleet>>;
beforeEach(async () => {
  exported = await exportedFleet();
  await exported.join();
  await exported.sync([policy('maps')]);
  await exported.world.publish([policy('maps'), policy('more')]);
  await exported.reportFormats({ sender: 10 });
  deploy(exported.world, [...exported.world.project.publicKeys, KEY]);
});

function fleet(changes = {}, signer = { publicKey: KEY, sign }) {
  const { world } = exported;
  const machine = { signer, publicKeys: [...world.project.publicKeys, KEY] };
  return fleetWith(world, machine, { cluster: () => NO_ACCESS, ...changes });
}

const publish = (given) => makeMove(given, { kind: 'publish', channel: 'stable', ...NEXT });
const sync = (given) => syncFleet(given, { ...NEXT, out: exported.out });

it.each([
  ['keys add', () => refuseOlderReaders(fleet(), KEY)],
  ['keys resign', () => resignStore(fleet())],
  ['publish', () => publish(fleet())],
  [
    'a sync that deploys no Pod',
    () => {
      exported.world.project.image = undefined;
      return sync(fleet());
    },
  ],
])('an older sender stops %s', async (_, run) => {
  await expect(run()).rejects.toThrow('upgrade first: the sender of prod cannot use a key like');
});

it.each([
  ['a rollback', () => makeMove(fleet(), { kind: 'rollback', channel: 'stable' })],
  ['a disconnect', () => disconnectCluster(fleet(), 'prod', undefined, true)],
  [
    'a suspension',
    async () => suspendPolicy(fleet(), new Map([['prod', await readCluster(fleet().store, 'prod')]]), 'maps', 60_000),
  ],
  ['a publish with the key file', () => publish(fleet({}, exported.world.fleet().signer))],
  [
    'a publish once it is silent',
    () => {
      exported.world.tick(600);
      return publish(fleet());
    },
  ],
])('an older sender does not stop %s', async (_, run) => {
  await expect(run()).resolves.toBeDefined();
});

it('the sync that upgrades an older sender only warns', async () => {
  const notes = [];

  await sync(fleet({ notify: (text) => notes.push(text) }));

  expect(notes).toEqual([expect.stringMatching(/the sender of prod cannot use.*postern:1 is of this version/)]);
});

it.each([
  ['keys add', (given) => refuseOlderReaders(given, KEY)],
  ['publish', publish],
])('an older function stops %s, even if it lists no keys', async (_, run) => {
  await expect(run(fleet(answeringFormats(exported.world, { documents: 10 })))).rejects.toThrow('init --upgrade');
});

it.each([
  { project: 'has no `url` yet', url: undefined, fault: 'CredentialsProviderError', isTaken: true },
  { project: 'has no bucket yet', url: 'https://postern.example.com', fault: 'NoSuchBucket', isTaken: true },
  { project: 'cannot read its bucket', url: 'https://postern.example.com', fault: 'AccessDenied', isTaken: false },
])('a project that $project takes the key: $isTaken', async ({ url, fault, isTaken }) => {
  const { project, store } = fleet();
  const error = new StoreError('unavailable', 'no list', Object.assign(new Error(fault), { name: fault }));
  const notes = [];
  const changes = { project: { ...project, url }, store: { ...store, list: () => Promise.reject(error) } };

  const result = await refuseOlderReaders(fleet({ ...changes, notify: (text) => notes.push(text) }), KEY).catch(
    (thrown) => thrown,
  );

  expect([result, notes]).toEqual(isTaken ? [undefined, [expect.stringMatching(/^not checked/)]] : [error, []]);
});
