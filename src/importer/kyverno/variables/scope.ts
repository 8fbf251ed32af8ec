/**
 * Defines the scope in which a rule's `{{ … }}` are translated, and its built-in variables: the request, `images`, the
 * service account, and the elements of `foreach`. context.ts adds the rule's own.
 */

import type { JsonObject } from '#engine/values';
import { type NoteDifference, refuse } from '../../input.ts';
import { EMPTY_LIST, literal, method, named, select, TRUE, typed } from '../../ir/expr.ts';
import { and, choose, not } from '../../ir/logic.ts';
import type { PatchIteration } from '../../ir/patch.ts';
import { like } from '../../ir/strings.ts';
import { type IrExpr, listType, type OptionalValue, PLAIN } from '../../ir/types.ts';
import { alwaysPresent, asList, optionalFieldOf, perBranch, valueOrElse, virtual } from '../../ir/value.ts';
import { isOneOf, REQUEST, requestNamespace, requestString } from '../../request.ts';
import type { RuleView } from '../autogen.ts';
import { type QueryResult, resultOf } from '../jmespath/result.ts';
import { imagesOf } from './images.ts';

export interface VariableScope extends RuleView {
  /** The variables by name. Each is translated when it is read, so an unused one has no effect, as in Kyverno. */
  readonly names: ReadonlyMap<string, () => QueryResult>;
  /** The loops around, outermost first. */
  readonly loops: readonly PatchIteration[];
  /** Whether a request is allowed when a variable fails. */
  readonly failsOpen: boolean;
  /** The ConfigMap that becomes the params, by `namespace/name`. It has at most one, and context.ts fills it. */
  readonly configMaps: Map<string, JsonObject>;
  /** Whether ConfigMaps are looked up, so that none becomes the params. */
  readonly looksUpConfigMaps?: boolean | undefined;
  /** The CustomResourceDefinitions that were given. */
  readonly definitions: readonly JsonObject[];
  readonly note: NoteDifference;
  /** Set inside an item of a list that a patch merges in custom resources too, unlike Kyverno. */
  readonly mergesInAllKinds?: true;
}

export function builtinNames(view: RuleView): VariableScope['names'] {
  return new Map([
    ['request', () => resultOf(virtual((name) => requestField(name, view)))],
    // Kyverno takes them from the new object, which a DELETE does not have.
    [
      'images',
      () =>
        resultOf({ ...imagesOf(view), present: and(not(isOneOf(view.operation, ['DELETE'])), imagesOf(view).present) }),
    ],
    ['serviceAccountNamespace', () => resultOf(alwaysPresent(named('serviceAccountNamespace', accountPart(2))))],
    ['serviceAccountName', () => resultOf(alwaysPresent(named('serviceAccountName', accountPart(3))))],
  ]);
}

/** Translates `request.<name>`. variables.ts asks for `object template` where autogen would read the Pod template. */
function requestField(name: string, view: RuleView): OptionalValue {
  // The old object is a literal in the view that judges an existing violation.
  const old = (expr: IrExpr): OptionalValue => {
    if (expr.kind === 'literal') return alwaysPresent(expr);
    return {
      expr: typed(expr, { ...expr.type, isNullable: true }),
      present: isOneOf(view.operation, ['UPDATE', 'DELETE']),
    };
  };

  const special = new Map([
    ['object', alwaysPresent(view.object)],
    ['object template', alwaysPresent(view.pod)],
    ['oldObject', old(view.oldObject)],
    ['oldObject template', old(view.oldPod)],
    ['operation', alwaysPresent(view.operation)],
    ['namespace', requestNamespace(view)],
  ]).get(name);
  if (special) return special;

  return REQUEST.expr.type.field?.(name)
    ? optionalFieldOf(REQUEST, name)
    : refuse(`a native policy cannot read \`request.${name}\``);
}

/**
 * Builds a part of the user name `system:serviceaccount:<namespace>:<name>`: 2 for the namespace, and 3 for the name.
 * It is empty for other users.
 */
export function accountPart(index: number): IrExpr {
  const user = requestString('userInfo', 'username');
  const part = select(method(user, 'split', listType(PLAIN), ':'), index);
  return choose(like(user, 'system:serviceaccount:*:*'), part, literal(''));
}

/**
 * Returns the scope inside a `foreach`. It has `element` and `elementIndex`, also with the depth of the loop, as in
 * `element0`.
 */
export function withElement(scope: VariableScope, iteration: PatchIteration): VariableScope {
  const names = new Map(scope.names);
  for (const suffix of ['', scope.loops.length]) {
    names.set(`element${suffix}`, () => resultOf({ expr: iteration.item, present: TRUE }));
    names.set(`elementIndex${suffix}`, () => resultOf(alwaysPresent(iteration.index)));
  }
  return { ...scope, names, loops: [...scope.loops, iteration] };
}

/** Builds the list that `foreach` visits. A single value counts as one element, and an absent value as none. */
export function elementsOf({ expr, present }: OptionalValue): IrExpr {
  if (expr.type.kind === 'virtual') refuse('this variable can only be read by field');
  const list = perBranch(expr, asList);
  return typed(valueOrElse({ expr: list, present }, EMPTY_LIST), list.type);
}
