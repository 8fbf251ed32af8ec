/** Images under a pile of nightly scans, which are labelled as signatures, as by cosign 3.0. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { createImageVerifier } from '#runtime/images';
import { TimedOut, Unavailable } from '#runtime/images/failure.ts';
import { blamePile } from '#runtime/images/search.ts';
import { attestorOf, compiledOf } from '../../support/images/documents.ts';
import { stopHedging } from '../../support/images/hedging.ts';
import { acceptPushes, startRegistry } from '../../support/images/registry.ts';
import { newKey, PROVENANCE, push, sign } from '../../support/images/signing.ts';
import { openCosign } from './cosign.ts';

const cosign = await openCosign();
afterAll(() => cosign?.close());

const key = newKey();
const TOO_MANY = /^its \d+ signatures and attestations are too many to read .*: delete the old ones/;

async function start(options = {}, pem = key.pem) {
  const registry = await startRegistry({ referrers: true, ...options });
  onTestFinished(registry.close);
  const spec = { images: [`${registry.host}/shop/*`], key: pem, transparencyLog: false };
  const [attestor] = compiledOf([attestorOf(spec)]).attestors;

  let ahead = 0;
  stopHedging();
  const asked = [];
  const registryFetch = (url, init) => asked.push(url.href) && fetch(url, init);
  const verifier = createImageVerifier({ registryFetch, cacheBytes: 4e6, now: () => Date.now() + ahead });
  const ask = async (image, asks, predicateType = '') => {
    asked.length = 0;
    const need = { image: image.pinned, attestor, asks, predicateType };
    return (await verifier.source(Date.now() + ahead + 200_000).fetch([need]))[0];
  };
  const expireVerdicts = () => {
    ahead += 600_000;
  };
  return { registry, asked, ask, expireVerdicts };
}

/** Files scans of about `bytes` each. With `isShared` they have one blob, which saves the test time and memory. */
async function addScans(image, count, bytes, isShared = false) {
  const scan = (night) => ({ type: 'scan', predicate: { night, padding: 'x'.repeat(bytes * 0.75) } });
  if (isShared) return sign(image, key, 'bundle', { ...scan(0), copies: count });

  for (let night = 0; night < count; night++) await sign(image, key, 'bundle', scan(night));
  return image;
}

const build = async (image) => sign(await sign(image, key), key, 'bundle', { type: PROVENANCE });

describe.each([true, false])('with the referrers API: %s', (referrers) => {
  it('a year of scans of 1 MB hides no signature, no provenance and no scan', async () => {
    const { registry, asked, ask } = await start({ referrers });
    const image = await addScans(await build(push(registry)), 365, 1e6, true);

    for (const question of [['signature'], ['attestation', PROVENANCE]]) {
      expect(await ask(image, ...question)).toEqual({ digest: image.digest });
      expect(asked.length).toBeLessThan(25);
    }
    expect(await ask(image, 'attestation', 'scan')).toEqual({ digest: image.digest });
    expect(asked.length).toBeLessThan(25);
    expect((await ask(image, 'attestations', PROVENANCE)).statements).toHaveLength(1);
  });
});

it('a signature in the middle of the pile is found, and the next search skips the scans', async () => {
  const { registry, asked, ask, expireVerdicts } = await start();
  const image = await addScans(await build(await addScans(push(registry), 60, 0)), 60, 100);

  expect(await ask(image, 'signature')).toEqual({ digest: image.digest });
  expireVerdicts();
  expect(await ask(image, 'signature')).toEqual({ digest: image.digest });
  expect(asked.length).toBeLessThan(5);
});

it('scans of a middle size use up no bytes, and are no signature', async () => {
  const { registry, ask } = await start();
  const image = await addScans(push(registry), 90, 150_000);

  expect((await ask(image, 'signature')).failure).toBe('it has no signature');
  expect((await ask(await build(image), 'attestations', PROVENANCE)).statements).toHaveLength(1);
});

it.each([
  [120, 0, 'more than 100 attestations of type scan'],
  [14, 1e6, 'bytes'],
])('a policy that reads all of %i scans of %i bytes gets the cause and the remedy', async (count, bytes, cause) => {
  const { registry, ask } = await start();
  const answer = await ask(await addScans(push(registry), count, bytes), 'attestations', 'scan');

  expect(answer).toEqual({
    digest: expect.any(String),
    failure: expect.stringMatching(TOO_MANY),
    isUnavailable: false,
  });
  expect(answer.failure).toContain(cause);
});

it('a pile that uses up the time is no outage, unlike a timeout for an ordinary image', () => {
  const timeout = new TimedOut('registry.test did not answer in time');
  expect(blamePile(timeout, 5)).toBe(timeout);
  expect(blamePile(timeout, 17)).not.toBeInstanceOf(Unavailable);
  expect(blamePile(timeout, 17).message).toMatch(TOO_MANY);
});

it('a pile that makes the registry throttle is no outage', async () => {
  const { registry, ask } = await start();
  const image = await addScans(push(registry), 120, 0, true);
  registry.options.fault = (path) => path.includes('/manifests/sha256:') && [429, '', { 'retry-after': '600' }];

  expect(await ask(image, 'signature')).toMatchObject({
    failure: expect.stringMatching(TOO_MANY),
    isUnavailable: false,
  });
});

describe.skipIf(!cosign)('the real cosign (needs micromamba)', () => {
  it('files scans that hide nothing and are no signature, in both kinds of registry', async () => {
    const [built, scan] = ['https://example.com/build', 'https://example.com/scan'];
    await cosign.generateKey();

    for (const referrers of [true, false]) {
      const { registry, ask } = await start({ referrers }, readFileSync(join(cosign.home, 'cosign.pub'), 'utf8'));
      registry.options.fault = acceptPushes(registry);
      const image = push(registry);
      await cosign.attest(image.pinned, scan, { padding: 'x'.repeat(4_000_000) });
      expect((await ask(image, 'signature')).failure).toBe('it has no signature');

      const other = push(registry);
      await cosign.sign(other.pinned, 'bundle');
      await cosign.attest(other.pinned, built, {});
      // Too large to download: without its type, the provenance would have a gap.
      await cosign.attest(other.pinned, scan, { padding: 'x'.repeat(4_000_000) });
      expect(await ask(other, 'signature')).toEqual({ digest: other.digest });
      expect((await ask(other, 'attestations', built)).statements).toHaveLength(1);
    }
    expect(cosign.strays).toEqual([]);
  });
});
