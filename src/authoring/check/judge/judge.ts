/**
 * Predicts what the policies would say if somebody applied an object now. The prediction also covers its dependents:
 * the objects that controllers would create for it, such as the ReplicaSet and the Pods of a Deployment.
 *
 * `judgeFor` is the entry point. `judge` decides which requests an object causes, and `ask` evaluates one of them.
 */

import { oneLine } from '#authoring/output';
import {
  type Admission,
  admission,
  assumedCluster,
  boundRules,
  combined,
  couldMatch,
  createsAnew,
  dependentsOf,
  type Kinds,
  type PromiseCheck,
  promiseCheck,
  RequestError,
  replicaSetRules,
  resourceOfObject,
  simulate,
  submit,
} from '#authoring/simulate';
import type { DiffOperation } from '#engine/jsonpatch';
import type { AdmissionRequest, NamedRule } from '#engine/kubernetes';
import {
  type CompiledPolicies,
  type Decision,
  isDroppedWarning,
  isImageWarning,
  type Outcome,
  type Undecided,
  type Verdict,
  warningText,
} from '#engine/policy';
import { editAt, type JsonObject, objectAt, stringAt, stringifyJson } from '#engine/values';
import type { FactSource, Snapshot } from '#runtime/facts';
import { type Engine, loadEngine } from '#runtime/review';
import { isUncovered } from '../drafts/failing-containers.ts';
import { failureCauses } from '../drafts/failure-causes.ts';
import { isBootstrapped, namesToExcept, withGeneratedName } from '../drafts/violators.ts';
import {
  type Finding,
  isSkipped,
  nameOf,
  type ObjectToJudge,
  type Result,
  resultOf,
  type Skipped,
  skipped,
  strongest,
  type Violator,
} from '../results.ts';
import { leftOutEngine } from '../stored/left-out-engine.ts';
import { matchesRestart, restartOf } from '../stored/stored-requests.ts';
import { dependsOnWriter, isExceptedForSomebody, knownWriter } from '../stored/writers.ts';
import type { Surroundings, Targets } from '../targets.ts';
import { appliedUpdate } from './applied-update.ts';
import { labelSensitiveRules, namespaceSensitiveRules } from './assumed-namespace.ts';
import { resultByRole } from './by-role.ts';
import { clusterBeforeHook, withHookWarnings } from './early-hooks.ts';
import { NOT_DECODED, publishedMessage } from './error-texts.ts';
import { knownFacts, type MissingFacts, partlyKnownNamespaces, recordAbsences } from './missing-facts.ts';
import { type AdmitPartly, type PartialAdmission, partialAdmitter, withoutGuess } from './not-checked.ts';
import { isReadByPolicies } from './read-by-policies.ts';
import { decidedOnly, type RequestFinding, skippedFinding, undecidedFindings } from './undecided-findings.ts';

export interface PolicySet {
  readonly compiled: CompiledPolicies;
  /** The objects that came with the policies, such as CustomResourceDefinitions. A bundle has none. */
  readonly objects?: readonly JsonObject[];
  /** Whether the results are used to draft exceptions. They then get `violators`, which takes more evaluations. */
  readonly isDraft?: boolean;
  /** Leaves out the texts of errors that can quote an object: for messages that are stored or published. */
  readonly withoutDetails?: boolean;
}

export interface JudgeOptions {
  readonly engine?: Engine;
  /**
   * Called with each answer of the engine. The answer to a workload's restart is passed on only if it has a new finding
   * or a patch. `dependent` is the kind of the dependent that the answer is about, as in `Finding`.
   */
  readonly watch?:
    | ((answer: Admission | Undecided, dependent: string | undefined, isRestart?: true) => void)
    | undefined;
}

export type Judge = (subject: ObjectToJudge | Skipped) => Promise<Result>;

