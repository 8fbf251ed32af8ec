import { expect, it } from 'vitest';
import { nativePolicies } from '#fleet/operations';
import { copiedBindings } from '#fleet/operations/publish/native-policies.ts';
import { bundleKey } from '#runtime/bundle';
import { compile, NATIVE, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { createWorld } from '../world.ts';

const COPIED = [policy('plain'), policy('second', NOT_BAD, NATIVE), policy('first', NOT_BAD, NATIVE)];
const PLAIN = ['plain', 'second', 'first'].map((name) => policy(name));

it.each([
  { policy: 'a', copies: ['a', 'a.shop.small'] },
  { policy: 'a.b', copies: ['a.b', 'a.b.shop.small'] },
])(
  'the copies of $policy are told from those of a policy with a longer or shorter name',
  ({ policy: name, copies }) => {
    const bindings = ['a', 'a.shop.small', 'a.b', 'a.b.shop.small', 'ab'].map((copy) => ({
      kind: 'ValidatingAdmissionPolicyBinding',
      name: copy,
    }));
    const natives = [...bindings, { kind: 'ValidatingAdmissionPolicy', name: 'a.b.c' }];

    expect(copiedBindings(compile([policy('a'), policy('a.b')]), name, natives, 'validate')).toEqual(copies);
  },
);

it('lists the policies with a copy in the named clusters', async () => {
  const world = await createWorld({ prod: {} });
  const { moves } = await world.sync(COPIED);
  await world.connect('by-hand');

  expect((await nativePolicies(world.store, [])).validate).toEqual(['first', 'second']);
  expect((await nativePolicies(world.store, ['by-hand'])).validate).toEqual([]);

  world.lost.add(bundleKey(moves[0].channel.digest));
  expect((await nativePolicies(world.store, [])).validate).toEqual([]);
});

it('finds the copies that a sync has kept in an outage, given the checkout', async () => {
  const world = await createWorld({ prod: {} });
  await world.sync(COPIED);
  world.app = undefined;
  await world.sync(PLAIN);

  expect((await nativePolicies(world.store, [], world.fleet())).validate).toEqual(['first', 'second']);
});

it('finds the copies that an export has kept in an outage, and none once they are gone', async () => {
  const { world, join, sync, deliver, start, ci } = await exportedFleet();
  await join();
  await sync(COPIED);
  await deliver();
  world.app = undefined;
  await sync(PLAIN);
  expect((await nativePolicies(world.store, [], ci())).validate).toEqual(['first', 'second']);

  world.app = start();
  await sync(PLAIN);
  expect((await nativePolicies(world.store, [], ci())).validate).toEqual([]);
});
