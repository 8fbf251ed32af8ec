/** Reads files and standard input, whole or in chunks, up to a limit. */
import { closeSync, createReadStream, openSync, readFileSync, readSync, statSync } from 'node:fs';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { unreadable } from './file-fault.ts';

/** The largest file or stream. Node's longest string is a little under 512 MiB. */
export const MAX_INPUT_BYTES = 500 * 2 ** 20;
const CHUNK_BYTES = 2 ** 16;

/** The text of a file, or of standard input for `-`. Throws `InputError`. */
export async function readText(path: string, io: Io): Promise<string> {
  return decodeText(path === '-' ? await io.stdin() : await readBytes(path), path);
}

/**
 * The text of a file that need not exist, or need not be text. `undefined` if it cannot be read. Bytes that are not
 * UTF-8 become U+FFFD.
 */
export function readOptionalText(path: string): string | undefined {
  try {
    const bytes = readFileSync(path);
    return new TextDecoder(markedEncodingOf(bytes)).decode(bytes);
  } catch {
    return undefined;
  }
}

/** A regular file is read synchronously: a project has hundreds of small ones, and that takes far less CPU time. Throws `InputError`. */
export async function readBytes(path: string): Promise<Buffer> {
  try {
    return isRegularFile(path) ? readFileSync(path) : await readStream(createReadStream(path), path);
  } catch (error) {
    throw error instanceof InputError ? error : unreadable(path, error);
  }
}

/** All bytes of a stream. Throws `InputError` as soon as it passes the limit. */
export async function readStream(stream: AsyncIterable<Uint8Array>, name: string): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of stream) {
    size += chunk.length;
    checkSize(size, name);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/**
 * The text of a file in chunks, which can be iterated more than once. Pipes and standard input are kept as bytes for that. As in
 * kubectl, bytes that are not UTF-8 become U+FFFD. Both the call and the iteration throw `InputError`.
 */
export async function openText(path: string, io: Io): Promise<Iterable<string>> {
  if (path === '-') return textChunks(await io.stdin(), path);
  if (!isRegularFile(path)) return textChunks(await readBytes(path), path);
  return { [Symbol.iterator]: () => decodeChunks((position) => readChunk(path, position), path) };
}

/** The same for bytes in memory. */
export function textChunks(bytes: Uint8Array, name: string): Iterable<string> {
  return { [Symbol.iterator]: () => decodeChunks((start) => bytes.subarray(start, start + CHUNK_BYTES), name) };
}

function* decodeChunks(read: (position: number) => Uint8Array, name: string): Generator<string> {
  let chunk = read(0);
  const decoder = new TextDecoder(encodingOf(chunk, name));
  for (let position = chunk.length; chunk.length > 0; position += chunk.length) {
    yield decoder.decode(chunk, { stream: true });
    chunk = read(position);
  }
  yield decoder.decode();
}

/** Opens the file for each chunk, so that a reader that stops early leaves nothing open. */
function readChunk(path: string, position: number): Uint8Array {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
    return buffer.subarray(0, readSync(file, buffer, 0, CHUNK_BYTES, position));
  } catch (error) {
    throw unreadable(path, error);
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** Throws `InputError` for a file that is missing or too large. */
function isRegularFile(path: string): boolean {
  try {
    const found = statSync(path);
    checkSize(found.size, path);
    return found.isFile();
  } catch (error) {
    throw error instanceof InputError ? error : unreadable(path, error);
  }
}

function checkSize(bytes: number, name: string): void {
  if (bytes <= MAX_INPUT_BYTES) return;
  const limit = `${MAX_INPUT_BYTES / 2 ** 20} MiB`;
  throw new InputError(`\`${name}\` is larger than the limit of ${limit}; split it, or leave it out with --exclude`);
}

/** The text of bytes in UTF-8, or in UTF-16 with a byte-order mark, as `>` writes it in PowerShell. Throws `InputError`. */
export function decodeText(bytes: Uint8Array, name: string): string {
  const encoding = encodingOf(bytes, name);
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    const [before = ''] = new TextDecoder(encoding).decode(bytes).split('\ufffd', 1);
    throw new InputError(`\`${name}\`, line ${before.split('\n').length}: this is not UTF-8; save the file as UTF-8`);
  }
}

function encodingOf(bytes: Uint8Array, name: string): string {
  if (beginsWith(bytes, GZIP))
    throw new InputError(
      `\`${name}\` is a compiled bundle: give the YAML files that it was made from. Publishing compiles those into the same bundle`,
    );
  return markedEncodingOf(bytes);
}

/** `TextDecoder` drops a byte order mark, but does not choose the encoding by it. */
function markedEncodingOf(bytes: Uint8Array): string {
  const [encoding = 'utf-8'] = MARKS.find(([, mark]) => beginsWith(bytes, mark)) ?? [];
  return encoding;
}

function beginsWith(bytes: Uint8Array, first: readonly number[]): boolean {
  return first.every((byte, index) => bytes[index] === byte);
}

const GZIP = [0x1f, 0x8b];
const MARKS = [
  ['utf-16le', [0xff, 0xfe]],
  ['utf-16be', [0xfe, 0xff]],
] as const;
