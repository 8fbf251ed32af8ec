/**
 * A store in a folder. A new object is written to a hidden file, which is then moved to its place in one step. An etag is the
 * hash of the bytes.
 *
 * In a compare-and-swap, a writer links its draft to a claim file, whose name holds the etag that it replaces; only one link can
 * succeed. Then it moves the draft onto the object. A writer that finds an old claim deletes that claim's draft, so that it can never
 * be published, and takes the next claim. The file system must support hard links.
 */
import { createHash, randomBytes } from 'node:crypto';
import { link, mkdir, open, readdir, readFile, rename, stat, unlink, utimes } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type BundleStore, checkedKey, checkSize, StoreError } from '#runtime/bundle';

/** Enters only the folders that match the prefix: beside one day of violations there can be years of them. */
async function keysIn(folder: string, prefix: string): Promise<string[]> {
  const parent = prefix.slice(0, prefix.lastIndexOf('/') + 1);
  const keys: string[][] = [];
  for (const entry of (await unlessMissing(readdir(join(folder, parent), { withFileTypes: true }))) ?? []) {
    const key = parent + entry.name;
    if (!key.startsWith(prefix) || entry.name.startsWith('.')) continue;
    if (entry.isDirectory()) keys.push(await keysIn(folder, `${key}/`));
    else if (entry.isFile()) keys.push([key]);
  }
  return keys.flat();
}

/** A store in `folder`. The first write creates the folder. */
export function fileStore(folder: string): BundleStore {
  const pathOf = (key: string): string => join(folder, ...checkedKey(key).split('/'));

  const read = async (path: string, signal?: AbortSignal) => {
    const bytes = await unlessMissing(readFile(path, signal ? { signal } : {}));
    return bytes && { bytes: new Uint8Array(bytes), etag: etagOf(bytes) };
  };

  return {
    get: (key, options = {}) =>
      guarded('get', key, async () => {
        const path = pathOf(key);
        if (options.maxBytes !== undefined) {
          const found = await unlessMissing(stat(path));
          if (!found) return { kind: 'missing' };
          checkSize(key, found.size, options.maxBytes);
        }
        const object = await read(path, options.signal);
        if (!object) return { kind: 'missing' };
        if (object.etag === options.ifNoneMatch) return { kind: 'unchanged' };
        checkSize(key, object.bytes.byteLength, options.maxBytes);
        return { kind: 'object', ...object };
      }),
    list: (prefix) => guarded('list', prefix, async () => (await keysIn(folder, prefix)).sort()),
    putIfAbsent: (key, bytes) =>
      guarded('put', key, async () => {
        const path = pathOf(key);
        const draft = await writeDraft(path, bytes);
        try {
          await link(draft, path);
          return { kind: 'stored', etag: etagOf(bytes) };
        } catch (error) {
          if (codeOf(error) === 'EEXIST') return { kind: 'conflict' };
          throw error;
        } finally {
          await unlink(draft);
        }
      }),
    putIfMatch: (key, bytes, etag) =>
      guarded('put', key, async () => {
        const path = pathOf(key);
        const isCurrent = async (): Promise<boolean> => (await read(path))?.etag === etag;
        if (!(await isCurrent())) return { kind: 'conflict' };
        const draft = await writeDraft(path, bytes);
        try {
          const claims = await claim(join(dirname(path), `.claim-${basename(path)}-${etag}`), draft, isCurrent);
          const isStored = (await isCurrent()) && (await took(rename(draft, path)));
          // A writer whose draft was deleted leaves the claims to the one that took over.
          if (isStored || !(await isCurrent())) for (const one of claims) await took(unlink(one));
          return isStored ? { kind: 'stored', etag: etagOf(bytes) } : { kind: 'conflict' };
        } finally {
          await took(unlink(draft));
        }
      }),
  };
}

async function writeDraft(path: string, bytes: Uint8Array): Promise<string> {
  await mkdir(dirname(path), { recursive: true });
  const draft = join(dirname(path), `.draft-${randomBytes(12).toString('hex')}`);
  const file = await open(draft, 'wx');
  try {
    await file.writeFile(bytes);
    await file.sync();
  } finally {
    await file.close();
  }
  return draft;
}

/** After this time the writer of a claim counts as crashed. One that was only slow gets a conflict. */
const ABANDONED_MS = 3_000;
const RETRY_MS = 10;

/** Waits until the draft has a claim, or the object has changed. Returns the claim files that are finished after that. */
async function claim(name: string, draft: string, isCurrent: () => Promise<boolean>): Promise<readonly string[]> {
  const abandoned: string[] = [];
  while (await isCurrent()) {
    const path = abandoned.length === 0 ? name : `${name}-${abandoned.length}`;
    try {
      const now = new Date();
      await utimes(draft, now, now);
      await link(draft, path);
      return [...abandoned, path];
    } catch (error) {
      if (codeOf(error) !== 'EEXIST') throw error;
    }
    const other = await unlessMissing(stat(path));
    if (other && Math.abs(Date.now() - other.mtimeMs) > ABANDONED_MS) {
      await deleteDraft(dirname(path), other.ino);
      abandoned.push(path);
    } else await sleep(RETRY_MS);
  }
  return abandoned;
}

async function deleteDraft(folder: string, inode: number): Promise<void> {
  for (const name of (await readdir(folder)).filter((one) => one.startsWith('.draft-'))) {
    const path = join(folder, name);
    if ((await unlessMissing(stat(path)))?.ino === inode) await took(unlink(path));
  }
}

/** Whether the file of the step existed. */
async function took(step: Promise<void>): Promise<boolean> {
  return (await unlessMissing(step.then(() => true))) === true;
}

function etagOf(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}

async function guarded<T>(operation: string, key: string, run: () => Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (cause) {
    if (cause instanceof StoreError) throw cause;
    const code = codeOf(cause);
    const denied = code === 'EACCES' || code === 'EPERM';
    const fix = denied ? "; check the owner and the permissions of the store's folder" : '';
    throw new StoreError(
      denied ? 'denied' : 'unavailable',
      `${operation} \`${key}\`: ${code || 'failed'}${fix}`,
      cause,
    );
  }
}

async function unlessMissing<T>(promise: Promise<T>): Promise<T | undefined> {
  try {
    return await promise;
  } catch (error) {
    const code = codeOf(error);
    if (code === 'ENOENT' || code === 'ENOTDIR') return undefined;
    throw error;
  }
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : '';
}
