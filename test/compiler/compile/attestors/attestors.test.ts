import { generateKeyPairSync } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { lintAll } from '#authoring/lint/lint-sources.ts';
import { rootStateOf } from '#compiler/compile/attestors';
import { isCosignPublicKey } from '#compiler/compile/attestors/public-key.ts';
import { nativeCopiesOf, nativeFiles } from '#compiler/native';
import { coversImage, parseImage } from '#engine/policy';
import { unbounded } from '#engine/values';
import { runChecks } from '#fleet/operations/health/checks.ts';
import { rootChecks } from '#fleet/operations/health/registry-checks.ts';
import { bundleFormatOf } from '#runtime/bundle/bundle.ts';
import { NATIVE, object, policy } from '../../../support/fixtures/manifests.ts';
import { attestorOf, compilationOf, compiledOf, rootOf, shipped } from '../../../support/images/documents.ts';
import { newKey } from '../../../support/images/signing.ts';

const { pem, privateKey } = newKey();
const attestor = (spec) => attestorOf({ images: ['ghcr.io/shop/*'], key: pem, ...spec });
const keyless = (identity) => attestor({ key: undefined, identities: [identity] });
const mirror = [
  ...shipped('image-mirror'),
  { ...object('ConfigMap', 'image-mirror', 'kube-system'), data: { 'ghcr.io': 'mirror.test/ghcr' } },
];
const ROOT_TYPE = 'application/vnd.dev.sigstore.trustedroot+json';
const log = (validFor = { start: '2020-01-01' }) => ({
  publicKey: { rawBytes: 'AA==', validFor },
  logId: { keyId: 'AA==' },
});
const undated = { publicKey: { rawBytes: 'AA==', validFor: {} }, logId: { keyId: 'AA==' } };

it.each([
  ['cosign public-key --key', attestor({ key: 'awskms:///alias/release' })],
  ['Notation is not supported', attestor({ notation: {} })],
  ['the content of cosign.pub', attestor({ key: privateKey.export({ type: 'pkcs8', format: 'pem' }) })],
  ['is damaged', attestor({ key: pem.replace(/\n.*==/, '') })],
  ['has no transparency log', attestor(), rootOf({ mediaType: ROOT_TYPE })],
  [
    'has no certificate authority',
    keyless({ issuer: 'a', subject: 'b' }),
    rootOf({ mediaType: ROOT_TYPE, tlogs: [log()] }),
  ],
  ['either `key` or `identities`', attestor({ key: undefined })],
  ['either `subject`', keyless({ issuer: 'a' })],
  ['either `issuer`', keyless({ subject: 'a' })],
  ['an RE2 pattern', keyless({ issuer: 'a', subjectRegExp: '(?=a)' })],
  ...['*', '*.io/*', 'shop/*', 'ghcr.io/shop:v1', 'ghcr.io', 'docker.io/sh*'].map((glob) => [
    `a host without wildcards`,
    attestor({ images: [glob] }),
  ]),
  ['no TrustedRoot `own`', attestor({ trustedRoot: 'own' })],
  [
    'validFor.start` is missing',
    rootOf({ mediaType: 'application/vnd.dev.sigstore.trustedroot+json', tlogs: [undated] }),
  ],
  ['no Attestor `shop`', ...policy('p', "images.verify('a', 'shop').verified")],
  ['must be a string literal', attestor(), ...policy('p', "images.verify('a', object.kind).verified")],
  ['`verifed`', attestor(), ...policy('p', "images.verify('a', 'image-signatures').verifed")],
  ['would not verify it', attestor(), ...mirror],
  ['would not verify it', attestor({ images: ['ghcr.io/shop/*', 'mirror.test/ghcr/shop/a*'] }), ...mirror],
])('an error says: %s', (text, ...documents) => {
  const { compiled, diagnostics } = compilationOf(documents);
  expect(diagnostics.map(({ message }) => message).join('\n')).toContain(text);
  expect(compiled).toBeUndefined();
});

const verifying = policy('p', "images.verify('a', 'image-signatures').verified");
const vendor = attestorOf({ images: ['ghcr.io/vendor/*'], key: pem }, 'vendor');

it.each([
  [['unanchored-identity'], keyless({ issuer: 'a', subjectRegExp: 'shop' })],
  [['literal-wildcard'], keyless({ issuer: 'a', subject: 'https://github.com/shop/*' })],
  [['literal-wildcard'], keyless({ issuer: '*', subject: 'a' })],
  [['unused-attestor'], attestor(), vendor, ...verifying],
  [['unused-attestor'], attestor(), vendor, ...verifying, ...shipped('image-pinning')],
  [['unused-attestor'], attestor(), ...policy('p', "images.inScope('a', 'image-signatures')")],
  [[], vendor, ...shipped('image-pinning')],
  [[], vendor],
  ...['ghcr.io/shop', 'docker.io/shop', 'registry.test:5000/shop', 'europe-docker.pkg.dev/shop/images'].map((glob) => [
    ['images-without-wildcard'],
    attestor({ images: [glob] }),
  ]),
  [
    [],
    attestor({
      images: ['ghcr.io/shop/api', 'a.test/api', 'a.test/api/*', '123456789012.dkr.ecr.eu-west-1.amazonaws.com/api'],
    }),
  ],
])('the warnings are %j', (codes, ...documents) => {
  expect(compilationOf(documents).diagnostics).toMatchObject(codes.map((code) => ({ severity: 'warning', code })));
});

