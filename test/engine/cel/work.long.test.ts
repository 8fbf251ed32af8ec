/**
 * Expressions that cost the API server little and take long. Each one ends: with its value, by its cost, or because the
 * review has used up its work.
 */
import { describe, expect, it } from 'vitest';
import { OutOfWork, parseJson, Work } from '#engine/values';
import { evaluateOn } from './evaluate.ts';

/** About 30 ms. */
const MAX_STEPS = 3_000_000;

function repeated<T>(length: number, item: (index: number) => T): readonly T[] {
  return Array.from({ length }, (_, index) => item(index));
}

function container(index: number) {
  return {
    name: `c${index}`,
    image: `registry.example.com/team/app-${index}:1.${index}`,
    env: [{ name: 'A', value: `v${index}` }],
    resources: { limits: { cpu: '500m', memory: '128Mi' } },
    ports: [{ containerPort: 8080, protocol: 'TCP' }],
  };
}

/** About 3 MB. Two equal parts, `a` and `b`, have nothing in common in memory. */
const OBJECT = parseJson(
  JSON.stringify({
    // the loops of the table run over these
    few: repeated(1000, (index) => `item-${index}`),
    a: part(),
    b: part(),
    deep: repeated(300, String).reduce<unknown>((inner, text) => ({ inner, text }), 'end'),
    emoji: '😀b'.repeat(30_000),
    wide: 'łB'.repeat(50_000),
    mixed: 'aB'.repeat(50_000),
    commas: 'a,'.repeat(50_000),
    spaces: ' '.repeat(100_000),
    lines: 'a\n'.repeat(30_000),
    digits: '7'.repeat(50_000),
    zeros: `${'0'.repeat(100_000)}x`,
    hours: '1h'.repeat(30_000),
    slashes: '/'.repeat(100_000),
    url: `https://example.com/${'path/'.repeat(20_000)}?${'a=%62&'.repeat(10_000)}`,
    version: `1.0.0-${'a.'.repeat(20_000)}a`,
    long: 'a'.repeat(200_000),
    inLong: `${'a'.repeat(5_000)}b${'a'.repeat(5_000)}`,
    lists: repeated(20_000, () => []),
    numbers: repeated(20_000, (index) => index),
    texts: repeated(20_000, (index) => `text-${index % 1000}`),
    alike: repeated(20, (index) => `${'a'.repeat(10_000)}${index}`),
    pattern: '(a?){500}a{500}',
    groups: '(a)'.repeat(1000),
    classes: '[\\p{L}\\p{N}]'.repeat(200),
    withoutCase: '(?i)[a-\\x{1ffff}]'.repeat(50),
    patterns: repeated(200, (index) => `^[a-z]{1,${index + 1}}$`),
    huge: `(${'abcdefghij'.repeat(100)}){1000}`,
  }),
);

function part() {
  return {
    containers: repeated(2000, container),
    map: Object.fromEntries(repeated(10_000, (index) => [`key-${index}`, index])),
    text: 'a'.repeat(100_000),
  };
}

/** What ends an expression: the work of the review, the API server's cost, or nothing but its value. */
type End = 'work' | 'cost' | 'value';

