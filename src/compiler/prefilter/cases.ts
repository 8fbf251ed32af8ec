/**
 * Lists the cases of a rule. A *case* is one operation on one resource, such as creating a Deployment. A policy is
 * translated for each case separately, because the case tells which fields and types its objects have.
 *
 * Cases are grouped into *families*. The cases of a family share a *size test*, which keeps their filter within CEL's
 * cost limit. All kinds with a Pod template are one family. Their filters read the template as `pod` and `old`, and so
 * are mostly the same text.
 *
 * selection.ts asks for the cases of each binding. A case knows the *shapes* (shapes.ts) of its objects, and the
 * translation leaves out each guard that a shape makes needless. So a shape must hold for every request of the case, or
 * the filter can fail.
 */
import {
  apiVersionOf,
  BUILTIN_RESOURCES,
  EXACT_VERSIONS,
  findTemplateKind,
  hasGoTypes,
  linkNative,
  NEWEST_VERSION,
  nativeStruct,
  parseApiVersion,
  splitResource,
} from '#engine/kubernetes';
import { builtinNative, subresourceKind } from '#engine/kubernetes/types/author.ts';
import { memo, once } from '#engine/values';
import type { Rule } from '#engine/webhook';
import {
  ANY_SHAPE,
  BOOL_SHAPE,
  listShape,
  mapShape,
  NOTHING,
  optionalField,
  orNull,
  PLAIN_SHAPE,
  type Roots,
  requiredField,
  type Shape,
  type ShapeField,
  STRING_SHAPE,
  shapeOfType,
  shapeOfValue,
  unionOfShapes,
  withFields,
} from './shapes.ts';
import { hasOneVersion } from './versions.ts';

export interface Case {
  /**
   * `CREATE apps/deployments/`, with the subresource last. For a rule with wildcards, only the operation. `CASE_KEY` in
   * conditions.ts computes the same text in CEL.
   */
  readonly key: string;
  readonly operation: string;
  /** All three are absent for a rule with wildcards. */
  readonly group?: string;
  readonly resource?: string;
  readonly subresource?: string;
  /**
   * Set if a request can belong to a workload without showing that in `ownerReferences`, as `exec` and claims do. The
   * look-up of exceptions must then go by the object's name (`needsNames` in exceptions/lookup.ts).
   */
  readonly mayLackOwner: boolean;
  /**
   * `Pod` for all kinds with a Pod template, and otherwise the kind without a leading `Cluster`. It is empty for a
   * resource without exact shapes (see `caseOf`), and `*` for a rule with wildcards.
   * shards.ts also groups cases into webhooks by it, and names those after it.
   */
  readonly family: string;
  /** The shapes of `object`, `oldObject` and `request`. */
  readonly roots: Roots;
  /** The API version of a built-in kind that has only one. Other kinds have shapes that fit any object. */
  readonly version?: string;
  /**
   * The fields that lead to the Pod template. The shapes assume that it is there, with `containers`. `withTemplates` in
   * family.ts makes that safe: it sends a request that lacks them to the function.
   */
  readonly template?: readonly string[] | undefined;
  /** Set if no cluster serves the resource in this group. A rule for several groups and resources names such pairs. */
  readonly isUnserved?: boolean;
}

/** Pairs each object with the CEL variable for its Pod template. */
export const TEMPLATE_VARIABLES = [
  ['object', 'pod'],
  ['oldObject', 'old'],
] as const;

/** Whether a rule's groups or resources are not known one by one. Such a rule has one case for each operation. */
export function isWildcardRule({ apiGroups, resources }: Rule): boolean {
  // Events are served in two groups.
  return [...apiGroups, ...resources].some((name) => name.includes('*') || name === 'events');
}

/** Most policies match the same few resources. A cached case keeps the shapes of the fields that they have read. */
const cases = memo<Case>(1_000);

/** Returns a rule's operations, with `*` written out. */
export function operationsOf({ operations }: Rule): readonly string[] {
  return operations.includes('*') ? ['CREATE', 'UPDATE', 'DELETE', 'CONNECT'] : operations;
}

/**
 * Lists the cases of a rule: one for each operation, group and resource, or with wildcards one for each operation. API
 * versions do not make separate cases.
 */
