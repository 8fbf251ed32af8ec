/**
 * The request's object in one of the kinds that policies matched, while mutations change it (API server: pkg/admission
 * VersionedAttributes). Policies that match the same kind change the same object.
 */
import {
  apiVersionOf,
  BUILTIN_RESOURCES,
  type GroupVersionKind,
  type GroupVersionResource,
  internalError,
  type Status,
} from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import { convertObject, type Dispatch, objectsAs } from '../evaluation/dispatch.ts';
import type { Patcher } from './patcher.ts';

/** The names by which expressions read them. */
const OBJECTS = ['object', 'oldObject'] as const;

export class VersionedObject {
  /** The kind that policies matched. */
  readonly kind: GroupVersionKind;
  readonly patcher: Patcher;
  readonly oldObject: JsonObject | null;
  /** Whether each object was read as a plain map. */
  readonly #plain = new Map<string, boolean>();
  #readsTypes = false;
  readonly #dispatch: Dispatch;
  #object: JsonObject | null;
  #objectKind: GroupVersionKind;
  #isMutated = false;

  constructor(dispatch: Dispatch, kind: GroupVersionKind) {
    const { object, oldObject } = objectsAs(dispatch, kind);
    this.kind = kind;
    this.patcher = dispatch.patcher(kind);
    this.oldObject = oldObject;
    this.#dispatch = dispatch;
    this.#object = object;
    this.#objectKind = kind;
  }

  get object(): JsonObject | null {
    return this.#object;
  }

  /** Whether a mutation has succeeded, even one that changed nothing. */
  get isMutated(): boolean {
    return this.#isMutated;
  }

  /**
   * The names of the objects that an evaluation reads as plain maps. k8s: since 1.37 expressions read Go types from the first match
   * condition on, of any policy. What was read before stays as it is until it changes.
   */
  readPlain(isCondition: boolean): string {
    this.#readsTypes ||= isCondition;
    for (const name of OBJECTS) if (!this.#plain.has(name)) this.#plain.set(name, !this.#readsTypes);
    return OBJECTS.filter((name) => this.#plain.get(name)).join(',');
  }

  /** Sets the result of a mutation. Returns the error when the API server cannot take it. */
  update(object: JsonObject): string | undefined {
    const { set, attributes } = this.#dispatch;
    // k8s: what converts custom resources does not know the kind of their scale
    if (attributes.subresource === 'scale' && !isBuiltin(attributes.resource))
      return `request to convert CR to an invalid group/version: ${apiVersionOf(attributes.kind)}`;

    // k8s: an object with a Go type is converted to the version that the client sent, whatever the policy matched
    const kind = this.patcher.typed ? attributes.kind : this.#objectKind;
    const converted = set.equivalents.convert(object, this.#objectKind, kind);
    if (!converted) return conversionError(this.#objectKind, kind);

    this.#plain.delete('object');
    this.#isMutated = true;
    this.#object = converted;
    this.#objectKind = kind;
    return undefined;
  }

  /** The mutated object in the kind that the request's object has. */
  inRequestKind(object: JsonObject): { readonly object: JsonObject } | { readonly status: Status } {
    const { set, attributes } = this.#dispatch;
    const restored = this.patcher.restoreVersion(object);
    if ('error' in restored) return { status: internalError(`failed to convert object: ${restored.error}`) };
    const { objectKind } = attributes;
    return { object: convertObject(set, restored.object, this.#objectKind, objectKind, remedyFor(objectKind)) };
  }
}

/** k8s: built-in kinds convert only to and from their internal version, which this step does not go through. */
function conversionError(from: GroupVersionKind, to: GroupVersionKind): string {
  const goType = ({ version, kind }: GroupVersionKind): string => `${version}.${kind}`;
  return from.group === to.group
    ? `converting (${goType(from)}) to (${goType(to)}): unknown conversion`
    : `${goType(from)} is not suitable for converting to "${apiVersionOf(to)}" in scheme "pkg/api/legacyscheme/scheme.go:30"`;
}

function isBuiltin({ group, resource }: GroupVersionResource): boolean {
  return BUILTIN_RESOURCES.some((row) => row.group === group && row.resource === resource);
}

/** A mutated object goes back to this kind. It need not when the policy matches the kind itself. */
function remedyFor(kind: GroupVersionKind): string {
  return `name \`${apiVersionOf(kind)}\` in the rules of the policy too`;
}