interface Context extends JudgeOptions {
  readonly engine: Engine;
  readonly kinds: Kinds;
  readonly facts: FactSource;
  /** The resource rules of the policies that have a binding. */
  readonly rules: readonly NamedRule[];
  /** The rules for the ReplicaSet of a Deployment: `rules` without those that would say nothing new about it. */
  readonly replicaSetRules: readonly NamedRule[];
  readonly namespaceSensitiveRules: readonly NamedRule[];
  readonly labelSensitiveRules: readonly NamedRule[];
  /** Whether the labels of a namespace are known, from the files or from a cluster. */
  knowsLabels(namespace: string): boolean;
  readonly user: Targets['user'];
  readonly brokenPromises: PromiseCheck;
  readonly compiled: CompiledPolicies;
  readonly isDraft: boolean;
  readonly withoutDetails: boolean;
  /** This field and `admitPartly` are set with `--missing-facts`. */
  readonly missingFacts: MissingFacts | undefined;
  readonly admitPartly: AdmitPartly | undefined;
}

/** Everything besides the object itself that its result depends on: the policies, the cluster and the user. */
export interface Setup extends Required<PolicySet>, Surroundings {
  readonly user: Targets['user'];
}

/** Loads the surroundings of the targets, and combines them with the policies. Rejects with `InputError`. */
export async function setupFor(
  targets: Targets,
  { compiled, objects = [], isDraft = false, withoutDetails = false }: PolicySet,
): Promise<Setup> {
  const around = await targets.surroundings(compiled);
  return { ...around, compiled, isDraft, withoutDetails, objects: [...objects, ...around.objects], user: targets.user };
}

/**
 * Creates the function that judges one object. Policies read the `facts` of a running cluster if the setup has them,
 * and otherwise those of a cluster that is simulated from `objects`.
 *
 * `note` gets warnings about unknown fields, as lines for standard error.
 */
export function judgeFor(
  {
    compiled,
    objects,
    facts,
    images,
    missingFacts,
    clusterObjects = [],
    user,
    isDraft,
    withoutDetails,
    isInventory,
  }: Setup,
  note: (text: string) => void,
  { engine = (isInventory ? leftOutEngine : loadEngine)(compiled), watch }: JudgeOptions = {},
): Judge {
  const simulation = simulate(compiled, objects);

  const fate = simulation.kinds.keepsUnknownFields
    ? `Kubernetes 1.${simulation.kinds.minor} is newer than postern knows, so the policies see it`
    : 'the API server drops it';
  const onUnknownField = (manifest: JsonObject, warning: string): void =>
    note(`${oneLine(`${nameOf(manifest)}: ${warning}`)}: ${fate}\n`);

  const withImages = (source: FactSource): FactSource => (images ? { ...source, images } : source);
  const ofFiles = (snapshot: Snapshot): FactSource => {
    const assumed = withImages(assumedCluster(snapshot));
    return missingFacts ? knownFacts(assumed, snapshot, clusterObjects) : assumed;
  };

  const context: Context = {
    engine,
    watch,
    withoutDetails,
    kinds: { ...simulation.kinds, onUnknownField },
    facts: facts ? withImages(facts) : ofFiles(simulation.snapshot),
    missingFacts,
    admitPartly:
      missingFacts && partialAdmitter(compiled, engine, partlyKnownNamespaces(simulation.snapshot, clusterObjects)),
    rules: boundRules(compiled),
    replicaSetRules: replicaSetRules(compiled),
    namespaceSensitiveRules: namespaceSensitiveRules(compiled),
    labelSensitiveRules: labelSensitiveRules(compiled),
    knowsLabels: (namespace) => facts !== undefined || simulation.snapshot.namespaces?.has(namespace) === true,
    user,
    brokenPromises: promiseCheck(compiled),
    compiled,
    isDraft,
  };

  const judgeAsDeployed: Judge = async (given) => {
    const subject = isSkipped(given) ? given : placed(given, context);
    if (isSkipped(subject)) return subject;

    const result = await (facts || missingFacts ? judge : judgeWithHints)(subject, context);

    // An early hook of Helm or Argo CD is judged a second time, without the objects that are created after it.
    const before = facts ? undefined : clusterBeforeHook(subject, simulation.snapshot);
    if (!before) return result;
    return withHookWarnings(result, await judge(subject, { ...quiet(context), facts: ofFiles(before) }));
  };

  return async (given) => {
    const result = resultByRole(await judgeAsDeployed(given), given.role);
    const isFailingWarning = missingFacts === 'fail' && isSkipped(result) && result.severity === 'warning';
    return isFailingWarning ? { ...result, severity: 'unchecked' } : result;
  };
}

