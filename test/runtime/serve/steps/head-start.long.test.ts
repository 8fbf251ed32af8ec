/** A slow store takes no time from registries and live facts. Everything runs on the virtual clock of `slow-store.ts`. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clusterKey, encodeBundle, toBytes } from '#runtime/bundle';
import { loadSigstore } from '#runtime/images/verify-digest.ts';
import { answerOfHeadStart } from '#runtime/serve/steps/head-start.ts';
import { controlThreads } from '../../../scenarios/fleet-simulation/scheduler.ts';
import { namespace, policy } from '../../../support/fixtures/manifests.ts';
import { putDocument } from '../../../support/fixtures/served.ts';
import { attestorOf, compiledOf, reviewOf, shipped } from '../../../support/images/documents.ts';
import { startRegistry } from '../../../support/images/registry.ts';
import { newKey, push, sign } from '../../../support/images/signing.ts';
import { random } from '../../../support/random.ts';
import { PLATFORMS, slowStore } from '../slow-store.ts';

const [key, registry] = [newKey(), await startRegistry({ referrers: true })];
afterAll(registry.close);
await loadSigstore();
beforeAll(controlThreads);

const HOUR_MS = 3_600_000;
const DELAYS_MS = [0, 500, 1_000, 1_500, 2_000, 2_500, 3_000, 3_500, 4_000, HOUR_MS];
const LIVE = { source: 'live', server: 'https://prod.test', token: 'sealed' };

const bundleOf = async (documents) => ({ bundle: await encodeBundle({ compiled: compiledOf(documents) }) });
const spec = { images: [`${registry.host}/shop/*`], key: key.pem, transparencyLog: false, onUnavailable: 'Allow' };
const SIGNED = [...shipped('image-signatures'), attestorOf(spec)];
const onPods = (name, expression) => policy(name, expression, { resources: ['pods'] });
const READS_NAMESPACE = onPods('frozen', "!('frozen' in namespaceObject.metadata.labels)");
const IMAGES = {
  mild: await bundleOf(SIGNED),
  closed: await bundleOf([...SIGNED, ...onPods('closed', 'false')]),
  newer: await bundleOf([...SIGNED, ...onPods('open', 'true')]),
  withFacts: await bundleOf([...SIGNED, ...READS_NAMESPACE]),
};

/** An idle instance, and a registry whose three round trips take most of the time that it has. */
async function withRegistry(platform, hasHead, revision = undefined) {
  const registryFetch = async ({ pathname }, { signal }) => {
    await world.sleep(900);
    signal.throwIfAborted();
    const text = pathname.includes('/referrers/')
      ? JSON.stringify({ manifests: registry.referrers.get(pathname) ?? [] })
      : registry.files.get(pathname);
    // A real stream needs turns of the event loop, in which the virtual clock would run ahead.
    const chunks = text === undefined ? [] : [toBytes(text)];
    const reader = { read: async () => ({ value: chunks.shift() }), cancel: async () => undefined };
    return { status: text === undefined ? 404 : 200, headers: new Headers(), body: { getReader: () => reader } };
  };
  const world = await slowStore(platform, hasHead, { bundles: IMAGES, deciderOptions: { registryFetch } });
  if (revision) await world.publish(revision);
  const ask = await world.warmInstance();
  await world.pass(200_000);

  const images = [await sign(push(registry), key), push(registry)];
  const review = (image, instance = ask) => instance(undefined, reviewOf([image.pinned], { namespace: 'shop' }));
  return { world, review, signed: images[0], unsigned: images[1] };
}

describe.each(Object.entries(PLATFORMS))('on %s', (_, platform) => {
  const { int, chance } = random(Number(process.env.POSTERN_TEST_SEED ?? 1));
  const stories = DELAYS_MS.map((delayMs) => ({ delayMs: delayMs + int(500), hasHead: chance(0.7) }));

  it('an instance with the current policies verifies images as ever, at each delay of the store', async () => {
    for (const story of stories) {
      for (const isSigned of [true, false]) {
        const { world, review, signed, unsigned } = await withRegistry(platform, story.hasHead);
        world.delayOf = () => story.delayMs;
        const answer = await world.run(review(isSigned ? signed : unsigned));

        const message = isSigned ? undefined : expect.stringMatching(/it has no signature$/);
        expect(answer, JSON.stringify(story)).toMatchObject({ allowed: isSigned, warnings: [], message });
        expect(answer.tookMs).toBeLessThan(4_550);
      }
    }
  });

  it('it gets live facts as ever', async () => {
    const bundles = { mild: await bundleOf(READS_NAMESPACE) };
    for (const story of stories) {
      const connectApi = () => async (call) => {
        await world.sleep(Math.min(call.timeoutMs, 3_000));
        if (call.timeoutMs < 3_000) throw new Error('no answer in time');
        return { status: 200, text: JSON.stringify(namespace('default', { frozen: 'yes' })) };
      };
      const world = await slowStore(platform, story.hasHead, { bundles, facts: LIVE, connectApi });
      const ask = await world.warmInstance();
      await world.pass(200_000);
      world.delayOf = () => story.delayMs;

      expect(await world.run(ask(undefined, reviewOf(['nginx']))), JSON.stringify(story)).toMatchObject({
        allowed: false,
        message: expect.stringContaining('frozen'),
      });
    }
  });

  it.each([
    ['closed', false],
    ['newer', true],
  ])('a revision `%s` that comes late counts, with what the registry has said meanwhile', async (name, allowed) => {
    const { world, review, signed } = await withRegistry(platform, false);
    await world.publish(name);
    world.delayOf = (name) => (name.startsWith('clusters/') ? 3_500 : 0);

    expect(await world.run(review(signed))).toMatchObject({ allowed, warnings: [] });
  });

  it('an unsigned image stays denied if the policies read the snapshot too', async () => {
    const { world, review, unsigned } = await withRegistry(platform, true, 'withFacts');
    world.delayOf = () => HOUR_MS;

    expect(await world.run(review(unsigned))).toMatchObject({ message: expect.stringContaining('has no signature') });
  });

  it('a new instance that has waited long for the store sees no outage of the registry', async () => {
    const { world, review, signed } = await withRegistry(platform, false);
    world.delayOf = (name) => (name.startsWith('clusters/') ? 3_500 : 0);

    expect(await world.run(review(signed, world.startInstance()))).toMatchObject({
      allowed: false,
      message: expect.stringContaining('the store or the start was slow'),
    });
  });

  it('a caller whose token was revoked meanwhile gets no verdict', async () => {
    const { world, review, signed } = await withRegistry(platform, false);
    const tokens = [`sha256-${'0'.repeat(64)}`];
    await putDocument(
      world.bucket,
      clusterKey('prod'),
      toBytes(JSON.stringify({ cluster: 1, channel: 'stable', tokens })),
    );
    world.delayOf = () => 1_000;

    expect((await world.run(review(signed))).allowed).toBeUndefined();
  });
});

it('with live facts, a head start counts only for the same routings, which say what repairs a role', async () => {
  const task = { facts: { live: LIVE }, routings: [{ routing: 'old' }] };
  const headStart = { task, answer: { kind: 'verdict' } };

  expect(await answerOfHeadStart(headStart, task)).toBe(headStart.answer);
  expect(await answerOfHeadStart(headStart, { ...task, routings: [{ routing: 'new' }] })).toBeUndefined();
});
