/** Random conditions as policies have them. They read paths of sample values, mostly with the right types. */
import { Expressions } from './expressions.ts';

export const WORDS = [
  '',
  'a',
  'web',
  'app',
  'prod',
  'app:1',
  'reg.io/a/b',
  '3',
  '-7',
  '500m',
  '1Gi',
  'true',
  '10.0.0.1',
  '10.0.0.0/8',
  '1h',
  'a,b',
  'é$$',
  'https://a.test/x',
];

const typeOf = (value) =>
  Array.isArray(value) ? 'L' : { string: 'S', number: 'I', boolean: 'B', object: 'M' }[typeof value];

/** Capitals between `<>` are parts of a type: bool, int, string, list, map, or any. `<each:…>` is the body of the last list. */
const FORMS = {
  B: [
    '(<B> && <B>)',
    '(<B> || <B>)',
    '(<B> || <B> || <B>)',
    '!(<B>)',
    '(<B> ? <B> : <B>)',
    '(<A> == <A>)',
    '(<A> != <A>)',
    '(<S> == <S>)',
    '(<S> != <S>)',
    '(<I> < <I>)',
    '(<I> >= <I>)',
    '(<I> == 0)',
    '(<S> < <S>)',
    '(<B> == false)',
    '(<A> != null)',
    '(<L> == [])',
    '<has>',
    '<has>',
    '(!<has> || <B>)',
    '<optional>.hasValue()',
    '(<optional> == <optional>)',
    '(<optional> != optional.of(<A>))',
    '(<S> in <L>)',
    '(<S> in <M>)',
    '(<A> in <A>)',
    "(<S> in ['web', 'app', ''])",
    '<L>.all(<each:B>)',
    '<L>.exists(<each:B>)',
    '<M>.all(<each:B>)',
    '<L>.exists_one(<each:B>)',
    '<M>.exists(<pair:B>)',
    '<L>.all(<pair:B>)',
    '(size(<L>) == 0)',
    '(<L>.size() > 0)',
    '(size(<A>) == 0)',
    '<S>.startsWith(<S>)',
    '<S>.contains(<S>)',
    "<S>.matches('^[a-p]+$')",
    "quantity(<S>).isLessThan(quantity('1'))",
    'sets.intersects(<L>, <L>)',
    '(type(<A>) == string)',
    '(type(<A>) == type(<A>))',
    'bool(<A>)',
    "cidr('10.0.0.0/8').containsIP(<S>)",
    'ip(<S>).isLoopback()',
    "(duration(<S>) > duration('5m'))",
    '(double(<A>) > 1.5)',
    '(double(<S>) * double(<A>) - 1.0 <= 2.0)',
    "<S>.startsWith('a')",
    '(size(<S>) <= 1)',
  ],
  I: [
    'size(<L>)',
    'size(<S>)',
    '(<I> + <I>)',
    '(<I> * <I>)',
    '(<I> / <I>)',
    '(<I> % <I>)',
    '-(<I>)',
    'int(<A>)',
    '<S>.indexOf(<S>)',
    '<L>.indexOf(<A>)',
    '(<B> ? <I> : <I>)',
    'quantity(<S>).asInteger()',
  ],
  S: [
    '(<S> + <S>)',
    '<S>.lowerAscii()',
    '<S>.substring(<I>)',
    '<S>.substring(<I>, <I>)',
    '<S>.charAt(<I>)',
    'string(<A>)',
    "<S>.split(':')[<I>]",
    "<L>.join(',')",
    "<S>.find('[a-z]+')",
    '<S>.replace(<S>, <S>)',
    '(<B> ? <S> : <S>)',
    'url(<S>).getHost()',
    "'%s, %d'.format([dyn(<A>), dyn(<A>)])",
    '<M>[<S>]',
    '<M>[?<S>].orValue(<S>)',
  ],
  L: [
    '<L>.filter(<each:B>)',
    '<L>.filter(<each:B>)',
    '<L>.map(<each:A>)',
    '<L>.map(<each:S>)',
    '<L>.map(<each:B,S>)',
    '<M>.map(<each:S>)',
    '(<L> + <L>)',
    '[dyn(<A>), dyn(<A>)]',
    '[?<optional>]',
    "<S>.split(',')",
    '(<B> ? <L> : [])',
    '<L>.map(<each:L>).flatten()',
    '<L>.distinct()',
    '<M>.transformList(<pair:A>)',
  ],
  M: ["{'a': dyn(<A>), 'web': dyn(<A>)}", '(<B> ? <M> : <M>)', '<M>.transformMap(<pair:A>)'],
  A: [
    'dyn(<S>)',
    'dyn(<I>)',
    'dyn(<L>)',
    'dyn(<M>)',
    'dyn(<B>)',
    '<L>[<I>]',
    '<L>[?<I>].orValue(<A>)',
    '<M>.a',
    '<optional>.or(<optional>).orValue(<A>)',
    '<optional>.value()',
    '(<A> + <A>)',
    '<optional>.optMap(<one:A>).orValue(<A>)',
    '(<B> ? <A> : <A>)',
  ],
};

