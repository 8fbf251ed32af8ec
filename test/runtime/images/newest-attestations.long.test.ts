/** The guide's policy for scans, in a decider whose webhook fails open and with `onUnavailable: Allow`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { writtenImages } from '#authoring/simulate/written-images.ts';
import { policy } from '../../support/fixtures/manifests.ts';
import { acceptPushes } from '../../support/images/registry.ts';
import { guideScanPolicy, SCAN, scanOf } from '../../support/images/scans.ts';
import { DAY_MS, newKey, push, sign } from '../../support/images/signing.ts';
import { openCosign } from './cosign.ts';
import { startScanDecider } from './scan-decider.ts';

const cosign = await openCosign();
afterAll(() => cosign?.close());

const [key, otherKey] = [newKey(), newKey()];
const CREATED = 'org.opencontainers.image.created';
const BY_FINDINGS = expect.stringMatching(/^denied: .*needs a scan without critical findings$/s);
const TOO_MANY = expect.stringMatching(/^denied: .*are too many to read .*: delete the old ones/s);

const start = (options, more) => startScanDecider(options, { pem: key.pem, policies: guideScanPolicy(), ...more });

/** Files a scan. `more` has further options of `sign`, and can have `signer` and `format`. */
const scan = (image, result, { signer = key, format = 'bundle', ...more } = {}) =>
  sign(image, signer, format, { ...scanOf(result), ...more });

/** Each scan is a blob of its own, so that reading it costs a request and its bytes. */
async function scanDaily(image, from, to, result, more) {
  for (let daysAgo = from; daysAgo >= to; daysAgo--) await scan(image, { daysAgo, ...result }, more);
  return image;
}

describe.each([
  ['with the referrers API', { referrers: true }, 0],
  ['under the fallback tag', { hasBareIndex: true }, 365],
])('%s', (_, options, undated) => {
  it('the newest of a year of scans of 1 MB decides, and few are read', async () => {
    const { registry, ask } = await start(options);
    // Those that no search may reach share a blob, which saves the test 340 MB.
    const image = await scan(push(registry), { daysAgo: 20, critical: 9, bytes: 1e6 }, { copies: 346 });
    await scanDaily(image, 19, 2, { critical: 9, bytes: 1e6 });

    await scan(image, { daysAgo: 1, critical: 0, bytes: 1e6 });
    expect(await ask(image)).toBe('admitted');
    expect(registry.requests.length).toBeLessThan(undated + 45);

    await scan(image, { daysAgo: 0, critical: 1, bytes: 1e6 });
    expect(await ask(image)).toEqual(BY_FINDINGS);
    expect(registry.requests.length).toBeLessThan(45);
  });

  it.each([0, 100_000])('only the newest of the scans of %i bytes is downloaded', async (bytes) => {
    const { registry, ask } = await start(options);
    expect(await ask(await scanDaily(push(registry), 30, 1, { critical: 0, bytes }))).toBe('admitted');

    const read = (part) =>
      new Set(registry.requests.map(({ path }) => path).filter((path) => path.includes(part))).size;
    expect([read('/blobs/'), read('/manifests/sha256:')]).toEqual([1, undated ? 30 : 1]);
  });

  it.each([
    ['unsigned scans', { daysAgo: 0 }, { signer: otherKey, copies: 3 }],
    ['an unsigned scan of the future', { daysAgo: -9 }, { signer: otherKey }],
    ['the scan of another image', { daysAgo: 0 }, { digest: `sha256:${'0'.repeat(64)}` }],
    ['an old scan with a new date', { daysAgo: 3 }, { filedAt: Date.now() + 30 * DAY_MS, copies: 20 }],
    ['an old scan without a date', { daysAgo: 3 }, { filedAt: undefined }],
    ['an old scan in the legacy format', { daysAgo: 3 }, { format: 'legacy' }],
    ['the newest scan with an old date', { daysAgo: 1, critical: 9 }, { filedAt: 1 }],
  ])('adding %s changes no verdict', async (_, result, more) => {
    const { registry, ask } = await start(options);
    for (const bytes of [0, 100_000]) {
      const [bad, good] = [push(registry), push(registry)];
      await scan(await scanDaily(bad, 5, 2, { critical: 0, bytes }), { daysAgo: 1, critical: 9, bytes });
      await scan(await scanDaily(good, 5, 2, { critical: 9, bytes }), { daysAgo: 1, critical: 0, bytes });

      await scan(bad, { critical: 0, bytes, ...result }, more);
      await scan(good, { critical: 9, bytes, ...result }, more);
      expect([await ask(bad), await ask(good)]).toEqual([BY_FINDINGS, 'admitted']);
    }
  });
});

