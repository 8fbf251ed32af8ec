/**
 * The settings and data for *judging* an object, that is, for predicting what the policies would say to it. `judgeFor`
 * in judge.ts builds one context for all objects, so only `watch` belongs to a single one.
 */
import type { Admission, FindLostPatches, Kinds, Submission } from '#authoring/simulate';
import type { NamedRule } from '#engine/kubernetes';
import type { CompiledPolicies, Undecided } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import type { Engine } from '#runtime/admission';
import type { FactSource } from '#runtime/facts';
import type { ObjectFinding } from '../results.ts';
import type { Targets } from '../targets.ts';
import type { UnknownNamespace } from './fact-trial.ts';
import type { FindExcepted } from './imported-exceptions.ts';
import type { FactAdvice, MissingFacts } from './missing-facts.ts';
import type { AdmitPartly } from './not-checked.ts';
import type { OpenCheck } from './open-checks.ts';
import type { CheckSurroundings } from './surroundings.ts';
import type { AdmitUsually } from './usual-admission.ts';

export interface JudgeOptions {
  /** Replaces the engine that would be loaded from the policies, for example to trace it or to simulate an outage. */
  readonly engine?: Engine;
  /** Finds `Judged.excepted` although `engine` is set. */
  readonly findsExcepted?: true;
  /** Set if `engine` has other policies than the setup. These then tell which facts it lacks. */
  readonly enginePolicies?: CompiledPolicies;
  /** How messages say what to supply. By default they name the flags of `check`. */
  readonly advice?: FactAdvice;
  /** Gets each field of a manifest that postern's types lack, instead of a note for standard error. */
  readonly onUnknownField?: NonNullable<Kinds['onUnknownField']>;
}

/** One of the requests that an object causes, with the answer to it. */
export interface JudgedRequest {
  /** The request in the form of a test case: `object`, `oldObject`, `user` and so on. */
  readonly description: JsonObject;
  readonly submission: Submission;
  /** The engine's answer, which takes the files for the whole cluster. `findings` say what that leaves open. */
  readonly answer: Admission | Undecided;
  readonly findings: readonly ObjectFinding[];
  /** The checks that depend on a fact which the files lack. Each has one of the `findings`. */
  readonly open: readonly OpenCheck[];
  /** Set if the request's namespace can have labels that the files lack. */
  readonly unknownNamespace: UnknownNamespace | undefined;
  /** Set if a controller would send the request. It is the kind of its object, such as `Pod`. */
  readonly dependent: string | undefined;
  /** Set for the restart of a stored workload. That is reported only if it has a new finding or a patch. */
  readonly isRestart?: true;
  /** Set for a Pod that an operator would probably create. */
  readonly isPrediction?: true;
}

export type Watch = (request: JudgedRequest) => void;

export interface JudgeContext {
  /** Says what the files lack of a namespace. Absent if the facts are those of a cluster. */
  readonly findUnknownNamespace: ((name: string) => UnknownNamespace | undefined) | undefined;
  readonly engine: Engine;
  /** Gets each request of the object that is being judged. */
  readonly watch?: Watch | undefined;
  /** What the simulated API server knows of kinds, in order to turn a manifest into a request. */
  readonly kinds: Kinds;
  readonly facts: FactSource;
  /** The resource rules of the policies that have a binding. */
  readonly rules: readonly NamedRule[];
  /**
   * The rules for the ReplicaSet of a Deployment. They leave out each validating policy that matches the Deployment too
   * and cannot deny the ReplicaSet, because that would only warn the controller.
   */
  readonly replicaSetRules: readonly NamedRule[];
  /** The rules of the policies that can decide differently in another namespace. */
  readonly namespaceSensitiveRules: readonly NamedRule[];
  readonly user: Targets['user'];
  /** Finds the mutating policies that patch a request although their variable `posternNeedsPatch` is false. */
  readonly findLostPatches: FindLostPatches;
  /** Absent if `JudgeOptions` has replaced the engine: such a caller wants only that engine's answers. */
  readonly findExcepted: FindExcepted | undefined;
  readonly compiled: CompiledPolicies;
  readonly customWorkloads: CheckSurroundings['customWorkloads'];
  /** Whether exceptions are being drafted. Results then get `violators`. */
  readonly isDraft: boolean;
  /** Leaves out the texts of errors that can quote an object, for messages that are stored or published. */
  readonly withoutDetails: boolean;
  /** The value of `--missing-facts`. */
  readonly missingFacts: MissingFacts | undefined;
  /** Set with `--missing-facts`. It admits a request without the bindings that lack a fact. */
  readonly admitPartly: AdmitPartly | undefined;
  /** Admits a request without that flag. */
  readonly admitUsually: AdmitUsually;
}

/** Returns a context that reports nothing, for a request that only serves to judge another one. */
export function quiet(context: JudgeContext): JudgeContext {
  return { ...context, kinds: { ...context.kinds, onUnknownField: () => undefined }, watch: undefined };
}