const TABLE: readonly (readonly [expression: string, end: End])[] = [
  // comparing large values
  ['object.a.containers.all(c, c.image.startsWith("x") || object.a == object.b)', 'work'],
  ['object.few.all(x, object.a.map == object.b.map)', 'work'],
  ['object.few.all(x, object.a.map != {})', 'work'],
  ['object.few.all(x, object.deep == object.deep)', 'work'],
  ['object.few.all(x, [object.a.text] == [object.b.text])', 'value'],
  ['object.few.all(x, object.a in [object.b])', 'work'],
  ['object.few.all(x, !("x" in object.texts))', 'work'],
  ['object.few.all(x, object.texts.indexOf("x") < 0)', 'work'],
  ['object.few.all(x, [object.a].indexOf(1) < 0)', 'work'],
  ['object.few.all(x, object.numbers == object.numbers)', 'work'],
  ['object.few.all(x, {"a": object.a} == {"a": object.b})', 'work'],
  ['object.few.all(x, optional.of(object.a) == optional.of(object.b))', 'work'],
  // counting and loops
  ['object.few.all(x, object.a.map.size() > 0)', 'work'],
  ['object.few.all(x, object.a.map.exists(k, true))', 'work'],
  ['object.few.all(x, object.a.map.exists(k, v, true))', 'work'],
  ['object.few.all(x, object.wide.size() > 0 && object.emoji.size() > 0)', 'work'],
  ['object.few.all(x, object.wide.contains("") && object.emoji.contains(""))', 'work'],
  ['object.few.all(x, optional.ofNonZeroValue(object.a.map).hasValue())', 'work'],
  ['object.texts.exists_one(a, object.texts.exists_one(b, false))', 'work'],
  ['object.few.all(x, object.numbers.exists_one(n, false) || true)', 'work'],
  ['object.few.all(x, object.a.map.transformMapEntry(k, v, {v: k}).size() > 0)', 'work'],
  ['lists.range(999000).all(x, true)', 'work'],
  // texts
  ['object.few.all(x, dyn(object.long).indexOf(object.inLong) < 0)', 'work'],
  ['object.few.all(x, object.long.lastIndexOf("b" + object.inLong) < 0)', 'work'],
  ['object.few.all(x, !object.long.contains(object.inLong))', 'cost'],
  ['object.few.all(x, object.long.replace(object.inLong, "b") != "")', 'work'],
  ['object.few.all(x, object.long.replace("a", "bb") != "")', 'work'],
  ['object.few.all(x, object.long.replace("", "b") != "")', 'work'],
  ['object.long.replace("", object.long) != ""', 'work'],
  ['object.few.all(x, object.long.split(object.inLong).size() > 0)', 'work'],
  ['object.few.all(x, object.long.split("").size() > 0)', 'work'],
  ['object.few.all(x, object.commas.split(",").size() > 0)', 'work'],
  ['object.few.all(x, object.texts.join(",") != "")', 'cost'],
  ['object.few.all(x, [object.few[0], object.a].join(",") == "" || true)', 'work'],
  ['object.few.all(x, object.emoji.charAt(50000) != "")', 'work'],
  ['object.few.all(x, object.emoji.substring(3) != "")', 'work'],
  ['object.few.all(x, object.emoji.indexOf("z") < 0)', 'cost'],
  ['object.few.all(x, object.mixed.lowerAscii() != "")', 'work'],
  ['object.few.all(x, object.wide.lowerAscii() != "")', 'work'],
  ['object.few.all(x, object.spaces.trim() == "")', 'work'],
  ['object.few.all(x, strings.quote(object.lines) != "")', 'work'],
  ['object.few.all(x, dyn(object.a.text) <= object.b.text)', 'work'],
  ['object.few.all(x, (dyn(object.long) + object.long).size() > 0)', 'work'],
  ['object.few.all(x, object.long + object.long != "")', 'work'],
  // format
  ['object.few.all(x, "%s".format([object.long]) != "")', 'work'],
  ['object.few.all(x, "%s".format([object.a]) != "")', 'work'],
  ['object.few.all(x, "%s".format([[object.a, optional.none()]]) != "" || true)', 'work'],
  ['object.few.all(x, "%s".format([[object.lines]]) != "")', 'work'],
  ['object.few.all(x, "%s".format([[object.wide]]) != "")', 'work'],
  ['object.few.all(x, "%x".format([object.long]) != "")', 'work'],
  ['object.few.all(x, "%.1000000f".format([1.5]) != "")', 'work'],
  // lists
  ['object.few.all(x, object.few.distinct().size() > 0)', 'cost'],
  ['object.few.all(x, object.alike.distinct().size() > 0)', 'work'],
  ['object.few.all(x, [object.a, object.b].distinct().size() > 0)', 'work'],
  ['object.few.all(x, object.few.sort().size() > 0)', 'work'],
  ['object.few.all(x, object.alike.sort().size() > 0)', 'work'],
  ['object.few.all(x, object.alike.sortBy(t, t).size() > 0)', 'work'],
  ['object.few.all(x, sets.equivalent(object.alike, object.alike))', 'work'],
  ['object.few.all(x, sets.intersects([object.a], [object.b]))', 'work'],
  ['object.few.all(x, sets.contains([object.a], [object.b]))', 'work'],
  ['object.few.all(x, object.alike.isSorted() || true)', 'cost'],
  ['object.few.all(x, object.alike.max() != "")', 'work'],
  ['object.few.all(x, object.numbers.sum() > 0)', 'work'],
  ['object.few.all(x, object.numbers.reverse().size() > 0)', 'cost'],
  ['object.few.all(x, object.lists.flatten().size() == 0)', 'cost'],
  ['object.few.all(x, [object.lists].flatten(5).size() == 0)', 'work'],
  ['object.few.all(x, (object.numbers + object.numbers).size() > 0)', 'work'],
  // patterns
  ['object.few.all(x, object.long.matches(object.pattern))', 'work'],
  ['object.few.all(x, x.matches(object.groups) || true)', 'work'],
  ['object.few.all(x, x.matches(object.classes) || true)', 'work'],
  ['object.few.all(x, x.matches(object.withoutCase) || true)', 'work'],
  ['object.few.all(x, x.matches(object.huge) || true)', 'work'],
  ['object.few.all(x, x.matches(object.long) || true)', 'work'],
  ['object.few.all(x, x.matches("[" + object.long) || true)', 'work'],
  ['object.few.all(x, object.patterns.all(p, x.matches(p) || true))', 'work'],
  ['object.few.all(x, object.long.matches("(.*)(.*)(.*)(.*)[^a]") || true)', 'work'],
  ['object.few.all(x, object.long.find("(a|b)*a(a|b){20}c") == "")', 'cost'],
  ['object.few.all(x, object.long.findAll("a*b|a").size() > 0)', 'work'],
  ['object.few.all(x, object.commas.findAll(",").size() > 0)', 'work'],
  ['object.few.all(x, object.long.findAll(object.groups).size() > 0)', 'work'],
  ['object.few.all(x, object.long.findAll("").size() > 0)', 'work'],
  // conversions
  ['object.few.all(x, bytes(object.long).size() > 0)', 'work'],
  ['object.few.all(x, string(bytes(object.emoji)) != "")', 'work'],
  ['object.few.all(x, int(object.zeros) == 0 || true)', 'work'],
  ['object.few.all(x, double(object.digits) > 0.0 || true)', 'work'],
  ['object.few.all(x, duration(object.hours) > duration("1s") || true)', 'work'],
  ['object.few.all(x, timestamp(object.long) > timestamp("2024-01-01T00:00:00Z") || true)', 'work'],
  ['object.few.all(x, timestamp("2024-01-01T00:00:00Z").getHours("Europe/Berlin") > 0)', 'value'],
  ['object.few.all(x, timestamp("2024-01-01T00:00:00Z").getHours("Europe/" + ["Berlin"][0]) > 0)', 'work'],
  // types of Kubernetes
  ['object.few.all(x, isQuantity(object.digits))', 'work'],
  ['object.few.all(x, quantity("1e1000000").add(quantity("1")).isGreaterThan(quantity("1")))', 'work'],
  ['object.few.all(x, quantity("1e1000000").add(quantity("1")) == quantity("1"))', 'work'],
  ['object.few.all(x, isSemver(object.version))', 'work'],
  ['[semver(object.version)].all(v, object.few.all(x, !v.isLessThan(v)))', 'work'],
  ['object.few.all(x, isIP(object.digits) || true)', 'work'],
  ['object.few.all(x, isCIDR(object.slashes) || true)', 'work'],
  ['object.few.all(x, isURL(object.url))', 'work'],
  ['object.few.all(x, isURL(object.wide) || true)', 'work'],
  ['[url(object.url)].all(u, object.few.all(x, u.getQuery().size() > 0))', 'work'],
  ['[url(object.url)].all(u, object.few.all(x, u == u))', 'work'],
  ['object.few.all(x, !format.dns1123Subdomain().validate(object.long).hasValue() || true)', 'work'],
  ['object.few.all(x, !format.qualifiedName().validate(object.slashes).hasValue() || true)', 'cost'],
  ['object.few.all(x, !format.uri().validate(object.url).hasValue() || true)', 'cost'],
];

