/**
 * The settings and data for *judging* an object, that is, for predicting what the policies would say to it. `judgeFor`
 * in judge.ts builds one context for all objects, so it must hold no state of a single one.
 */
import type { Admission, FindLostPatches, Kinds } from '#authoring/simulate';
import type { NamedRule } from '#engine/kubernetes';
import type { CompiledPolicies, Undecided } from '#engine/policy';
import type { Engine } from '#runtime/admission';
import type { FactSource } from '#runtime/facts';
import type { CheckSurroundings, Targets } from '../targets.ts';
import type { FindExcepted } from './imported-exceptions.ts';
import type { MissingFacts } from './missing-facts.ts';
import type { AdmitPartly } from './not-checked.ts';
import type { AdmitUsually } from './usual-admission.ts';

export interface JudgeOptions {
  /** Replaces the engine that would be loaded from the policies, for example to trace it or to simulate an outage. */
  readonly engine?: Engine;
  /** Set if `engine` has other policies than the setup, so that the setup's policies do not tell which facts it lacks. */
  readonly hasOwnPolicies?: true;
  /**
   * Called with each answer of the engine. The answer to a workload's restart is passed on only if it has a new finding
   * or a patch. `dependent` is set if the answer is about an object that a controller would create, and is its kind.
   */
  readonly watch?:
    | ((answer: Admission | Undecided, dependent: string | undefined, isRestart?: true) => void)
    | undefined;
}

export interface JudgeContext extends JudgeOptions {
  readonly engine: Engine;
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
