/**
 * `quantity` takes only a string. The API server writes the quantities of built-in kinds as strings, but keeps those of
 * a custom resource as they came: a NodePool's `cpu: 100` is an integer.
 */
import type { PolicyDocument } from '#compiler/compile';
import { BUILTIN_GROUPS } from '#compiler/compile/kinds/matched-kinds.ts';
import { parseApiVersion } from '#engine/kubernetes';
import { type JsonObject, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import type { FieldReading } from './readings.ts';
import type { Trap, TrapPolicy } from './trap.ts';

export const quantityOfInteger: Trap = {
  code: 'quantity-of-integer',
  find: (policy) => {
    const typeTested = new Set(policy.passed.filter(({ to }) => to === 'type').map(({ path }) => path));
    const risky = policy.passed.filter(
      (argument) => argument.to !== 'type' && !typeTested.has(argument.path) && canBeInteger(argument, policy),
    );

    return [...new Map(risky.map((argument) => [argument.node, argument])).values()].map(
      ({ expression, node, path, to }) => ({
        place: { expression, node },
        message: `\`${path}\` can be an integer, as in \`cpu: 100\`, and \`${to}\` then fails`,
        help: `convert it first: \`${to}(string(…))\``,
      }),
    );
  },
};

/** Without its definition, any field of a custom resource counts. */
function canBeInteger({ steps: [root, ...steps] }: FieldReading, policy: TrapPolicy): boolean {
  if (steps[0] === 'metadata') return false;

  const definitions = definitionsOf(root, policy);
  return definitions.some((definition) => {
    const versions = definition ? objectsAt(definition.object, 'spec', 'versions') : [];
    const fields = versions.map((version) => schemaAt(objectAt(version, 'schema', 'openAPIV3Schema'), steps));
    return !definition || fields.some((field) => field && isIntegerAllowed(field));
  });
}

/** One for each custom kind that the variable can hold; `undefined` for a kind whose definition is not among the files. */
function definitionsOf(
  root: string | undefined,
  { spec, definitions }: TrapPolicy,
): readonly (PolicyDocument | undefined)[] {
  const find = (group: string, field: string, name: string): PolicyDocument | undefined =>
    definitions.find(
      ({ object }) => stringAt(object, 'spec', 'group') === group && stringAt(object, 'spec', 'names', field) === name,
    );
  const isCustom = (group: string): boolean => group !== '*' && !BUILTIN_GROUPS.has(group);

  if (root === 'params') {
    const { group = '' } = parseApiVersion(spec.paramKind?.apiVersion ?? '') ?? {};
    return isCustom(group) ? [find(group, 'kind', spec.paramKind?.kind ?? '')] : [];
  }
  if (root !== 'object' && root !== 'oldObject') return [];

  return (spec.matchConstraints?.resourceRules ?? []).flatMap(({ apiGroups = [], resources = [] }) =>
    apiGroups.filter(isCustom).flatMap((group) => resources.map((resource) => find(group, 'plural', resource))),
  );
}

/** A step such as `limits[]` is a field, and then an item of that list or a value of that map. */
function schemaAt(root: JsonObject | undefined, steps: readonly string[]): JsonObject | undefined {
  let schema = root;
  for (const part of steps.flatMap((step) => step.split(/(?=\[\])/))) {
    const own = part === '[]' ? objectAt(schema ?? {}, 'items') : objectAt(schema ?? {}, 'properties', part);
    schema = own ?? objectAt(schema ?? {}, 'additionalProperties');
  }
  return schema;
}

function isIntegerAllowed(schema: JsonObject): boolean {
  return valueAt(schema, 'x-kubernetes-int-or-string') === true || stringAt(schema, 'type') === 'integer';
}
