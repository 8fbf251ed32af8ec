/** The shipped policies in a decider whose webhook fails open, against a registry on loopback. */
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { encodeBundle } from '#runtime/bundle';
import { createBoundedCache } from '#runtime/facts';
import { dockerCredentials } from '#runtime/images';
import { downloadLimit, reviewBudget } from '#runtime/images/limits.ts';
import { createDecider } from '#runtime/serve';
import { exception, object, policy } from '../../support/fixtures/manifests.ts';
import { attestorOf, compiledOf, podOf, reviewOf, rootOf, shipped } from '../../support/images/documents.ts';
import { stopHedging } from '../../support/images/hedging.ts';
import { startRegistry } from '../../support/images/registry.ts';
import { GITHUB, newKey, newSigstore, PROVENANCE, push, sign } from '../../support/images/signing.ts';

const [key, otherKey, longKey] = [newKey(), newKey(), newKey('P-384')];
const [sigstore, otherSigstore] = [await newSigstore(), await newSigstore()];
const SOURCE = 'https://github.com/shop/api';
const WORKFLOW = `${SOURCE}/.github/workflows/release.yml@refs/heads/main`;
const ci = await sigstore.signer(WORKFLOW, SOURCE);
const keyless = (identity) => ({
  key: undefined,
  transparencyLog: true,
  identities: [{ issuer: GITHUB, ...identity }],
});
const POLICIES = [...shipped('image-signatures'), ...shipped('image-pinning')];
const ALLOW = { onUnavailable: 'Allow' };
const never = () => new Promise(() => undefined);

let [registry, decider, config, ahead] = [];
beforeEach(async () => {
  [registry, config, ahead] = [await startRegistry(), '', 0];
  decider = createDecider({
    credentials: (...args) => dockerCredentials(config)(...args),
    now: () => Date.now() + ahead,
  });
});
afterEach(() => registry.close());

/** Returns a function that gives `admitted` with the warnings, the message of the denial, or the patch. */
async function load(spec = {}, documents = POLICIES, name = undefined) {
  const attestor = attestorOf(
    { images: [`${registry.host}/shop/*`], key: key.pem, transparencyLog: false, ...spec },
    name,
  );
  const { bytes, digest } = await encodeBundle({
    compiled: compiledOf([...documents, attestor, rootOf(sigstore.root)]),
  });
  await decider.loadBundle(digest, bytes);
  const ask = async (images, { request, ...task } = {}) => {
    const text = reviewOf(
      images.map((one) => one.pinned ?? one),
      request,
    );
    ask.last = await decider.decide({
      cluster: 'prod',
      phase: 'validate',
      digest,
      text,
      budgetMs: 60_000,
      failsOpen: true,
      ...task,
    });
    const { allowed, status, patch, warnings = [] } = JSON.parse(ask.last.body).response;
    return patch
      ? JSON.parse(atob(patch)).filter(({ path }) => path.endsWith('/image'))
      : allowed
        ? ['admitted', ...warnings].join('; ')
        : `denied: ${status.message}`;
  };
  return ask;
}
const signed = (...args) => sign(push(registry), key, ...args);
const many = (length, make = signed) => Promise.all(Array.from({ length }, () => make()));
const denied = (reason) => expect.stringMatching(new RegExp(`^denied: .*${reason}`));
const expression = (text) => policy('own', text, { resources: ['pods'] });