/** Returns a context that reports nothing, for a request that only serves to judge another one. */
function quiet(context: Context): Context {
  return { ...context, kinds: { ...context.kinds, onUnknownField: () => undefined }, watch: undefined };
}

export async function judgeEach(
  judge: Judge,
  subjects: readonly (ObjectToJudge | Skipped)[],
): Promise<readonly Result[]> {
  const results: Result[] = [];
  for (const subject of subjects) results.push(await judge(subject));
  return results;
}

/**
 * Returns the object with the namespace that it is applied to. An object of a cluster is returned unchanged.
 *
 * Returns `Skipped` if the object cannot be judged: for example, its kind is unknown, SOPS has encrypted it, or its
 * namespace conflicts with `--namespace`.
 */
function placed(subject: ObjectToJudge, { kinds, rules, compiled }: Context): ObjectToJudge | Skipped {
  const { object, place, target } = subject;
  if (subject.resource !== undefined) return subject;
  const skip = (severity: Skipped['severity'], reason: string): Skipped =>
    skipped(severity, reason, place, nameOf(object));

  try {
    const { resource, namespaced } = resourceOfObject(object, kinds);
    if (stringAt(object, 'sops', 'mac') !== '') {
      const matters = couldMatch(rules, resource.group, resource.resource) || dependentsOf(object).length > 0;
      return skip(matters ? 'unchecked' : 'harmless', 'encrypted with SOPS; check the output of `sops decrypt`');
    }

    if (!namespaced || !target) return subject;
    const namespace = stringAt(object, 'metadata', 'namespace') || target.namespace;
    if (namespace !== target.namespace && target.isRequired && !isReadByPolicies(compiled, object))
      return {
        ...skip('invalid', `its namespace does not match --namespace \`${target.namespace}\``),
        otherNamespace: namespace,
      };
    return { ...subject, object: editAt(object, ['metadata'], (metadata) => ({ ...metadata, namespace })) };
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    return skip(error.reason === 'unknown-resource' ? 'unchecked' : 'invalid', error.message);
  }
}

/** Calls `judge`, and adds hints about the params and looked-up objects that were assumed not to exist. */
async function judgeWithHints(given: ObjectToJudge, context: Context): Promise<Result> {
  const absences = recordAbsences(context.facts, context.compiled);
  const result = await judge(given, { ...context, facts: absences.facts });
  if (isSkipped(result)) return result;

  const hints = absences.hints(result.findings);
  return hints.length > 0 ? { ...result, hints: [...(result.hints ?? []), ...hints] } : result;
}

/**
 * Judges one object. It evaluates up to three kinds of request, and merges their findings:
 *
 * - The creation, update or deletion of the object itself.
 * - The creation of each dependent, unless the request is a deletion, or an update that makes controllers create
 *   nothing.
 * - For a stored workload, the update that `kubectl rollout restart` would send.
 */