const LITERALS = {
  B: ['true', 'false'],
  I: ['0', '1', '2', '-1', '9223372036854775807'],
  S: WORDS.map((one) => `'${one}'`),
  L: ['[]', "['a', 'web']"],
  M: ['{}', "{'web': 'a'}"],
  A: ['dyn(null)', 'dyn(1.0)', "dyn('')"],
};

/** `names` are pairs of a name and a sample of its value. The result is `[text, sample]`. */
export function randomExpression(random, type, depth, names) {
  const { chance, pick } = random;
  if (type === 'B' && chance(0.01))
    return [`(dyn(${new Expressions(random, { depth: 2, illTyped: 0.05 }).next()}) == true)`];
  if (depth <= 0 || chance(type === 'B' ? 0.05 : 0.55)) return leaf(random, type, names);
  let sample = null;
  const text = pick(FORMS[type]).replace(/<(\w+)(?::([\w,]+))?>/g, (_, kind, bodies) => {
    if (bodies) {
      const [key, value] = pick(Object.entries(sample ?? {})) ?? ['', ''];
      const values = { each: [Array.isArray(sample) ? value : key], pair: [key, value], one: [sample] }[kind];
      const bound = values.map((one, index) => [`v${names.length + index}`, one]);
      const made = bodies.split(',').map((body) => randomExpression(random, body, depth - 1, [...names, ...bound])[0]);
      return [...bound.map(([name]) => name), ...made].join(', ');
    }
    const [part, value] =
      kind in FORMS ? randomExpression(random, kind, depth - 1, names) : pathOf(random, 'A', names, kind);
    sample = value;
    return part;
  });
  return [text, sample];
}

function leaf(random, type, names) {
  const fallback = random.pick(LITERALS[type]);
  if (random.chance(0.2)) return [fallback];
  const isOptional = random.chance(0.6);
  const [text, sample] = pathOf(random, random.chance(0.05) ? 'A' : type, names, isOptional ? 'optional' : 'plain');
  if (typeOf(sample) !== type && type !== 'A' && random.chance(0.8)) return [fallback];
  return [isOptional ? `${text}.orValue(${fallback})` : text, sample];
}

/** A path to a sample of the type, if a few tries find one. `form` is `plain`, `optional` or `has`. */
function pathOf({ chance, pick, int }, type, names, form) {
  for (let tries = 0; ; tries++) {
    let [text, value] = chance(0.5) ? names.at(-1) : pick(names);
    const keys = [];
    while (value && typeof value === 'object' && chance(Array.isArray(value) ? 0.3 : 0.85)) {
      keys.push(Array.isArray(value) ? 0 : (pick(Object.keys(value)) ?? 'absent'));
      value = value[keys.at(-1)];
    }
    if (type !== 'A' && typeOf(value) !== type && tries < 12) continue;
    const isName = (key) => /^[a-z]\w*$/i.test(key);
    if (form === 'has' && !isName(keys.at(-1) ?? '')) keys.push('name');
    if (form === 'optional' && keys.length === 0) return [`optional.of(${text})`, value];
    const marked = form === 'optional' ? int(keys.length) : -1;
    for (const [index, key] of keys.entries()) {
      const mark = index === marked ? '?' : '';
      text += isName(key) ? `.${mark}${key}` : `[${mark}${JSON.stringify(key)}]`;
    }
    return [form === 'has' ? `has(${text})` : text, value];
  }
}
