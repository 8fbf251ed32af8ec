/**
 * Predicts what the policies would say if somebody applied an object now. The prediction also covers its dependents:
 * the objects that controllers would create for it, such as the ReplicaSet and the Pods of a Deployment.
 *
 * `judgeFor` is the entry point, and sets up the simulated cluster. judge-object.ts decides which requests an object
 * causes, and evaluate-request.ts evaluates one of them. None of this does I/O or needs Node: `check`, the library and
 * the playground all call it, and only present its result.
 */

import { oneLine } from '#authoring/output/escape.ts';
import {
  assumedCluster,
  boundRules,
  couldMatch,
  dependentsOf,
  lostPatchFinder,
  RequestError,
  replicaSetRules,
  resourceOfObject,
  simulate,
} from '#authoring/simulate';
import type { PolicyDocument } from '#compiler/compile';
import type { CompiledPolicies } from '#engine/policy';
import { editAt, type JsonObject, once, stringAt } from '#engine/values';
import { type Engine, loadEngine } from '#runtime/admission';
import type { FactSource, Snapshot } from '#runtime/facts';
import {
  formatObjectName,
  isSkipped,
  type ObjectResult,
  type ObjectToJudge,
  type SkippedInput,
  skipped,
} from '../results.ts';
import { leftOutEngine } from '../stored/left-out-engine.ts';
import type { Targets } from '../targets.ts';
import { namespaceSensitiveRules } from './assumed-namespace.ts';
import { resultByRole } from './by-role.ts';
import { type JudgeContext, type JudgedRequest, type JudgeOptions, quiet, type Watch } from './context.ts';
import { clusterBeforeHook, withHookWarnings } from './early-hooks.ts';
import { exceptedFinder } from './imported-exceptions.ts';
import { judgeObject } from './judge-object.ts';
import { COMMAND_ADVICE, type FileFacts, knownFacts, unknownFactsOf } from './missing-facts.ts';
import { partialAdmitter } from './not-checked.ts';
import { isReadByPolicies } from './read-by-policies.ts';
import type { CheckSurroundings } from './surroundings.ts';
import { usualAdmitter } from './usual-admission.ts';

export interface JudgePolicies {
  readonly compiled: CompiledPolicies;
  /** The objects that came with the policies, such as CustomResourceDefinitions. A bundle has none. */
  readonly objects?: readonly JsonObject[];
  /** The same with their places in the files, for hints. */
  readonly documents?: readonly PolicyDocument[];
  /** Whether the results are used to draft exceptions. They then get `violators`, which takes more evaluations. */
  readonly isDraft?: boolean;
  /** Leaves out the texts of errors that can quote an object: for messages that are stored or published. */
  readonly withoutDetails?: boolean;
}

/** Judges one object. `watch` gets each request that it causes. */
export type Judge = (subject: ObjectToJudge | SkippedInput, watch?: Watch) => Promise<ObjectResult>;

/**
 * Everything besides the object itself that its result depends on: the policies, the cluster and the user. It is sent
 * to worker threads, so apart from `facts` and `images` it must be plain data.
 */
export interface Setup extends Required<Omit<JudgePolicies, 'documents'>>, CheckSurroundings {
  readonly user: Targets['user'];
}

/** Loads the surroundings of the targets, and combines them with the policies. Rejects with `InputError`. */
export async function setupFor(
  targets: Targets,
  { compiled, objects = [], isDraft = false, withoutDetails = false }: JudgePolicies,
): Promise<Setup> {
  const surroundings = await targets.surroundings(compiled);
  return {
    ...surroundings,
    compiled,
    isDraft,
    withoutDetails,
    objects: [...objects, ...surroundings.objects],
    user: targets.user,
  };
}

/**
 * Creates the function that judges one object. Policies read the `facts` of a running cluster if the setup has them,
 * and otherwise those of a cluster that is simulated from `objects`.
 *
 * `note` gets warnings about unknown fields, as lines for standard error.
 */
