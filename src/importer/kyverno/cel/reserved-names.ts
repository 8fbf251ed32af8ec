/**
 * Renames variables whose names are reserved words of CEL, such as `namespace`. Kyverno takes any name, and the API
 * server refuses those.
 */
import { RESERVED } from '#engine/cel';
import { isObject, type Json, objectAt, objectsAt, stringAt } from '#engine/values';
import { replaceInCode } from '../../authored.ts';

/** Returns the name for a variable: `namespaceValue` for `namespace`, and any name that is not reserved as it is. */
export function unreservedName(name: string): string {
  return RESERVED.has(name) ? `${name}Value` : name;
}

/** Rewrites CEL so that it reads the variables by their new names. */
export function withVariableNames(cel: string): string {
  return replaceInCode(cel, /(?<![\w.])variables\.(\w+)/g, (_, name) => `variables.${unreservedName(name)}`);
}

/** Renames the declarations in `spec.variables` of a policy of `policies.kyverno.io`. */
export function withDeclaredNames(policy: Json): Json {
  const spec = objectAt(policy, 'spec');
  const variables = objectsAt(spec, 'variables');
  if (!isObject(policy) || !variables.some((variable) => RESERVED.has(stringAt(variable, 'name')))) return policy;
  const renamed = variables.map((variable) => ({ ...variable, name: unreservedName(stringAt(variable, 'name')) }));
  return { ...policy, spec: { ...spec, variables: renamed } };
}
