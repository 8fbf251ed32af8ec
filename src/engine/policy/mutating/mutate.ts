/**
 * Evaluates one mutation and applies its result to the object (API server: plugin/policy/mutating/dispatcher.go dispatchOne,
 * plugin/policy/mutating/patch).
 */
import type { Value } from '#engine/cel/runtime.ts';
import { apiVersionOf, kindText, type NativeSchema, type PatchType, serviceUnavailable } from '#engine/kubernetes';
import { checkNesting, type JsonObject } from '#engine/values';
import { EVALUATION_BUDGET } from '../evaluation/budget.ts';
import { openScope, type RootValues, type ScopeContext } from '../evaluation/environment.ts';
import { evaluateAll } from '../evaluation/evaluate-all.ts';
import type { Expression } from '../evaluation/expression.ts';
import { findTypedPath } from '../evaluation/typed-data.ts';
import type { Variable } from '../evaluation/variables.ts';
import { copyNewParts } from './copy-new-parts.ts';
import { goTypeAt } from './go-type-at.ts';
import { type NativeLists, nativeLists } from './native-lists.ts';
import { plainObject } from './object-data.ts';
import { ObjectValue, typeNameFaults } from './object-values.ts';
import { patchOperations } from './patch-operations.ts';
import type { AppliedMutations, Mutated, Patcher } from './patcher.ts';
import type { VersionedObject } from './versioned-object.ts';

export interface Mutation {
  readonly expression: Expression;
  readonly patchType: PatchType;
  readonly variables: ReadonlyMap<string, Variable>;
  /** The values for the expression. */
  readonly values: RootValues;
  /** The object to change. */
  readonly live: JsonObject;
  readonly nativeData: Set<Value>;
  readonly applied: AppliedMutations;
  readonly target: VersionedObject;
  /** The Go types of the kinds. Absent before Kubernetes 1.37, where expressions read plain data. */
  readonly goTypes: NativeSchema | undefined;
  readonly nestedObjectErrors: boolean;
  readonly context: ScopeContext;
}

export function mutate({
  expression,
  patchType,
  variables,
  values,
  live,
  nativeData,
  applied,
  target,
  goTypes,
  nestedObjectErrors,
  context,
}: Mutation): Mutated {
  const { kind, patcher } = target;
  if (!patcher.served) {
    return {
      status: serviceUnavailable(
        `Resource kind ${kindText(kind)} not found. There can be a delay between when CustomResourceDefinitions are created and when they are available.`,
      ),
    };
  }
  if (expression.error !== undefined) return { error: expression.error };
  const { trace, work } = context;
  const scope = openScope(values, variables, context);
  const evaluated = evaluateAll([expression], scope, EVALUATION_BUDGET, trace);
  if (evaluated.aborted !== undefined) return { error: evaluated.aborted };
  const [result] = evaluated.results;
  if (!result || result.error !== undefined) return { error: result?.error ?? '' };
  const { value } = result;
  const last = applied.get(expression);
  if (last?.value === value && last.live === live) return last.mutated;
  const { object, oldObject, request, params, namespaceObject } = values;
  const typeOf =
    goTypes &&
    ((part: Value) => {
      const place = findTypedPath(part, scope.slots, work);
      return place && goTypeAt(place, part, goTypes, { apiVersion: apiVersionOf(kind), kind: kind.kind });
    });
  const roots = [object, oldObject, request, params, namespaceObject];
  const native = nativeLists(roots, { work, typeOf, nestedObjectErrors, found: nativeData });
  const apply = patchType === 'JSONPatch' ? applyJsonPatch : applyConfiguration;
  let mutated = apply(value, native, live, patcher);
  if (goTypes && patcher.typed && 'object' in mutated) mutated = { object: copyNewParts(mutated.object, live, work) };
  applied.set(expression, { value, live, mutated });
  return mutated;
}

function applyConfiguration(value: Value, native: NativeLists, live: JsonObject, patcher: Patcher): Mutated {
  if (!(value instanceof ObjectValue)) return { error: 'unsupported return type from ApplyConfiguration expression' };
  const faults = typeNameFaults(value, 'Object', native.work);
  if (faults.length > 0) return { error: `type mismatch: ${faults.join('\n')}` };
  const plain = plainObject(value, native);
  if (plain.error !== undefined) return { error: 'invalid return type: *dynamic.ObjectVal' };
  checkNesting(plain.object, native.work);
  return patcher.applyConfiguration(live, plain.object);
}

function applyJsonPatch(value: Value, native: NativeLists, live: JsonObject, patcher: Patcher): Mutated {
  const patch = patchOperations(value, native);
  return 'error' in patch ? patch : patcher.applyJsonPatch(live, patch.operations);
}
