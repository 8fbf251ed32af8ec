/** Some S3 servers accept `If-Match` and `If-None-Match` and ignore them. There, two writers would silently undo each other. */
import { type BundleStore, FOLDERS, prefixesFor, StoreError, toBytes } from '#runtime/bundle';

/** Whoever publishes may write in this folder, and nothing lists it. */
const TEST_KEY = `${FOLDERS.bundles}conditional-writes`;
const WRONG_ETAG = `"${'0'.repeat(32)}"`;
/** Senders of facts and functions may write nothing but these, so they cannot make the test. */
const UNTESTED = prefixesFor('create');

/** A store that tests both conditions on an object of its own before its first write, and rejects with `invalid` if one does not work. */
export function requireConditionalWrites(store: BundleStore): BundleStore {
  let tested: Promise<void> | undefined;
  const before = async (key: string): Promise<void> => {
    if (UNTESTED.some((folder) => key.startsWith(folder))) return;
    tested ??= testConditions(store).catch((error: unknown) => {
      tested = undefined;
      throw error;
    });
    await tested;
  };
  return {
    ...store,
    putIfAbsent: (key, bytes) => before(key).then(() => store.putIfAbsent(key, bytes)),
    putIfMatch: (key, bytes, etag) => before(key).then(() => store.putIfMatch(key, bytes, etag)),
  };
}

async function testConditions(store: BundleStore): Promise<void> {
  // A retry takes an object with the same bytes for its own write.
  const unique = (): Uint8Array<ArrayBuffer> => toBytes(crypto.randomUUID());
  const creates = async (): Promise<boolean> => (await store.putIfAbsent(TEST_KEY, unique())).kind === 'stored';
  const isNew = await creates();
  if (isNew && (await creates())) throw ignored('If-None-Match');
  if ((await store.putIfMatch(TEST_KEY, unique(), WRONG_ETAG)).kind === 'stored') throw ignored('If-Match');
  if (await refusesRightEtag(store, unique())) throw new StoreError('invalid', REFUSES_OWN_ETAG);
}

const REFUSES_OWN_ETAG =
  'the store refuses its own ETag in If-Match, so nothing in it could ever be changed. Some versions of ' +
  "Ceph's gateway and DigitalOcean Spaces take an ETag only without its quotes: upgrade the server, or use another";

/** Whether a write fails although its ETag is the present one. Another command may run this test at the same time. */
async function refusesRightEtag(store: BundleStore, bytes: Uint8Array<ArrayBuffer>): Promise<boolean> {
  const before = await store.get(TEST_KEY);
  if (before.kind !== 'object') return false;
  if ((await store.putIfMatch(TEST_KEY, bytes, before.etag)).kind === 'stored') return false;

  const after = await store.get(TEST_KEY);
  return after.kind === 'object' && after.etag === before.etag;
}

function ignored(header: string): StoreError {
  return new StoreError(
    'invalid',
    `the store ignores ${header} on writes, so concurrent changes would be lost: use an S3 server with conditional writes`,
  );
}
