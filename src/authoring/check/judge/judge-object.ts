/**
 * Decides which requests an object causes, and merges the answers to them into one result.
 *
 * A *dependent* is an object that a controller would create for it, such as the ReplicaSet and the Pod of a Deployment.
 * A *stored* object was read from a cluster, and not from a file. Its *writer* is the user who sends its request.
 */
import { type Admission, couldMatch, createsAnew, dependentsOf, resourceOfObject } from '#authoring/simulate';
import type { Undecided } from '#engine/policy';
import { type JsonObject, objectAt, stringAt, stringifyJson } from '#engine/values';
import { isBootstrapped, withGeneratedName } from '../drafts/violators.ts';
import {
  formatObjectName,
  type ObjectFinding,
  type ObjectResult,
  type ObjectToJudge,
  skipped,
  strongest,
  verdictOfFindings,
} from '../results.ts';
import { matchesRestart, restartOf } from '../stored/stored-requests.ts';
import { knownWriter } from '../stored/writers.ts';
import { appliedUpdate } from './applied-update.ts';
import { type JudgeContext, quiet } from './context.ts';
import { evaluateRequest, type RequestAnswer, type RequestOrigin } from './evaluate-request.ts';
import { notCheckedIfUncertain } from './not-checked.ts';

/**
 * Judges one object. It evaluates up to three kinds of request, and merges their findings:
 *
 * - The creation, update or deletion of the object itself.
 * - The creation of each dependent, unless the request is a deletion, or an update that makes controllers create
 *   nothing.
 * - For a stored workload, the update that `kubectl rollout restart` would send.
 */
