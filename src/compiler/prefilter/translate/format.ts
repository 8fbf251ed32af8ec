/**
 * Translates `format` with a constant text. Policies mostly build messages with it and then only count them, so the
 * filter needs just its guard.
 *
 * The *guard* is the condition under which the call succeeds (`ok` in values.ts). It must be exact, so a verb that is
 * not in `VERB_TYPES` leaves the binding unfiltered.
 */
import { type FormatVerb, formatParts } from '#engine/cel/library/string-format.ts';
import { STRING_SHAPE } from '../shapes.ts';
import { and } from '../tree/logic.ts';
import { call, list, method } from '../tree/node.ts';
import { isOfType, listSegmentsOf } from './lists.ts';
import { isJson, materialized } from './materialize.ts';
import { ALWAYS_FAILS, computedValue, Inexpressible, knownValueOf, type Symbolic, type Translated } from './values.ts';

/** The types of JSON that each verb takes in all versions of cel-go (ext/formatting.go). */
const VERB_TYPES: Readonly<Partial<Record<FormatVerb, readonly string[]>>> = {
  s: ['null_type', 'bool', 'int', 'double', 'string', 'list', 'map'],
  d: ['int'],
};

/**
 * Translates `format.format(values)`. The guard says that each value has a type that its verb accepts, such as an int
 * for `%d`. Throws `Inexpressible`.
 */
export function translateFormat(format: Symbolic, values: Symbolic): Translated {
  const text = knownValueOf(format);
  const segments = isOfType(values, 'list').value === true ? listSegmentsOf(values) : undefined;
  if (typeof text !== 'string' || !segments?.every(({ steps }) => steps.length === 0))
    throw new Inexpressible('the text or the number of arguments of `format` depends on the request');

  const args = segments.map(({ item }) => materialized(item));
  const parts = [...formatParts(text, args.length)];
  if (parts.some(({ kind }) => kind === 'fault')) return ALWAYS_FAILS;

  const guards = parts.flatMap((part) => {
    if (part.kind !== 'clause') return [];
    const types = VERB_TYPES[part.verb];
    const value = args[part.index];
    if (!types || !value || !isJson(value.shape))
      throw new Inexpressible(`no guard tells when \`%${part.verb}\` of \`format\` fails`);
    return isOfType(value, ...types);
  });

  const node = method('format', materialized(format).node, list(...args.map((argument) => call('dyn', argument.node))));
  return { ok: and(...guards), value: computedValue(node, STRING_SHAPE) };
}