export function casesOf(rule: Rule): readonly Case[] {
  const operations = operationsOf(rule);
  if (isWildcardRule(rule))
    return operations.map((operation) => untypedCase({ key: operation, operation, mayLackOwner: true }, ANY_SHAPE));

  return operations.flatMap((operation) =>
    rule.apiGroups.flatMap((group) =>
      rule.resources.map((entry) => cases(`${operation} ${group} ${entry}`, () => caseOf(operation, group, entry))),
    ),
  );
}

/** The subresources whose object is the Pod itself. */
const POD_SUBRESOURCES = ['', 'ephemeralcontainers', 'resize', 'status'];
/** A Pod can own these claims, and a StatefulSet names its PersistentVolumeClaims. */
const CLAIMS = ['persistentvolumeclaims', 'resourceclaims'];

const schemas = once(() => EXACT_VERSIONS.map((version) => linkNative(builtinNative(version))));
/** A field that is always present and has this value. */
const fixed = (value: string): ShapeField => requiredField(shapeOfValue(value));
/** A request for the resource itself has no `subResource`. */
const subresourceField = (name = ''): ShapeField => (name ? fixed(name) : optionalField(NOTHING));

/**
 * Builds the case for one entry of a rule's `resources`, such as `pods/exec`. It has exact shapes only if the resource
 * is built in, has one API version, and has a Go type in each Kubernetes version of `EXACT_VERSIONS`.
 */
function caseOf(operation: string, group: string, entry: string): Case {
  const { resource, subresource } = splitResource(entry);
  const key = `${operation} ${group}/${resource}/${subresource}`;
  const mayLackOwner = resource === 'pods' ? !POD_SUBRESOURCES.includes(subresource) : CLAIMS.includes(resource);
  const identity = { key, operation, group, resource, subresource, mayLackOwner };
  // `PLAIN_SHAPE` is `ANY_SHAPE` for JSON that the API server never holds as a Go type.
  if (!hasGoTypes(group)) return untypedCase(identity, subresource === 'scale' ? ANY_SHAPE : PLAIN_SHAPE);

  const rowsOfResource = BUILTIN_RESOURCES.filter((row) => row.resource === resource);
  const row = rowsOfResource.find((candidate) => candidate.group === group);
  const kind =
    row &&
    (subresource
      ? subresourceKind(NEWEST_VERSION, row, subresource)
      : { apiVersion: apiVersionOf(row), kind: row.kind });
  const structs = schemas().flatMap((schema) => (kind && nativeStruct(schema, kind)) ?? []);
  if (!row || !hasOneVersion(group, resource) || !kind || structs.length < EXACT_VERSIONS.length)
    return { ...untypedCase(identity, ANY_SHAPE), isUnserved: !row && rowsOfResource.length > 0 };

  const template = findTemplateKind(kind.kind)?.templatePath;
  const typed = withFields(unionOfShapes(structs.map(shapeOfType)), {
    kind: fixed(kind.kind),
    apiVersion: fixed(kind.apiVersion),
  });
  const object = template ? withTemplate(typed, template, template.length === 0 ? 'Pod' : 'PodTemplateSpec') : typed;
  const request = {
    subResource: subresourceField(subresource),
    kind: requiredField(withFields(KIND, { kind: fixed(kind.kind) })),
    resource: resourceField(group, resource),
    ...(row.namespaced ? { namespace: requiredField(NAME) } : {}),
  };

  const version = parseApiVersion(kind.apiVersion)?.version ?? '';
  return {
    ...identity,
    family: template ? 'Pod' : kind.kind.replace(/^Cluster/, ''),
    roots: operationRoots(operation, object, request, !template),
    version,
    template,
  };
}

/**
 * The shapes of Pod templates, by Go type. All workloads get the identical object, which is how translate/reuse.ts sees
 * that a translation for one of them holds for another.
 */
const templates = memo<Shape>(2);

/** Marks the path to the Pod template as always present, and `spec.containers` inside of it too. */
function withTemplate(shape: Shape, [name, ...rest]: readonly string[], type: string): Shape {
  if (name === undefined) return templates(type, () => assumingPresent(shape, ['spec', 'containers']));
  return withFields(shape, { [name]: requiredField(withTemplate(shape.field(name).shape, rest, type)) });
}

