import { expect, it } from 'vitest';
import { toBytes } from '#runtime/bundle';
import { hasMoreContainers, isUsedBodyError, readBody, readBodyBytes } from '#runtime/serve/http/body.ts';

/** A request whose body comes in these chunks. `client` says how many were read, and whether the rest was refused. */
function requestOf(chunks, length, type = 'application/json') {
  const client = { sent: 0, isCancelled: false };
  const pull = (stream) => (client.sent < chunks.length ? stream.enqueue(chunks[client.sent++]) : stream.close());
  const cancel = async () => {
    client.isCancelled = true;
    throw new Error('the client is gone');
  };

  const body = new ReadableStream({ pull, cancel }, { highWaterMark: 0 });
  const headers = new Headers({ 'content-type': type, ...(length !== undefined && { 'content-length': length }) });
  return { client, request: { headers, body, text: () => new Response(body).text() } };
}

const textChunks = (...texts) => texts.map(toBytes);
const EURO = toBytes('€');

it.each([
  { name: 'a declared length at the limit', chunks: textChunks('12345', '67890'), length: 10, text: '1234567890' },
  { name: 'an unknown length at the limit', chunks: textChunks('12345', '67890'), text: '1234567890' },
  { name: 'a character in two chunks', chunks: [EURO.slice(0, 1), EURO.slice(1)], text: '€' },
  { name: 'half a character at its end', chunks: [EURO.slice(0, 1)], text: '\ufffd' },
  { name: 'a charset', chunks: textChunks('{}'), type: 'Application/JSON; charset=utf-8', text: '{}' },
])('a body with $name is read whole', async ({ chunks, length, type, text }) => {
  expect(await readBody(requestOf(chunks, length, type).request, 10)).toBe(text);
});

it('a long body within the limit is read whole', async () => {
  expect(await readBody(requestOf(textChunks('a'.repeat(1_500), 'b')).request, 2_000)).toHaveLength(1_501);
});

it('a missing body is empty, and another type is refused', async () => {
  expect(await readBody({ ...requestOf([]).request, body: null }, 10)).toBe('');
  expect(await readBody(requestOf([], 0, 'text/plain').request, 10)).toMatchObject({ code: 415 });
});

const FOUR = textChunks(...'abcd'.split('').map((letter) => letter.repeat(500)));
const HEAD = 'a'.repeat(500) + 'b'.repeat(500);
const DRAINED = 64 * 1024 * 1024;
/** Stands for a chunk of this size, after the head. Only its size is read. */
const large = (byteLength) => ({ byteLength });

it.each([
  { name: 'one byte too many', chunks: textChunks('12345678901'), head: '12345678901', sent: 1 },
  {
    name: 'more than it declares',
    chunks: textChunks('x'.repeat(1_001)),
    length: 10,
    head: 'x'.repeat(1_000),
    sent: 1,
  },
  { name: 'less than it declares', chunks: textChunks('1'), length: 11, head: '1', sent: 1 },
  { name: 'a declared length, so that it is drained', chunks: FOUR, length: 2_000, head: HEAD, sent: 4 },
  {
    name: 'the largest length that is drained',
    chunks: [...FOUR, large(DRAINED - 2_000)],
    length: DRAINED,
    head: HEAD,
    sent: 5,
  },
  { name: 'an unknown length', chunks: FOUR, head: HEAD, sent: 3, isCancelled: true },
  {
    name: 'no end',
    chunks: [...FOUR, large(DRAINED), large(1)],
    length: 2_000,
    head: HEAD,
    sent: 5,
    isCancelled: true,
  },
  { name: 'a huge declared length', chunks: FOUR, length: DRAINED + 1, head: '', sent: 0 },
])('a body is too large, and keeps its beginning for the denial, with $name', async (row) => {
  const { client, request } = requestOf(row.chunks, row.length);

  expect(await readBody(request, 10)).toMatchObject({ kind: 'large body', head: row.head, rejection: { code: 413 } });
  expect(client).toEqual({ sent: row.sent, isCancelled: row.isCancelled ?? false });
});

it.each([
  { name: 'at the limit', chunks: textChunks('12', '34'), length: 4, bytes: toBytes('1234'), sent: 2 },
  { name: 'declared above the limit', chunks: textChunks('12', '345'), length: 5, sent: 0 },
  { name: 'found above the limit', chunks: textChunks('12', '345', '6'), sent: 2 },
])('an upload that is $name is read no further than needed', async ({ chunks, length, bytes, sent }) => {
  const { client, request } = requestOf(chunks, length);

  expect(await readBodyBytes(request, 4)).toEqual(bytes);
  expect(client.sent).toBe(sent);
});

it('an upload without a body is empty', async () => {
  expect(await readBodyBytes(new Request('https://postern.test'), 4)).toHaveLength(0);
});

it.each([
  { text: '[{}]', isMore: false },
  { text: '[{},[]]', isMore: true },
  { text: '[[[', isMore: true },
  { text: '"long"', isMore: false },
])('$text has more than two objects and arrays: $isMore', ({ text, isMore }) => {
  expect(hasMoreContainers(text, 2)).toBe(isMore);
});

it("a body that the user's server has read is told from other errors", async () => {
  const request = new Request('https://postern.test', { method: 'POST', body: '{}' });
  await request.text();

  expect(isUsedBodyError(await request.text().catch((error) => error))).toBe(true);
  expect(isUsedBodyError(new TypeError('terminated'))).toBe(false);
  expect(isUsedBodyError(new Error('the file is locked'))).toBe(false);
});
