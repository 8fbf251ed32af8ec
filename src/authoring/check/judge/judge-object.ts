/**
 * Decides which requests an object causes, and merges the answers to them into one result.
 *
 * A *dependent* is an object that a controller would create for it, such as the ReplicaSet and the Pod of a Deployment.
 * A *stored* object was read from a cluster, and not from a file.
 */
import { couldMatch, createsAnew, dependentsOf, resourceOfObject } from '#authoring/simulate';
import { type JsonObject, objectAt, stringAt, stringifyJson } from '#engine/values';
import { isBootstrapped, withGeneratedName } from '../drafts/violators.ts';
import {
  formatObjectName,
  type Judged,
  type ObjectFinding,
  type ObjectResult,
  type ObjectToJudge,
  skipped,
  strongest,
  verdictOfFindings,
} from '../results.ts';
import { matchesRestart, restartOf } from '../stored/stored-requests.ts';
import { type JudgeContext, type JudgedRequest, quiet } from './context.ts';
import type { RequestOrigin } from './decision-findings.ts';
import { escapedRuleNotes } from './escaped-rules.ts';
import { evaluateAsGiven, evaluateRequest, type RequestAnswer } from './evaluate-request.ts';
import { mergeFindings } from './merge-findings.ts';
import { NO_OPERATOR_PODS, type OperatorPods, predictOperatorPods } from './operator-pods.ts';
import { evaluateOwnRequest, type OwnRequest } from './own-request.ts';
import { predictSecretCopies } from './secret-copies.ts';
import { explainingReference, findReferenced, withReferencedTemplate, workloadRefOf } from './workload-refs.ts';

/**
 * Judges one object. It evaluates up to four kinds of request, and merges their findings:
 *
 * - The creation, update or deletion of the object itself.
 * - The creation of each dependent, unless the request is a deletion, or an update that makes controllers create
 *   nothing.
 * - For a stored workload, the update that `kubectl rollout restart` would send.
 * - For a custom workload in a file, the creation of the Pods that its operator would probably make.
 */
