/**
 * Store format 7: which of the things that policies name a cluster has. Like the sender's note, these lists stand among
 * the `params` of a snapshot, where older functions ignore them.
 */
import { type Fact, paramKindError } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';

/** The kinds of params that the cluster does not serve, as `<apiVersion>/<Kind>`. */
export const UNSERVED_KINDS = 'postern.dev/v1/UnservedKind';
/** Those of the namespaces that params and look-ups name which the sender has seen. */
export const SEEN_NAMESPACES = 'postern.dev/v1/SeenNamespace';
/** Only in the facts of `serve -f`, with no entries: as in `check`, any other namespace exists and has no labels. */
export const ASSUMED_NAMESPACES = 'postern.dev/v1/AssumedNamespace';

export function toNameList(names: Iterable<string>): readonly JsonObject[] {
  return [...names].sort().map((name) => ({ metadata: { name } }));
}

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
