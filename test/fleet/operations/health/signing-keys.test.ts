import { beforeEach, describe, expect, it } from 'vitest';
import { diagnose, readKeyReport } from '#fleet/operations';
import { leakedKeyFindings, signingKeyFindings } from '#fleet/operations/health/signing-keys.ts';
import { StoreError } from '#runtime/bundle';
import { policy } from '../../../support/fixtures/manifests.ts';
import { deploy, fleetWith, newSigner } from '../keys/machine.ts';
import { withNewKey } from '../publish/machines.ts';
import { createWorld } from '../world.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
beforeEach(async () => {
  world = await createWorld({ prod: {} });
  await world.sync([policy('maps')]);
  await world.publish([policy('maps')], { channel: 'lab' });
});

async function signAgain({ store }, key) {
  const { bytes, etag } = await store.get(key);
  await store.putIfMatch(key, bytes, etag);
}

it('a project with one key has no finding', async () => {
  expect(await signingKeyFindings(world.fleet())).toEqual([]);
});

describe('during a change of the key', () => {
  it('`doctor` warns of each channel and cluster that still needs the old key', async () => {
    const machine = await withNewKey(world);
    const [old, next] = machine.project.publicKeys;
    await signAgain(machine, 'channels/stable.json');

    expect((await diagnose(world.fleet(machine))).store.slice(-2)).toEqual([
      {
        check: 'signing key',
        result: 'ok',
        message: expect.stringContaining(
          `${old} is needed for channels/lab.json, clusters/prod.json. Before you remove`,
        ),
        warning: true,
      },
      { check: 'signing key', result: 'ok', message: `${next} is needed for channels/stable.json` },
    ]);
  });

  it('nothing needs the old key once all documents are signed again', async () => {
    const machine = await withNewKey(world);
    for (const key of ['channels/stable.json', 'channels/lab.json', 'clusters/prod.json'])
      await signAgain(machine, key);

    const [ofOldKey] = await signingKeyFindings(world.fleet(machine));

    expect(ofOldKey).toEqual({
      check: 'signing key',
      result: 'ok',
      message: expect.stringContaining(`nothing needs ${world.project.publicKeys[0]}, unless an earlier revision does`),
    });
  });

  it('a snapshot that the old key has signed needs it', async () => {
    await world.store.putIfAbsent('facts/prod.json.gz', new Uint8Array(1));

    const [ofOldKey] = await signingKeyFindings(world.fleet(await withNewKey(world)));

    expect(ofOldKey.message).toContain('facts/prod.json.gz');
  });

  it('a machine without a signing key names them too, but cannot tell which key is old', async () => {
    const [ofOldKey] = await signingKeyFindings(world.fleet({ ...(await withNewKey(world)), signer: undefined }));

    expect(ofOldKey).toEqual({ check: 'signing key', result: 'ok', message: expect.stringMatching(/prod\.json$/) });
  });

  it('a read that fails is a failed check, and not "nothing needs it"', async () => {
    const machine = await withNewKey(world);
    const get = (key, options) =>
      options?.isUnverified
        ? Promise.reject(new StoreError('unavailable', 'no answer'))
        : machine.store.get(key, options);

    const { store } = await diagnose(world.fleet({ ...machine, store: { ...machine.store, get } }));

    expect(store.at(-1)).toEqual({ check: 'signing key', result: 'failed', message: 'no answer' });
  });
});

describe('after a leak', () => {
  const afterLeak = async (changes = {}) => {
    const signer = await newSigner();
    return fleetWith(world, { signer, publicKeys: [signer.publicKey], leakedKeys: world.project.publicKeys }, changes);
  };

  it('`doctor` fails, and `keys` marks the key, until the function distrusts it', async () => {
    const fleet = await afterLeak();
    const [leaked] = world.project.publicKeys;
    deploy(world, [leaked, ...fleet.project.publicKeys]);

    expect((await diagnose(fleet)).function.at(-1)).toMatchObject({
      result: 'failed',
      message: expect.stringContaining(`leaked key ${leaked}`),
    });
    expect((await readKeyReport(fleet)).keys).toMatchObject([{ isLeaked: false }, { key: leaked, isLeaked: true }]);

    deploy(world, fleet.project.publicKeys);
    expect(await leakedKeyFindings(fleet)).toEqual([]);
  });

  it('a function that does not answer is not checked', async () => {
    const fleet = await afterLeak({ call: () => Promise.reject(new Error('no route')) });

    expect(await leakedKeyFindings(fleet)).toMatchObject([
      { result: 'skipped', message: expect.stringMatching(/^not checked.*no route/) },
    ]);
  });
});
