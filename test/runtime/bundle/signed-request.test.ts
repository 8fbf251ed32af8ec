import { expect, it } from 'vitest';
import { toBytes } from '#runtime/bundle/document.ts';
import {
  contentDigest,
  fromEntityTag,
  signatureHeaders,
  toEntityTag,
  verifyRequest,
} from '#runtime/bundle/signed-request.ts';
import { createSigningKey, readSigningKey } from '#runtime/bundle/signing.ts';

const signer = await readSigningKey(await createSigningKey());
const REQUEST = { method: 'PUT', path: '/v1/store/prod/facts/prod.json.gz' };

/** Signs a request, lets `change` edit its headers, and verifies it. */
async function verifyChanged({ change = () => undefined, request = {}, keys = [signer.publicKey] }) {
  const headers = new Headers({ 'content-digest': 'sha-256=:a:', 'if-match': '"a"' });
  const signed = await signatureHeaders({ ...REQUEST, headers }, signer, 1_798_761_600_999);
  for (const [name, value] of Object.entries(signed)) headers.set(name, value);

  await change(headers);
  return verifyRequest({ ...REQUEST, ...request, headers }, keys);
}

const replaceIn = (name, from, to) => (headers) => headers.set(name, headers.get(name).replace(from, to));

/** Signs the request anew, as another client might. */
const signAs = (components, parameters) => async (headers) => {
  const input = `(${components.map((name) => `"${name}"`).join(' ')})${parameters};keyid="${signer.publicKey}"`;
  const values = { '@method': REQUEST.method, '@path': REQUEST.path, ...Object.fromEntries(headers) };
  const lines = [...components.map((name) => `"${name}": ${values[name]}`), `"@signature-params": ${input}`];
  const signature = await signer.sign(toBytes(lines.join('\n')));

  headers.set('signature-input', `other=${input}`);
  headers.set('signature', `other=:${btoa(String.fromCharCode(...signature))}:`);
};
const ALL = ['if-match', '@path', 'content-digest', '@method'];

it.each([
  { name: 'a signed request' },
  { name: 'one that is signed in another order', change: signAs(ALL, ';created=1798761600') },
])('$name has its key and time', async (row) => {
  expect(await verifyChanged(row)).toEqual({ publicKey: signer.publicKey, createdAt: 1_798_761_600_000 });
});

it.each([
  { name: 'another method', request: { method: 'GET' } },
  { name: 'another path', request: { path: '/v1/store/dev/facts/dev.json.gz' } },
  { name: 'a key that is not trusted', keys: [] },
  { name: 'another body', change: (headers) => headers.set('content-digest', 'sha-256=:b:') },
  { name: 'a condition that was removed', change: (headers) => headers.delete('if-match') },
  { name: 'a condition that was added', change: (headers) => headers.set('if-none-match', '*') },
  { name: 'no signature', change: (headers) => headers.delete('signature') },
  { name: 'no input', change: (headers) => headers.delete('signature-input') },
  { name: 'a signature of another label', change: replaceIn('signature', 'postern', 'other') },
  { name: 'another time', change: replaceIn('signature-input', 'created=1', 'created=2') },
  { name: 'a signature without a time', change: signAs(ALL, '') },
  { name: 'a signature that leaves a header out', change: signAs(ALL.slice(1), ';created=1798761600') },
])('a request with $name is refused', async (row) => {
  expect(await verifyChanged(row)).toBeUndefined();
});

it('the digest of a body has the form of RFC 9530', async () => {
  expect(await contentDigest(toBytes(''))).toBe('sha-256=:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=:');
});

it.each([
  { name: 'its own tag', tag: toEntityTag('"abc"'), etag: '"abc"' },
  { name: 'a tag that a proxy has made weak', tag: `W/${toEntityTag('abc')}`, etag: 'abc' },
  { name: 'a foreign tag', tag: '"a-b"', etag: undefined },
  { name: 'no tag', tag: null, etag: undefined },
])("the store's etag is read from $name", ({ tag, etag }) => {
  expect(fromEntityTag(tag)).toBe(etag);
});