describe.each(['bundle', 'legacy'])('the %s format', (format) => {
  it.each([
    ['its key', {}, key, {}, 'admitted'],
    ['the second of two keys, on P-384', { key: key.pem + longKey.pem }, longKey, {}, 'admitted'],
    ['another key', {}, otherKey, {}, denied("not made with the attestor's key")],
    [
      'a certificate where a key is asked',
      { transparencyLog: true },
      ci,
      {},
      denied("not made with the attestor's key"),
    ],
    ['no log entry', { transparencyLog: undefined }, key, {}, denied('not in the transparency log')],
    ['another digest', {}, key, { digest: `sha256:${'0'.repeat(64)}` }, denied('for another digest')],
    ['an attestation', {}, key, { type: PROVENANCE }, denied('it has no signature')],
    ['its annotation', { annotations: { a: 'b' } }, key, { annotations: { a: 'b' } }, 'admitted'],
    [
      'another annotation',
      { annotations: { a: 'b' } },
      key,
      { annotations: { a: 'c' } },
      denied('lacks the annotation a=b'),
    ],
    ['its identity', keyless({ subject: WORKFLOW }), ci, {}, 'admitted'],
    ['a pattern', keyless({ subjectRegExp: `^${SOURCE}/` }), ci, {}, 'admitted'],
    ['another pattern', keyless({ subjectRegExp: `^${SOURCE}$` }), ci, {}, denied(`made by ${WORKFLOW}`)],
    ['a longer identity', keyless({ subject: SOURCE }), ci, {}, denied(`made by ${WORKFLOW}`)],
    [
      'another issuer',
      keyless({ subject: WORKFLOW, issuer: 'https://other.test' }),
      ci,
      {},
      denied(`issuer ${GITHUB}`),
    ],
    ['a key where an identity is asked', keyless({ subject: WORKFLOW }), key, {}, denied('has no certificate')],
    [
      'another authority',
      keyless({ subject: WORKFLOW }),
      otherSigstore.signer(WORKFLOW, SOURCE),
      {},
      denied('certificate'),
    ],
    ['1,000 signatures', ALLOW, otherKey, { copies: 1_000 }, denied('more than 100 signatures')],
  ])('%s', async (_, spec, signer, options, expected) => {
    registry.options.referrers = true;
    stopHedging();
    expect(await (await load(spec))([await sign(push(registry), await signer, format, options)])).toEqual(expected);
    // Only its blob tells a signature of cosign 3.0 from a scan, so a pile of bundles is read until the limit is exceeded:
    // both lists, the waves of 16 and 100 manifests, and the blob that these share.
    if (format === 'bundle' && options.copies) expect(registry.requests).toHaveLength(2 + 16 + 100 + 1);
    else expect(registry.requests.length).toBeLessThan(5);
  });

  it('provenance names the repository, also where another one calls its workflow', async () => {
    const ask = await load(keyless({ sourceRepository: SOURCE }), shipped('image-provenance'), 'image-provenance');
    const built = (signer, type = PROVENANCE) => sign(push(registry), signer, format, { type });
    expect(await ask([await built(ci)])).toBe('admitted');
    expect(await ask([await built(ci, 'https://slsa.dev/provenance/v0.2')])).toEqual(denied('it has no attestation'));
    expect(await ask([await built(await sigstore.signer(WORKFLOW, `${SOURCE}-fork`))])).toEqual(denied('api-fork'));
  });
});

it('a denial names the image, the attestor and the reason', async () => {
  const image = push(registry);
  expect(await (await load())([await signed(), image])).toEqual(
    denied(`: image ${image.pinned} is not verified by attestor image-signatures: it has no signature$`),
  );
});

it('a policy sees all verified statements, or none', async () => {
  const ask = await load(
    {},
    expression(
      "images.attestations(object.spec.containers[0].image, 'image-signatures', 'scan').map(s, s.predicate.n) == [1]",
    ),
  );
  const scan = (n) => ({ type: 'scan', predicate: { n } });
  const image = await sign(await signed('bundle', scan(1)), otherKey, 'bundle', scan(2));
  await sign(image, key, 'bundle', { ...scan(3), payloadType: 'text/plain' });
  expect(await ask([image])).toBe('admitted');
  registry.options.fault = (path) => path.endsWith('.att') && [503];
  expect(await ask([await signed('bundle', scan(1))])).toEqual(denied('could not read: .* answers 503'));
});

