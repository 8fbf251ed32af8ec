/**
 * Translates the functions on networks and versions, with the CEL libraries of Kubernetes. A string that neither
 * language can read is undefined, as in Rego. OPA also reads a few spellings that CEL refuses: they pass the guard and
 * fail in the call, so the request is denied, and never judged wrongly.
 */

import { folded } from '../../ir/constants.ts';
import { call, method } from '../../ir/expr.ts';
import { and, choose, or } from '../../ir/logic.ts';
import { BOOL, DYN, INTEGER, type IrExpr } from '../../ir/types.ts';
import { single, when } from '../flow/flow.ts';
import { computed } from '../values/value.ts';
import { type Builtins, onKinds } from './builtin.ts';
import { stringMethod } from './strings.ts';

/** An IPv4 address in IPv6 form, such as `::ffff:10.0.0.1`, or a prefix length with a leading zero. */
const UNUSUAL_ADDRESS = '^[0:]+:[fF]{4}:|/0[0-9]';

/** Builds the guard for an address: it passes one of these CEL functions, or has a spelling that only OPA reads. */
function isReadable(text: IrExpr, ...tests: readonly string[]): IrExpr {
  return or(
    ...tests.map((name) => folded(call(name, BOOL, text))),
    stringMethod(text, 'matches', BOOL, UNUSUAL_ADDRESS),
  );
}

/** All that OPA reads as a version (internal/semver). */
const VERSION = '^v?[0-9]+[.][0-9]+[.][0-9]+([-+][-+.0-9A-Za-z]*)?$';

export const PARSED_STRINGS: Builtins = {
  'net.cidr_contains': onKinds(['string', 'string'], ([network, part], note) => {
    note(
      'if its Rego reads an IPv4 address in IPv6 form, or a prefix length with a leading zero, the request is denied',
    );
    const contains = (name: string): IrExpr => method(call('cidr', DYN, network), name, BOOL, part);
    const result = choose(stringMethod(part, 'contains', BOOL, '/'), contains('containsCIDR'), contains('containsIP'));
    return when(and(isReadable(network, 'isCIDR'), isReadable(part, 'isIP', 'isCIDR')), single(computed(result)));
  }),
  'semver.compare': onKinds(['string', 'string'], ([a, b], note) => {
    note('if its Rego compares a version with a malformed suffix, such as `1.0.0-01`, the request is denied');
    // The second argument drops a `v` and leading zeros, as OPA does.
    const result = method(call('semver', DYN, a, true), 'compareTo', INTEGER, call('semver', DYN, b, true));
    return when(and(...[a, b].map((text) => stringMethod(text, 'matches', BOOL, VERSION))), single(computed(result)));
  }),
};
