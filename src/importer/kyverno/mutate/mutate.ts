/**
 * Translates the `mutate` of a rule to JSON Patch mutations (Kyverno pkg/engine/handlers/mutation). strategic-merge.ts
 * and json-patch.ts give the steps for the two forms of patch. This file adds `foreach`, the preconditions, and the
 * error for a variable that fails.
 */

import { stringifyJson } from '#engine/values';
import type { Input } from '../../input.ts';
import { call, FALSE, literal, select, TRUE } from '../../ir/expr.ts';
import { and, buildComparison, choose, concat, not, or } from '../../ir/logic.ts';
import {
  guardSteps,
  inEachTurn,
  iterationOver,
  type PatchStep,
  type PatchTarget,
  patchOf,
  patchStep,
} from '../../ir/patch.ts';
import { printCel } from '../../ir/print.ts';
import { assuming, simplify } from '../../ir/simplify.ts';
import { DYN, type IrExpr } from '../../ir/types.ts';
import { alwaysPresent } from '../../ir/value.ts';
import { unique } from '../../kinds.ts';
import type { Logic } from '../../native.ts';
import { podPointer } from '../autogen.ts';
import { translateConditions } from '../conditions.ts';
import { type KyvernoRule, ruleScopeOf } from '../rule.ts';
import { withContext } from '../variables/context.ts';
import { elementsOf, type VariableScope, withElement } from '../variables/scope.ts';
import { expressionIn, variablesAreValid } from '../variables/variables.ts';
import { jsonPatchSteps } from './json-patch.ts';
import { mergeSteps } from './strategic-merge.ts';

const PATCHES = ['patchStrategicMerge', 'patchesJson6902', 'foreach'] as const;

const MISSING_FIELD = 'a field that the rule reads is missing';

/**
 * An expression that always fails. CEL has no function that raises an error, but a missing key does, and the message
 * has its name.
 */
const FAILURE = select(call('dyn', DYN, literal({})), MISSING_FIELD);

/**
 * Translates a mutating rule. Its preconditions become a match condition. Each entry of `foreach` is a mutation of its
 * own, and sees the result of the one before. Throws `Unsupported`.
 */
export function mutationLogic(rule: KyvernoRule): Logic {
  const { mutate, preconditions, context } = rule.fields;
  const { foreach } = mutate.fields(PATCHES, ['targets', 'mutateExistingOnPolicyUpdate']);
  const scope = ruleScopeOf(rule);
  const root = { ...alwaysPresent(scope.pod), pointer: rule.workloads.length > 0 ? podPointer(scope) : literal('') };

  const groups =
    patchForm(mutate) === 'foreach'
      ? foreach.items().map((item) => loopSteps(item, root, scope))
      : [stepsOf(mutate, root, scope)];

  const patches = groups.map(patchOf);
  // Kyverno evaluates the variables of a rule once; the API server does it again for each mutation.
  const isStale = patches.length > 1 && stringifyJson(context.value).includes('request.object');
  if (isStale) requireSeparateLists(foreach);

  const { valid, holds } = translateConditions(preconditions, scope);
  // Match conditions run again on the patched object, so a precondition must fail in a mutation instead.
  const fails = scope.failsOpen ? FALSE : not(assuming(TRUE, valid));
  const mutations = [
    ...(fails.value === false ? [] : [patchOf([patchStep('test', FAILURE, undefined, fails)])]),
    ...(isStale ? [concat(...patches)] : patches),
  ];

  return {
    conditions: [{ name: 'preconditions', expression: or(fails, holds) }],
    mutations: mutations.map((expression) => ({ patchType: 'JSONPatch', expression })),
    differences: scope.failsOpen && canFail(foreach, root, scope) ? [{ text: PARTLY_PATCHED }] : [],
  };
}

const PARTLY_PATCHED =
  'under `failurePolicy: Ignore`, a missing field in a `foreach` drops all its patches in Kyverno, and only those that read it in postern. Give each variable a fallback with `||`';