describe('attestations', () => {
  const OF = "(object.spec.containers[0].image, 'image-signatures', 'scan')";
  const NONE_BAD = `images.attestations${OF}.all(s, s.predicate.critical == 0)`;
  const scanned = async (critical, format = 'bundle') =>
    sign(push(registry), key, format, { type: 'scan', predicate: { critical } });

  it('an image without any has an empty list', async () => {
    expect(await (await load({}, expression(NONE_BAD)))([push(registry)])).toBe('admitted');
  });

  it('an error that the failure policy ignores leaves a warning', async () => {
    const ask = await load({}, policy('own', NONE_BAD, { resources: ['pods'], spec: { failurePolicy: 'Ignore' } }));
    registry.options.fault = () => [401];
    expect(await ask([await scanned(9)])).toMatch(/^admitted; .*could not read: .* answers 401/);
  });

  it.each([
    ['403', [403], false],
    ['a redirect to an unlisted host', [302, '', { location: 'https://other.test/' }], false],
    ['a damaged list', [200, '{"manifests": [{'], false],
    ...[400, 404, 405, 406, 501].map((status) => [`${status}`, [status], true]),
    ['a web page', [200, '<html>', { 'content-type': 'text/html' }], true],
    ['no list', [200, '{"schemaVersion": 2, "manifests": null}'], true],
  ])(
    'after %s from the referrers API, one that is found proves itself, but they may not be all',
    async (_, reply, isAll) => {
      registry.options.fault = (path) => path.includes('/referrers/') && reply;
      const image = await scanned(0);
      expect(await (await load({}, expression(`images.verify${OF}.verified`)))([image])).toBe('admitted');
      expect(await (await load({}, expression(NONE_BAD)))([image])).toEqual(
        isAll ? 'admitted' : denied('could not read'),
      );
      expect(await (await load(ALLOW))([image])).toEqual(denied(`it has no signature${isAll ? '$' : ', as far as'}`));
    },
  );

  it.each(['bundle', 'legacy'])(
    'a large SBOM in the %s format is not downloaded, and hides nothing',
    async (format) => {
      const other = format === 'bundle' ? 'legacy' : 'bundle';
      const sbom = (image) => sign(image, key, format, { type: 'sbom', predicate: 'x'.repeat(3_500_000) });
      const ask = await load({}, expression(`images.verify${OF}.verified && ${NONE_BAD}`));
      expect(await ask([await sbom(await scanned(0, other))])).toBe('admitted');
      expect(await ask([await sbom(await scanned(9, other))])).toEqual(denied('failed expression'));
    },
  );

  it.each([
    [300_000, 'failed expression'],
    [3_500_000, 'more than 4194304 bytes'],
  ])('a bad scan of %i bytes is not overlooked', async (size, reason) => {
    const predicate = { critical: 9, padding: 'x'.repeat(size) };
    const image = await sign(await scanned(0), key, 'bundle', { type: 'scan', predicate });
    expect(await (await load(ALLOW, expression(NONE_BAD)))([image])).toEqual(denied(reason));
  });

  it('a cached signature is no attestation, and one type is not another', async () => {
    const image = await sign(await scanned(0), key);
    const verifies = async (type) =>
      (await load({}, expression(`images.verify${OF.replace(", 'scan'", type)}.verified`)))([image]);
    expect([await verifies(''), await verifies(", 'scan'"), await verifies(", 'other'")]).toEqual([
      'admitted',
      'admitted',
      denied('failed expression'),
    ]);
  });
});

describe('a registry that fails', () => {
  const only = (part, answer) => (path) => path.includes(part) && answer;
  it.each([
    ['answers 503', true, () => [503]],
    ['answers 429', true, only('/blobs/', [429])],
    ['did not answer in time', true, never],
    ['certificate of .* is not trusted .526', false, () => [526]],
    ['answers 401', false, () => [401]],
    ['answers 403', false, (path) => [path.endsWith('.sig') ? 403 : 503]],
    ['it has no signature', false, () => [404]],
    ['not a manifest', false, () => [200, '<html>']],
    ['does not have its digest', false, only('/blobs/', [200, '{}'])],
    ['more than 4194304 bytes', false, only('/blobs/', [200, ' '.repeat(5e6)])],
    ['redirects more than', false, (path) => [302, '', { location: path }]],
    ['more than 20 pages', false, only('/referrers/', [200, '{"manifests":[]}', { link: '<?more>; rel="next"' }])],
  ])('%s: denied; passed by Allow: %s', async (reason, isPassed, fault) => {
    const [image, strict, lenient] = [await signed(), await load(), await load(ALLOW)];
    const task = fault === never ? { budgetMs: 1_500 } : {};
    registry.options.fault = fault;
    const [first, second] = await Promise.all([strict([image], task), lenient([image], task)]);
    expect(first).toEqual(denied(reason));
    expect(second).toEqual(
      isPassed ? expect.stringMatching(`^admitted; .*was not verified.*${reason}`) : denied(reason),
    );
    [registry.options.fault, ahead] = [undefined, 2_000];
    expect(await strict([image])).toBe('admitted');
  });

  it('does not take an unsigned image along', async () => {
    const [down, unsigned] = [push(registry), push(registry)];
    registry.options.fault = only(down.repository, [503]);
    expect(await (await load(ALLOW))([down, unsigned])).toEqual(denied(`${unsigned.digest} is not verified`));
  });

  it('stops no update that keeps its images', async () => {
    const [ask, { tagged }] = [await load(), push(registry)];
    registry.close();
    expect(await ask([tagged], { request: { operation: 'UPDATE', oldObject: podOf([tagged]) } })).toBe('admitted');
    expect(await ask([tagged])).toEqual(denied('cannot be reached'));
  });
});

