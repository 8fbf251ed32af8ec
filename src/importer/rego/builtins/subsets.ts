/** Translates `intersection` and `object.subset`. */

import { refuse } from '../../input.ts';
import { literal } from '../../ir/expr.ts';
import { not, or } from '../../ir/logic.ts';
import type { IrExpr } from '../../ir/types.ts';
import { all, bind, type Flow, isNone, NO_SOLUTION, provided, single, when } from '../flow/flow.ts';
import { solutionExists } from '../flow/tidy.ts';
import { contains, iterateEntries, iterateValues, member } from '../values/access.ts';
import { regoEquals } from '../values/equality.ts';
import { merged } from '../values/merge.ts';
import { collectionOf, computed, isSet, type RegoValue } from '../values/value.ts';
import { type Builtins, onValues } from './builtin.ts';
import { asArray, whereObject } from './collections.ts';

/** Builds the condition that each solution passes the test. */
function holdsForAll<Leaf>(flow: Flow<Leaf>, test: (leaf: Leaf) => IrExpr): IrExpr {
  return not(solutionExists(bind(flow, (leaf) => when(not(test(leaf)), single(leaf)))));
}

/** Translates `intersection(sets)`. It is undefined unless its argument is a set of sets. */
function intersection(sets: RegoValue): Flow<RegoValue> {
  if (!isSet(sets)) return NO_SOLUTION;

  const eachSet = (): Flow<RegoValue> => iterateValues(sets, 'members');
  const isCommon = (value: RegoValue): IrExpr => holdsForAll(eachSet(), (set) => contains(set, value));
  const members = (): Flow<RegoValue> =>
    bind(
      bind(eachSet(), (set) => iterateValues(set, 'members')),
      (value) => when(isCommon(value), single(value)),
    );

  return provided(
    holdsForAll(eachSet(), (set) => literal(isSet(set))),
    () => single(collectionOf('set', members)),
  );
}

/** Builds the bool that says whether `whole` has each member of `part`. */
function hasMembers(whole: RegoValue, part: RegoValue): Flow<RegoValue> {
  return single(computed(holdsForAll(iterateValues(part, 'members'), (value) => contains(whole, value))));
}

/**
 * Builds the bool that says whether `part` is a subset of `whole`. It is defined where both are sets or both are
 * objects. An object must have each key of `part`, with an equal value or a superset. Throws `Unsupported` if both can
 * be arrays.
 */
function subsetOfSameType(whole: RegoValue, part: RegoValue): Flow<RegoValue> {
  if (isSet(whole) && isSet(part)) return hasMembers(whole, part);
  // This also ends the recursion, since two values of unknown type can be arrays.
  if (!isNone(asArray(whole)) && !isNone(asArray(part)))
    refuse('`object.subset` is not translated where it may compare two arrays');

  const fits = (found: RegoValue, wanted: RegoValue): IrExpr => {
    const inner = bind(subsetOfSameType(found, wanted), (result) =>
      when(regoEquals(result, computed(literal(true))), single(result)),
    );
    return or(solutionExists(inner), regoEquals(found, wanted));
  };

  const hasEntries = (outer: RegoValue, inner: RegoValue): IrExpr =>
    holdsForAll(iterateEntries(inner, 'members'), ({ key, value }) =>
      solutionExists(bind(member(outer, key), (found) => when(fits(found, value), single(found)))),
    );

  return bind(whereObject(whole), (outer) =>
    bind(whereObject(part), (inner) => single(computed(hasEntries(outer, inner)))),
  );
}

export const SUBSETS: Builtins = {
  intersection: onValues(['sets'], ([sets]) => intersection(sets)),
  'object.subset': onValues(['whole', 'part'], ([whole, part]) => {
    const inArray = isSet(part) ? bind(asArray(whole), (array) => hasMembers(array, part)) : NO_SOLUTION;
    return merged(all([subsetOfSameType(whole, part), inArray]));
  }),
};