describe('a search that cannot end denies with the remedy', () => {
  it.each([
    ['unsigned scans hide the newest', 120, { critical: 0 }, { signer: otherKey, filedAt: Date.now() }],
    ['large unsigned scans hide it', 14, { critical: 0, bytes: 1e6 }, { signer: otherKey, filedAt: Date.now() }],
    ['large scans have no dates', 14, { critical: 0, bytes: 1e6 }, { filedAt: undefined }],
  ])('%s', async (_, count, result, more) => {
    const { registry, ask } = await start({ referrers: true });
    const image = await scan(push(registry), { daysAgo: 200, critical: 0 });
    expect(await ask(await scanDaily(image, count, 1, result, more))).toEqual(TOO_MANY);
  });

  it('a pile without dates makes the registry throttle', async () => {
    const { registry, ask } = await start({ hasBareIndex: true });
    const image = await scan(push(registry), { daysAgo: 1, critical: 0 }, { copies: 120 });
    registry.options.fault = (path) => path.includes('/manifests/sha256:') && [429, '', { 'retry-after': '600' }];
    expect(await ask(image)).toEqual(TOO_MANY);
  });

  it('entries that share one blob, which costs no further request', async () => {
    const { registry, ask } = await start({ referrers: true });
    const more = { copies: 120, filedAt: Date.now() + 200 * DAY_MS };
    const verdict = await ask(await scan(push(registry), { daysAgo: 1, critical: 0, bytes: 20_000 }, more));
    expect(verdict).toEqual(TOO_MANY);
    expect(verdict).toContain('too many of them may be the newest');
  });
});

it('hundreds of small scans without dates need no more checks than the limit allows', async () => {
  const { registry, ask } = await start({ referrers: true });
  const image = await scanDaily(push(registry), 120, 1, { critical: 9 }, { filedAt: undefined });
  expect(await ask(await scan(image, { daysAgo: 0, critical: 0 }, { filedAt: undefined }))).toBe('admitted');
});

it('scans of the same time are all judged', async () => {
  const { registry, ask } = await start({ referrers: true });
  for (const results of [
    [0, 9],
    [9, 0],
  ]) {
    const image = push(registry);
    for (const critical of results) await scan(image, { daysAgo: 1, critical });
    expect(await ask(image)).toEqual(BY_FINDINGS);
  }
});

it("a scanner's clock may be a little ahead, and an old scan with a new date gains nothing by that", async () => {
  const { registry, ask } = await start({ referrers: true });
  const minutesAgo = (minutes, critical) => ({ daysAgo: minutes / 1440, critical });
  const image = await scan(push(registry), minutesAgo(10, 0), { filedAt: Date.now() });
  await scan(image, minutesAgo(9, 9), { filedAt: scanOf(minutesAgo(12)).filedAt });
  expect(await ask(image)).toEqual(BY_FINDINGS);
});

it.each([
  ['has no time', { predicate: { critical: 0 } }, 'has no time in the field `scannedAt`'],
  ['has the time 0', { predicate: { critical: 0, scannedAt: '1970-01-01T00:00:00Z' } }, 'has no time'],
  ['has a time without a zone', { predicate: { critical: 0, scannedAt: '2020-01-01T00:00:00' } }, 'has no time'],
  ['is dated before its time', { predicate: scanOf({ daysAgo: 1.5, critical: 0 }).predicate }, 'time zone'],
  ['is too large', { predicate: scanOf({ daysAgo: 2, critical: 0, bytes: 5e6 }).predicate }, 'more than 4194304 bytes'],
])('a scan that %s is an error, until a correct one follows', async (_, more, cause) => {
  const { registry, ask } = await start({ referrers: true });
  const image = await scan(await scan(push(registry), { daysAgo: 3, critical: 0 }), { daysAgo: 2 }, more);
  expect(await ask(image)).toMatch(new RegExp(`^denied: .*${cause}`, 's'));
  expect(await ask(await scan(image, { daysAgo: 1, critical: 0 }))).toBe('admitted');
});

it('a scan of the future hides no later one, whatever its date', async () => {
  const { registry, ask } = await start({ referrers: true });
  const image = await scan(await scan(push(registry), { daysAgo: -9, critical: 0 }), { daysAgo: 0, critical: 9 });
  expect(await ask(image)).toMatch(/^denied: .*time zone/s);
});

it('a newer scan that cannot be read lets no older one count', async () => {
  const { registry, ask } = await start({ referrers: true });
  const image = await scan(push(registry), { daysAgo: 2, critical: 0 });
  const older = new Set(registry.files.keys());
  await scan(image, { daysAgo: 1, critical: 9 });

  for (const status of [403, 404]) {
    registry.options.fault = (path) => path.includes('/blobs/') && !older.has(path) && [status];
    expect(await ask(image)).toMatch(/^denied: .*could not read/s);
  }
});

it('an outage of the registry passes with a warning, and an image without a scan does not', async () => {
  const { registry, ask } = await start({ referrers: true });
  expect(await ask(push(registry))).toMatch(/^denied: .*it has no attestation of type/);
  registry.options.fault = () => [503, '', { 'retry-after': '600' }];
  expect(await ask(push(registry))).toMatch(/^admitted; .*was not verified/);
});

