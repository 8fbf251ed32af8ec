import { describe, expect, it } from 'vitest';
import { toBytes } from '#runtime/bundle';
import {
  createSigningKey,
  digestKeyOf,
  isPublicKey,
  isSigned,
  readSigningKey,
  signedStore,
} from '#runtime/bundle/signing.ts';
import { memoryStore } from '#runtime/store/memory.ts';

const signer = async () => readSigningKey(await createSigningKey());
const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

describe('a key that signs digests', () => {
  async function storedBy(nameOf) {
    const [inner, { publicKey, sign }, sizes] = [memoryStore(), await signer(), []];
    const measuring = (bytes) => sizes.push(bytes.length) && sign(bytes);
    const writer = signedStore(inner, { trusted: [], signer: { publicKey: nameOf(publicKey), sign: measuring } });
    await writer.putIfAbsent('a', new Uint8Array(10_000));
    return { stored: (await inner.get('a')).bytes, publicKey, sizes };
  }

  async function read(bytes, trusted, key = 'a') {
    const inner = memoryStore();
    await inner.putIfAbsent(key, bytes);
    return signedStore(inner, { trusted: [trusted] }).get(key);
  }

  it('signs a short text for a long document, and that covers its place', async () => {
    const { stored, publicKey, sizes } = await storedBy(digestKeyOf);

    expect(sizes).toEqual([89]);
    expect((await read(stored, digestKeyOf(publicKey))).bytes).toHaveLength(10_000);
    await expect(read(stored, digestKeyOf(publicKey), 'b')).rejects.toThrow('no signature of a trusted key');
  });

  it('is not verified in the other form, even if the document names that', async () => {
    const { stored, publicKey } = await storedBy(digestKeyOf);
    const renamed = toBytes(text(stored).replace('ed25519-sha256:', 'ed25519:'));

    await expect(read(renamed, publicKey)).rejects.toThrow('no signature of a trusted key');
  });
});

describe('a signed store', () => {
  it('gives back the document without its signatures', async () => {
    const [inner, key] = [memoryStore(), await signer()];
    const store = signedStore(inner, { trusted: [key.publicKey], signer: key });
    await store.putIfAbsent('channels/stable.json', toBytes('{"channel":1}\n'));
    const got = await store.get('channels/stable.json');
    expect(got.kind === 'object' && text(got.bytes)).toBe('{"channel":1}\n');
    const raw = await inner.get('channels/stable.json');
    expect(raw.kind === 'object' && text(raw.bytes)).toMatch(/^\{"signatures":\[.+\]\}\n\{"channel":1\}\n$/);
  });

  it('accepts each of several trusted keys, so that a key can be changed', async () => {
    const [inner, old, next] = [memoryStore(), await signer(), await signer()];
    await signedStore(inner, { trusted: [], signer: old }).putIfAbsent('a', toBytes('1'));
    await signedStore(inner, { trusted: [], signer: next }).putIfAbsent('b', toBytes('2'));
    const reader = signedStore(inner, { trusted: [old.publicKey, next.publicKey] });
    expect([(await reader.get('a')).kind, (await reader.get('b')).kind]).toEqual(['object', 'object']);
  });

  it.each<readonly [string, (raw: Uint8Array<ArrayBuffer>) => Uint8Array<ArrayBuffer>, string]>([
    ['a changed document', (raw) => raw.map((byte, index) => (index === raw.length - 1 ? byte ^ 1 : byte)), 'a'],
    ['a document under another key', (raw) => raw, 'b'],
    ['a document without signatures', (raw) => raw.slice(raw.indexOf(10) + 1), 'a'],
    ['an empty object', () => new Uint8Array(), 'a'],
    ['signatures that are not JSON', () => toBytes('{\n1'), 'a'],
    ['signatures of another form', () => toBytes('{"signatures":[1,{"key":2},{"key":"x","signature":"?"}]}\n1'), 'a'],
  ])('refuses %s', async (_, change, key) => {
    const [inner, writer] = [memoryStore(), await signer()];
    const store = signedStore(inner, { trusted: [writer.publicKey], signer: writer });
    await store.putIfAbsent('a', toBytes('document'));
    const raw = await inner.get('a');
    if (raw.kind !== 'object') throw new Error('nothing was written');
    const copy = memoryStore();
    await copy.putIfAbsent(key, change(raw.bytes));
    await expect(signedStore(copy, { trusted: [writer.publicKey] }).get(key)).rejects.toMatchObject({
      code: 'untrusted',
    });
  });

  it('refuses the signature of a key that is not trusted', async () => {
    const [inner, stranger, trusted] = [memoryStore(), await signer(), await signer()];
    await signedStore(inner, { trusted: [], signer: stranger }).putIfAbsent('a', toBytes('1'));
    await expect(signedStore(inner, { trusted: [trusted.publicKey] }).get('a')).rejects.toMatchObject({
      code: 'untrusted',
    });
  });

  it('leaves bundles as they are: a signed channel names their digest', async () => {
    const [inner, key] = [memoryStore(), await signer()];
    const store = signedStore(inner, { trusted: [key.publicKey], signer: key });
    await store.putIfAbsent('bundles/x', toBytes('bytes'));
    expect(await inner.get('bundles/x')).toEqual(await store.get('bundles/x'));
  });

  it('cannot be written without a signing key', async () => {
    await expect(signedStore(memoryStore(), { trusted: [] }).putIfAbsent('a', toBytes('1'))).rejects.toMatchObject({
      code: 'denied',
    });
  });
});

