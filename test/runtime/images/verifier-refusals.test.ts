/** The verifier alone. Each test holds a line that would admit a bad image, or send a credential astray, if it were wrong. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createImageVerifier } from '#runtime/images';
import { isTrusted, objection } from '#runtime/images/claims.ts';
import { createConnections } from '#runtime/images/connections.ts';
import { attestorOf, compiledOf, rootOf, shipped } from '../../support/images/documents.ts';
import { INDEX, sha256, startRegistry } from '../../support/images/registry.ts';
import { GITHUB, newKey, newSigstore, push, sign } from '../../support/images/signing.ts';

const key = newKey();
const [sigstore, otherSigstore] = [await newSigstore(), await newSigstore()];
const SOURCE = 'https://github.com/shop/api';
const SUBJECT = `${SOURCE}/.github/workflows/release.yml@refs/heads/main`;
const PLACEHOLDER = 'registry.test';

let [registry, verifier, ahead] = [];
beforeEach(async () => {
  [registry, ahead] = [await startRegistry({ referrers: true }), 0];
  verifier = createImageVerifier({ cacheBytes: 1e6, now: () => Date.now() + ahead });
});
afterEach(() => registry.close());

/** The attestor for the registry of a test, which starts later. */
function compiled(spec = {}, root = sigstore.root) {
  const attestor = attestorOf({ images: [`${PLACEHOLDER}/shop/*`], key: key.pem, transparencyLog: false, ...spec });
  const [result] = compiledOf([...shipped('image-signatures'), attestor, rootOf(root)]).attestors;
  return () => JSON.parse(JSON.stringify(result).replaceAll(PLACEHOLDER, registry.host));
}
const byKey = compiled();

const needOf = (image, attestor, asks = 'signature') => ({
  image: image.pinned ?? image,
  attestor: attestor(),
  asks,
  predicateType: asks === 'attestations' ? 'scan' : '',
});
const answers = (needs) => verifier.source(Date.now() + ahead + 60_000).fetch(needs);
const signatureOf = async (image, attestor = byKey) => (await answers([needOf(image, attestor)]))[0];
/** What a policy would see: the scans' findings, or that they could not all be read. */
async function scansOf(image) {
  const [{ statements }] = await answers([needOf(image, byKey, 'attestations')]);
  return statements?.map((text) => JSON.parse(text).predicate.critical).sort() ?? 'unknown';
}
const scan = (critical, more = {}) => ({ type: 'scan', predicate: { critical }, ...more });
const withScans = async (bad = 'bundle', options = scan(9)) =>
  sign(await sign(push(registry), key, 'bundle', scan(0)), key, bad, options);
const listing = ({ repository, digest }) => `/v2/${repository}/referrers/${digest}`;