/** Whether a variable of a `foreach` can fail, which its translation for `failurePolicy: Fail` shows. */
function canFail(foreach: Input, root: PatchTarget, scope: VariableScope): boolean {
  const patches = foreach.items().map((item) => patchOf(loopSteps(item, root, { ...scope, failsOpen: false })));
  return patches.some((patch) => printCel(simplify(patch)).includes(MISSING_FIELD));
}

/**
 * Refuses entries of `foreach` that cannot share one mutation. They can if each has its own list, and has only a JSON
 * Patch inside of that list.
 */
function requireSeparateLists(foreach: Input): void {
  const lists = foreach
    .items()
    .map((item) => /^request\.object\.([\w.]+)/.exec(item.at('list').string().trim())?.[1]?.replaceAll('.', '/'));
  const staysInside = (item: Input, list: string | undefined): boolean => {
    if (item.at('patchStrategicMerge').isGiven) return false;

    const patch = item.at('patchesJson6902').string();
    if (![...patch.matchAll(/path"?:\s*["']?(\S*)/g)].every(([, path]) => path?.startsWith(`/${list}/`))) return false;

    const nested = item.at('foreach').items();
    return nested.every((inner) => staysInside(inner, list));
  };
  if (unique(lists).length < lists.length || !foreach.items().every((item, index) => staysInside(item, lists[index])))
    foreach.refuse('its entries share a `context` that they may change: give each a rule of its own');
}

/**
 * Builds a test that is `expr` where no variable fails. Elsewhere it is an error, so that the failure policy decides,
 * or just false with `failurePolicy: Ignore`.
 */
function orFail(valid: IrExpr, expr: IrExpr, scope: VariableScope): IrExpr {
  if (scope.failsOpen) return and(valid, expr);
  return choose(assuming(TRUE, valid), expr, buildComparison(FAILURE, '==', true));
}

/** Builds one test for `preconditions`, which fails as in `orFail`. */
export function precondition(input: Input, scope: VariableScope): IrExpr {
  const { valid, holds } = translateConditions(input, scope);
  return orFail(valid, holds, scope);
}

/** Returns which of the three forms a `mutate` or an entry of `foreach` has. Refuses none or several. */
function patchForm(input: Input): (typeof PATCHES)[number] {
  const [form, other] = PATCHES.filter((name) => input.at(name).isGiven);
  return form && !other ? form : input.refuse(`expected one of ${PATCHES.join(', ')}`);
}

/** Builds the steps of a `mutate`, or those of an entry of `foreach` for one element. */
function stepsOf(input: Input, root: PatchTarget, scope: VariableScope): readonly PatchStep[] {
  const form = patchForm(input);
  const patch = input.at(form);
  if (form === 'foreach') {
    if (patch.items().length > 1) patch.refuse('a nested `foreach` is translated with one entry only');
    return patch.items().flatMap((item) => loopSteps(item, root, scope));
  }

  const steps = patch.within(() => (form === 'patchesJson6902' ? jsonPatchSteps : mergeSteps)(patch, root, scope));
  return guardSteps(orFail(variablesAreValid(patch, scope), TRUE, scope), steps);
}

/** Builds the steps of an entry of `foreach` for its whole list. Null elements are skipped. */
function loopSteps(input: Input, root: PatchTarget, outer: VariableScope): readonly PatchStep[] {
  const fields = input.fields(['list', 'order', 'context', 'preconditions', ...PATCHES]);
  const list = expressionIn(fields.list, outer);
  const iteration = iterationOver(elementsOf(list));
  const scope = withContext(withElement(outer, iteration), fields.context);
  const filter = and(alwaysPresent(iteration.item).present, precondition(fields.preconditions, scope));
  const isMerge = fields.patchStrategicMerge.isGiven;
  const isDescending =
    fields.order.choice(['Ascending', 'Descending'], isMerge ? 'Descending' : 'Ascending') === 'Descending';
  const text = fields.patchesJson6902.string();
  if (!isDescending && /remove/.test(text) && /elementIndex\d*\s*\}\}(?!\/)/.test(text))
    input.refuse('removing items shifts the indexes of the next ones: add `order: Descending`');

  const steps = inEachTurn(stepsOf(input, root, scope), { iteration, filter, isDescending, isIdempotent: isMerge });
  return guardSteps(orFail(and(list.valid, list.found), TRUE, outer), steps);
}
