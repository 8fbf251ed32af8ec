/**
 * Builds the test of whether an ApplyConfiguration changes an object: `Object{spec: Object.spec{hostname: "a"}}` does
 * so where `spec.hostname` is not `"a"`.
 *
 * A configuration that touches an atomic or undeclared field fails even if it changes nothing, and that failure can
 * deny. So the walk follows the merge schemas, and a part that they do not show to be safe counts as a change.
 */
import { listMembers } from '#compiler/compile/patches/written-patch.ts';
import type { Expr as Cel } from '#engine/cel';
import { apiVersionOf, BUILTIN_RESOURCES } from '#engine/kubernetes';
import { link, type MergeNode } from '#engine/merge';
import { builtinSchema } from '#engine/merge/builtin-schema.ts';
import { type JsonObject, objectAt, objectsAt, once, valueAt } from '#engine/values';
import { FALSE, local, node, TRUE } from '../ir/expr.ts';
import { or } from '../ir/logic.ts';
import { BOOL, DYN, type IrExpr } from '../ir/types.ts';
import { copied, differsFrom, ifThen, isAbsentText, plainPath, ternaryPartsOf } from './differences.ts';
import { sourceTextOf } from './operations.ts';
import { keyStep, type PathSurroundings } from './paths.ts';

const mergeSchema = once(() => link(builtinSchema()));

/** A field of the object. */
interface Place {
  /** CEL that reads it, such as `dyn(object).?spec`. */
  readonly field: string;
  /** The same for the field that has it; `undefined` for the object, and for an item of a list. */
  readonly parent?: string;
  /** The name that a struct must have there, such as `Object.spec`. */
  readonly typeName: string;
  /** Its schema in each kind that the policy matches; `undefined` in one that does not declare it. */
  readonly schemas: readonly (MergeNode | undefined)[];
}

/** `spec` is that of the policy. */
export function configurationChanges(configuration: Cel, spec: JsonObject, context: PathSurroundings): IrExpr {
  return changesAt({ field: 'dyn(object)', typeName: 'Object', schemas: matchedSchemas(spec) }, configuration, context);
}

function matchedSchemas(spec: JsonObject): Place['schemas'] {
  const listed = (rule: JsonObject, name: string): readonly string[] => [valueAt(rule, name)].flat().map(String);

  return objectsAt(objectAt(spec, 'matchConstraints'), 'resourceRules').flatMap((rule) =>
    listed(rule, 'apiGroups').flatMap((group) => listed(rule, 'resources').flatMap((entry) => schemasOf(group, entry))),
  );
}

/**
 * The schemas of an entry of `resources`, in each version. Of a custom resource or a wildcard, only `metadata` is
 * known.
 */
function schemasOf(group: string, entry: string): Place['schemas'] {
  const resource = entry.replace(/\/(?:status|ephemeralcontainers)$/, '');
  if (resource.includes('/')) return [undefined];

  const { kinds } = mergeSchema();
  const builtin = BUILTIN_RESOURCES.filter((row) => row.group === group && row.resource === resource);
  if (builtin.length > 0) return builtin.map((row) => kinds.get(apiVersionOf(row))?.get(row.kind));

  const pod = kinds.get('v1')?.get('Pod');
  const fields = new Map([...(pod?.map?.fields ?? [])].filter(([name]) => name === 'metadata'));
  return [pod?.map && { ...pod, map: { ...pod.map, fields } }];
}

function changesAt(place: Place, given: Cel, context: PathSurroundings): IrExpr {
  const { field, schemas } = place;
  if (schemas.every((schema) => schema?.scalar && !schema.list && !schema.map))
    return differsFrom(field, given, context);

  const value = context.parsed.macros.get(given.id) ?? given;
  const branches = ternaryPartsOf(value);
  if (branches) {
    const [test, yes, no] = branches;
    return ifThen(copied(test, context), changesAt(place, yes, context), changesAt(place, no, context));
  }

  if (value.kind === 'struct' && value.type !== place.typeName) return TRUE;
  if (value.kind === 'struct' && value.type === 'Object' && value.fields.length === 0) return FALSE;
  if (schemas.every((schema) => schema?.map?.atomic === false)) return someFieldChanges(place, value, context);
  return schemas.every((schema) => String(schema?.list?.keys) === 'name')
    ? someItemChanges(place, value, context)
    : TRUE;
}

function someFieldChanges({ field, typeName, schemas }: Place, value: Cel, context: PathSurroundings): IrExpr {
  const members = listMembers(value);
  // An empty one adds itself where it is missing.
  if (members.length === 0) return TRUE;

  const changes = members.map(({ name, optional, value: inner }) => {
    if (name === undefined || optional) return TRUE;
    const innerSchemas = schemas.map((schema) => schema?.map?.fields.get(name) ?? schema?.map?.other);
    const place = {
      field: field + keyStep(name),
      parent: field,
      typeName: `${typeName}.${name}`,
      schemas: innerSchemas,
    };
    return changesAt(place, inner, context);
  });
  return or(...changes);
}

/** A valid object has each name once in these. With a name twice, as `env` allows, a loop over the list fails. */
const HAS_UNIQUE_NAMES = /\.(?:containers|initContainers|volumes)$/;

/**
 * For an empty list, which only adds its parent, and for a loop over the list itself:
 * `object.spec.containers.map(c, Object.spec.containers{name: c.name, …})`.
 */
function someItemChanges({ field, parent, typeName, schemas }: Place, value: Cel, context: PathSurroundings): IrExpr {
  if (value.kind === 'list' && value.elements.length === 0 && parent) return isAbsentText(parent);
  if (value.kind !== 'call' || value.name !== 'map' || !value.target) return TRUE;

  const [variable, item, rest] = value.args;
  const isOverOwnList = plainPath(sourceTextOf(context.parsed, value.target)) === plainPath(field);
  const hasName = item?.kind === 'struct' && item.fields.some(({ name }) => name === 'name');
  if (!variable || !hasName || rest || !isOverOwnList || !HAS_UNIQUE_NAMES.test(plainPath(field))) return TRUE;

  const name = sourceTextOf(context.parsed, variable);
  const itemSchemas = schemas.map((schema) => schema?.list?.item);
  const ofItem = changesAt({ field: `dyn(${name})`, typeName, schemas: itemSchemas }, item, context);
  return { ...node('loop', 'exists', [copied(value.target, context), local(name, DYN), ofItem], BOOL), arity: 1 };
}