describe('a public key', () => {
  const derOf = (...type) => generateKeyPairSync(...type).publicKey.export({ type: 'spki', format: 'der' });

  it.each(['P-256', 'P-384', 'P-521'])('on %s is refused with any one byte changed', (namedCurve) => {
    const der = derOf('ec', { namedCurve });
    const changed = [...der.keys()].map((index) =>
      Buffer.from(der.map((byte, at) => (at === index ? byte ^ 16 : byte))),
    );
    expect([der, ...changed].filter((one) => isCosignPublicKey(one.toString('base64')))).toEqual([der]);
  });

  it.each([['ed25519'], ['rsa', { modulusLength: 1_024 }], ['rsa', { modulusLength: 2_048 }]])(
    'of %s is taken whole',
    (...type) => {
      const der = derOf(...type);
      expect([der, der.subarray(0, -1)].map((one) => isCosignPublicKey(one.toString('base64')))).toEqual([true, false]);
    },
  );
});

describe('on 2027-01-01, a trusted root', () => {
  const NOW = Date.parse('2027-01-01');
  const root = (fetched, ...tlogs) => ({
    ...rootOf({ mediaType: ROOT_TYPE, tlogs }),
    metadata: { name: 'sigstore', ...(fetched && { annotations: { 'postern/fetched': fetched } }) },
  });
  const until = (end) => log({ start: '2020-01-01', end });

  it.each([
    ['ok', 'is from 2026-12-01', root('2026-12-01', until('2021-01-01'), log())],
    ['ok', 'is from 2026-12-01', root('2026-12-01', until('2027-03-01'))],
    ['ok', 'newest key is from 2026-10-01', root('', log(), log({ start: '2026-10-01' }))],
    ['failed', 'has no transparency log that is valid after 2027-01-20', root('2026-12-01', until('2027-01-20'))],
    ['failed', 'has no transparency log that is valid after 2021-01-01', root('', until('2021-01-01'))],
    ['failed', 'is from 2026-06-01, and may lack', root('2026-06-01', log())],
    ['skipped', 'does not say when it was fetched', root('', log())],
  ])('is %s for doctor, and lint agrees: %s', async (result, text, document) => {
    const documents = [attestor(), document];
    const findings = await runChecks(rootChecks(compiledOf(documents).attestors, NOW), () => undefined);
    expect(findings).toEqual([{ check: 'trusted root', result, message: expect.stringContaining(text) }]);
    const sources = documents.map((one, index) => ({ name: `${index}.json`, text: JSON.stringify(one) }));
    expect(lintAll(sources, undefined, { now: NOW }).found).toMatchObject(
      result === 'ok' ? [] : [{ code: 'stale-trusted-root', message: expect.stringContaining(text) }],
    );
  });

  it('that ships with postern has a date too, and a key without a log needs none', () => {
    const stateOf = (spec, now) => rootStateOf(compiledOf([attestor(spec)]).attestors[0], now)?.state;
    expect([stateOf({}, NOW), stateOf({}, Date.parse('2999-01-01'))]).toEqual(['current', 'stale']);
    expect(stateOf({ transparencyLog: false }, NOW)).toBeUndefined();
  });
});

it.each([
  [3, [attestor({ images: ['ghcr.io/shop/*', 'mirror.test/*'], key: pem.replaceAll('\n', '\r\n') }), ...mirror]],
  [3, shipped('image-pinning')],
  [1, policy('p', "[['a']].all(images, images.size() == 1 && images.all(i, i != 'images.verify(a, b)'))")],
])('a bundle has format %i', (format, documents) => {
  expect(bundleFormatOf(compiledOf(documents))).toBe(format);
});

it('export leaves out such policies by name', () => {
  const { files, leftOut } = nativeFiles(compiledOf([...shipped('image-pinning'), ...shipped('latest-tag')]), '1.36');
  expect(Object.keys(files)).toEqual(['latest-tag']);
  expect(leftOut).toEqual(['image-pinning: only the function has `images.inScope`, `images.digest`']);
});

it('so do native copies', () => {
  const compiled = compiledOf([attestor(), ...policy('p', "images.verify('a', 'image-signatures').verified", NATIVE)]);
  expect(nativeCopiesOf(compiled, '1.36', [])).toEqual({
    objects: [],
    policies: [],
    leftOut: ['p: only the function has `images.verify`. There is no way around that'],
  });
});

describe('the scope', () => {
  const hosts = [
    '',
    'docker.io/',
    'Index.Docker.IO:443/',
    'registry-1.docker.io./',
    'ghcr.io/',
    'GHCR.IO.:0443/',
    'ghcr.io:5000/',
    'ghcr.io.test/',
    'ghcrxio/',
    'localhost/',
    'localhos/',
    'localhosts/',
    'nginx:5000/',
    'Shop/',
  ];
  const paths = ['nginx', 'nginx.v2', 'library/nginx', 'shop/api', 'shop/a/b', 'shopping/api', 'nginx/api'];
  const digest = `@sha256:${'a'.repeat(64)}`;
  const images = hosts.flatMap((host) =>
    paths.flatMap((path) => ['', ':1.2', digest, `:1${digest}`].map((end) => host + path + end)),
  );

  it.each([
    'docker.io/*',
    'docker.io/library/*',
    'docker.io/library/nginx',
    'docker.io/library/ng*',
    'docker.io/shop/*',
    'ghcr.io/*',
    'ghcr.io/shop/*',
    'ghcr.io/*/api',
    'ghcr.io:5000/nginx',
    'localhost/*',
  ])('of %s has every spelling of its images, and no other image', (glob) => {
    const pattern = new RegExp(`^${glob.replaceAll('.', '\\.').replaceAll('*', '.*')}$`);
    const expected = images.filter((image) =>
      pattern.test(`${parseImage(image).host}/${parseImage(image).repository}`),
    );
    const scope = { images: [glob] };
    expect(expected).not.toEqual([]);
    expect(images.filter((image) => coversImage(scope, image, unbounded()))).toEqual(expected);
  });
});
