/**
 * Builds and evaluates the request that somebody sends for an object. A *stored* object was read from a cluster, and
 * not from a file. Its *writer* is the user who sends its request.
 */
import { type JsonObject, stringAt } from '#engine/values';
import type { ObjectToJudge } from '../results.ts';
import { knownWriter } from '../stored/writers.ts';
import { appliedUpdate } from './applied-update.ts';
import { type JudgeContext, quiet } from './context.ts';
import type { RequestOrigin } from './decision-findings.ts';
import { evaluateRequest, type RequestAnswer } from './evaluate-request.ts';
import { withoutRolloutNulls } from './rollout-nulls.ts';

/** The request for an object itself, and the answer to it. */
export interface OwnRequest {
  /** The object that was sent: the manifest, or the update that applying it causes. */
  readonly object: JsonObject;
  readonly request: JsonObject;
  readonly origin: RequestOrigin;
  readonly answer: RequestAnswer;
  /** The answer of `evaluateEarlierCreation`, if the previous manifest's creation was simulated. */
  readonly creation: RequestAnswer | undefined;
  /** For an update, the old and the new object in forms that can be compared. */
  readonly update: readonly [before: JsonObject, after: JsonObject] | undefined;
}

/** Evaluates the creation, update or deletion of the object, without what controllers would do next. */
export async function evaluateOwnRequest(given: ObjectToJudge, context: JudgeContext): Promise<OwnRequest> {
  const { isDeleted, resource } = given;

  // If the manifest is applied to an existing object, work out the update that the API server would get.
  const previous = given.oldObject ? undefined : given.previous;
  const creation = previous && (await evaluateEarlierCreation(given, context));
  const { object, oldObject } = previous ? appliedUpdate(given.object, previous, creation?.mutated) : given;
  const [sent, replaced] = [withoutRolloutNulls(object), oldObject && withoutRolloutNulls(oldObject)];
  const change = isDeleted ? { oldObject: sent } : { object: sent, ...(replaced && { oldObject: replaced }) };

  const isStored = resource !== undefined;
  const { user, isWriterUnknown } = chooseWriter(object, isStored, context);
  const origin = { isStored, isWriterUnknown };

  const request = { ...(user && { user }), ...change, ...(resource && { resource }) };
  const answer = await evaluateRequest(request, origin, context);

  // The result of `appliedUpdate` has defaults only in part, which would look like a change. So in that case, compare
  // both objects with their defaults.
  const isMerged = object !== given.object;
  const before = isMerged ? answer.oldObject : oldObject;
  const after = isMerged ? answer.stored : object;
  return { object, request, origin, answer, creation, update: before && after ? [before, after] : undefined };
}

/** Chooses the user who sends the request: that of `--as`, or else for a stored object the one that it shows. */
function chooseWriter(object: JsonObject, isStored: boolean, { user, isDraft, missingFacts }: JudgeContext) {
  const inferred = isStored && user === undefined ? knownWriter(object) : undefined;
  if (inferred) return { user: inferred, isWriterUnknown: false };

  // An exception holds for every writer, so a draft must not rely on the user of `--as` either.
  if (isDraft) return { user, isWriterUnknown: true };

  // Without `--missing-facts`, a file is judged as if the placeholder user were the real one.
  return { user, isWriterUnknown: user === undefined && (isStored || missingFacts !== undefined) };
}

/**
 * Simulates the creation of the previous manifest, to learn how mutations changed it. Returns `undefined` if there is
 * no such manifest or no mutating policy, or if the stored object is known, which has its mutations already.
 */
async function evaluateEarlierCreation(
  { object, previous }: ObjectToJudge,
  context: JudgeContext,
): Promise<RequestAnswer | undefined> {
  const { compiled, user } = context;
  if (!previous?.manifest || previous.stored || compiled.mutating.length === 0) return undefined;

  const request = {
    ...(user && { user }),
    object: previous.manifest,
    namespace: stringAt(object, 'metadata', 'namespace'),
  };
  return evaluateRequest(request, { isStored: false, isWriterUnknown: false }, { ...quiet(context), isDraft: false });
}
