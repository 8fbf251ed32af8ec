/**
 * An exception from a mutation is one more match condition of the policy: it sees the object as the policies before
 * have left it. `#compiler/native` and `#compiler/prefilter` say the same in CEL.
 */
import { type JsonObject, stringAt } from '#engine/values';
import type { CompiledException } from '../compiled/format.ts';
import type { Dispatch } from '../evaluation/dispatch.ts';
import { exempts } from '../matching/exceptions.ts';
import { MAX_GENERATE_NAME } from '../matching/generated-names.ts';
import { meetsConditions } from '../validating/exception-values.ts';
import type { Invocation } from './find-invocations.ts';
import type { VersionedObject } from './versioned-object.ts';

/** The first exception that spares the request this invocation. */
export function findException(
  dispatch: Dispatch,
  { loaded, as }: Pick<Invocation, 'loaded' | 'as'>,
  { object, oldObject }: VersionedObject,
): CompiledException | undefined {
  const { set, attributes } = dispatch;
  const { name: policy } = loaded.policy;
  const named = { ...attributes, object, oldObject, name: attributes.name || nameToCome(object, oldObject) };

  const meetsItsConditions = (exception: CompiledException): boolean => {
    const request = dispatch.request(attributes.resource, as.kind);
    return meetsConditions(dispatch, exception, { object, oldObject, request, params: null, namespaceObject: null });
  };
  return set.mutationExceptions.find(
    (exception) => exempts(exception, policy, named) && (!exception.matchConditions || meetsItsConditions(exception)),
  );
}

/**
 * k8s: a name is generated only after the mutating phase. `*` stands for its random end, so `runner-*` matches only
 * the patterns that match whatever that will be.
 */
function nameToCome(object: JsonObject | null, oldObject: JsonObject | null): string {
  const prefix = oldObject ? '' : stringAt(object, 'metadata', 'generateName');
  return prefix === '' ? '' : `${prefix.slice(0, MAX_GENERATE_NAME)}*`;
}
