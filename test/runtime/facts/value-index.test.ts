import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseFieldPath } from '#engine/policy';
import { objectsWhere } from '#runtime/facts/value-index.ts';

it.each([
  ['spec.rules[*].host', ['spec', 'rules', '*', 'host']],
  ['metadata.labels["example.com/team"]', ['metadata', 'labels', 'example.com/team']],
  ["data['a.b'][*]", ['data', 'a.b', '*']],
  ...['', '.spec', 'spec.', 'spec..a', 'spec[0]', 'spec.*', 'spec["*"]', 'a b'].map((text) => [text, undefined]),
])('the field %j', (text, steps) => {
  expect(parseFieldPath(text)).toEqual(steps);
});

it.each([
  ['port', '80', [{ port: 80 }, { port: '80' }], [{ port: 8080 }, { port: { 80: 80 } }, {}]],
  ['on', 'true', [{ on: true }], [{ on: false }, { on: null }]],
  ['names', 'a', [{ names: ['b', 'a', 'a'] }], [{ names: [] }]],
  ['list[*].name', 'a', [{ list: [{}, { name: 'a' }] }, { list: { key: { name: 'a' } } }], [{ list: ['a'] }]],
  ['map.name', 'a', [{ map: { name: 'a' } }], [{ map: { other: 'a' } }, { map: [{ name: 'a' }] }, { map: 'a' }]],
  ['host', '*.a', [{ host: '*.a' }], [{ host: 'b.a' }]],
])('%s with the value %s', (field, value, found, others) => {
  const filter = { path: parseFieldPath(field), values: [value], match: 'equal' };
  expect(objectsWhere([...others, ...found], filter)).toEqual(found);
});

it('one list has an index for each field', () => {
  const list = [{ a: 'x' }, { b: 'x' }];
  expect(['a', 'b'].flatMap((key) => objectsWhere(list, { path: [key], values: ['x'], match: 'equal' }))).toEqual(list);
});

it('hosts overlap as a scan of all pairs says', () => {
  const labels = fc.array(fc.constantFrom('a', 'b', 'ab'), { minLength: 1, maxLength: 3 });
  const hosts = fc.array(fc.tuple(fc.constantFrom('', '*.'), labels).map(([star, all]) => star + all.join('.')));
  const covers = (wide, narrow) => wide === narrow || (wide.startsWith('*') && narrow.endsWith(wide.slice(1)));
  const property = fc.property(hosts, hosts, (stored, values) => {
    const objects = stored.map((host) => ({ host }));
    expect(objectsWhere(objects, { path: ['host'], values, match: 'host' })).toEqual(
      objects.filter(({ host }) => values.some((value) => covers(host, value) || covers(value, host))),
    );
  });
  fc.assert(property, { seed: 1, numRuns: 500 });
});

it('values with wildcards are found as a scan of all pairs says', () => {
  const texts = fc.array(fc.string({ unit: fc.constantFrom('a', 'b', '\uffff', '*', '?'), maxLength: 4 }), {
    maxLength: 5,
  });
  const covers = (wide, narrow) => (/[*?]/.test(wide) ? narrow.startsWith(wide.split(/[*?]/)[0]) : wide === narrow);
  const property = fc.property(texts, texts, (stored, values) => {
    const objects = stored.map((path) => ({ path }));
    expect(objectsWhere(objects, { path: ['path'], values, match: 'wildcards' })).toEqual(
      objects.filter(({ path }) => values.some((value) => covers(path, value) || covers(value, path))),
    );
  });
  fc.assert(property, { seed: 1, numRuns: 500 });
});

it('a wildcard after a long text matches on either side', () => {
  const [pattern, text] = ['*', 'b'].map((end) => 'a'.repeat(1000) + end);
  const found = (path, value) => objectsWhere([{ path }], { path: ['path'], values: [value], match: 'wildcards' });
  expect([found(pattern, text), found(text, pattern)]).toEqual([[{ path: pattern }], [{ path: text }]]);
});
