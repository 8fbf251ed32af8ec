/** Translates `intersection` and `object.subset`. */

import { refuse } from '../../input.ts';
import { literal } from '../../ir/expr.ts';
import { not, or } from '../../ir/logic.ts';
import type { Expr } from '../../ir/types.ts';
import { all, bind, type Flow, isNone, NONE, provided, single, when } from '../flow/flow.ts';
import { exists } from '../flow/tidy.ts';
import { contains, entriesOf, member, valuesOf } from '../values/access.ts';
import { equal } from '../values/equality.ts';
import { merged } from '../values/merge.ts';
import { collectionOf, computed, isSet, type Value } from '../values/value.ts';
import { type Builtins, onValues } from './builtin.ts';
import { asArray, asObject } from './collections.ts';

/** Builds the condition that each solution passes the test. */
function holdsForAll<Leaf>(flow: Flow<Leaf>, test: (leaf: Leaf) => Expr): Expr {
  return not(exists(bind(flow, (leaf) => when(not(test(leaf)), single(leaf)))));
}

/** Translates `intersection(sets)`. It is undefined unless its argument is a set of sets. */
function intersection(sets: Value): Flow<Value> {
  if (!isSet(sets)) return NONE;

  const eachSet = (): Flow<Value> => valuesOf(sets, 'members');
  const isCommon = (value: Value): Expr => holdsForAll(eachSet(), (set) => contains(set, value));
  const members = (): Flow<Value> =>
    bind(
      bind(eachSet(), (set) => valuesOf(set, 'members')),
      (value) => when(isCommon(value), single(value)),
    );

  return provided(
    holdsForAll(eachSet(), (set) => literal(isSet(set))),
    () => single(collectionOf('set', members)),
  );
}

/** Builds the bool that says whether `whole` has each member of `part`. */
function hasMembers(whole: Value, part: Value): Flow<Value> {
  return single(computed(holdsForAll(valuesOf(part, 'members'), (value) => contains(whole, value))));
}

/**
 * Builds the bool that says whether `part` is a subset of `whole`. It is defined where both are sets or both are
 * objects. An object must have each key of `part`, with an equal value or a superset. Throws `Unsupported` if both can
 * be arrays.
 */
function subsetOfSameType(whole: Value, part: Value): Flow<Value> {
  if (isSet(whole) && isSet(part)) return hasMembers(whole, part);
  // This also ends the recursion, since two values of unknown type can be arrays.
  if (!isNone(asArray(whole)) && !isNone(asArray(part)))
    refuse('`object.subset` is not translated where it may compare two arrays');

  const fits = (found: Value, wanted: Value): Expr => {
    const inner = bind(subsetOfSameType(found, wanted), (result) =>
      when(equal(result, computed(literal(true))), single(result)),
    );
    return or(exists(inner), equal(found, wanted));
  };

  const hasEntries = (outer: Value, inner: Value): Expr =>
    holdsForAll(entriesOf(inner, 'members'), ({ key, value }) =>
      exists(bind(member(outer, key), (found) => when(fits(found, value), single(found)))),
    );

  return bind(asObject(whole), (outer) => bind(asObject(part), (inner) => single(computed(hasEntries(outer, inner)))));
}

export const SUBSETS: Builtins = {
  intersection: onValues(['sets'], ([sets]) => intersection(sets)),
  'object.subset': onValues(['whole', 'part'], ([whole, part]) => {
    const inArray = isSet(part) ? bind(asArray(whole), (array) => hasMembers(array, part)) : NONE;
    return merged(all([subsetOfSameType(whole, part), inArray]));
  }),
};
