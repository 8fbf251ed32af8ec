/**
 * Removes private values from the objects of an inventory. A placeholder takes the place of each, and a policy that
 * reads a placeholder is undecided (see left-out-engine.ts).
 */
import { InputError } from '#engine/diagnostics';
import { isList, isObject, type Json, type JsonObject, stringAt, stringifyJson } from '#engine/values';

/**
 * The placeholder. It is also a valid key of a ConfigMap, so that the object can still be decoded as its kind. Stored
 * inventories have this text, and commands of other releases read them, so it must not change.
 */
export const LEFT_OUT = 'postern-left-out';

/** Whether a value is a placeholder: a string that begins with `LEFT_OUT`, or a map with that key. */
export function isLeftOut(value: unknown): boolean {
  return typeof value === 'string' ? value.startsWith(LEFT_OUT) : isObject(value) && Object.hasOwn(value, LEFT_OUT);
}

function hasLeftOut(value: Json | undefined): boolean {
  return isLeftOut(value) || ((isList(value) || isObject(value)) && Object.values(value).some(hasLeftOut));
}

/**
 * How to redact a field, by its name. This applies at any depth, because custom resources have Pod templates in places
 * of their own. `command` also covers the command of a probe.
 */
const PRIVATE_FIELDS: ReadonlyMap<string, (value: Json) => Json> = new Map([
  ['env', redactVariables],
  ['httpHeaders', redactVariables],
  ['args', redactAll],
  ['command', redactAll],
  ['annotations', redactManifestCopies],
]);

/**
 * Returns a copy of an object with placeholders where passwords are usually found: in the fields of `PRIVATE_FIELDS`,
 * and in a ConfigMap's data. These are removed even if a policy reads them: a policy that searches them for passwords
 * must not make them leave the cluster.
 *
 * `resource` is as kubectl names it: `pods`, `deployments.apps`.
 */
export function withoutPrivateValues(object: JsonObject, resource: string): JsonObject {
  const kept = redactPrivateFields(object) as JsonObject;
  // The status of a Pod can quote the last lines of a container's log. A new Pod has no status.
  if (resource === 'pods' && kept['status']) return { ...kept, status: { phase: stringAt(kept, 'status', 'phase') } };
  if (resource !== 'configmaps') return kept;
  return mapValues(kept, (value, field) => (['data', 'binaryData'].includes(field) ? { [LEFT_OUT]: '' } : value));
}

/**
 * Throws `InputError` if a looked-up object has a value that the inventory leaves out. The engine notices a placeholder
 * in a param or a namespace, but not in the result of a look-up.
 *
 * `object` has only the fields that the look-up reads, and that cut can drop a placeholder: reading `data.a` of a
 * ConfigMap leaves `data: {}`. So this also tests whether redacting the object would change it.
 */
export function refuseMissingInventoryField(object: JsonObject, resource: string): void {
  if (hasLeftOut(object) || stringifyJson(withoutPrivateValues(object, resource)) !== stringifyJson(object))
    throw new InputError(`a look-up of ${resource} reads a value that the inventory leaves out`);
}

/** Redacts the fields of `PRIVATE_FIELDS` at any depth. */
function redactPrivateFields(value: Json): Json {
  if (isList(value)) return value.map(redactPrivateFields);
  if (!isObject(value)) return value;

  return mapValues(value, (inner, field) => {
    // A label named `env` is not a variable, and selectors need it.
    if (LABEL_FIELDS.includes(field)) return inner;

    const redact = PRIVATE_FIELDS.get(field) ?? redactPrivateFields;
    return redact(inner);
  });
}

const LABEL_FIELDS: readonly string[] = ['labels', 'matchLabels', 'nodeSelector', 'selector'];

/**
 * Redacts environment variables or HTTP headers. A list of `{name, value}` keeps each `name` and `valueFrom`. In any
 * other form, such as a map or `A=b`, all values are replaced.
 */
function redactVariables(variables: Json): Json {
  if (!isList(variables)) return redactAll(variables);
  return variables.map((variable) =>
    isObject(variable)
      ? mapValues(variable, (value, field) => (['name', 'valueFrom'].includes(field) ? value : redactAll(value)))
      : redactAll(variable),
  );
}

/** Replaces each string, number and boolean with the placeholder. Lists, keys and `null` stay. */
function redactAll(value: Json): Json {
  if (isList(value)) return value.map(redactAll);
  if (isObject(value)) return mapValues(value, redactAll);
  return value === null ? value : LEFT_OUT;
}

/** kubectl, kapp, Rancher and many operators keep the last manifest in an annotation, some of them compressed. */
const COPY_KEY = /applied|original/i;
const COPY_VALUE = /^\s*[[{].*"(?:kind|spec|data|env|args|command)"\s*:/s;

/** Replaces the annotations that look like a copy of a manifest, since that would repeat the private values. */
function redactManifestCopies(annotations: Json): Json {
  if (!isObject(annotations)) return annotations;
  return mapValues(annotations, (value, key) =>
    COPY_KEY.test(key) || COPY_VALUE.test(String(value)) ? LEFT_OUT : value,
  );
}

function mapValues(object: JsonObject, change: (value: Json, key: string) => Json): JsonObject {
  return Object.fromEntries(Object.entries(object).map(([key, value]) => [key, change(value, key)]));
}
