/**
 * The attributes of a request in the admission chain. Policies match the *original* kind and resource, but the objects are in
 * the kind to which the API server converted them for the webhook.
 */
import {
  type AdmissionRequest,
  type GroupVersionKind,
  type GroupVersionResource,
  hasMetadata,
  type Operation,
  type UserInfo,
} from '#engine/kubernetes';
import { type JsonObject, stringAt } from '#engine/values';
import type { Phase } from '../outcome.ts';

export interface Attributes {
  readonly operation: Operation;
  /** The original kind, resource and subresource: those that the client sent. */
  readonly kind: GroupVersionKind;
  readonly resource: GroupVersionResource;
  readonly subresource: string;
  /** The request's namespace. For a Namespace object, that is its own name. */
  readonly namespace: string;
  readonly name: string;
  readonly userInfo: UserInfo;
  readonly dryRun: boolean;
  readonly options: JsonObject | null;
  /** The kind of `object` and `oldObject`, and its resource. */
  readonly objectKind: GroupVersionKind;
  readonly objectResource: GroupVersionResource;
  readonly objectSubresource: string;
  readonly object: JsonObject | null;
  readonly oldObject: JsonObject | null;
}

/** The attributes in a phase. Before the validating phase, the API server has set a generated name. */
export function attributesOf(request: AdmissionRequest, phase: Phase): Attributes {
  const object = request.object ?? null;
  const subresource = request.subResource ?? '';
  const name = request.name ?? '';
  return {
    operation: request.operation,
    kind: request.requestKind ?? request.kind,
    resource: request.requestResource ?? request.resource,
    subresource: request.requestResource ? (request.requestSubResource ?? '') : subresource,
    namespace: request.namespace ?? '',
    name:
      name === '' && phase === 'validate' && request.operation === 'CREATE'
        ? stringAt(object, 'metadata', 'name')
        : name,
    userInfo: request.userInfo,
    dryRun: request.dryRun ?? false,
    options: request.options ?? null,
    objectKind: request.kind,
    objectResource: request.resource,
    objectSubresource: subresource,
    object,
    oldObject: request.oldObject ?? null,
  };
}

/** The name of the namespace for `namespaceObject`; empty for cluster-scoped objects and for namespaces. */
export function namespaceOf({ kind, namespace }: Attributes): string {
  const isNamespace = kind.kind === 'Namespace' && kind.version === 'v1' && kind.group === '';
  return isNamespace ? '' : namespace;
}

/** The name of the object in a denial (API server: pkg/admission/errors.go extractResourceName). */
export function displayName(attributes: Attributes): string {
  if (attributes.name !== '') return attributes.name;
  if (attributes.object === null) return 'Unknown';
  if (!hasMetadata(attributes.objectKind)) return 'Unknown/errorGettingName';
  const { object } = attributes;
  return stringAt(object, 'metadata', 'name') || stringAt(object, 'metadata', 'generateName') || 'Unknown';
}
