/** `context` of a rule: variables become named expressions, one ConfigMap the params, and other reads look-ups (Kyverno pkg/engine/context/loaders). */

import { once } from '#engine/values';
import type { Input } from '../../input.ts';
import { constant, identifier, named, TRUE } from '../../ir/expr.ts';
import { and } from '../../ir/logic.ts';
import { ABSENT, known } from '../../ir/value.ts';
import { compact } from '../../native.ts';
import { builtinType } from '../../schemas.ts';
import { variableName } from '../cel/reserved-names.ts';
import { either, type Result, resultOf } from '../jmespath/result.ts';
import { paramsNote } from '../policy-metadata.ts';
import { apiCall, foundObject } from './api-call.ts';
import type { Scope } from './scope.ts';
import { expressionIn, substituted, valueIn } from './variables.ts';

const LOOK_UPS = ['imageRegistry', 'globalReference'] as const;

export function withContext(scope: Scope, context: Input): Scope {
  return context.items().reduce(withEntry, scope);
}

function withEntry(outer: Scope, item: Input): Scope {
  const entry = item.fields(['name', 'variable', 'configMap', 'apiCall', ...LOOK_UPS]);
  const name = entry.name.string();
  for (const key of LOOK_UPS) if (entry[key].isGiven) entry[key].refuse(`look-up: a policy cannot do \`${key}\``);
  if (name.includes('.')) entry.name.refuse('a variable with a dot in its name has no translation');
  const celName = variableName(name.replace(/\W|^(?=\d)/g, '_'));
  const load = once(() => {
    if (entry.configMap.isGiven) return configMap(entry.configMap, outer);
    if (!entry.apiCall.isGiven) return variable(celName, entry.variable, outer);
    const result = apiCall(entry.apiCall, outer);
    return { ...result, expr: named(celName, result.expr) };
  });
  return { ...outer, names: new Map(outer.names).set(name, load) };
}

function variable(name: string, input: Input, scope: Scope): Result {
  const { value, jmesPath, default: fallback } = input.fields(['value', 'jmesPath', 'default']);
  const given = value.isGiven ? valueIn(value, scope, true) : undefined;
  const result = jmesPath.isEmpty ? (given ?? resultOf(ABSENT)) : expressionIn(jmesPath, scope, given);
  const other = valueIn(fallback, scope);
  const isThere = and(result.valid, result.present);
  const { expr, present } = either(isThere, { ...result, present: isThere }, other);
  return {
    expr: named(name, expr),
    present: TRUE,
    found: TRUE,
    valid: and(other.valid, present),
  };
}

function configMap(input: Input, scope: Scope): Result {
  const fields = input.fields(['name', 'namespace']);
  const [name, place] = [
    substituted(fields.name.string(), scope),
    substituted(fields.namespace.string() || 'default', scope),
  ];
  const type = builtinType('v1', 'ConfigMap');
  // Without a namespace, params are read from the namespace of the request.
  const isLocal = /^\{\{\s*request\.namespace\s*\}\}$/.test(fields.namespace.string());
  const reference = { name: constant(name.expr), namespace: constant(place.expr) };
  const key = `${reference.namespace}/${reference.name}`;
  if (
    reference.name &&
    (isLocal || reference.namespace) &&
    (scope.configMaps.size === 0 || scope.configMaps.has(key))
  ) {
    scope.configMaps.set(key, compact(reference));
    scope.note(paramsNote(reference.name));
    return resultOf(known(identifier('params', type)));
  }
  const { expr, present } = foundObject('v1', 'configmaps', place.expr, name.expr, type);
  return { expr, present: TRUE, found: TRUE, valid: and(name.valid, place.valid, present) };
}