export async function judgeObject(given: ObjectToJudge, context: JudgeContext): Promise<ObjectResult> {
  if (given.request) return judgeGivenRequest(given, given.request, context);

  const { place, resource } = given;
  const own = await evaluateOwnRequest(given, context);
  const { object, request, origin, answer: objectAnswer, creation } = own;

  // A placeholder such as `${REPLICAS}` may be why the object cannot be decoded, so that is not counted as a denial.
  if (objectAnswer.refusal !== undefined && /"\$\{\w/.test(stringifyJson(object)))
    return skipped(
      'unchecked',
      `it has variables to substitute, and ${objectAnswer.refusal}`,
      place,
      formatObjectName(object),
    );

  const referenced = await evaluateReferenced(given, context);
  const answers: [RequestAnswer, ...RequestAnswer[]] = [
    objectAnswer,
    ...(await evaluateDependents(ownerOfDependents(own, referenced), origin.isStored, context)),
  ];

  const restart = restartOf(given);
  if (restart && matchesRestart(context.rules, resource ?? '') && objectAnswer.refusal === undefined) {
    const update = { ...request, object: restart.object, oldObject: restart.oldObject ?? object };
    answers.push(await evaluateRestart(update, origin, objectAnswer, context));
  }

  const operatorPods = await predict(given, own, referenced, context);
  const result = combineAnswers(given, { object, answers, creation, operatorPods }, context);
  return explainingReference(result, object, context.customWorkloads?.references ?? []);
}

/** Judges one request as it is described, without what controllers would do next. */
async function judgeGivenRequest(given: ObjectToJudge, request: JsonObject, context: JudgeContext): Promise<Judged> {
  const answer = await evaluateAsGiven(request, { isStored: false, isWriterUnknown: false }, context);
  const evaluation = { object: given.object, creation: undefined, operatorPods: NO_OPERATOR_PODS };
  return combineAnswers(given, { ...evaluation, answers: [answer] }, context);
}

/** Predicts what operators would make of a custom object, and notes the rules for Deployments that it escapes. */
async function predict(
  given: ObjectToJudge,
  own: OwnRequest,
  referenced: OwnRequest | undefined,
  context: JudgeContext,
): Promise<OperatorPods> {
  const { stored } = own.answer;
  if (!stored || referenced || !context.customWorkloads || context.isDraft) return NO_OPERATOR_PODS;

  const predicted = (await predictSecretCopies(stored, context)) ?? (await predictOperatorPods(given, own, context));
  return { ...predicted, notes: [...predicted.notes, ...(await escapedRuleNotes(stored, context))] };
}

/**
 * Evaluates the object that a Rollout names in `workloadRef`, to get its template as the cluster would store it. Its
 * findings are ignored here, because `check` reports that object separately. Returns `undefined` if the object is not
 * in the files, or cannot be decoded.
 */
async function evaluateReferenced(given: ObjectToJudge, context: JudgeContext): Promise<OwnRequest | undefined> {
  const { referencedWorkloads = [] } = context.customWorkloads ?? {};
  const subject = workloadRefOf(given.object) && findReferenced(given, referencedWorkloads);
  const referenced = subject && (await evaluateOwnRequest(subject, { ...quiet(context), isDraft: false }));
  return referenced?.answer.stored ? referenced : undefined;
}

/** Returns the object for which controllers would create dependents, or `undefined` if they would create nothing. */
function ownerOfDependents(own: OwnRequest, referenced: OwnRequest | undefined): JsonObject | undefined {
  const createsDependents = ({ update }: OwnRequest): boolean => !update || createsAnew(...update);
  const { stored } = own.answer;
  if (!stored) return undefined;
  if (!referenced) return createsDependents(own) ? stored : undefined;

  const isNew = createsDependents(own) || createsDependents(referenced);
  return isNew ? withReferencedTemplate(stored, referenced.answer.stored ?? {}) : undefined;
}

interface ObjectEvaluation extends Pick<OwnRequest, 'object' | 'creation'> {
  /** The first is for the object itself. Each owner comes before its dependents. */
  readonly answers: readonly [RequestAnswer, ...RequestAnswer[]];
  readonly operatorPods: OperatorPods;
}

/** Makes one result of the answers to all requests, and notes whether it rests on the namespace `default`. */
function combineAnswers(
  given: ObjectToJudge,
  { object, answers, creation, operatorPods }: ObjectEvaluation,
  context: JudgeContext,
): Judged {
  const findings = [...mergeFindings(answers, creation, context), ...operatorPods.findings];
  const allAnswers = [...answers, ...operatorPods.answers];
  const { place } = given;
  const [objectAnswer] = answers;

  const { name = '', namespace = '', uid = '' } = objectAt(given.object, 'metadata') ?? {};
  const reference = {
    apiVersion: stringAt(object, 'apiVersion'),
    kind: stringAt(object, 'kind'),
    metadata: { name, namespace, uid },
  };
  const subject = { object: reference, ...(place && { place }) };

  const isNamespaceAssumed = !namespace && allAnswers.some((answer) => answer.dependsOnNamespace);

  const dependentPatches = answers.flatMap(({ dependent, patch }) =>
    dependent && patch?.length ? [{ dependent, patch }] : [],
  );
  const hints = allAnswers.flatMap((answer) => answer.hints ?? []);
  const errors = allAnswers.flatMap((answer) => answer.errors ?? []);
  const excepted = [...strongest(answers.flatMap((answer) => answer.excepted ?? [])), ...operatorPods.excepted];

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
    ...(operatorPods.notes.length > 0 && { notes: operatorPods.notes }),
    ...(hints.length > 0 && { hints }),
    ...(errors.length > 0 && { errors }),
    patch: objectAnswer.patch ?? [],
    ...(dependentPatches.length > 0 && { dependentPatches }),
  };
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
  const heldBack: JudgedRequest[] = [];
  const answer = await evaluateRequest(request, origin, { ...context, watch: (judged) => heldBack.push(judged) });

  const isKnown = (finding: ObjectFinding): boolean =>
    created.findings.some(
      ({ policy, check, action }) => policy === finding.policy && check === finding.check && action === finding.action,
    );
  const findings = answer.findings
    .filter((finding) => !isKnown(finding))
    .map((finding) => ({ ...finding, message: `on a restart: ${finding.message}` }));

  if (findings.length > 0 || answer.patch?.length)
    for (const judged of heldBack) context.watch?.({ ...judged, isRestart: true });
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