describe('a bad scan is not overlooked', () => {
  it('as a referrer in the legacy format', async () => {
    expect(await scansOf(await withScans('legacy', scan(9, { asReferrer: true })))).toEqual([0, 9]);
  });

  it.each([undefined, 'application/vnd.oci.empty.v1+json'])(
    'if it is listed with the type %s',
    async (artifactType) => {
      const image = await withScans();
      const [clean, bad] = registry.referrers.get(listing(image));
      registry.referrers.set(listing(image), [clean, { digest: bad.digest, artifactType }]);
      expect(await scansOf(image)).toEqual([0, 9]);
    },
  );

  it('as the second layer of a legacy tag', async () => {
    const image = push(registry);
    const tag = `${image.digest.replace(':', '-')}.att`;
    const layers = [];
    for (const critical of [0, 9]) {
      await sign(image, key, 'legacy', scan(critical));
      const [layer] = JSON.parse(registry.files.get(`/v2/${image.repository}/manifests/${tag}`)).layers;
      layers.push({ ...layer, annotations: { ...layer.annotations, predicateType: 'scan' } });
    }
    registry.put(image.repository, 'manifests', JSON.stringify({ schemaVersion: 2, layers }), tag);
    expect(await scansOf(image)).toEqual([0, 9]);
  });

  it.each(['rel="next"', 'rel=next'].flatMap((rel) => [`; ${rel}`, `;${rel}`]))(
    'on the page after `%s`',
    async (rel) => {
      const image = await withScans();
      const pages = registry.referrers.get(listing(image)).map((one) => JSON.stringify({ manifests: [one] }));
      registry.options.fault = (path, { url }) =>
        path === listing(image) && (url.includes('?') ? [200, pages[1]] : [200, pages[0], { link: `<?last=1>${rel}` }]);
      expect(await scansOf(image)).toEqual([0, 9]);
    },
  );

  it.each([
    ['404', [404]],
    ['403', [403]],
    ['a redirect to an unlisted host', [302, '', { location: 'https://other.test/' }]],
  ])('if the second page answers %s', async (_, reply) => {
    const image = await withScans();
    const first = JSON.stringify({ manifests: registry.referrers.get(listing(image)).slice(0, 1) });
    registry.options.fault = (path, { url }) =>
      path === listing(image) && (url.includes('?') ? reply : [200, first, { link: '<?last=1>; rel="next"' }]);
    const [{ statements, gap, failure }] = await answers([needOf(image, byKey, 'attestations')]);
    expect({ statements, gap, failure }).toEqual({ failure: expect.stringMatching(/answers 40|other.test/) });
  });

  it.each([
    ['an error has a list as its body', '/referrers/', [403, '{"manifests":[]}', { 'content-type': INDEX }]],
    ['the legacy tag answers JSON that is not a manifest', '.att', [200, '{}']],
    ['an error at the legacy tag has a manifest as its body', '.att', [403, '{"schemaVersion":2}']],
  ])('if %s', async (_, part, reply) => {
    const image = await withScans('legacy');
    registry.options.fault = (path) => path.includes(part) && reply;
    expect(await scansOf(image)).toBe('unknown');
  });

  it.each([
    ['deleted', undefined],
    ['replaced', '{}'],
  ])('if its manifest is %s', async (_, text) => {
    const image = await withScans();
    const [, { digest }] = registry.referrers.get(listing(image));
    registry.files.set(`/v2/${image.repository}/manifests/${digest}`, text);
    expect(await scansOf(image)).toBe('unknown');
  });

  it.each([
    [300_000, [0, 9]],
    [4_500_000, 'unknown'],
  ])('if its type comes after %i bytes', async (size, expected) => {
    const image = await withScans('legacy');
    const tag = `${image.digest.replace(':', '-')}.att`;
    const [layer] = JSON.parse(registry.files.get(`/v2/${image.repository}/manifests/${tag}`)).layers;
    const padded = ' '.repeat(size) + registry.files.get(`/v2/${image.repository}/blobs/${layer.digest}`);
    const layers = [{ ...layer, ...registry.put(image.repository, 'blobs', padded) }];
    registry.put(image.repository, 'manifests', JSON.stringify({ schemaVersion: 2, layers }), tag);
    expect(await scansOf(image)).toEqual(expected);
  });

  it('for longer than a minute after it is filed', async () => {
    const image = await sign(push(registry), key, 'bundle', scan(0));
    expect(await scansOf(image)).toEqual([0]);
    await sign(image, key, 'bundle', scan(9));
    expect(await scansOf(image)).toEqual([0]);
    ahead = 60_000;
    expect(await scansOf(image)).toEqual([0, 9]);
  });
});

it.each(['P-384', 'P-521'])('a key on %s accepts no signature of another key', async (curve) => {
  const attestor = compiled({ key: newKey(curve).pem });
  expect((await signatureOf(await sign(push(registry), key), attestor)).failure).toContain('not made with');
});

describe('a keyless signature without the log', () => {
  const KEYLESS = { key: undefined, identities: [{ issuer: GITHUB, subject: SUBJECT }] };
  const [lenient, strict] = [false, true].map((transparencyLog) => compiled({ ...KEYLESS, transparencyLog }));
  const stamped = async (stamp, instance = sigstore) => {
    const signer = await instance.signer(SUBJECT, SOURCE);
    return sign(push(registry), { ...signer, log: undefined, stamp }, 'legacy');
  };

  it('needs a timestamp of a trusted authority', async () => {
    const failureOf = async (stamp) => (await signatureOf(await stamped(stamp), lenient)).failure;
    expect(await failureOf(sigstore.stamp)).toBeUndefined();
    expect(await failureOf(otherSigstore.stamp)).toContain('timestamp could not');
    expect(await failureOf(undefined)).toContain('timestamps');
  });

  it('does not count for an attestor that asks for the log', async () => {
    expect((await signatureOf(await stamped(sigstore.stamp), strict)).failure).toContain('not in the transparency log');
  });

  it('takes no time from a log entry that it cannot verify', async () => {
    const signer = await sigstore.signer(SUBJECT, SOURCE);
    const image = await sign(push(registry), { ...signer, log: otherSigstore.logFor(signer.certificate) }, 'legacy');
    expect((await signatureOf(image, lenient)).failure).toContain('with the trusted root');
  });

  it('needs its certificate in the CT log, if the trusted root has one', async () => {
    const own = await newSigstore({ usesCtLog: false });
    const image = await stamped(own.stamp, own);
    const failureWith = async (ctlogs) =>
      (await signatureOf(image, compiled(KEYLESS, { ...own.root, ctlogs }))).failure;
    expect(await failureWith(own.root.ctlogs)).toContain('SCT');
    expect(await failureWith([])).toBeUndefined();
  });
});

