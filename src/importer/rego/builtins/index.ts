/**
 * Lists the built-in functions of Rego that have a translation, and the reasons for those that cannot have one. To add
 * one, put it into the table of the file for its topic (builtin.ts has the helpers). Operators are here too, under
 * OPA's names such as `lt` and `plus`.
 */

import { JsonError, parseJson } from '#engine/values';
import { refuse } from '../../input.ts';
import { literal } from '../../ir/expr.ts';
import { not } from '../../ir/logic.ts';
import type { IrExpr } from '../../ir/types.ts';
import { all, type Flow, mapLeaves, NO_SOLUTION, single, when } from '../flow/flow.ts';
import { solutionExists } from '../flow/tidy.ts';
import { asKind } from '../values/access.ts';
import { inOrder, regoEquals } from '../values/equality.ts';
import { merged } from '../values/merge.ts';
import { computed, fromJson, isSet, type RegoValue } from '../values/value.ts';
import { type Builtin, onKinds, onValues, requireConstantString } from './builtin.ts';
import { asArray, COLLECTIONS, whereObject } from './collections.ts';
import { LETTER_CASE } from './letter-case.ts';
import { NUMBERS } from './numbers.ts';
import { PARSED_STRINGS } from './parsed-strings.ts';
import { PATTERNS } from './patterns.ts';
import { STRINGS } from './strings.ts';
import { SUBSETS } from './subsets.ts';
import { TEXTS } from './text.ts';

function comparison(test: (a: RegoValue, b: RegoValue) => IrExpr): Builtin {
  return onValues(['a', 'b'], ([a, b]) => single(computed(test(a, b))));
}

function ordering(operator: string): Builtin {
  return onValues(['a', 'b'], ([a, b], note) => {
    if ([a, b].every((value) => value.kind === 'computed' && value.expr.type.kind === 'dyn'))
      note('it orders two values of unknown type: if both are arrays or objects, the request is denied');
    return single(computed(inOrder(a, operator, b)));
  });
}

/** For each name that `type_name` gives, a flow that has a solution where a value has that type. */
const TYPES: readonly (readonly [string, (value: RegoValue) => Flow<unknown>])[] = [
  ['null', (value) => asKind(value, 'null')],
  ['boolean', (value) => asKind(value, 'bool')],
  ['number', (value) => asKind(value, 'number')],
  ['string', (value) => asKind(value, 'string')],
  ['array', asArray],
  ['object', whereObject],
  ['set', (value) => when(literal(isSet(value)), single(value))],
];

/** Parses a constant as JSON. Invalid JSON is undefined. */
function unmarshalled(text: string): Flow<RegoValue> {
  try {
    return single(fromJson(parseJson(text)));
  } catch (error) {
    if (error instanceof JsonError) return NO_SOLUTION;
    throw error;
  }
}

const BUILTINS: ReadonlyMap<string, Builtin> = new Map(
  Object.entries({
    ...STRINGS,
    ...LETTER_CASE,
    ...PATTERNS,
    ...PARSED_STRINGS,
    ...NUMBERS,
    ...COLLECTIONS,
    ...SUBSETS,
    ...TEXTS,
    ...Object.fromEntries(
      TYPES.map(([name, flow]) => [
        `is_${name}`,
        onValues(['value'], ([value]) => single(computed(solutionExists(flow(value))))),
      ]),
    ),
    type_name: onValues(['value'], ([value]) =>
      merged(all(TYPES.map(([name, flow]) => mapLeaves(flow(value), () => fromJson(name))))),
    ),
    equal: comparison(regoEquals),
    neq: comparison((a, b) => not(regoEquals(a, b))),
    lt: ordering('<'),
    lte: ordering('<='),
    gt: ordering('>'),
    gte: ordering('>='),
    trace: onKinds(['string'], () => literal(true)),
    'json.unmarshal': onKinds(['string'], ([text]) =>
      unmarshalled(requireConstantString(text, 'CEL cannot parse JSON, so the argument of `json.unmarshal`')),
    ),
  }),
);

const IMPOSSIBLE: readonly (readonly [RegExp, string])[] = [
  [/^(?:http\.send|external_data|net\.lookup_ip_addr)$/, 'asks another service, which a policy cannot'],
  [/^time\.now_ns$/, 'reads the clock, which a policy cannot'],
  [/^(?:rand\.|uuid\.rfc4122)/, 'is random, which a policy cannot be'],
  [/^walk$/, 'goes to any depth, which CEL cannot'],
];

/** Returns the number of a function's parameters, without its output, or `undefined` for an unknown function. */
export function builtinArity(name: string): number | undefined {
  // `walk` is only ever written with its output.
  return name === 'walk' ? 1 : BUILTINS.get(name)?.arity;
}

/** Finds a built-in function. Throws `Unsupported` for one without a translation. */
export function builtinNamed(name: string): Builtin {
  const [, reason = 'has no exact translation to CEL'] = IMPOSSIBLE.find(([names]) => names.test(name)) ?? [];
  return BUILTINS.get(name) ?? refuse(`\`${name}\` ${reason}`);
}
