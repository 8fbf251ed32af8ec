import { link, readdir, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { fileStore } from '#runtime/store/fs.ts';
import { storeContract } from '../../support/stores.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let folder = '';
let count = 0;
const fresh = (): string => join(folder, String(++count));
beforeAll(async () => {
  folder = temporaryFolder('store');
});

storeContract('fs', () => fileStore(fresh()));

describe('fs', () => {
  const bytes = (text: string): Uint8Array<ArrayBuffer> => new TextEncoder().encode(text);

  it('leaves no draft or claim file behind', async () => {
    const path = fresh();
    const store = fileStore(path);
    const put = await store.putIfAbsent('channels/a.json', bytes('one'));
    if (put.kind === 'stored') await store.putIfMatch('channels/a.json', bytes('two'), put.etag);
    await store.putIfAbsent('channels/a.json', bytes('three'));
    expect(await readdir(join(path, 'channels'))).toEqual(['a.json']);
  });

  it.each([
    ['long ago', new Date(0)],
    ['just now', new Date()],
  ])('what a writer left that was killed %s is never published, and does not stop the next one', async (_, time) => {
    const path = fresh();
    const store = fileStore(path);
    const put = await store.putIfAbsent('channels/a.json', bytes('one'));
    const etag = put.kind === 'stored' ? put.etag : '';
    const draft = join(path, 'channels', '.draft-killed');
    await writeFile(draft, 'by the one that was killed');
    await utimes(draft, time, time);
    await link(draft, join(path, 'channels', `.claim-a.json-${etag}`));
    expect(await store.putIfMatch('channels/a.json', bytes('two'), etag)).toMatchObject({ kind: 'stored' });
    expect(await store.get('channels/a.json')).toMatchObject({ bytes: bytes('two') });
    // Without its draft, a writer that was only slow cannot publish either.
    expect(await readdir(join(path, 'channels'))).toEqual(['a.json']);
  });

  it('a folder in the place of an object is a failure, not a missing key', async () => {
    const path = fresh();
    await fileStore(path).putIfAbsent('bundles/a.json', bytes('one'));
    await expect(fileStore(path).get('bundles')).rejects.toMatchObject({ code: 'unavailable' });
  });
});
