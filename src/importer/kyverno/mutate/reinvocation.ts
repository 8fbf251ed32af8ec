/**
 * Chooses the `reinvocationPolicy` of an imported mutation.
 *
 * Kyverno's webhook is called again when a later one changes the object. A native policy with `IfNeeded` also runs
 * again on its own result, so only an idempotent mutation can have it. Any other gets `Never`, with a note. This is
 * judged from the text of the rules, and in doubt a mutation is taken not to be idempotent.
 */

import { isList, isObject, type Json, stringifyJson } from '#engine/values';
import type { Input, NoteDifference } from '../../input.ts';
import { anchorOf } from '../validate/pattern.ts';

/**
 * Chooses for all mutating rules of a ClusterPolicy or Policy together, because policies with different values would
 * not run in their order.
 */
export function rulesReinvocation(rules: readonly Input[], note: NoteDifference): string {
  const effects = rules.map(effectOf);
  const isIdempotent = effects.every(
    (effect, index) => isStable(effect) && !effects.slice(index + 1).some((later) => disturbs(later, effect)),
  );
  return reinvocationPolicy(isIdempotent, note);
}

/**
 * Whether a rule by itself gives the same result twice: it moves no item, and its values read nothing that it writes.
 */
function isStable({ shiftsItems, values, writes }: Effect): boolean {
  return !shiftsItems && !mentionsAny(values, writes);
}

/**
 * Whether a later rule can make a second run differ: it writes what the earlier one reads, or it overwrites that one's
 * field under a condition.
 */
function disturbs(later: Effect, earlier: Effect): boolean {
  if (mentionsAny(earlier.values + earlier.tests, later.writes)) return true;
  return later.tests !== '' && later.writes.some((key) => earlier.writes.includes(key));
}

/**
 * Chooses for a MutatingPolicy. Only arithmetic, an operation on strings or a position in a list can change its result
 * again.
 */
export function celReinvocation(mutations: Input, variables: Input, note: NoteDifference): string {
  const text = stringsIn([mutations.value, variables.value]).join('\n');
  const paths = /\bpath:[^,}]*/g;
  const shiftsItems = text.match(paths)?.some((path) => /(?:\/(?:-|\d+)["']|string\(.*\))\s*$/.test(path));
  const computesValues = /\+|\s[-*/]\s|\.(?:replace|format|substring|split|join)\(/.test(text.replace(paths, ''));
  return reinvocationPolicy(!shiftsItems && !computesValues, note);
}

function reinvocationPolicy(isIdempotent: boolean, note: NoteDifference): string {
  if (isIdempotent) return 'IfNeeded';
  note(
    "it runs once, and misses what a later webhook adds, also the sidecars that Kyverno saw, such as Istio's: if a second run changes nothing, set `reinvocationPolicy: IfNeeded`",
  );
  return 'Never';
}

interface Effect {
  /** The last keys of the fields that it sets. */
  readonly writes: readonly string[];
  /** The text of the variables in its patches. */
  readonly values: string;
  /** The text of all that decides whether it applies. */
  readonly tests: string;
  /** It inserts or removes an item by position. */
  readonly shiftsItems: boolean;
}

/** Collects what a rule writes and reads, from its patches and those of all nested `foreach`. */
function effectOf(rule: Input): Effect {
  const nested = (input: Input): readonly Input[] => [input, ...input.at('foreach').items().flatMap(nested)];
  const parts = [rule, ...nested(rule.at('mutate'))];
  const all = (key: string): readonly Json[] => parts.map((part) => part.at(key).value);
  const leaves = leavesOf(all('patchStrategicMerge'));
  const patches = stringsIn(all('patchesJson6902'));

  // A variable in a path counts as an index.
  const paths = patches.flatMap((text) => [
    ...text.replace(/\{\{.*?\}\}/g, '0').matchAll(/path"?:\s*["']?([^\s"',}]*)/g),
  ]);
  const lastKeys = paths.map(([, path = '']) => path.replace(/.*\//, '').replaceAll('~1', '/'));

  // `name` is left out, because it selects an item of a list.
  const written = leaves.filter(({ isTest, key }) => !isTest && key !== 'name');
  const values = stringsIn([...written.flatMap(({ key, value }) => [key, value]), ...patches]);
  const filters = stringifyJson([...all('match'), ...all('exclude')]);

  return {
    writes: [...written.map(({ key }) => key), ...lastKeys],
    values: [...values.flatMap((text) => text.match(/\{\{.*\}\}/g) ?? []), ...stringsIn(all('context'))].join(' '),
    tests: [
      ...stringsIn([...all('preconditions'), ...all('list')]),
      ...leaves.flatMap(({ isTest, key }) => (isTest && key !== 'name' ? [key] : [])),
      ...(/"(?:selector|annotations)"/.test(filters) ? [filters] : []),
    ].join(' '),
    shiftsItems: lastKeys.some((key) => /^(?:-|-?\d+)$/.test(key)),
  };
}

interface Leaf {
  readonly key: string;
  readonly value: Json;
  /** It is below a conditional anchor. */
  readonly isTest: boolean;
}

/** Lists the scalars of a strategic merge patch, each with the name of its field. */
function leavesOf(value: Json, key = '', isTest = false): readonly Leaf[] {
  if (isList(value)) return value.flatMap((item) => leavesOf(item, key, isTest));
  if (!isObject(value)) return key === '' ? [] : [{ key, value, isTest }];
  return Object.entries(value).flatMap(([text, inner]) => {
    const { anchor, name } = anchorOf(text);
    return leavesOf(inner, name, isTest || anchor === '' || anchor === '<');
  });
}

function stringsIn(value: Json): readonly string[] {
  if (isList(value) || isObject(value)) return Object.values(value).flatMap(stringsIn);
  return typeof value === 'string' ? [value] : [];
}

/** Whether a text mentions one of the keys. A key with a variable can be any. */
function mentionsAny(text: string, keys: readonly string[]): boolean {
  return text !== '' && keys.some((key) => key.includes('{{') || text.includes(key));
}