const COST_EXCEEDED = 'operation cancelled: actual cost limit exceeded';

function endOf(expression: string, work: Work): End {
  try {
    const { error } = evaluateOn(OBJECT, expression, 1_000_000, work);
    if (error !== undefined) expect(error).toBe(COST_EXCEEDED);
    return error === undefined ? 'value' : 'cost';
  } catch (error) {
    expect(error).toBeInstanceOf(OutOfWork);
    return 'work';
  }
}

describe('a costly expression ends', () => {
  it.each(TABLE)('%s (by its %s)', (expression, end) => {
    expect(endOf(expression, new Work(MAX_STEPS))).toBe(end);
  });
});

describe('an expression cannot use the end of the work as a result', () => {
  const costly = 'object.few.all(x, object.a == object.b)';
  it.each([
    `${costly} || true`,
    `!(${costly} && false)`,
    `object.few.all(x, ${costly} || true)`,
    `object.few.exists(x, ${costly} || true)`,
    `optional.of(${costly}).hasValue()`,
    `optional.none().orValue(${costly}) || true`,
    `(${costly} ? true : false) || true`,
    `[${costly}].size() == 1`,
    `{"a": ${costly}}.size() == 1`,
    `"%s".format([${costly}]) != ""`,
    `object[${costly} ? "a" : "b"] != null`,
  ])('%s', (expression) => {
    expect(endOf(expression, new Work(MAX_STEPS))).toBe('work');
  });
});

describe('work', () => {
  it('is counted over all evaluations of a review', () => {
    const work = new Work(MAX_STEPS);
    const ends = Array.from({ length: 20 }, () => endOf('object.a == object.b', work));
    expect(ends[0]).toBe('value');
    expect(ends.at(-1)).toBe('work');
  });

  it('of usual expressions is a few steps', () => {
    const object = parseJson(JSON.stringify({ spec: { containers: [container(1), container(2)] } }));
    const expression =
      'object.spec.containers.all(c, c.image.startsWith("registry.example.com/") && quantity(c.resources.limits.memory).isLessThan(quantity("1Gi")))';
    expect(evaluateOn(object, expression, 1_000_000, new Work(200)).value).toBe(true);
  });
});