/** Marks a path as always present, and its end as a list that is never null. */
function assumingPresent(shape: Shape, [name, ...rest]: readonly string[]): Shape {
  if (name === undefined) return listShape(() => shape.item());
  return withFields(shape, { [name]: requiredField(assumingPresent(shape.field(name).shape, rest)) });
}

/**
 * The metadata of an object without a schema. The API server enforces these types for custom resources too, but a
 * server-side apply leaves each null where it is.
 */
const METADATA = withFields(ANY_SHAPE, {
  ...Object.fromEntries(
    ['name', 'generateName', 'namespace'].map((name) => [name, optionalField(orNull(STRING_SHAPE))]),
  ),
  ...Object.fromEntries(
    ['labels', 'annotations'].map((name) => [name, optionalField(orNull(mapShape(orNull(STRING_SHAPE))))]),
  ),
});

/** Builds a case without a schema: only the types of `apiVersion`, `kind` and some of `metadata` are known. */
function untypedCase(identity: Omit<Case, 'family' | 'roots'>, base: Shape): Case {
  const object = withFields(base, {
    apiVersion: optionalField(STRING_SHAPE),
    kind: optionalField(STRING_SHAPE),
    metadata: optionalField(orNull(METADATA)),
  });
  const { operation, group, resource, subresource } = identity;
  const request =
    group === undefined || resource === undefined
      ? {}
      : { resource: resourceField(group, resource), subResource: subresourceField(subresource) };
  return { ...identity, family: resource ? '' : '*', roots: operationRoots(operation, object, request, true) };
}

function resourceField(group: string, resource: string): ShapeField {
  return requiredField(withFields(RESOURCE, { resource: fixed(resource), group: fixed(group) }));
}

/** The shape of a string with at most 253 characters, which a size test need not measure. */
const NAME: Shape = { ...STRING_SHAPE, isSmall: true };
/** The shape of a struct whose fields are all short strings and always present. */
const names = (...fields: string[]): Shape =>
  withFields({ ...NOTHING, isSmall: true }, Object.fromEntries(fields.map((field) => [field, requiredField(NAME)])));
const KIND = names('group', 'version', 'kind');
const RESOURCE = names('group', 'version', 'resource');
const STRINGS = listShape(() => STRING_SHAPE);
const NO_VALUE = shapeOfValue(null);

/** The shape of `request` that holds in every case. `operationRoots` narrows it. */
export const REQUEST_SHAPE: Shape = withFields(NOTHING, {
  uid: fixed(''),
  object: requiredField(NO_VALUE),
  oldObject: requiredField(NO_VALUE),
  operation: requiredField(NAME),
  kind: requiredField(KIND),
  requestKind: requiredField(KIND),
  resource: requiredField(RESOURCE),
  requestResource: requiredField(RESOURCE),
  subResource: optionalField(NAME),
  requestSubResource: optionalField(NAME),
  namespace: optionalField(NAME),
  name: optionalField(STRING_SHAPE),
  dryRun: requiredField(BOOL_SHAPE),
  options: requiredField(ANY_SHAPE),
  userInfo: requiredField(
    withFields(NOTHING, {
      username: optionalField(STRING_SHAPE),
      uid: optionalField(STRING_SHAPE),
      groups: optionalField(STRINGS),
      extra: optionalField(mapShape(orNull(STRINGS))),
    }),
  ),
});

/**
 * Returns the shapes of `object`, `oldObject` and `request` for an operation. `request` has the fields that the case
 * knows better than `REQUEST_SHAPE`. `mayLackOld` says that `oldObject` can be null in a DELETE.
 */
function operationRoots(
  operation: string,
  object: Shape,
  request: Readonly<Record<string, ShapeField>>,
  mayLackOld: boolean,
): Case['roots'] {
  const deleted = mayLackOld ? orNull(object) : object;
  const oldObjects: Readonly<Record<string, Shape>> = { UPDATE: object, DELETE: deleted };

  return new Map([
    ['object', operation === 'DELETE' ? NO_VALUE : object],
    ['oldObject', oldObjects[operation] ?? NO_VALUE],
    ['request', withFields(REQUEST_SHAPE, { operation: fixed(operation), ...request })],
  ]);
}
