import { gunzipSync, gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import type { CompiledPolicies } from '#engine/policy';
import { BundleError, bundleKey, canonicalJson, digestOf } from '#runtime/bundle';
import { bundleFormatOf, decodeBundle, encodeBundle } from '#runtime/bundle/bundle.ts';

const compiled = {
  version: 1,
  kubernetes: '1.36',
  validating: [],
  mutating: [],
  customResources: [],
  params: [{ kind: 'ConfigMap', apiVersion: 'v1', metadata: { name: 'ä€😀' } }],
} as unknown as CompiledPolicies;

const packed = (text: string): Uint8Array<ArrayBuffer> => new Uint8Array(gzipSync(text));

describe('encodeBundle', () => {
  it('the same policies give the same bytes, whatever the order of their members', async () => {
    const { params, ...rest } = compiled as unknown as Record<string, unknown>;
    const shuffled = Object.fromEntries([
      ['params', params],
      ...Object.entries(rest).reverse(),
    ]) as unknown as CompiledPolicies;
    const first = await encodeBundle({ compiled });
    expect(await encodeBundle({ compiled: shuffled })).toEqual(first);
  });

  it('the digest of known policies is the same on every machine', async () => {
    expect((await encodeBundle({ compiled })).digest).toMatchInlineSnapshot(
      `"sha256-a9d0344813180ed465bbd42c4a1b070c289db9688c5e82f43cc6c85d93d3988e"`,
    );
  });

  it('the text begins with the format', async () => {
    const { bytes } = await encodeBundle({ compiled, source: 'sha256-x' });
    expect(gunzipSync(bytes).toString('utf8')).toMatch(/^\{"bundle":1,"compiled":\{/);
  });

  it('the gzip header has no time and no system', async () => {
    const { bytes } = await encodeBundle({ compiled });
    expect([...bytes.subarray(0, 10)]).toEqual([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 2, 255]);
  });

  it('the digest of the stored bytes is the name of the object', async () => {
    const { bytes, digest } = await encodeBundle({ compiled });
    expect(digest).toBe(await digestOf(bytes));
    expect(bundleKey(digest)).toMatch(/^bundles\/sha256-[0-9a-f]{64}\.json\.gz$/);
  });
});

describe('decodeBundle', () => {
  it('gives back what was encoded', async () => {
    const { bytes, digest } = await encodeBundle({ compiled, source: 'sha256-x' });
    expect(await decodeBundle(bytes, digest)).toEqual({ compiled, source: 'sha256-x' });
  });

  const cases: readonly (readonly [
    string,
    () => Promise<Uint8Array<ArrayBuffer>> | Uint8Array<ArrayBuffer>,
    string,
    RegExp,
  ])[] = [
    ['bytes that are not gzip', () => new TextEncoder().encode('{"bundle":1}'), 'corrupt', /not whole gzip/],
    ['no bytes', () => new Uint8Array(), 'corrupt', /./],
    ['gzip cut short', async () => (await encodeBundle({ compiled })).bytes.slice(0, -9), 'corrupt', /not whole gzip/],
    [
      'bytes after the gzip data',
      () => new Uint8Array([...packed('{"bundle":1,"compiled":{}}'), 1, 2, 3]),
      'corrupt',
      /not whole gzip/,
    ],
    ['not UTF-8', () => new Uint8Array(gzipSync(Buffer.from([0x7b, 0xff]))), 'corrupt', /UTF-8/],
    ['not JSON', () => packed('{"bundle":1,'), 'corrupt', /not JSON/],
    ['other JSON', () => packed('{"apiVersion":"v1"}'), 'corrupt', /does not begin with the format/],
    [
      'a format that is not the first member',
      () => packed('{"compiled":{},"bundle":1}'),
      'corrupt',
      /does not begin with the format/,
    ],
    ['no policies', () => packed('{"bundle":1}'), 'corrupt', /`compiled`/],
    ['policies that are not an object', () => packed('{"bundle":1,"compiled":[]}'), 'corrupt', /`compiled`/],
    ['a newer format', () => packed('{"bundle":11,"whatever":'), 'newer-format', /bundle format 11 is newer than 10/],
    [
      'more bytes than allowed',
      () => packed(`{"bundle":1,"compiled":{"a":"${'x'.repeat(20_000)}"}}`),
      'too-large',
      /10000/,
    ],
  ];
  it.each(cases)('%s is refused', async (_, bytes, code, message) => {
    const refusal = decodeBundle(await bytes(), undefined, 10_000);
    await expect(refusal).rejects.toBeInstanceOf(BundleError);
    await expect(refusal).rejects.toMatchObject({ code, message: expect.stringMatching(message) });
  });

  it('bytes with another digest are refused before they are unpacked', async () => {
    const { digest } = await encodeBundle({ compiled });
    await expect(decodeBundle(new TextEncoder().encode('no gzip at all'), digest)).rejects.toMatchObject({
      code: 'digest-mismatch',
    });
  });

  it('a gzip bomb is not unpacked beyond the limit', async () => {
    const bomb = new Uint8Array(gzipSync(Buffer.alloc(64 * 1024 * 1024)));
    await expect(decodeBundle(bomb, undefined, 1024)).rejects.toMatchObject({ code: 'too-large' });
  });
});

describe('canonicalJson', () => {
  it.each([
    ['members by code unit, at every depth', { b: { z: 1, A: 2 }, a: [] }, '{"a":[],"b":{"A":2,"z":1}}'],
    ['members whose names are numbers', { '10': 1, '9': 2 }, '{"10":1,"9":2}'],
    ['lists keep their order', [3, 1, null, true], '[3,1,null,true]'],
    ['members that are undefined are left out', { a: undefined, b: 1 }, '{"b":1}'],
    ['integers beyond 2^53', { a: 9007199254740993n }, '{"a":9007199254740993}'],
  ])('%s', (_, value, text) => {
    expect(canonicalJson(value as never)).toBe(text);
  });
});

describe('the format of a bundle', () => {
  const plain = { bindings: [] };
  const policyWith = (fields) => ({ validating: [plain, { ...plain, ...fields }] });
  const exceptionWith = (fields) => ({ exceptions: [{}, fields] });

  it.each([
    { name: 'nothing new', has: policyWith({}), format: 1 },
    { name: 'an exception', has: exceptionWith({}), format: 2 },
    { name: 'a native copy', has: policyWith({ backstop: true }), format: 2 },
    { name: 'a group', has: policyWith({ bindings: [{ clusterSelector: 'env=prod' }] }), format: 2 },
    { name: 'attestors', has: { attestors: [] }, format: 3 },
    { name: 'a narrow exception', has: exceptionWith({ checks: ['a'] }), format: 4 },
    { name: 'an exception for values', has: exceptionWith({ images: ['a'] }), format: 5 },
    { name: 'allowed values', has: exceptionWith({ containerValues: {} }), format: 6 },
    { name: 'help', has: policyWith({ help: {} }), format: 6 },
    { name: 'an exception from mutations', has: exceptionWith({ mutations: true }), format: 8 },
    { name: 'a class', has: policyWith({ class: {} }), format: 8 },
  ])('with $name is $format, so that no older function misreads it', ({ has, format }) => {
    expect(bundleFormatOf({ ...compiled, ...has })).toBe(format);
  });

  it('with a look-up is 3', () => {
    const lookingUp = {
      ...plain,
      lookups: [],
      matchConditions: [],
      variables: [],
      validations: [],
      auditAnnotations: [],
    };
    expect(bundleFormatOf({ ...compiled, validating: [plain, lookingUp] })).toBe(3);
  });

  it('may be the newest', async () => {
    const bytes = new Uint8Array(gzipSync('{"bundle":10,"compiled":{},"source":7}'));
    expect(await decodeBundle(bytes, undefined)).toStrictEqual({ compiled: {} });
  });
});

it.each([
  { kubernetes: '1.36', stored: { compiled: '1.36' } },
  { kubernetes: '1.37', stored: { compiled: '1.37' } },
  { kubernetes: '1.38', stored: { compiled: '1.38' } },
])('a bundle for $kubernetes names no version that the oldest peer refuses', async ({ kubernetes, stored }) => {
  const { bytes, digest } = await encodeBundle({ compiled: { ...compiled, kubernetes } });
  const document = JSON.parse(gunzipSync(bytes).toString());

  expect({ compiled: document.compiled.kubernetes, beside: document.kubernetes }).toEqual(stored);
  expect((await decodeBundle(bytes, digest)).compiled.kubernetes).toBe(kubernetes);
});
