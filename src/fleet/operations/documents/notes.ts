/** Notes are what commands tell each other through the store. No function reads one, so they have no signature. */
import type { GenericSchema } from 'valibot';
import type { Read } from '#engine/schema';
import {
  BundleError,
  type BundleStore,
  DOCUMENT_FORMAT,
  FOLDERS,
  MAX_DOCUMENT_BYTES,
  parseDocument,
  readFields,
  toBytes,
} from '#runtime/bundle';

/** The store format in which notes are written. Raising it locks out older commands, which refuse a newer note. */
const NOTE_FORMAT = 3;

export interface StoredNote<Value> {
  /** Absent when there is no note, or a damaged one. */
  readonly value: Value | undefined;
  readonly etag: string | undefined;
  /** Writes the note. Resolves to false when somebody else has written it since it was read. */
  replace(value: Value): Promise<boolean>;
}

/**
 * Reads a note. The result's `replace` stores a new value, unless somebody else has written one since. Rejects with
 * `StoreError`, or with `BundleError` for a newer format.
 *
 * A note that does not fit `schema` counts as absent. So a new field must be optional, or stored notes are ignored.
 */
export async function readNote<Schema extends GenericSchema<unknown, object>>(
  store: BundleStore,
  name: string,
  schema: Schema,
): Promise<StoredNote<Read<Schema>>> {
  const key = `${FOLDERS.notes}${name}.json`;
  const got = await store.get(key, { maxBytes: MAX_DOCUMENT_BYTES });
  const found = got.kind === 'object' ? got : undefined;
  return {
    value: found && decodeNote(found.bytes, schema),
    etag: found?.etag,
    async replace(value) {
      const bytes = toBytes(`${JSON.stringify({ note: NOTE_FORMAT, ...value })}\n`);
      const put = await (found ? store.putIfMatch(key, bytes, found.etag) : store.putIfAbsent(key, bytes));
      return put.kind === 'stored';
    },
  };
}

function decodeNote<Schema extends GenericSchema>(bytes: Uint8Array, schema: Schema): Read<Schema> | undefined {
  try {
    return readFields(schema, parseDocument(bytes, 'note', DOCUMENT_FORMAT), 'note');
  } catch (error) {
    if (error instanceof BundleError && error.code === 'corrupt') return undefined;
    throw error;
  }
}