describe('keys', () => {
  it('a public key is `ed25519:` and base64url', async () => {
    const { publicKey } = await signer();
    expect(isPublicKey(publicKey)).toBe(true);
    expect(isPublicKey(publicKey.slice(0, -1))).toBe(false);
  });

  it('a text that is not a PEM key rejects', async () => {
    await expect(readSigningKey('secret')).rejects.toThrow();
  });
});

describe('a signed document', () => {
  const DOCUMENT = '{"channel":1}';

  /** Stores the document as `a`, with the list of signatures that `listOf` makes of the valid one. */
  async function storedWith(listOf = (valid) => [valid]) {
    const [inner, key] = [memoryStore(), await signer()];
    const signature = btoa(String.fromCharCode(...(await key.sign(toBytes(`a\n${DOCUMENT}`)))));
    const signatures = listOf({ key: key.publicKey, signature });
    await inner.putIfAbsent('a', toBytes(`${JSON.stringify({ signatures })}\n${DOCUMENT}`));
    return { inner, key, store: signedStore(inner, { trusted: [key.publicKey] }) };
  }

  it.each([
    { name: 'a null', listOf: (valid) => [null, valid] },
    { name: 'an entry without a signature', listOf: (valid) => [{ key: valid.key }, valid] },
    { name: 'a signature of another length', listOf: (valid) => [{ ...valid, signature: 'AAAA' }, valid] },
  ])('is read by its valid signature, also after $name', async ({ listOf }) => {
    const { store } = await storedWith(listOf);
    expect(text((await store.get('a')).bytes)).toBe(DOCUMENT);
  });

  it('is refused with only a signature of another length', async () => {
    const { store } = await storedWith((valid) => [{ ...valid, signature: 'AAAA' }]);
    await expect(store.get('a')).rejects.toMatchObject({ code: 'untrusted' });
  });

  it('can be trusted for one read, or be read as it is stored', async () => {
    const { inner, key } = await storedWith();
    const store = signedStore(inner, { trusted: [] });

    expect(text((await store.get('a', { trusted: [key.publicKey] })).bytes)).toBe(DOCUMENT);
    expect(await store.get('a', { isUnverified: true })).toEqual(await inner.get('a'));
    await expect(store.get('a')).rejects.toMatchObject({ code: 'untrusted' });
  });

  it('has room for its signatures beside the limit of its reader, and no more than 4,096 bytes', async () => {
    const small = await storedWith();
    const padded = await storedWith((valid) => [valid, 'x'.repeat(4_096)]);
    const maxBytes = DOCUMENT.length;

    expect(await small.store.get('a', { maxBytes })).toMatchObject({ kind: 'object' });
    await expect(padded.store.get('a', { maxBytes })).rejects.toMatchObject({ code: 'too-large' });
  });

  it('can name a bundle, which is stored as it is so that it keeps its digest', async () => {
    const { inner, key } = await storedWith();
    await signedStore(inner, { trusted: [], signer: key }).putIfAbsent('bundles/a', toBytes('policies'));
    expect(text((await inner.get('bundles/a')).bytes)).toBe('policies');
  });

  it('that the store lacks is missing, and one that is replaced is signed again', async () => {
    const { inner, key } = await storedWith();
    const store = signedStore(inner, { trusted: [key.publicKey], signer: key });
    expect(await store.get('b')).toEqual({ kind: 'missing' });

    await store.putIfMatch('a', toBytes('new'), (await store.get('a')).etag);
    expect(text((await store.get('a')).bytes)).toBe('new');
  });

  it.each([
    { stored: '{"signatures":[{"key":"k","signature":"AAAA"}]}\n{}', isSigned: true },
    { stored: '{"signatures":[{"key":"k","signature":"AAAA"}]}', isSigned: false },
    { stored: '{"signatures":[{"key":1,"signature":"AAAA"}]}\n{}', isSigned: false },
    { stored: '{"signatures":[]}\n{}', isSigned: false },
    { stored: '{"channel":1}\n', isSigned: false },
    { stored: 'no JSON\n', isSigned: false },
  ])('$stored begins with signatures: $isSigned', (row) => {
    expect(isSigned(toBytes(row.stored))).toBe(row.isSigned);
  });
});
