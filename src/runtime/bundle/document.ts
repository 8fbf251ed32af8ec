/** Small JSON documents of the store. The first member says kind and version. */
import type { GenericSchema } from 'valibot';
import { type Read, readBy } from '#engine/schema';
import { isObject, type JsonObject, own, parseJson } from '#engine/values';
import { BundleError } from './errors.ts';

/** UTF-8 bytes. */
export function toBytes(text: string): Uint8Array<ArrayBuffer> {
  return new TextEncoder().encode(text);
}

/** The newest format of the store. `FIRST_FORMAT` in `capabilities.ts` says what each format has added. */
export const DOCUMENT_FORMAT = 12;

/**
 * The store format that each peer must read: a function, a sender, a local copy or another command. Channels, clusters
 * and retired routings state at least this number, so an older peer refuses them, and cannot misread them.
 */
export const OLDEST_PEER_FORMAT = 11;

/** Parses a document `{"<kind>": <version>, …}` and returns its other fields. Throws `BundleError`. */
export function parseDocument(bytes: Uint8Array, kind: string, version: number): JsonObject {
  return fieldsOfDocument(parseObject(bytes, kind), kind, version);
}

/** The same for a document that is parsed already. */
export function fieldsOfDocument(document: JsonObject, kind: string, version: number): JsonObject {
  const found = own(document, kind);
  if (typeof found !== 'number' || !Number.isSafeInteger(found) || found < 1) {
    throw new BundleError('corrupt', `the ${kind} document does not say its version in \`${kind}\``);
  }
  if (found > version) {
    throw new BundleError(
      'newer-format',
      `${kind} version ${found} is newer than ${version}, the newest that this version of postern reads`,
    );
  }
  const { [kind]: _, ...fields } = document;
  return fields;
}

/** The fields of a document by their schema. An unknown field could be a restriction, so it is an error. Throws `BundleError`. */
export function readFields<Schema extends GenericSchema>(schema: Schema, fields: unknown, kind: string): Read<Schema> {
  const read = readBy(schema, fields);
  if ('value' in read) return read.value;
  throw new BundleError('corrupt', `the ${kind} document is not valid: ${read.faults[0]?.message}`);
}

/** A JSON object in UTF-8. Throws `BundleError`. */
export function parseObject(bytes: Uint8Array, kind: string): JsonObject {
  try {
    const value = parseJson(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
    if (isObject(value)) return value;
  } catch (cause) {
    throw new BundleError('corrupt', `the ${kind} document is not JSON`, cause);
  }
  throw new BundleError('corrupt', `the ${kind} document is not a JSON object`);
}