async function judge(given: ObjectToJudge, context: Context): Promise<Result> {
  const { isDeleted, place, resource } = given;

  // If the manifest is applied to an existing object, work out the update that the API server would get.
  const previous = given.oldObject ? undefined : given.previous;
  const creation = previous && (await ofEarlierCreation(given, context));
  const { object, oldObject } = previous ? appliedUpdate(given.object, previous, creation?.mutated) : given;
  const change = isDeleted ? { oldObject: object } : { object, ...(oldObject ? { oldObject } : {}) };

  const isStored = resource !== undefined;
  const known = isStored && context.user === undefined ? knownWriter(object) : undefined;
  const user = known ?? context.user;
  // An exception holds for every writer, so a draft must not rely on the user of `--as` either.
  const isWriterUnknown = !known && (context.isDraft || ((isStored || !!context.missingFacts) && user === undefined));

  const test = { ...(user && { user }), ...change, ...(resource && { resource }) };
  const own = await ask(test, { isStored, isWriterUnknown }, context);
  // A placeholder such as `${REPLICAS}` may be why the object cannot be decoded, so that is not counted as a denial.
  if (own.refusal !== undefined && /"\$\{\w/.test(stringifyJson(object)))
    return skipped('unchecked', `it has variables to substitute, and ${own.refusal}`, place, nameOf(object));

  // A merged object has defaults only in part, so it is compared as the API server would store it.
  const [before, after] = object === given.object ? [oldObject, object] : [own.oldObject, own.stored];
  const owner = before && after && !createsAnew(before, after) ? undefined : own.stored;
  const answers = [own, ...(await ofDependents(owner, isStored, context))];

  const restart = restartOf(given);
  if (restart && matchesRestart(context.rules, resource ?? '') && own.refusal === undefined) {
    const update = { ...test, object: restart.object, oldObject: restart.oldObject ?? object };
    answers.push(await ofRestart(update, { isStored, isWriterUnknown }, own, context));
  }

  const findings = findingsIn(answers, creation, context);
  const { name = '', namespace = '', uid = '' } = objectAt(given.object, 'metadata') ?? {};
  const reference = {
    apiVersion: stringAt(object, 'apiVersion'),
    kind: stringAt(object, 'kind'),
    metadata: { name, namespace, uid },
  };
  const isUnlabelled =
    !context.missingFacts &&
    namespace !== '' &&
    !context.knowsLabels(String(namespace)) &&
    answers.some((answer) => answer.dependsOnLabels);
  const subject = { object: reference, ...(place ? { place } : {}) };
  const dependentPatches = answers.flatMap(({ dependent, patch }) =>
    dependent && patch?.length ? [{ dependent, patch }] : [],
  );
  const hints = answers.flatMap((answer) => answer.hints ?? []);

  return {
    name: nameOf(given.object),
    subject,
    result: resultOf(findings),
    findings,
    violators: answers.flatMap(({ violators = [] }) => violators).map((one) => withGeneratedName(one, object)),
    ...(isBootstrapped(object) ? { isBootstrapped: true } : {}),
    ...(!namespace && answers.some((answer) => answer.dependsOnNamespace) ? { assumedNamespace: 'default' } : {}),
    ...(isUnlabelled ? { assumedUnlabelled: String(namespace) } : {}),
    ...(hints.length > 0 && { hints }),
    patch: own.patch ?? [],
    ...(dependentPatches.length > 0 && { dependentPatches }),
  };
}

/**
 * Simulates the creation of the previous manifest, to learn how mutations changed it. Returns `undefined` if there is
 * no such manifest or no mutating policy, or if the stored object is known, which has its mutations already.
 */
async function ofEarlierCreation({ object, previous }: ObjectToJudge, context: Context): Promise<Answer | undefined> {
  const { compiled, user } = context;
  if (!previous?.manifest || previous.stored || compiled.mutating.length === 0) return undefined;

  const test = {
    ...(user && { user }),
    object: previous.manifest,
    namespace: stringAt(object, 'metadata', 'namespace'),
  };
  return ask(test, { isStored: false, isWriterUnknown: false }, { ...quiet(context), isDraft: false });
}

/**
 * Merges the findings of an object and its dependents, and drops duplicates.
 *
 * With `--missing-facts`, a denial becomes `NotChecked` if a skipped mutation could have prevented it. A mutation of an
 * owner affects its dependents too, so `answers` must list each owner before its dependents. A mutation that was
 * skipped in the earlier `creation` affects all answers.
 */
function findingsIn(
  answers: readonly Answer[],
  creation: Answer | undefined,
  { missingFacts, compiled }: Context,
): readonly Finding[] {
  if (!missingFacts) return strongest(answers.flatMap((answer) => answer.findings));

  const certain: Finding[] = [];
  const skippedMutations = [...(creation?.partial?.skippedMutations ?? [])];
  for (const { findings, partial } of answers) {
    skippedMutations.push(...(partial?.skippedMutations ?? []));
    for (const finding of strongest(findings)) certain.push(withoutGuess(finding, partial, skippedMutations, compiled));
  }

  // "Not checked" for a dependent adds nothing if the same check is already known to deny.
  const isDenied = ({ policy, check }: Finding): boolean =>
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
async function ofRestart(test: JsonObject, origin: Origin, created: Answer, context: Context): Promise<Answer> {
  // Hold the engine's answers back from `watch` until it is known whether the restart adds anything.
  const seen: (Admission | Undecided)[] = [];
  const answer = await ask(test, origin, { ...context, watch: (one) => seen.push(one) });

  const isKnown = (one: Finding): boolean =>
    created.findings.some(
      ({ policy, check, action }) => policy === one.policy && check === one.check && action === one.action,
    );
  const findings = answer.findings
    .filter((one) => !isKnown(one))
    .map((one) => ({ ...one, message: `on a restart: ${one.message}` }));

  if (findings.length > 0 || answer.patch?.length) for (const one of seen) context.watch?.(one, undefined, true);
  return { ...answer, findings };
}

/**
 * Evaluates the creation of each dependent of `owner`, recursively: for a Deployment, its ReplicaSet and then a Pod. A
 * dependent that no rule could match is not evaluated, but its own dependents are still visited.
 */
async function ofDependents(
  owner: JsonObject | null | undefined,
  isStored: boolean,
  context: Context,
): Promise<readonly Answer[]> {
  if (!owner) return [];

  const answers: Answer[] = [];
  for (const { object, user } of dependentsOf(owner)) {
    const { group, resource } = resourceOfObject(object, context.kinds).resource;
    const answer = couldMatch(resource === 'replicasets' ? context.replicaSetRules : context.rules, group, resource)
      ? await ask({ object, user }, { creator: owner, isStored, isWriterUnknown: false }, context)
      : { findings: [], stored: object };
    answers.push(answer, ...(await ofDependents(answer.stored, isStored, context)));
  }
  return answers;
}

/** What the policies say to one request. */
interface Answer {
  readonly findings: readonly Finding[];
  readonly violators?: readonly Violator[];
  /** As in `Judged`. */
  readonly hints?: readonly string[];
  /** Set with `--missing-facts`. */
  readonly partial?: PartialAdmission | undefined;
  /** The object after the mutating phase, if that has changed it. */
  readonly mutated?: JsonObject | undefined;
  readonly oldObject?: JsonObject | null | undefined;
  /** The verdict can depend on which namespace the object is in. */
  readonly dependsOnNamespace?: boolean;
  /** The verdict can depend on the labels of the namespace. */
  readonly dependsOnLabels?: boolean;
  /**
   * The object as controllers would see it. Set for a denied object too, so that one run shows all that must change.
   */
  readonly stored?: JsonObject | null | undefined;
  /** Why the API server cannot decode the object. */
  readonly refusal?: string;
  readonly patch?: readonly DiffOperation[] | undefined;
  /** As in `Finding`. */
  readonly dependent?: string | undefined;
}

/** Where a request comes from. */
interface Origin {
  /** Set for a dependent: the owner for which a controller sends the request. */
  readonly creator?: JsonObject;
  /**
   * The request is made from an object of a cluster. Each binding that matches it is then either evaluated or reported
   * as undecided, whatever its action.
   */
  readonly isStored: boolean;
  /** The request has a placeholder user. A verdict that depends on the user then does not count as a violation. */
  readonly isWriterUnknown: boolean;
}

/**
 * Evaluates one request, and turns the engine's decisions into findings. `test` describes the request in the form that
 * `submit` takes: `object`, `oldObject`, `user` and so on.
 *
 * If the API server would refuse the object before any policy sees it, the answer has a `refusal` and one finding with
 * the action `Error`.
 */
async function ask(
  test: JsonObject,
  { creator, isStored, isWriterUnknown }: Origin,
  context: Context,
): Promise<Answer> {
  const { engine, kinds, facts, watch, withoutDetails, compiled, isDraft, brokenPromises } = context;
  const dependent = creator && stringAt(test, 'object', 'kind');
  const about = dependent === undefined ? { isAboutPods: false } : { isAboutPods: dependent === 'Pod', dependent };

  let sent: AdmissionRequest | undefined;
  const isOfWriter = (one: Decision): boolean =>
    isWriterUnknown &&
    isUncovered(one) &&
    (dependsOnWriter(compiled, one) || isExceptedForSomebody(compiled, one, sent));
  const worded = (decision: Decision): RequestFinding => {
    const { detail, ...finding } = decision;
    const message = withoutDetails ? publishedMessage(decision) : (detail ?? finding.message);
    return isOfWriter(decision)
      ? { ...finding, action: 'DependsOnWriter', message: `depends on the writer: ${message}` }
      : { ...finding, message };
  };

  try {
    const submission = submit(test, kinds);
    const { request } = submission;
    sent = request;
    const partial = await context.admitPartly?.(submission, facts);
    const result = partial?.result ?? (await admission(engine, request, facts, submission));
    watch?.(result, dependent);

    const findingsOf = (decisions: readonly Decision[], { undecided = [] }: Outcome): readonly RequestFinding[] => {
      const gaps = isStored || partial ? undecided : [];
      return [...decidedOnly(decisions, gaps).map(worded), ...(partial?.gaps ?? gaps.map(skippedFinding))];
    };

    if (result.kind === 'undecided') {
      const ofRequest =
        partial && result.skipped
          ? partial.gaps
          : undecidedFindings(result, (rest) => findingsOf(rest.decisions, rest));
      const findings = ofRequest.map((finding) => ({ ...finding, ...about }));
      return { findings, partial, stored: request.object };
    }

    const { patch, verdict, decisions } = combined(result);
    const findings = findingsOf(decisions, result.outcome).map((one): Finding => Object.assign(one, about));
    // It is an error if a mutating policy patches the object although its variable `posternNeedsPatch` is false.
    for (const broken of patch.length > 0 ? await brokenPromises(request, facts) : [])
      findings.push({ ...broken, action: 'Error', ...about });

    const namespace = request.kind.kind === 'Namespace' ? '' : (request.namespace ?? '');
    const violators: Violator[] = [];
    if (isDraft) {
      // For each violation, validate changed copies of the object to find what an exception has to name.
      const object = result.validated ?? request.object ?? null;
      const causesOf = failureCauses(object, compiled, async (change) => {
        const changed = { ...request, object: change(object), oldObject: change(request.oldObject ?? null) };
        const trial = await admission(engine, changed, facts, { phases: ['validate'] });
        return trial.kind === 'undecided' ? undefined : trial.outcome;
      });
      for (const { policy, check } of decisions.filter((one) => isUncovered(one) && !isOfWriter(one))) {
        const failure = { policy, ...(check && { check }) };
        const causes = await causesOf(failure);
        for (const named of namesToExcept(request.object ?? request.oldObject ?? {}, creator))
          violators.push({ ...failure, namespace, ...causes, ...named });
      }
    }

    const isMatchedBy = (rules: readonly NamedRule[]): boolean =>
      namespace !== '' && couldMatch(rules, request.resource.group, request.resource.resource);
    return {
      findings: [...findings, ...imageFindings(verdict).map((one) => ({ ...one, ...about }))],
      violators,
      hints: droppedWarningHints(decisions),
      partial,
      mutated: patch.length > 0 ? result.mutated?.object : undefined,
      oldObject: request.oldObject,
      dependsOnNamespace: isMatchedBy(context.namespaceSensitiveRules),
      dependsOnLabels: isMatchedBy(context.labelSensitiveRules),
      stored: result.validated ?? request.object,
      patch: result.allowed ? patch : [],
      dependent,
    };
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    const message = withoutDetails ? NOT_DECODED : error.message;
    return { findings: [{ policy: '', action: 'Error', message, ...about }], refusal: message };
  }
}

/** The warnings that the webhook gives for images whose registry has not answered. */
function imageFindings({ rawWarnings }: Verdict): readonly RequestFinding[] {
  return rawWarnings.filter(isImageWarning).map((message) => ({ policy: '', action: 'Warn', message }));
}

/** Returns a hint for each warning that the API server would drop. `check` prints it, but kubectl would not. */
function droppedWarningHints(decisions: readonly Decision[]): readonly string[] {
  const cause = 'its text has a line break or another control character. An error quotes its whole expression';
  return decisions
    .filter(
      ({ action, policy, binding = '', message }) =>
        action === 'Warn' && isDroppedWarning(warningText(policy, binding, message)),
    )
    .map(({ policy }) => `the API server drops a warning of ${policy}, so kubectl will not show it: ${cause}`);
}
