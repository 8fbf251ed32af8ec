/** The names that expressions can use, and their values. */

import type { Evaluation, Opaque, Value } from '#engine/cel/runtime.ts';
import {
  apiVersionOf,
  type GroupVersionKind,
  type GroupVersionResource,
  sameKind,
  sameResource,
} from '#engine/kubernetes';
import { isObject, type Json, type JsonObject, objectAt, own, type Work } from '#engine/values';
import type { ImageFacts } from '../images/image-facts.ts';
import type { ObjectFacts } from '../lookups/object-facts.ts';
import type { Attributes } from '../matching/attributes.ts';
import type { Param } from '../matching/params.ts';
import type { Trace } from './trace.ts';
import { type KnownEvaluations, type Runnable, type Variable, Variables } from './variables.ts';

/** The names. Compiled code refers to them by their index here. */
export const SLOTS = [
  'object',
  'oldObject',
  'request',
  'params',
  'namespaceObject',
  'authorizer',
  'authorizer.requestResource',
  'variables',
  // No expression can spell these names: the functions `images.*` and `resource.*` get their values.
  '@images',
  '@objects',
] as const;

const VARIABLES_SLOT = SLOTS.indexOf('variables');

/** A slot without a name, which expressions cannot read: `RootValues.plain`. */
export const PLAIN_SLOT = SLOTS.length;

/** The values of the names. `undefined` means that the name is declared but has no value: using it is an error. */
export interface RootValues {
  readonly object: JsonObject | null;
  readonly oldObject: JsonObject | null;
  readonly request: JsonObject;
  readonly params: Param;
  readonly namespaceObject: JsonObject | null | undefined;
  readonly authorizer?: Opaque | undefined;
  readonly requestResource?: Opaque | undefined;
  readonly objects?: ObjectFacts | undefined;
  readonly images?: ImageFacts | undefined;
  /** The CEL names whose values are untyped maps, as in `object,oldObject`. Since Kubernetes 1.37 (typed-data.ts). */
  readonly plain?: string;
}

/** The values for some expressions of one evaluation. They share the variables, which are evaluated at most once. */
export interface Scope {
  readonly slots: readonly (Value | undefined)[];
  readonly work: Work;
  evaluate(expression: Runnable): Evaluation;
  /** The cost of the variables that were evaluated since the last call. */
  takeVariableCost(): number;
}

/** Caches each policy's last inputs and results. The key is the policy's map of variables. */
export type ScopeCache = Map<ReadonlyMap<string, Variable>, LastScope>;

interface LastScope {
  readonly slots: Scope['slots'];
  readonly known: KnownEvaluations;
}

export interface ScopeContext {
  readonly trace: Trace;
  readonly work: Work;
  readonly scopes: ScopeCache;
}

export function openScope(
  values: RootValues,
  definitions: ReadonlyMap<string, Variable>,
  { trace, work, scopes }: ScopeContext,
): Scope {
  const slots: (Value | undefined)[] = [
    values.object,
    values.oldObject,
    values.request,
    values.params,
    values.namespaceObject,
    values.authorizer,
    values.requestResource,
    undefined, // `variables`, which read the other slots
    values.images,
    values.objects,
    values.plain ?? '',
  ];
  const last = scopes.get(definitions);
  const known = last && haveSameValues(last.slots, slots) ? last.known : [];
  scopes.set(definitions, { slots, known });
  const variables = new Variables(definitions, known, slots, trace, work, values.images);
  slots[VARIABLES_SLOT] = variables;
  return {
    slots,
    work,
    evaluate: (expression) => variables.evaluate(expression),
    takeVariableCost: () => variables.takeCost(),
  };
}

function haveSameValues(one: Scope['slots'], other: Scope['slots']): boolean {
  return one.every((value, slot) => slot === VARIABLES_SLOT || value === other[slot]);
}

/** Returns a function that builds the value of `request`, cached by the resource and kind that a policy matched. */
export function requestValues(
  attributes: Attributes,
): (resource: GroupVersionResource, kind: GroupVersionKind) => JsonObject {
  const made: { resource: GroupVersionResource; kind: GroupVersionKind; value: JsonObject }[] = [];
  return (resource, kind) => {
    const known = made.find((one) => sameResource(one.resource, resource) && sameKind(one.kind, kind));
    if (known) return known.value;
    const value = requestValue(attributes, resource, kind);
    made.push({ resource, kind, value });
    return value;
  };
}

