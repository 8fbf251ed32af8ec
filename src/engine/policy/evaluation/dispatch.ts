/** What the dispatchers of both phases share: the request, its facts, and its objects in the kind that a policy matched. */

import type { Value } from '#engine/cel/runtime.ts';
import {
  apiVersionOf,
  type GroupVersionKind,
  type GroupVersionResource,
  hasGoTypes,
  internalError,
  kindText,
  type Labels,
  type Status,
} from '#engine/kubernetes';
import { type JsonObject, type Work, withMember } from '#engine/values';
import type { PolicySet } from '../compiled/policy-set.ts';
import type { RuleIndex } from '../compiled/rule-index.ts';
import type { FactsReader } from '../facts/facts-reader.ts';
import { CannotDecide, type NeedsCollector } from '../facts/needs.ts';
import type { ImageFacts } from '../images/image-facts.ts';
import type { ObjectsOf } from '../lookups/object-facts.ts';
import { type Attributes, namespaceOf } from '../matching/attributes.ts';
import type { AppliedMutations, Patcher } from '../mutating/patcher.ts';
import type { Phase, Skipped } from '../outcome.ts';
import type { AccessValues } from './authorizer-values.ts';
import type { NamespaceViews, ScopeCache } from './environment.ts';
import type { Journal, Trace, TraceContext } from './trace.ts';

/** One pass over the policies of a phase. */
export interface Dispatch {
  readonly phase: Phase;
  readonly set: PolicySet;
  readonly attributes: Attributes;
  readonly facts: FactsReader;
  readonly collector: NeedsCollector;
  /** The bindings that could not be decided so far. */
  readonly skipped: Skipped[];
  /** Whether a guard follows this call (mutating/guard.ts). */
  readonly isGuarded: boolean;
  readonly journal: Journal;
  readonly access: AccessValues;
  /** Absent for policies that ask nothing about images. */
  readonly images: ImageFacts | undefined;
  readonly objects: ObjectsOf;
  readonly trace: (context: TraceContext) => Trace;
  readonly namespaceViews: NamespaceViews;
  /** The value of `request` for a matched resource and kind. */
  readonly request: (resource: GroupVersionResource, kind: GroupVersionKind) => JsonObject;
  /** The labels of an object, read once. */
  readonly labels: (object: JsonObject) => Labels;
  readonly scopes: ScopeCache;
  /** The patcher of a kind. Both passes have the same. */
  readonly patcher: (kind: GroupVersionKind) => Patcher;
  /** The lists and maps of the data that expressions could use so far, once a mutation asked for them (mutating/native-lists.ts). */
  readonly nativeData: Set<Value>;
  readonly applied: AppliedMutations;
  /** Throws `OutOfWork` when an object of the request or of the facts nests too deeply for any policy to read it. */
  readonly checkObjects: () => void;
  readonly work: Work;
}

/** The policies whose rules can match the request, in order. */
export function candidatePolicies<Policy>(
  { attributes, set, work }: Dispatch,
  index: RuleIndex<Policy>,
): readonly Policy[] {
  const found = index.candidates(attributes.operation, [attributes.resource, ...set.equivalents.names(attributes)]);
  work.spend(POLICY_STEPS * found.length);
  return found;
}

/** The steps of matching one policy. */
const POLICY_STEPS = 200;

/** The stored namespace, `null` for none, or the status that ends the request. */
export type NamespaceResult =
  | { readonly value: JsonObject | null; readonly status?: undefined }
  | { readonly status: Status };

/**
 * The stored namespace of the request. A missing namespace ends the request, so a fact about it always counts. The fact is
 * only needed when an expression reads the namespace (`isRead`).
 */
export function namespaceFor({ attributes, facts }: Dispatch, isRead: boolean): NamespaceResult {
  const name = namespaceOf(attributes);
  if (name === '') return { value: null };
  const read = isRead ? facts.namespace(name) : facts.knownNamespace(name);
  if (!read) return { value: null };
  if (!read.error) return { value: read.value };
  return { status: read.error.status ?? internalError(read.error.message) };
}

/** The request's objects in a kind that a policy matched. */
export function objectsAs(
  { set, attributes }: Dispatch,
  kind: GroupVersionKind,
): { readonly object: JsonObject | null; readonly oldObject: JsonObject | null } {
  const { objectKind } = attributes;
  const definition = hasGoTypes(kind.group) ? '' : ', or compile its CustomResourceDefinition with the policies';
  const remedy = `name \`${apiVersionOf(kind)}\` and no other version in the rules of the webhook${definition}`;
  const convert = (object: JsonObject | null): JsonObject | null =>
    // k8s: an object whose kind a mutation changed has its own one again
    object && withMember(convertObject(set, object, objectKind, kind, remedy), 'kind', kind.kind);
  return { object: convert(attributes.object), oldObject: convert(attributes.oldObject) };
}

/** An object of one kind as another. Throws `CannotDecide` with the `remedy` when only the API server can convert it. */
export function convertObject(
  set: PolicySet,
  object: JsonObject,
  from: GroupVersionKind,
  to: GroupVersionKind,
  remedy: string,
): JsonObject {
  const converted = set.equivalents.convert(object, from, to);
  if (converted) return converted;
  throw new CannotDecide(
    `a policy needs ${kindText(from)} as ${kindText(to)}, which only the API server can convert: ${remedy}`,
  );
}
