/** Words the scope of a PolicyException as its author has stated it, for `postern report --exemptions`. */

import { isList, isObject, type Json } from '#engine/values';
import type { Input } from '../../input.ts';
import { filtersOf } from '../match.ts';

/** The fields of `spec` that narrow an exception, beside `match` and `matchConditions`. */
const NARROWING_FIELDS = ['conditions', 'podSecurity', 'images', 'allowedValues'];

/** Returns phrases that must all hold, such as `kinds: Pod` and `namespaces: shop, blog`. Throws `Unsupported`. */
export function statedScope(exception: Input): readonly string[] {
  const spec = exception.at('spec');
  const { operator, filters } = filtersOf(spec.at('match'));
  const perFilter = filters.map(({ resources: _, ...fields }) => phrasesFor(Object.entries(fields)));
  const alternatives = perFilter.map((phrases) => `(${phrases.join('; ')})`);

  const conditions = spec.at('matchConditions').items();
  return [
    ...(operator === '||' && filters.length > 1 ? [alternatives.join(' or ')] : perFilter.flat()),
    ...conditions.map((condition) => `if: ${condition.at('expression').string()}`),
    ...phrasesFor(NARROWING_FIELDS.map((name) => [name, spec.at(name)])),
  ];
}

function phrasesFor(fields: readonly (readonly [string, Input])[]): readonly string[] {
  return fields
    .filter(([, field]) => !field.isEmpty)
    .map(([name, { value }]) => `${name}: ${(isList(value) ? value : [value]).map(formatValue).join(', ')}`);
}

/** Writes a value much like YAML in flow style, without quotes. */
function formatValue(value: Json): string {
  if (isList(value)) return `[${value.map(formatValue).join(', ')}]`;
  if (!isObject(value)) return String(value);

  const members = Object.entries(value).map(([key, member]) => `${key}: ${formatValue(member)}`);
  return `{${members.toSorted().join(', ')}}`;
}
