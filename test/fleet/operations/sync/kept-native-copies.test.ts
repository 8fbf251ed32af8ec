/** A sync in an outage keeps a native copy that its revision has dropped. */
import { describe, expect, it } from 'vitest';
import { nativePolicies } from '#fleet/operations';
import { NATIVE, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { createWorld } from '../world.ts';

const withCopies = (names) =>
  ['guard', 'strict'].map((name) => policy(name, NOT_BAD, names.includes(name) ? NATIVE : {}));
const BOTH = ['guard', 'strict'];
const namedOn = async (machine) => (await nativePolicies(machine.store, [], machine)).validate;

describe.each([[[]], [['guard']]])('if the revision has the copies %j', (remaining) => {
  async function exportInOutage({ hasSender }) {
    const fleet = await exportedFleet(hasSender ? {} : { prod: { kubernetes: '1.34' } });
    if (hasSender) await fleet.join();
    await fleet.sync(withCopies(BOTH));
    if (hasSender) await fleet.deliver();

    fleet.world.app = undefined;
    expect(await fleet.sync(withCopies(remaining))).toMatchObject({ delivered: true });
    fleet.world.app = fleet.start();
    expect(await fleet.textOf('native.yaml')).toContain('name: strict');
    return fleet;
  }

  it('the status of an export without a sender asks for a sync', async () => {
    const fleet = await exportInOutage({ hasSender: false });
    expect(await fleet.status()).toMatchObject({
      state: 'pending',
      reason: expect.stringContaining('its native policies are out of date'),
    });

    await fleet.sync(withCopies(remaining));
    expect((await fleet.status()).state).not.toBe('pending');
  });

  it.each(['its files', 'its sender'])('the kept copies of an export are named, by %s', async (source) => {
    const hasSender = source === 'its sender';
    const fleet = await exportInOutage({ hasSender });
    const machine = () => fleet.ci(hasSender ? { readFile: async () => undefined } : {});
    expect(await namedOn(machine())).toEqual(BOTH);

    await fleet.sync(withCopies(remaining));
    expect(await namedOn(machine())).toEqual(remaining);
  });

  it('the kept copies of a sync that applies objects are named', async () => {
    const world = await createWorld({ prod: {} });
    await world.sync(withCopies(BOTH));
    world.app = undefined;
    await world.sync(withCopies(remaining));
    expect(await namedOn(world.fleet())).toEqual(BOTH);

    world.app = world.startFunction();
    await world.sync(withCopies(remaining));
    expect(await namedOn(world.fleet())).toEqual(remaining);
  });
});