it('64 images take one round, and 65 are denied without a request', async () => {
  const [ask, images] = [await load(ALLOW), await many(65)];
  expect(await ask(images)).toEqual(denied('more than 64 images'));
  expect(registry.requests).toEqual([]);
  expect(
    await ask(
      images.slice(1).map(({ tagged }) => tagged),
      { phase: 'mutate' },
    ),
  ).toHaveLength(64);
  expect(ask.last.subject.rounds).toBe(1);
  expect(await ask(images.slice(1))).toBe('admitted');
  expect(ask.last.subject.rounds).toBe(1);
});

it('the signatures of all images are bounded together', async () => {
  const images = await many(3, () => sign(push(registry), otherKey, 'legacy', { copies: 100 }));
  expect(await (await load(ALLOW))(images)).toEqual(denied('more than 256 signature checks'));
});

it('the downloads of all reviews under way are bounded together', async () => {
  const limit = downloadLimit(0);
  const download = () =>
    limit(reviewBudget(), async (spend) => spend('bytes', 8e6)).then(
      () => 'done',
      ({ message }) => message,
    );
  expect(await Promise.all([download(), download()])).toEqual(['done', expect.stringContaining('try again')]);
  expect(await download()).toBe('done');
});

it('an SBOM is not fetched for a signature', async () => {
  const image = await sign(await signed('bundle', { type: 'sbom', predicate: 'x'.repeat(300_000) }), key);
  expect(await (await load())([image])).toBe('admitted');
  expect(registry.requests.filter(({ path }) => path.includes('/blobs/'))).toHaveLength(1);
});

it('a signature by Notation is refused by name', async () => {
  const { repository, digest, pinned } = push(registry);
  registry.put(
    repository,
    'manifests',
    JSON.stringify({ artifactType: 'application/vnd.cncf.notary.signature', subject: { digest } }),
  );
  expect(await (await load())([pinned])).toEqual(denied('Notation, which is not supported'));
});

it.each([true, false])('a legacy signature is found as a referrer; with the referrers API: %s', async (referrers) => {
  registry.options.referrers = referrers;
  const ask = await load();
  const filed = (signer) => sign(push(registry), signer, 'legacy', { asReferrer: true });
  expect([await ask([await filed(key)]), await ask([await filed(otherKey)])]).toEqual([
    'admitted',
    denied('not made with'),
  ]);
});

it.each([
  ['HEAD', undefined, ['HEAD']],
  ['GET, if the answer has no digest', [200], ['HEAD', 'GET']],
  ['GET, if HEAD is refused', [405], ['HEAD', 'GET']],
])('a tag is resolved by %s', async (_, reply, methods) => {
  const image = push(registry);
  registry.options.fault = (_path, { method }) => method === 'HEAD' && reply;
  expect(await (await load())([image.tagged], { phase: 'mutate' })).toMatchObject([{ value: image.pinned }]);
  expect(registry.requests.map(({ method }) => method)).toEqual(methods);
});

it('a registry without the referrers API is asked for the fallback tag at once, from the second image on', async () => {
  const ask = await load();
  await ask([await signed()]);
  const image = await signed();
  // The API answers only after the fallback tag was asked for.
  const isAsked = () => registry.requests.some(({ path }) => path.endsWith(image.digest.replace(':', '-')));
  registry.options.fault = (path) => path.includes('/referrers/') && vi.waitUntil(isAsked, 30_000).then(() => [404]);
  expect(await ask([image], { budgetMs: 20_000 })).toBe('admitted');
});

it('a tag that cannot be resolved stays, with a warning', async () => {
  const ask = await load();
  expect(await ask([`${registry.host}/shop/none:1`], { phase: 'mutate' })).toEqual([]);
  expect(JSON.parse(ask.last.body).response.warnings).toEqual([
    expect.stringMatching(/was not resolved to a digest: .* does not have this tag/),
  ]);
});

it('a registry that asks for a pause beyond the deadline gets no retry', async () => {
  registry.options.fault = () => [429, '', { 'retry-after': '600' }];
  expect(await (await load())([push(registry)])).toEqual(denied('answers 429'));
  expect(registry.requests).toHaveLength(2);
});