/**
 * The value of `request` (API server: plugin/cel CreateAdmissionRequest). As in the JSON of an AdmissionRequest, empty names
 * are missing keys. The objects are not in it.
 */
function requestValue(attributes: Attributes, resource: GroupVersionResource, kind: GroupVersionKind): JsonObject {
  const { subresource, name, namespace, operation, userInfo } = attributes;
  return {
    uid: '',
    kind: { group: kind.group, version: kind.version, kind: kind.kind },
    resource: { group: resource.group, version: resource.version, resource: resource.resource },
    ...(subresource ? { subResource: subresource } : {}),
    requestKind: { group: attributes.kind.group, version: attributes.kind.version, kind: attributes.kind.kind },
    requestResource: {
      group: attributes.resource.group,
      version: attributes.resource.version,
      resource: attributes.resource.resource,
    },
    ...(subresource ? { requestSubResource: subresource } : {}),
    ...(name ? { name } : {}),
    ...(namespace ? { namespace } : {}),
    operation,
    userInfo: Object.assign(
      userInfo.username ? { username: userInfo.username } : {},
      userInfo.uid ? { uid: userInfo.uid } : {},
      userInfo.groups && userInfo.groups.length > 0 ? { groups: userInfo.groups } : {},
      userInfo.extra && Object.keys(userInfo.extra).length > 0 ? { extra: userInfo.extra } : {},
    ),
    object: null,
    oldObject: null,
    dryRun: attributes.dryRun,
    options: attributes.options ?? defaultOptions(operation),
  };
}

function defaultOptions(operation: Attributes['operation']): JsonObject | null {
  if (operation === 'CONNECT') return null;
  const kind = `${operation.charAt(0)}${operation.slice(1).toLowerCase()}Options`;
  return { kind, apiVersion: apiVersionOf({ group: 'meta.k8s.io', version: 'v1' }) };
}

/** The two forms of `namespaceObject`: each is made when it is first used. */
export interface NamespaceViews {
  /** Returns the namespace as mutations and audit annotations see it. */
  stored(namespace: JsonObject | null): JsonObject | null;
  /** Returns the namespace as validations and their messages see it. */
  reduced(namespace: JsonObject | null): JsonObject | null;
}

export function namespaceViews(): NamespaceViews {
  return { stored: rememberLast(storedNamespace), reduced: rememberLast(reducedNamespace) };
}

/** Remembers the last result, since a request has one namespace. */
function rememberLast(
  make: (namespace: JsonObject) => JsonObject,
): (namespace: JsonObject | null) => JsonObject | null {
  let last: { readonly namespace: JsonObject; readonly made: JsonObject } | undefined;
  return (namespace) => {
    if (!namespace) return null;
    if (last?.namespace !== namespace) last = { namespace, made: make(namespace) };
    return last.made;
  };
}

/** The stored namespace as the API server's cache has it: a Go type without kind and apiVersion. */
function storedNamespace(namespace: JsonObject): JsonObject {
  const { kind: _kind, apiVersion: _apiVersion, ...rest } = namespace;
  return {
    ...rest,
    metadata: objectAt(rest, 'metadata') ?? {},
    spec: objectAt(rest, 'spec') ?? {},
    status: objectAt(rest, 'status') ?? {},
  };
}

const NAMESPACE_METADATA: readonly string[] = [
  'name',
  'generateName',
  'namespace',
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'labels',
  'annotations',
  'finalizers',
];

/** The part of a namespace that validations can read (API server: plugin/cel CreateNamespaceObject). */
function reducedNamespace(namespace: JsonObject): JsonObject {
  const stored = storedNamespace(namespace);
  const metadata = objectAt(stored, 'metadata') ?? {};
  const visible: [string, Json][] = [];
  for (const key of NAMESPACE_METADATA) {
    const value = own(metadata, key);
    if (value !== undefined && !isEmpty(value)) visible.push([key, value]);
  }
  return {
    metadata: Object.fromEntries(visible),
    spec: objectAt(stored, 'spec') ?? {},
    status: objectAt(stored, 'status') ?? {},
  };
}

function isEmpty(value: Json): boolean {
  if (value === null || value === '' || value === 0) return true;
  if (Array.isArray(value)) return value.length === 0;
  return isObject(value) && Object.keys(value).length === 0;
}