it('questions about all scans and about the newest, by two fields, get their own answers', async () => {
  const of = `(object.spec.containers[0].image, 'scans', '${SCAN}'`;
  const newestBy = (field) => `images.newestAttestations${of}, '${field}').map(s, s.predicate.id)`;
  const text = `size(images.attestations${of})) == 2 && ${newestBy('at')} == [1] && ${newestBy('db.at')} == [2]`;
  const { registry, ask } = await start({}, { policies: policy('both', text, { resources: ['pods'] }) });
  const [early, late] = ['2020-01-01T12:00:00+02:00', '2020-01-01T11:00:00Z'];

  const image = push(registry);
  await sign(image, key, 'bundle', { type: SCAN, predicate: { id: 1, at: late, db: { at: early } } });
  await sign(image, key, 'bundle', { type: SCAN, predicate: { id: 2, at: early, db: { at: late } } });
  expect(await ask(image)).toBe('admitted');
});

it('the newest scan proves nothing for another type or image', async () => {
  const ask = (image, type) => `images.verify(object.spec.containers[${image}].image, 'scans', '${type}').verified`;
  const newest = `images.newestAttestations(object.spec.containers[0].image, 'scans', '${SCAN}', 'scannedAt')`;
  const text = `size(${newest}) == 1 && !${ask(0, 'https://example.com/other')} && !${ask(1, SCAN)}`;
  const decider = await start({}, { policies: policy('both', text, { resources: ['pods'] }) });

  const scanned = await scan(push(decider.registry), { daysAgo: 1, critical: 0 });
  expect(await decider.ask(scanned, push(decider.registry))).toBe('admitted');
});

it("a test's written answers give the newest scan too", () => {
  const answerTo = (...predicates) => {
    const attestations = predicates.map((predicate) => ({ attestor: 'scans', predicateType: SCAN, predicate }));
    const need = { attestor: { name: 'scans' }, asks: 'attestations', predicateType: SCAN, timeField: 'scannedAt' };
    return writtenImages([{ image: 'a:1', attestations }]).known({ ...need, image: 'a:1' });
  };
  const scans = [3, 1, 2].map((daysAgo) => scanOf({ daysAgo, critical: daysAgo }).predicate);

  expect(answerTo(...scans).statements.map((text) => JSON.parse(text).predicate)).toEqual([scans[1]]);
  expect(answerTo(...scans, {})).toEqual({ digest: expect.any(String), failure: expect.stringContaining('no time') });
});

describe.skipIf(!cosign)('the real cosign (needs micromamba)', () => {
  /** Files the only attestation of an image again for each date, as cosign has listed it. Its own clock cannot be set. */
  function refile({ registry, repository, digest }, dates) {
    const path = `/v2/${repository}/referrers/${digest}`;
    const [first] = registry.referrers.get(path);
    const manifest = JSON.parse(registry.files.get(`/v2/${repository}/manifests/${first.digest}`));
    const copies = dates.map((date) => {
      const annotations = { ...manifest.annotations, [CREATED]: new Date(date).toISOString() };
      return registry.put(repository, 'manifests', JSON.stringify({ ...manifest, annotations }));
    });
    if (registry.options.referrers) return;

    const tag = digest.replace(':', '-');
    const index = JSON.parse(registry.files.get(`/v2/${repository}/manifests/${tag}`));
    const [listed] = index.manifests;
    const manifests = [listed, ...copies.map((copy) => ({ ...listed, ...copy }))];
    registry.put(repository, 'manifests', JSON.stringify({ ...index, manifests }), tag);
  }

  /**
   * cosign sorts the fallback tag's index by digest, and its digests are random. So chance decides how many manifests two
   * waves share, and only the sum of the waves is certain: the lists, the first wave for a signature, the new manifest,
   * three waves of dated manifests, and the beginning and the whole of three blobs.
   */
  const MOST_REQUESTS = 6 + 16 + 1 + (4 + 8 + 16) + 3 * 2;

  it('files scans of which the newest decides after a year, in both kinds of registry', async () => {
    await cosign.generateKey();
    const pem = readFileSync(join(cosign.home, 'cosign.pub'), 'utf8');

    for (const referrers of [true, false]) {
      const { registry, ask } = await start({ referrers, clientWritesIndex: true }, { pem });
      registry.options.fault = acceptPushes(registry);
      const image = push(registry);
      const attest = (daysAgo, critical) =>
        cosign.attest(image.pinned, SCAN, scanOf({ daysAgo, critical, bytes: 1e6 }).predicate);

      // The first scan keeps cosign's own date too. So it is also an old scan that was filed again today.
      await attest(365, 0);
      refile(
        image,
        Array.from({ length: 364 }, (_, night) => Date.now() - (night + 2) * DAY_MS),
      );
      await attest(1, 9);
      expect(await ask(image)).toEqual(BY_FINDINGS);

      await attest(0, 0);
      expect(await ask(image)).toBe('admitted');
      expect(registry.requests.length).toBeLessThanOrEqual(MOST_REQUESTS);
    }
    expect(cosign.strays).toEqual([]);
  });
});