it('a statement of another type does not count, whatever its envelope says', () => {
  const digest = sha256('image');
  const payload = Buffer.from(
    JSON.stringify({ predicateType: 'a', subject: [{ digest: { sha256: digest.slice(7) } }] }),
  );
  const signed = { payload, payloadType: 'application/vnd.in-toto+json' };
  expect(['a', 'b'].map((type) => objection(signed, {}, digest, type))).toEqual([
    undefined,
    'it has another predicate type',
  ]);
});

it('one identity of several is enough, and none is not', () => {
  const signer = { subject: 'a', issuer: GITHUB, sourceRepository: '' };
  const among = (...subjects) => isTrusted(signer, { identities: subjects.map((subject) => ({ subject })) });
  expect([among('b', 'a'), among('b'), among()]).toEqual([true, false, false]);
});

it('the tags of one review are resolved each for itself', async () => {
  const images = [await sign(push(registry), key), push(registry)];
  const found = await answers(images.map(({ tagged }) => needOf(tagged, byKey)));
  expect(found.map(({ digest, failure }) => [digest, failure])).toEqual([
    [images[0].digest, undefined],
    [images[1].digest, 'it has no signature'],
  ]);
});

it('the digest in an error is not taken for a tag', async () => {
  const [good, bad] = [await sign(push(registry), key), push(registry)];
  registry.options.fault = (_, { method }) => method === 'HEAD' && [403, '', { 'docker-content-digest': good.digest }];
  expect((await answers([needOf(bad.tagged, byKey, 'digest')]))[0]).toEqual({ digest: bad.digest });
});

it('a cached verdict is known only for its digest and its attestor', async () => {
  const image = await sign(push(registry), key);
  await signatureOf(image);
  const { known } = verifier.source(Date.now() + 60_000);
  const needs = [needOf(image, byKey), needOf(image.tagged, byKey), needOf(image, compiled({ key: newKey().pem }))];
  expect(needs.map((need) => known(need))).toEqual([{ digest: image.digest }, undefined, undefined]);
});

it('a shared request that outlasts the review gives an answer', async () => {
  registry.options.fault = () => new Promise(() => undefined);
  const source = createImageVerifier({ cacheBytes: 1e6, sharesRequests: true }).source(Date.now() + 1_000);
  const [{ failure }] = await source.fetch([needOf(push(registry), byKey)]);
  expect(failure).toMatch(/did not answer in time|no time was left/);
});

it('statements that may not be all come with the reason', async () => {
  const image = await sign(push(registry), key, 'legacy', scan(0));
  registry.options.fault = (path) => path.includes('/referrers/') && [403];
  expect(await answers([needOf(image, byKey, 'attestations')])).toEqual([
    { digest: image.digest, gap: expect.stringContaining('answers 403') },
  ]);
});

it('the token of one repository is not sent for another', async () => {
  registry.options.token = true;
  const images = [await sign(push(registry), key), await sign(push(registry), key)];
  for (const image of images) await signatureOf(image);
  const firstOf = ({ repository }) => registry.requests.find(({ path }) => path.includes(repository));
  expect(images.map((image) => firstOf(image).authorization)).toEqual([undefined, undefined]);
});

describe('what a user can cause is not an outage', () => {
  const failed = (reason) => ({ failure: expect.stringContaining(reason), isUnavailable: false });

  it('a registry that the attestor does not name', async () => {
    const image = push(registry).pinned.replace(registry.host, registry.blobHost);
    expect(await signatureOf(image)).toMatchObject(failed('does not name'));
    expect(registry.requests).toEqual([]);
  });

  it.each([
    ['more subrequests', new Error('Too many subrequests.')],
    ['is not trusted', new TypeError('fetch failed', { cause: { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' } })],
  ])('a request that fails: %s', async (reason, error) => {
    vi.stubGlobal('fetch', () => Promise.reject(error));
    onTestFinished(() => vi.unstubAllGlobals());
    expect(await signatureOf(push(registry))).toMatchObject(failed(reason));
  });

  it('a refusal that comes after an outage', async () => {
    registry.options.fault = (path) =>
      path.endsWith('.sig') ? sleep(100, [403]) : [503, '', { 'retry-after': '600' }];
    expect(await signatureOf(push(registry))).toMatchObject(failed('answers 403'));
  });

  it('a review that has no time left', async () => {
    const [answer] = await verifier.source(Date.now() - 1).fetch([needOf(push(registry), byKey)]);
    expect(answer).toEqual({ digest: '', failure: expect.stringContaining('no time was left') });
  });

  it('a timeout after requests waited for a connection, unless the host was silent', async () => {
    const connections = createConnections(2);
    const use = (count) => Promise.all(Array.from({ length: count }, () => connections.use(async () => undefined)));
    await use(2);
    await use(2);
    expect(connections.isStarved('a')).toBe(false);
    await use(3);
    await use(1);
    connections.noteSilence('b');
    expect(['a', 'b'].map(connections.isStarved)).toEqual([true, false]);
  });
});
