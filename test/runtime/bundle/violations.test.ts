import { describe, expect, it } from 'vitest';
import { gzip, toBytes, violationsKey } from '#runtime/bundle';
import { decodeViolations, encodeViolations, joinRecords, parseViolations } from '#runtime/bundle/violations.ts';

const violation =
  '{"time":"2026-12-17T09:00:00Z","count":2,"policy":"tags","operation":"CREATE","resource":"pods","action":"Deny","message":"no"}';
const packed = (...lines: readonly string[]) => gzip(toBytes(lines.join('\n')));

describe('a batch that anybody may have written', () => {
  it.each<readonly [string, readonly string[], string]>([
    ['no version', ['{}'], 'corrupt'],
    ['a newer version', ['{"violations":2}'], 'newer-format'],
    ['a line that is not JSON', ['{"violations":1}', '{'], 'corrupt'],
    ['a line that is not an object', ['{"violations":1}', '[]'], 'corrupt'],
    ['an unknown action', ['{"violations":1}', violation.replace('Deny', 'toString')], 'corrupt'],
    ['an invalid time', ['{"violations":1}', violation.replace('2026', 'x')], 'corrupt'],
    ['4 MiB of blanks', ['{"violations":1}', ' '.repeat(4 * 1024 * 1024)], 'too-large'],
  ])('%s: refused', async (_, lines, code) => {
    await expect(decodeViolations(packed(...lines))).rejects.toMatchObject({ name: 'BundleError', code });
  });

  it('is refused when it is not gzip', async () => {
    await expect(decodeViolations(toBytes('{"violations":1}'))).rejects.toMatchObject({ code: 'corrupt' });
  });

  it('members of the wrong type count as absent, unknown ones are dropped', async () => {
    const odd =
      '{"action":"Warn","time":"2026-12-17T09:00:00Z","count":-1,"name":{"a":1},"message":"a\\u001b[2J\\u202eb","__proto__":{"policy":"x"},"more":1}';
    expect(await decodeViolations(packed('{"violations":1,"reviews":"many","matched":{"__proto__":2}}', odd))).toEqual({
      reviews: 0,
      dropped: 0,
      matched: new Map([['__proto__', 2]]),
      violations: [
        {
          time: '2026-12-17T09:00:00.000Z',
          count: 0,
          policy: '',
          operation: '',
          resource: '',
          action: 'Warn',
          message: 'a [2J b',
        },
      ],
    });
  });
});

it('what is encoded can be decoded', async () => {
  const batch = {
    reviews: 3,
    dropped: 1,
    matched: new Map([['defaults', 2]]),
    violations: (await decodeViolations(packed('{"violations":1}', violation))).violations,
  };
  expect(await decodeViolations(await encodeViolations(batch))).toEqual(batch);
});

it('the key names the cluster and the hour', () => {
  expect(violationsKey('prod.eu-1', Date.parse('2026-12-17T09:59:59Z'), '0007')).toBe(
    'violations/prod.eu-1/2026-12-17t09/0007.ndjson.gz',
  );
});

it.each([
  { name: 'of one time', one: { time: 't1' }, other: { time: 't1' }, times: { time: 't1' } },
  { name: 'of two times', one: { time: 't2' }, other: { time: 't1' }, times: { time: 't1', last: 't2' } },
  {
    name: 'of which the first lasts',
    one: { time: 't1', last: 't3' },
    other: { time: 't2' },
    times: { time: 't1', last: 't3' },
  },
  {
    name: 'of which the second lasts',
    one: { time: 't2' },
    other: { time: 't1', last: 't3' },
    times: { time: 't1', last: 't3' },
  },
])('two records $name add up to one from the first time to the last', ({ one, other, times }) => {
  expect(joinRecords({ ...one, count: 2 }, { ...other, count: 3 })).toStrictEqual({ ...times, count: 5 });
});

it.each([
  { sums: { throttled: 0, droppedPatches: 0, patches: 'none' }, read: {} },
  { sums: { throttled: 2, droppedPatches: 3, patches: [] }, read: { throttled: 2, droppedPatches: 3, patches: [] } },
])('of the later sums $sums, a batch has $read', ({ sums, read }) => {
  const empty = { reviews: 0, dropped: 0, matched: new Map(), violations: [] };
  expect(parseViolations(JSON.stringify({ violations: 1, ...sums }))).toStrictEqual({ ...empty, ...read });
});

it.each([
  { text: '{"violations":"2"}', error: 'a file of violations has no known version' },
  { text: '{', error: 'is not JSON' },
  { text: '[]', error: 'is not an object' },
])('the error for $text says what is wrong', ({ text, error }) => {
  expect(() => parseViolations(text)).toThrow(error);
});