export async function judgeObject(given: ObjectToJudge, context: JudgeContext): Promise<ObjectResult> {
  const { isDeleted, place, resource } = given;

  // If the manifest is applied to an existing object, work out the update that the API server would get.
  const previous = given.oldObject ? undefined : given.previous;
  const creation = previous && (await evaluateEarlierCreation(given, context));
  const { object, oldObject } = previous ? appliedUpdate(given.object, previous, creation?.mutated) : given;
  const change = isDeleted ? { oldObject: object } : { object, ...(oldObject ? { oldObject } : {}) };

  const isStored = resource !== undefined;
  const { user, isWriterUnknown } = chooseWriter(object, isStored, context);

  const request = { ...(user && { user }), ...change, ...(resource && { resource }) };
  const objectAnswer = await evaluateRequest(request, { isStored, isWriterUnknown }, context);
  // A placeholder such as `${REPLICAS}` may be why the object cannot be decoded, so that is not counted as a denial.
  if (objectAnswer.refusal !== undefined && /"\$\{\w/.test(stringifyJson(object)))
    return skipped(
      'unchecked',
      `it has variables to substitute, and ${objectAnswer.refusal}`,
      place,
      formatObjectName(object),
    );

  // Dependents are judged unless an update makes controllers create nothing. The result of `appliedUpdate` has defaults
  // only in part, which would look like a change. So in that case, compare both objects with their defaults.
  const isMerged = object !== given.object;
  const before = isMerged ? objectAnswer.oldObject : oldObject;
  const after = isMerged ? objectAnswer.stored : object;
  const createsDependents = !before || !after || createsAnew(before, after);
  const owner = createsDependents ? objectAnswer.stored : undefined;
  const answers: [RequestAnswer, ...RequestAnswer[]] = [
    objectAnswer,
    ...(await evaluateDependents(owner, isStored, context)),
  ];

  const restart = restartOf(given);
  if (restart && matchesRestart(context.rules, resource ?? '') && objectAnswer.refusal === undefined) {
    const update = { ...request, object: restart.object, oldObject: restart.oldObject ?? object };
    answers.push(await evaluateRestart(update, { isStored, isWriterUnknown }, objectAnswer, context));
  }

  return combineAnswers(given, { object, answers, creation }, context);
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

interface ObjectEvaluation {
  /** The object that was sent: the manifest, or the update that applying it causes. */
  readonly object: JsonObject;
  /** The first is for the object itself. Each owner comes before its dependents. */
  readonly answers: readonly [RequestAnswer, ...RequestAnswer[]];
  /** The answer of `evaluateEarlierCreation`, if the previous manifest's creation was simulated. */
  readonly creation: RequestAnswer | undefined;
}

/** Makes one result of the answers to all requests, and notes which assumptions about the namespace it rests on. */
function combineAnswers(
  given: ObjectToJudge,
  { object, answers, creation }: ObjectEvaluation,
  context: JudgeContext,
): ObjectResult {
  const findings = mergeFindings(answers, creation, context);
  const { place } = given;
  const [objectAnswer] = answers;

  const { name = '', namespace = '', uid = '' } = objectAt(given.object, 'metadata') ?? {};
  const reference = {
    apiVersion: stringAt(object, 'apiVersion'),
    kind: stringAt(object, 'kind'),
    metadata: { name, namespace, uid },
  };
  const subject = { object: reference, ...(place && { place }) };

  const isNamespaceAssumed = !namespace && answers.some((answer) => answer.dependsOnNamespace);
  const isUnlabelled =
    !context.missingFacts &&
    namespace !== '' &&
    !context.knowsLabels(String(namespace)) &&
    answers.some((answer) => answer.dependsOnLabels);

  const dependentPatches = answers.flatMap(({ dependent, patch }) =>
    dependent && patch?.length ? [{ dependent, patch }] : [],
  );
  const hints = answers.flatMap((answer) => answer.hints ?? []);
  const errors = answers.flatMap((answer) => answer.errors ?? []);
  const excepted = strongest(answers.flatMap((answer) => answer.excepted ?? []));

  return {
    name: formatObjectName(given.object),
    subject,
    result: verdictOfFindings(findings),
    findings,
    ...(excepted.length > 0 && { excepted }),
    violators: answers
      .flatMap(({ violators = [] }) => violators)
      .map((violator) => withGeneratedName(violator, object)),
    ...(isBootstrapped(object) && { isBootstrapped: true }),
    ...(isNamespaceAssumed && { assumedNamespace: 'default' }),
    ...(isUnlabelled && { assumedUnlabelled: String(namespace) }),
    ...(hints.length > 0 && { hints }),
    ...(errors.length > 0 && { errors }),
    patch: objectAnswer.patch ?? [],
    ...(dependentPatches.length > 0 && { dependentPatches }),
  };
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

/**
 * Merges the findings of an object and its dependents, and drops duplicates.
 *
 * With `--missing-facts`, a denial becomes `NotChecked` if a skipped mutation could have prevented it. A mutation of an
 * owner affects its dependents too, so `answers` must list each owner before its dependents. A mutation that was
 * skipped in the earlier `creation` affects all answers.
 */
function mergeFindings(
  answers: readonly RequestAnswer[],
  creation: RequestAnswer | undefined,
  { missingFacts, compiled }: JudgeContext,
): readonly ObjectFinding[] {
  if (!missingFacts) return strongest(answers.flatMap((answer) => answer.findings));

  const certain: ObjectFinding[] = [];
  const skippedMutations = [...(creation?.partial?.skippedMutations ?? [])];
  for (const { findings, partial } of answers) {
    skippedMutations.push(...(partial?.skippedMutations ?? []));
    for (const finding of strongest(findings))
      certain.push(notCheckedIfUncertain(finding, partial, skippedMutations, compiled));
  }

  // "Not checked" for a dependent adds nothing if the same check is already known to deny.
  const isDenied = ({ policy, check }: ObjectFinding): boolean =>
    certain.some((other) => other.action === 'Deny' && other.policy === policy && other.check === check);
  const needed = certain.filter(
    (finding) => finding.action !== 'NotChecked' || !finding.dependent || !isDenied(finding),
  );

  return strongest(needed).map((finding) =>
    missingFacts === 'fail' && finding.action === 'NotChecked' ? { ...finding, action: 'Undecided' } : finding,
  );
}

/**
 * Evaluates the restart of a stored workload, and keeps only the findings that `created`, the answer to its creation,
 * lacks. The Pods are not evaluated again, because they are the same.
 */
async function evaluateRestart(
  request: JsonObject,
  origin: RequestOrigin,
  created: RequestAnswer,
  context: JudgeContext,
): Promise<RequestAnswer> {
  // Hold the engine's answers back from `watch` until it is known whether the restart adds anything.
  const heldBack: (Admission | Undecided)[] = [];
  const answer = await evaluateRequest(request, origin, { ...context, watch: (verdict) => heldBack.push(verdict) });

  const isKnown = (finding: ObjectFinding): boolean =>
    created.findings.some(
      ({ policy, check, action }) => policy === finding.policy && check === finding.check && action === finding.action,
    );
  const findings = answer.findings
    .filter((finding) => !isKnown(finding))
    .map((finding) => ({ ...finding, message: `on a restart: ${finding.message}` }));

  if (findings.length > 0 || answer.patch?.length)
    for (const verdict of heldBack) context.watch?.(verdict, undefined, true);
  return { ...answer, findings };
}

/**
 * Evaluates the creation of each dependent of `owner`, recursively: for a Deployment, its ReplicaSet and then a Pod. A
 * dependent that no rule could match is not evaluated, but its own dependents are still visited.
 */
async function evaluateDependents(
  owner: JsonObject | null | undefined,
  isStored: boolean,
  context: JudgeContext,
): Promise<readonly RequestAnswer[]> {
  if (!owner) return [];

  const answers: RequestAnswer[] = [];
  for (const { object, user } of dependentsOf(owner)) {
    const { group, resource } = resourceOfObject(object, context.kinds).resource;
    const answer = couldMatch(resource === 'replicasets' ? context.replicaSetRules : context.rules, group, resource)
      ? await evaluateRequest({ object, user }, { creator: owner, isStored, isWriterUnknown: false }, context)
      : { findings: [], stored: object };
    answers.push(answer, ...(await evaluateDependents(answer.stored, isStored, context)));
  }
  return answers;
}
