import { describe, expect, it } from 'vitest';
import { caBundleLengthOf, countSpareBytes, fittedFilters, leavesRoomForFilters } from '#compiler/webhook/room.ts';
import { failModeOf, filterIn, subjectsOf } from '#compiler/webhook/subjects.ts';
import { compile, policy } from '../../support/fixtures/manifests.ts';
import { entry, times, where } from './fixtures.ts';

const LIMITS = { caBundleLength: 0, callsService: false, kubernetes: undefined, excluded: [] };
/** With it, the address and the spare room of a webhook take 4 kB. */
const WITH_CERTIFICATE = { ...LIMITS, caBundleLength: 2_800 };
const ofSize = (bytes, more) =>
  entry({ webhook: { matchConditions: [{ name: 'a', expression: 'x'.repeat(bytes) }] }, ...more });

it.each([
  [0, 0],
  [375, 500],
  [376, 1_000],
])('%i characters of PEM count as %i in base64', (length, counted) => {
  expect(caBundleLengthOf('x'.repeat(length))).toBe(counted);
});

it.each([
  ['a webhook and its twin, of 105 kB each', [ofSize(105_000)], {}, true],
  ['those of 106 kB', [ofSize(106_000)], {}, false],
  ['two entries of half that', [ofSize(53_000), ofSize(53_000)], {}, false],
  ['one that is installed twice', [ofSize(53_000, { carried: ['a'] })], {}, false],
  ['one with a long carried check', [ofSize(0, { carried: ['x'.repeat(53_000)] })], {}, false],
  ['eight entries with a long certificate', times(8, () => entry()), { caBundleLength: 14_000 }, false],
  ['nine with a long certificate', times(9, () => entry()), { caBundleLength: 12_000 }, false],
  ['nine with a shorter one', times(9, () => entry()), { caBundleLength: 11_000 }, true],
  ['the same with long names', times(9, () => entry({ name: 'x'.repeat(1_000) })), { caBundleLength: 11_000 }, false],
  ['a name of 200 characters in a path', [entry({ name: 'x'.repeat(200) })], { callsService: true }, true],
  ['one of 201', [entry(), entry({ name: 'x'.repeat(201) })], { callsService: true }, false],
  ['the same in a URL', [entry({ name: 'x'.repeat(201) })], {}, true],
])('whether there is room for filters beside %s', (_, entries, limits, expected) => {
  expect(leavesRoomForFilters(entries, { ...WITH_CERTIFICATE, ...limits })).toBe(expected);
});

it.each([
  ['a longer condition', ofSize(1_000), {}, 1_000],
  ['characters that Go escapes', entry({ webhook: { matchConditions: [{ name: 'a', expression: '&&' }] } }), {}, 12],
  ['a longer name', ofSize(0, { name: 'abc' }), {}, 3],
  ['a certificate', ofSize(0), { caBundleLength: 2_000 }, 2_000],
])('%s takes spare bytes', (_, larger, limits, bytes) => {
  expect(countSpareBytes([ofSize(0)], false, LIMITS) - countSpareBytes([larger], false, { ...LIMITS, ...limits })).toBe(
    bytes,
  );
});

it('each copy of a webhook takes spare bytes, and only in its own configuration', () => {
  const taken = (given, isLate = false) => 250_000 - countSpareBytes([given], isLate, LIMITS);

  expect(taken(ofSize(0))).toBeGreaterThan(500 + JSON.stringify(ofSize(0).webhook).length - 50);
  expect(taken(ofSize(0, { carried: ['abc'] }))).toBe(2 * (taken(ofSize(0)) + 3));
  expect(taken(ofSize(0), true)).toBe(0);
});

describe('the filters of one configuration', () => {
  /** `D40` is a denial whose filter has about 40 kB, and `w40` such a warning. */
  function wantedFor(sizes, position, more) {
    const manifests = sizes.split(' ').map((size, index) => {
      const expression = `object.metadata.name != '${`${position}${index}`.repeat(500 * size.slice(1))}'`;
      return policy(
        `${size.toLowerCase()}-${index}`,
        expression,
        where({ actions: [size.startsWith('D') ? 'Deny' : 'Warn'] }),
      );
    });
    const [compiled, own] = [compile(manifests), entry(more)];
    const members = subjectsOf(own, compiled, []).map((subject) => ({
      subject,
      filter: filterIn(own, subject, compiled),
      ...failModeOf(subject, own),
    }));
    return { entry: own, members, exceptions: { all: [], added: [] } };
  }

  /** Returns for each entry the bindings that keep their filter. */
  function fitted(entries, more = {}) {
    const wanted = entries.map((sizes, position) => wantedFor(sizes, position, more));
    const filters = fittedFilters(wanted, WITH_CERTIFICATE);
    const bytes = [...filters.values()].reduce((sum, filter) => sum + filter.bytes, 0);
    expect(bytes * 2 ** (more.carried?.length ?? 0)).toBeLessThanOrEqual(250_000);

    return wanted.map((planned) =>
      (filters.get(planned.entry)?.members ?? [])
        .filter(({ filter }) => !filter.obstacle)
        .map(({ subject }) => subject.binding.name.split('-')[0])
        .sort()
        .join(' '),
    );
  }

  // Each webhook is installed eight times, which leaves 31 kB for each copy.
  const SMALL = { carried: ['a', 'b', 'c'] };

  it.each([
    ['all that fit', ['D1 w1', 'w1'], ['d1 w1', 'w1']],
    ['the denials of one entry before its warnings', ['D15 w15'], ['d15']],
    ['a denial before the warnings of an earlier entry', ['w5', 'D12 D1'], ['', 'd1 d12']],
    ['the denials of all entries before the warnings of any', ['D8 w5', 'D3 w1 w9'], ['d8', 'd3 w1']],
    ['nothing if no webhook has room', ['D1', 'D1', 'D1', 'D1'], ['', '', '', '']],
    ['warnings in what the denials leave', ['w1 w9', 'D9 w1 w9'], ['w1', 'd9 w1']],
    ['in at most half of the spare room for the entry with fewer bindings', ['w15', 'w1 w9'], ['', 'w1 w9']],
    ['a denial in all the room, although its entry comes first', ['D12', 'w1 w9'], ['d12', 'w1']],
  ])('hold %s', (_, entries, expected) => {
    expect(fitted(entries, SMALL)).toEqual(expected);
  });
});
