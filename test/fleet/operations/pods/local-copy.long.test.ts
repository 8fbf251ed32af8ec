/** The stages of a change to a local copy, and its reserve. `cluster/node/kubelet.cluster.ts` runs the same with real Pods. */
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import { fleetStatus, reminders } from '#fleet/operations';
import { webhookEndpointOf } from '#fleet/operations/objects/installed.ts';
import { createSigningKey, readSigningKey, signedStore } from '#runtime/bundle';
import { readReserveFile } from '#runtime/settings/reserve-file.ts';
import { withReserve } from '#runtime/store/reserve.ts';
import { sendProbe } from '#sender';
import { mutation, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';

const MAPS = [policy('maps')];
const WIDER = [...MAPS, policy('secrets', NOT_BAD, { resources: ['secrets'] })];
const ENFORCED = ['admitted', 'denied'];
const [COPY, FUNCTION] = ['postern/postern:443', 'https://postern.test'];

let [fleet, world, prod] = [];
async function start() {
  fleet = await exportedFleet();
  ({ world, prod } = fleet);
  await fleet.join({ wantsLocalCopy: true });
}
beforeEach(start);

const hasCopy = () => prod.objects.has('Deployment postern/postern');
const address = () => webhookEndpointOf([prod.objects.get('ValidatingWebhookConfiguration postern')]).address;
const reserveText = () => prod.objects.get('ConfigMap postern/postern')?.data?.['reserve.json'] ?? '';

/** A new Pod, with the reserve that the cluster has now. It answers while its Deployment exists. */
async function startCopy(text = reserveText()) {
  const POSTERN_RESERVE = join(world.project.folder, 'reserve.json');
  await writeFile(POSTERN_RESERVE, text);
  const reserve = await readReserveFile({ POSTERN_RESERVE }, () => undefined);
  const { unverified } = (await fleet.senderFleet()).store;
  const store = signedStore(reserve ? withReserve(unverified, reserve) : unverified, {
    trusted: world.project.publicKeys,
  });
  const app = world.startFunction({ store, clusters: ['prod'] });
  await app.warm();
  prod.callService = async ({ path }, body) => {
    if (!hasCopy()) throw new Error('service not found');
    const headers = { 'content-type': 'application/json' };
    const response = await app.fetch(new Request(`https://copy${path}`, { method: 'POST', headers, body }));
    return { status: response.status, text: await response.text() };
  };
}

async function sync(policies = MAPS, changes = {}) {
  const result = await fleet.sync(policies, {}, changes);
  await fleet.deliver();
  return result;
}

/** Where the webhooks point after one more sync, whether there is a copy, and whether the sync waits. */
async function step() {
  const { waiting, failure } = await sync();
  expect([failure, await fleet.verdicts()]).toEqual([undefined, ENFORCED]);
  return [address(), hasCopy(), waiting !== undefined];
}

it('mutations share a call once the copy has reported that it can answer one, whatever the function says', async () => {
  const mixed = ['Fail', 'Ignore'].map((failurePolicy) =>
    mutation(failurePolicy.toLowerCase(), "'x'", { spec: { failurePolicy, reinvocationPolicy: 'IfNeeded' } }),
  );
  const syncAfterReport = async (server) => {
    await fleet.reportFormats({ server });
    const { diagnostics } = await sync([...MAPS, ...mixed]);
    const isShared = JSON.stringify([...prod.objects.values()]).includes('.guarded');
    return { isShared, warning: diagnostics.find(({ code }) => code === 'separate-calls')?.message };
  };
  await sync();
  await startCopy();
  await sync();

  expect(await syncAfterReport(11)).toEqual({ isShared: false, warning: expect.stringContaining('copy is too old') });
  expect(await syncAfterReport(12)).toEqual({ isShared: true });

  // The copy alone goes back.
  await fleet.reportFormats({ server: 11 });
  expect(await fleet.status()).toMatchObject({ state: 'failing', reason: expect.stringContaining('older than its') });
  await fleet.reportFormats({ server: 12 });
  expect((await fleet.status()).state).toBe('enforcing');
});

describe('a change', () => {
  const beginWithFunction = async () => {
    fleet.declare({ localCopy: false });
    await sync();
    fleet.declare({ localCopy: true });
  };

  it('moves the webhooks only to a copy that answers and reaches the function, and holds back no policy', async () => {
    await beginWithFunction();
    expect(await step()).toEqual([FUNCTION, true, true]);
    expect((await sync(WIDER)).diagnostics).toMatchObject([{ message: expect.stringContaining('no endpoints') }]);
    expect([await world.verdict('prod', 'Secret', 'bad'), (await fleet.status()).state]).toEqual(['denied', 'pending']);
    world.app = undefined;
    await startCopy();
    world.app = fleet.start();
    // The copy pauses after its failure, so this probe is answered from the reserve.
    await sendProbe(await fleet.senderFleet(), 'prod');
    expect(await step()).toEqual([FUNCTION, true, true]);
    expect(await step()).toEqual([COPY, true, false]);
    expect(prod.objects.has('ValidatingWebhookConfiguration postern-preflight')).toBe(false);
  });

  it('to a copy that does not answer has its cause in status, with and without access to the cluster', async () => {
    await beginWithFunction();
    await sync();
    for (const command of [fleet.ci(), world.fleet()])
      expect((await fleetStatus(command, true)).clusters[0].reason).toMatch(
        /no endpoints available.*once that answers/,
      );
    await startCopy();
    await fleet.report();
    expect((await fleet.status()).reason).toMatch(/: run `postern sync`/);
  });

  it('back waits until the API server reaches the function, and keeps the copy until the webhooks have left it', async () => {
    await sync();
    await startCopy();
    fleet.declare({ localCopy: false });
    prod.isCutOff = true;
    for (const _ of [1, 2]) expect(await step()).toEqual([COPY, true, true]);
    prod.isCutOff = false;
    await fleet.report();
    await fleet.sync(MAPS);
    expect((await fleet.sync(MAPS)).waiting).toContain('to leave the local copy');
    world.tick(3_600);
    expect([await step(), await step()]).toEqual([
      [FUNCTION, true, true],
      [FUNCTION, false, false],
    ]);
  });

  it('without a sender takes two syncs', async () => {
    fleet.declare({ sender: false, localCopy: false });
    const next = () =>
      fleet
        .sync(MAPS)
        .then(fleet.apply)
        .then(() => [address(), hasCopy()]);
    await next();
    fleet.declare({ localCopy: true });
    expect([await next(), await next()]).toEqual([
      [FUNCTION, true],
      [COPY, true],
    ]);
    fleet.declare({ localCopy: false });
    expect([await next(), await next()]).toEqual([
      [FUNCTION, true],
      [FUNCTION, false],
    ]);
  });

  it('with access has no gap after any write, and gives the copy a reserve', async () => {
    delete world.project.out;
    const direct = async (localCopy) => {
      fleet.declare({ localCopy });
      return (await world.sync(MAPS)).clusters[0];
    };
    await direct(false);
    const seen = new Set();
    world.beforeWrite = async () => seen.add(String(await fleet.verdicts()));
    expect((await direct(true)).failure).toContain('no endpoints');
    await startCopy();
    await direct(true);
    expect([address(), reserveText() !== '', (await direct(true)).actions]).toEqual([COPY, true, []]);
    await direct(false);
    await direct(false);
    expect([address(), hasCopy(), [...seen]]).toEqual([FUNCTION, false, [String(ENFORCED)]]);
  });

  it('has no gap in any order of edits, syncs, applies and reports', async () => {
    const steps = {
      edit: () => fleet.declare({ localCopy: !world.project.clusters.prod.localCopy }),
      sync: () => fleet.sync(MAPS),
      apply: () => fleet.apply(),
      report: () => fleet.report(),
      all: () => sync(),
      start: () => hasCopy() && startCopy(),
    };
    const orders = fc.array(fc.constantFrom(...Object.keys(steps)), { minLength: 30, maxLength: 30 });
    for (const order of fc.sample(orders, { seed: 1, numRuns: process.env.POSTERN_TEST_ALL ? 100 : 2 })) {
      await start();
      await beginWithFunction();
      const { callService: withoutPod } = prod;
      for (const [index, name] of order.entries()) {
        await steps[name]();
        if (!hasCopy()) prod.callService = withoutPod;
        expect(await fleet.verdicts(), order.slice(0, index + 1).join()).toEqual(ENFORCED);
      }
    }
  });
});

describe('the reserve', () => {
  const restartInOutage = (text) => {
    world.app = undefined;
    return startCopy(text);
  };

  it("has the revision of the cluster's webhooks, until the function is back", async () => {
    fleet.declare({ prefilter: false });
    await sync();
    await sync(WIDER);
    await world.publish([policy('maps', 'false')]);
    await restartInOutage();
    expect([await fleet.verdicts(), await world.verdict('prod', 'Secret', 'bad')]).toEqual([ENFORCED, 'denied']);
    expect((await fleetStatus(world.fleet(), true)).clusters[0].reason).toContain('decides by revision 2');
    world.app = fleet.start();
    await fleet.report();
    expect(await fleet.verdicts()).toEqual(['denied', 'denied']);
    const notes = async () => reminders(await fleetStatus(fleet.ci(), true), world.project, world.now()).join();
    expect(await notes()).toContain('revision 2 from its reserve');
    world.tick(90_000);
    await fleet.report();
    expect(await notes()).toBe('');
    world.app = undefined;
    expect((await fleet.status()).state).toBe('failing');
  });

  it('also has the revision of the earlier webhooks, which call until the new ones are applied', async () => {
    const bundles = () => Object.keys(JSON.parse(reserveText()).objects).filter((key) => key.startsWith('bundles/'));
    await sync();
    const [earlier] = bundles();

    await sync(WIDER);
    expect(bundles()).toEqual([expect.any(String), earlier]);
  });

  it('is written once, restarts no Pod, and shows in a plan without the key', async () => {
    await sync();
    const [text, { spec }] = [reserveText(), prod.objects.get('Deployment postern/postern')];
    const plan = async (policies) => (await fleet.sync(policies, { isDryRun: true }, { signer: undefined })).actions;
    expect([await plan(MAPS), (await sync()).actions, reserveText()]).toEqual([[], [], text]);
    expect(await plan(WIDER)).toEqual((await sync(WIDER)).actions);
    expect(prod.objects.get('Deployment postern/postern').spec).toEqual(spec);
  });

  it('stays while the webhooks wait for facts', async () => {
    await sync();
    await sync([...WIDER, policy('frozen', 'namespaceObject != null')]);
    await restartInOutage();
    expect(await fleet.verdicts()).toEqual(ENFORCED);
  });

  it('follows a new token and a new signing key', async () => {
    await sync();
    await fleet.join({ rotates: true });
    await sync();
    await restartInOutage();
    expect(await fleet.verdicts()).toEqual(ENFORCED);
    const signer = await readSigningKey(await createSigningKey());
    world.project.publicKeys.push(signer.publicKey);
    const store = signedStore(world.bucket, { trusted: world.project.publicKeys, signer });
    world.app = fleet.start();
    await sync(MAPS, { signer, store, hasPresentSignature: async () => false });
    world.project.publicKeys.shift();
    await sync(MAPS, { signer, store });
    await restartInOutage();
    expect(await fleet.verdicts()).toEqual(ENFORCED);
  });

  it('is made again when the trusted keys change, because it may have the signature of one that has ended', async () => {
    world.project.publicKeys.push((await readSigningKey(await createSigningKey())).publicKey);
    await sync();
    const before = reserveText();
    world.project.publicKeys.pop();
    await sync();
    expect(JSON.parse(reserveText()).time > JSON.parse(before).time).toBe(true);
  });

  it.each(['clusters/', 'channels/', 'bundles/'])(
    'with an edit in %s is not used, and does no harm while the function answers',
    async (folder) => {
      await sync();
      const { time, objects } = JSON.parse(reserveText());
      const key = Object.keys(objects).find((one) => one.startsWith(folder));
      const edited = JSON.stringify({
        time,
        objects: { ...objects, [key]: btoa(`${atob(objects[key]).slice(0, folder === 'bundles/' ? 99 : undefined)} `) },
      });
      await startCopy(edited);
      expect(await fleet.verdicts()).toEqual(ENFORCED);
      await restartInOutage(edited);
      expect((await fleetStatus(world.fleet(), true)).clusters[0].reason).toContain('cannot use the function');
    },
  );

  it('is left out above its limit, and each sync says so', async () => {
    await sync();
    const large = Array.from({ length: 8 }, (_, index) =>
      policy(`large-${index}`, `object.metadata.name != '${randomBytes(24_000).toString('base64')}'`),
    );
    for (const _ of [1, 2])
      expect((await sync(large)).diagnostics).toContainEqual(expect.objectContaining({ code: 'no-reserve' }));
    expect(reserveText()).toBe('');
  });
});
