/**
 * Translates the `context` of a rule (Kyverno pkg/engine/context/loaders). A `variable` becomes a variable of the
 * policy, one ConfigMap its params, and other reads become look-ups.
 */

import { once } from '#engine/values';
import type { Input } from '../../input.ts';
import { identifier, named, stringLiteralOf, TRUE } from '../../ir/expr.ts';
import { and } from '../../ir/logic.ts';
import type { IrExpr } from '../../ir/types.ts';
import { ABSENT, alwaysPresent } from '../../ir/value.ts';
import { withoutEmptyFields } from '../../native.ts';
import { builtinType } from '../../schemas.ts';
import { unreservedName } from '../cel/reserved-names.ts';
import { chooseResult, type QueryResult, resultOf } from '../jmespath/result.ts';
import { paramsNote } from '../policy-metadata.ts';
import { apiCall, foundObject } from './api-call.ts';
import type { VariableScope } from './scope.ts';
import { expressionIn, substituted, substitutedIn } from './variables.ts';

const LOOK_UPS = ['imageRegistry', 'globalReference'] as const;

/** Matches the `namespace` of a ConfigMap that each namespace has for itself. */
export const REQUEST_NAMESPACE_VARIABLE = /^\{\{\s*request\.namespace\s*\}\}$/;
const LOCAL_CONFIG_MAP = 'localConfigMap';

/**
 * Adds the entries of a `context` to a scope. Each can read those before it, and is translated only when something
 * reads it.
 */
export function withContext(scope: VariableScope, context: Input): VariableScope {
  return context.items().reduce(withEntry, scope);
}

function withEntry(outer: VariableScope, item: Input): VariableScope {
  const entry = item.fields(['name', 'variable', 'configMap', 'apiCall', ...LOOK_UPS]);
  const name = entry.name.string();
  for (const key of LOOK_UPS) if (entry[key].isGiven) entry[key].refuse(`look-up: a policy cannot do \`${key}\``);
  if (name.includes('.')) entry.name.refuse('a variable with a dot in its name has no translation');

  const celName = unreservedName(name.replace(/\W|^(?=\d)/g, '_'));
  const load = once(() => {
    if (entry.configMap.isGiven) return configMap(entry.configMap, outer);
    if (!entry.apiCall.isGiven) return variable(celName, entry.variable, outer);
    const result = apiCall(entry.apiCall, outer);
    return { ...result, expr: named(celName, result.expr) };
  });

  return { ...outer, names: new Map(outer.names).set(name, load) };
}

/**
 * Translates a `variable`. Its `default` counts where its value fails or is null. If that is null too, the variable
 * fails.
 */
function variable(name: string, input: Input, scope: VariableScope): QueryResult {
  const { value, jmesPath, default: fallback } = input.fields(['value', 'jmesPath', 'default']);
  const given = value.isGiven ? substitutedIn(value, scope, true) : undefined;
  const result = jmesPath.isEmpty ? (given ?? resultOf(ABSENT)) : expressionIn(jmesPath, scope, given);
  const defaultValue = substitutedIn(fallback, scope);
  const hasValue = and(result.valid, result.present);
  const { expr, present } = chooseResult(hasValue, { ...result, present: hasValue }, defaultValue);

  return {
    expr: named(name, expr),
    present: TRUE,
    found: TRUE,
    valid: and(defaultValue.valid, present),
  };
}

/**
 * Translates a `configMap`. The first one with a constant name, in a constant namespace, becomes the params, and is
 * recorded in `scope.configMaps`. Any other is a look-up, which fails if it finds nothing. That includes one in the
 * namespace of the request: as params, it would be needed even in the namespaces that the rule skips.
 */
function configMap(input: Input, scope: VariableScope): QueryResult {
  const fields = input.fields(['name', 'namespace']);
  const name = substituted(fields.name.string(), scope);
  const namespace = substituted(fields.namespace.string() || 'default', scope);
  const type = builtinType('v1', 'ConfigMap');

  const reference = { name: stringLiteralOf(name.expr), namespace: stringLiteralOf(namespace.expr) };
  const key = `${reference.namespace}/${reference.name}`;
  const areParamsFree = scope.configMaps.size === 0 || scope.configMaps.has(key);
  if (reference.name && reference.namespace && areParamsFree && !scope.looksUpConfigMaps) {
    scope.configMaps.set(key, withoutEmptyFields(reference));
    scope.note(paramsNote(reference.name));
    return resultOf(alwaysPresent(identifier('params', type)));
  }

  const { expr, present } = foundObject('v1', 'configmaps', namespace.expr, name.expr, type);
  const isLocal = reference.name && areParamsFree && REQUEST_NAMESPACE_VARIABLE.test(fields.namespace.string());
  const valid = and(name.valid, namespace.valid, present);
  return { expr: isLocal ? named(LOCAL_CONFIG_MAP, expr) : expr, present: TRUE, found: TRUE, valid };
}

/** Whether an expression reads the rule's settings: its params, or its ConfigMap in the namespace of the request. */
export function readsSettings({ kind, name, args }: IrExpr): boolean {
  return (
    (kind === 'name' && name === 'params') ||
    (kind === 'named' && name === LOCAL_CONFIG_MAP) ||
    args.some(readsSettings)
  );
}