describe('with the six connections of a Worker', () => {
  const review = async (budgetMs) => {
    decider = createDecider({ maxConnections: 6 });
    return (await load(ALLOW))(await many(8), { budgetMs });
  };

  it('images that use up the time are no outage', async () => {
    // The time ends before any request counts as slow, and all of them need at least 8 × 3 × 300 ms / 6.
    registry.options.delayMs = 300;
    expect(await review(1_400)).toEqual(denied('more requests than the Worker can send in time'));
  });

  it('a registry that does not answer is one', async () => {
    registry.options.fault = never;
    expect(await review(3_000)).toMatch(/^admitted; .*did not answer in time/);
  });
});

describe('the log entry of a signature by key', () => {
  const logged = (instance) => sign(push(registry), { ...key, log: instance.logFor(key.pem) }, 'legacy');

  it('counts if the trusted root has its log', async () => {
    expect(await (await load({ transparencyLog: true }))([await logged(sigstore)])).toBe('admitted');
  });

  it('does not count otherwise, and the denial names the root', async () => {
    expect(await (await load({ transparencyLog: true }))([await logged(otherSigstore)])).toEqual(
      denied('with the trusted root `sigstore` .*postern add --trusted-root'),
    );
  });
});

it('a certificate of an unknown authority names the root', async () => {
  const root = { ...rootOf(otherSigstore.root), metadata: { name: 'private' } };
  const ask = await load({ ...keyless({ subject: WORKFLOW }), trustedRoot: 'private' }, [...POLICIES, root]);
  expect(await ask([await sign(push(registry), ci)])).toEqual(denied('with the trusted root `private`'));
});

it('what runs is what was verified, wherever the tag moves', async () => {
  const [ask, good] = [await load(), await signed()];
  const pin = async () => (await ask([good.tagged], { phase: 'mutate' }))[0].value;
  expect(await ask([good.tagged])).toEqual(denied('needs a digest'));
  const before = await pin();
  const bad = push(registry, good.repository);
  expect([before, await pin()]).toEqual([good.pinned, bad.pinned]);
  expect([await ask([good]), await ask([bad])]).toEqual(['admitted', denied('no signature')]);
});

it('an image from image-mirror is pinned and verified there', async () => {
  const params = { ...object('ConfigMap', 'image-mirror', 'kube-system'), data: { 'registry.test': registry.host } };
  const [ask, image] = [await load({}, [...POLICIES, ...shipped('image-mirror'), params]), await signed()];
  const [{ value }] = await ask([`registry.test/${image.repository}:v1`], { phase: 'mutate' });
  expect([value, await ask([value])]).toEqual([image.pinned, 'admitted']);
});

it('an exception turns the denial into a warning', async () => {
  const ask = await load({}, [
    ...POLICIES,
    exception('legacy', { policies: ['image-signatures'], namespaces: ['default'], expires: '2999-01-01' }),
  ]);
  expect(await ask([push(registry)])).toMatch(/^admitted; .*no signature.*legacy/);
  expect(ask.last.subject.decisions, 'what reports count').toContainEqual(
    expect.objectContaining({ policy: 'image-signatures', action: 'Warn' }),
  );
});

describe('the cache', () => {
  it('holds a verdict for one attestor, in any bundle, for ten minutes', async () => {
    const [ask, image] = [await load(), await signed()];
    await ask([image]);
    registry.requests.length = 0;
    expect(await (await load({}, shipped('image-signatures')))([image])).toBe('admitted');
    expect(registry.requests).toEqual([]);
    expect(await (await load({ key: otherKey.pem }))([image])).toEqual(denied('key'));
    registry.files.clear();
    ahead = 300_000;
    expect(await ask([image])).toBe('admitted');
    ahead = 600_000;
    expect(await ask([image])).toEqual(denied('no signature'));
  });

  it('stays within its bytes', () => {
    const cache = createBoundedCache(24_500, () => 0);
    const keys = Array.from({ length: 100 }, (_, index) => `${index}`);
    for (const one of keys) cache.set(one, 'x'.repeat(1_000), 1);
    expect(keys.filter(cache.get)).toEqual(keys.slice(90));
  });
});

