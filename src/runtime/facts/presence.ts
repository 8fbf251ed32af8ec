/**
 * Lists in a snapshot that say which kinds of params and which namespaces a cluster has, of those that its policies
 * name. They tell "does not exist" from "was not read". They came with store format 7.
 *
 * Each list is stored among the snapshot's `params`, under one of the made-up kinds below, because readers
 * ignore an unknown kind but refuse an unknown section.
 */
import { type Fact, paramKindError } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';

/** The kinds of params that the cluster does not serve, as `<apiVersion>/<Kind>`. */
export const UNSERVED_KINDS = 'postern.dev/v1/UnservedKind';
/** The namespaces that the sender has seen to exist, of those that params and look-ups name. */
export const SEEN_NAMESPACES = 'postern.dev/v1/SeenNamespace';
/** The list of absent namespaces, which only the facts of `serve -f` have. As in `check`, all others then exist. */
export const ASSUMED_NAMESPACES = 'postern.dev/v1/AssumedNamespace';

/** Wraps names as objects, sorted, because each entry of `params` must be an object with metadata. */
export function toNameList(names: Iterable<string>): readonly JsonObject[] {
  return [...names].sort().map((name) => ({ metadata: { name } }));
}

/** The inverse of `toNameList`. A missing list stays `undefined`. */
export function fromNameList(list: readonly JsonObject[] | undefined): readonly string[] | undefined {
  return list?.map((entry) => stringAt(entry, 'metadata', 'name'));
}

/**
 * Returns the fact for a kind of params that the cluster does not serve. k8s: a kind that is not served is an error of
 * configuration, which the policy's `failurePolicy` decides.
 */
export function unservedKind({
  apiVersion,
  kind,
}: {
  readonly apiVersion: string;
  readonly kind: string;
}): Fact<never> {
  return { kind: 'error', message: paramKindError({ apiVersion, kind })?.message ?? '' };
}
