/**
 * Translates `format` with a constant text. Policies mostly build messages with it and then only count them, so the
 * filter needs just its guard.
 *
 * The *guard* is the condition under which the call succeeds (`ok` in values.ts). It must be exact, so a verb that is
 * not in `VERB_TYPES` leaves the binding unfiltered.
 */
import { formatParts, type Verb } from '#engine/cel/library/string-format.ts';
import { STRING } from '../shapes.ts';
import { and } from '../tree/logic.ts';
import { call, list, method } from '../tree/node.ts';
import { isOfType, segmentsOf } from './lists.ts';
import { isJson, materialized } from './materialize.ts';
import { computed, constantOf, ERROR, type Symbolic, type Translated, Unsupported } from './values.ts';

/** The types of JSON that each verb takes in all versions of cel-go (ext/formatting.go). */
const VERB_TYPES: Readonly<Partial<Record<Verb, readonly string[]>>> = {
  s: ['null_type', 'bool', 'int', 'double', 'string', 'list', 'map'],
  d: ['int'],
};

/**
 * Translates `format.format(values)`. The guard says that each value has a type that its verb accepts, such as an int
 * for `%d`. Throws `Unsupported`.
 */
export function translateFormat(format: Symbolic, values: Symbolic): Translated {
  const text = constantOf(format);
  const segments = isOfType(values, 'list').value === true ? segmentsOf(values) : undefined;
  if (typeof text !== 'string' || !segments?.every(({ steps }) => steps.length === 0))
    throw new Unsupported('the text or the number of arguments of `format` depends on the request');

  const args = segments.map(({ item }) => materialized(item));
  const parts = [...formatParts(text, args.length)];
  if (parts.some(({ kind }) => kind === 'fault')) return ERROR;

  const guards = parts.flatMap((part) => {
    if (part.kind !== 'clause') return [];
    const types = VERB_TYPES[part.verb];
    const value = args[part.index];
    if (!types || !value || !isJson(value.shape))
      throw new Unsupported(`no guard tells when \`%${part.verb}\` of \`format\` fails`);
    return isOfType(value, ...types);
  });

  const node = method('format', materialized(format).node, list(...args.map((argument) => call('dyn', argument.node))));
  return { ok: and(...guards), value: computed(node, STRING) };
}