export function judgeFor(setup: Setup, note: (text: string) => void, options: JudgeOptions = {}): Judge {
  const { compiled, objects, facts, images, missingFacts, clusterObjects = [], user, isDraft, withoutDetails } = setup;
  const load = (policies: CompiledPolicies): Engine =>
    setup.isInventory ? leftOutEngine(policies) : loadEngine(policies);
  const engine = options.engine ?? load(compiled);
  const simulation = simulate(compiled, objects);

  const unknownFieldEffect = simulation.kinds.keepsUnknownFields
    ? `Kubernetes 1.${simulation.kinds.minor} is newer than postern knows, so the policies see it`
    : 'the API server drops it';
  const onUnknownField = (manifest: JsonObject, warning: string): void =>
    note(`${oneLine(`${formatObjectName(manifest)}: ${warning}`)}: ${unknownFieldEffect}\n`);

  const withImages = (source: FactSource): FactSource => (images ? { ...source, images } : source);
  const filesWith = (snapshot: Snapshot): FileFacts => ({
    assumed: withImages(assumedCluster(snapshot)),
    snapshot,
    objects,
    ofCluster: clusterObjects,
    advice: options.advice ?? COMMAND_ADVICE,
  });
  const factsOfFiles = (snapshot: Snapshot): FactSource =>
    missingFacts ? knownFacts(filesWith(snapshot)) : filesWith(snapshot).assumed;
  const files = facts ? undefined : filesWith(simulation.snapshot);
  const unknownFacts = files && once(() => unknownFactsOf(files));

  const context: JudgeContext = {
    engine,
    findUnknownNamespace: unknownFacts && ((name) => unknownFacts()(name).namespace),
    withoutDetails,
    kinds: { ...simulation.kinds, onUnknownField: options.onUnknownField ?? onUnknownField },
    facts: facts ? withImages(facts) : factsOfFiles(simulation.snapshot),
    missingFacts,
    admitPartly: missingFacts && partialAdmitter(compiled, engine, filesWith(simulation.snapshot)),
    admitUsually: usualAdmitter(options.enginePolicies ?? compiled, engine, files),
    rules: boundRules(compiled),
    replicaSetRules: replicaSetRules(compiled),
    namespaceSensitiveRules: namespaceSensitiveRules(compiled),
    user,
    findLostPatches: lostPatchFinder(compiled),
    findExcepted: options.engine && !options.findsExcepted ? undefined : exceptedFinder(compiled, load),
    compiled,
    customWorkloads: setup.customWorkloads,
    isDraft,
  };

  const admitByFilesAlone = usualAdmitter(compiled, engine, undefined);
  const judgeAsDeployed: Judge = async (given, watch) => {
    const subject = isSkipped(given) ? given : withTargetNamespace(given, context);
    if (isSkipped(subject)) return subject;

    const result = await judgeObject(subject, watch ? { ...context, watch } : context);

    // An early hook of Helm or Argo CD is judged a second time, without the objects that are created after it.
    const before = facts ? undefined : clusterBeforeHook(subject, simulation.snapshot);
    if (!before) return result;

    const early = { ...quiet(context), facts: factsOfFiles(before), admitUsually: admitByFilesAlone };
    return withHookWarnings(result, await judgeObject(subject, early));
  };

  return async (given, watch) => {
    const result = resultByRole(await judgeAsDeployed(given, watch), given.role);
    const isFailingWarning = missingFacts === 'fail' && isSkipped(result) && result.severity === 'warning';
    return isFailingWarning ? { ...result, severity: 'unchecked' } : result;
  };
}

/** Judges one object, and also returns the requests behind its result. Each owner comes before its dependents. */
export async function judgeWithRequests(
  judge: Judge,
  subject: ObjectToJudge | SkippedInput,
): Promise<{ readonly result: ObjectResult; readonly requests: readonly JudgedRequest[] }> {
  const requests: JudgedRequest[] = [];
  return { result: await judge(subject, (request) => requests.push(request)), requests };
}

/** Judges the subjects one after the other, and returns their results in the same order. */
export async function judgeEach(
  judge: Judge,
  subjects: readonly (ObjectToJudge | SkippedInput)[],
): Promise<readonly ObjectResult[]> {
  const results: ObjectResult[] = [];
  for (const subject of subjects) results.push(await judge(subject));
  return results;
}

/**
 * Returns the object with the namespace that it is applied to. An object of a cluster is returned unchanged.
 *
 * Returns `SkippedInput` if the object cannot be judged: for example, its kind is unknown, SOPS has encrypted it, or its
 * namespace conflicts with `--namespace`.
 */
function withTargetNamespace(
  subject: ObjectToJudge,
  { kinds, rules, compiled }: JudgeContext,
): ObjectToJudge | SkippedInput {
  const { object, place, target } = subject;
  if (subject.resource !== undefined || subject.request) return subject;
  const skip = (severity: SkippedInput['severity'], reason: string): SkippedInput =>
    skipped(severity, reason, place, formatObjectName(object));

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
        // `kubectl apply --namespace` refuses such an object before any policy sees it. The severity `invalid` makes
        // `check` exit with 2, so this skip cannot pass unnoticed.
        ...skip('invalid', `its namespace does not match --namespace \`${target.namespace}\``),
        otherNamespace: namespace,
      };
    return { ...subject, object: editAt(object, ['metadata'], (metadata) => ({ ...metadata, namespace })) };
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    return skip(error.reason === 'unknown-resource' ? 'unchecked' : 'invalid', error.message);
  }
}