describe('hosts and credentials', () => {
  const login = 'robot:not-a-real-password';
  const elsewhere = () => registry.requests.filter(({ host }) => host !== registry.host);
  const configOf = (entry, host = registry.host) => JSON.stringify({ auths: { [host]: entry } });

  it.each([false, true])('a login goes to its registry only; with tokens: %s', async (token) => {
    Object.assign(registry.options, { login, token, redirect: true });
    const [ask, image] = [await load({ redirectHosts: [registry.blobHost] }), await signed()];
    config = configOf({ auth: btoa(login) }, registry.blobHost);
    expect(await ask([image])).toEqual(denied('401: check its credentials'));
    config = `\ufeff${configOf({ username: 'robot', password: 'not-a-real-password' }, `https://${registry.host}/v1/`)}\r\n`;
    expect(await ask([image])).toBe('admitted');
    expect(elsewhere().map(({ authorization }) => authorization)).toEqual([undefined]);
  });

  it.each(['redirectHosts', 'tokenHosts'])('a host is called only when %s lists it', async (list) => {
    Object.assign(
      registry.options,
      list === 'tokenHosts' ? { token: true, realm: registry.blobHost } : { redirect: true },
    );
    const image = await signed();
    expect(await (await load(ALLOW))([image])).toEqual(denied(list));
    expect(elsewhere()).toEqual([]);
    expect(await (await load({ [list]: [registry.blobHost] }))([image])).toBe('admitted');
  });

  it('the name of an image chooses neither host nor path', async () => {
    const ask = await load(
      ALLOW,
      expression("images.verify(object.spec.containers[0].image, 'image-signatures').verified"),
    );
    for (const image of [`${registry.blobHost}/shop/a`, `${registry.host}/shop/../a`, `${registry.host}/shop/a?b`])
      expect(await ask([image])).toEqual(denied('failed expression'));
    expect(registry.requests).toEqual([]);
  });

  it('a broken config is named, and not quoted', async () => {
    const ask = await load(ALLOW);
    registry.options.login = login;
    for (config of [login, configOf({ auth: login }), configOf({})]) {
      expect(await ask([push(registry)])).toEqual(denied('POSTERN_REGISTRY_AUTH (must|needs)'));
      expect(JSON.stringify(ask.last)).not.toContain('not-a-real');
    }
  });

  it.each([
    ['docker.io', 'registry-1.docker.io', 'auth.docker.io', 'production.cloudflare.docker.com'],
    ['docker.io', 'registry-1.docker.io', 'auth.docker.io', 'docker-images-prod.s3.dualstack.us-east-1.amazonaws.com'],
    [
      '123456789012.dkr-ecr.eu-west-1.on.aws',
      '123456789012.dkr-ecr.eu-west-1.on.aws',
      undefined,
      'prod-eu-west-1-starport-layer-bucket.s3.dualstack.eu-west-1.amazonaws.com',
    ],
    ['ghcr.io', 'ghcr.io', 'ghcr.io', 'pkg-containers.githubusercontent.com'],
    ['shop.azurecr.io', 'shop.azurecr.io', 'shop.azurecr.io', 'shop.westeurope.data.azurecr.io'],
    ['europe-docker.pkg.dev', 'europe-docker.pkg.dev', 'europe-docker.pkg.dev', 'europe-docker.pkg.dev'],
    [
      '123456789012.dkr.ecr.eu-west-1.amazonaws.com',
      '123456789012.dkr.ecr.eu-west-1.amazonaws.com',
      undefined,
      'prod-eu-west-1-starport-layer-bucket.s3.eu-west-1.amazonaws.com',
    ],
  ])('%s needs no list of hosts', async (name, api, realm, storage) => {
    const image = await signed();
    // No socket is opened: this stands for the vendor.
    vi.stubGlobal('fetch', async ({ host, pathname }, { headers: { authorization } }) => {
      const respond = (status, headers, body) => new Response(body, { status, headers });
      const file = (path) => respond(registry.files.has(path) ? 200 : 404, {}, registry.files.get(path));
      const basic = `Basic ${btoa(login)}`;
      if (host === storage && pathname.startsWith('/stored')) return file(pathname.slice(7));
      if (host === realm && authorization === basic) return Response.json({ access_token: 'issued' });
      if (host !== api || authorization !== (realm ? 'Bearer issued' : basic))
        return respond(401, { 'www-authenticate': realm ? `Bearer realm="https://${realm}/token"` : 'Basic' });
      if (name === 'ghcr.io' && pathname.includes('/referrers/'))
        return respond(303, { location: 'https://github.com/-/v2' });
      return pathname.includes('/blobs/')
        ? respond(307, { location: `https://${storage}/stored${pathname}` })
        : file(pathname);
    });
    onTestFinished(() => vi.unstubAllGlobals());
    config = configOf({ auth: btoa(login) }, name.replace(/^docker.io/, 'https://index.docker.io/v1/'));
    const ask = await load({ images: [`${name}/shop/*`] });
    const at = ({ pinned }) => [pinned.replace(registry.host, name)];
    expect([await ask(at(image)), await ask(at(push(registry)))]).toEqual(['admitted', denied('no signature')]);
  });
});
