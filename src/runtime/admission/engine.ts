/** The policy engine as the server sees it: a set of policies that answers, or says what it lacks. */

import type { AdmissionRequest, ClusterVersion } from '#engine/kubernetes';
import {
  type Answer,
  admit,
  type CompiledPolicies,
  type Facts,
  type Guard,
  loadPolicies,
  type Phase,
  type PolicySet,
  withDataOf,
} from '#engine/policy';
import type { Work } from '#engine/values';
import { BundleError } from '#runtime/bundle';

export interface Engine {
  admit(phase: Phase, request: AdmissionRequest, facts: Facts, work: Work, guard?: Guard): Answer;
  /** The same policies with the params and exceptions of another view, at next to no cost. */
  withDataOf?(view: CompiledPolicies): Engine;
}

export interface EngineOptions {
  /** The version of Kubernetes that decides; by default the one that the policies were compiled for. */
  readonly version?: ClusterVersion;
  /** Loads each policy when a request needs it. */
  readonly lazy?: boolean;
  /** Gives up the warnings of a denied request to answer sooner. */
  readonly stopsAtDenial?: boolean;
}

/** Makes the engine of a bundle's policies. Throws `BundleError` when any part of what it loads cannot run. */
export type LoadPolicies = (compiled: CompiledPolicies, options?: EngineOptions) => Engine;

/** The engine of `#policy`. */
export function loadEngine(compiled: CompiledPolicies, options: EngineOptions = {}): Engine {
  const set = loadPolicies(compiled, options);
  if ('error' in set) throw new BundleError('refused', `the engine refuses the bundle: ${set.error}`);
  return engineOf(set);
}

function engineOf(set: PolicySet): Engine {
  return {
    admit: (phase, request, facts, work, guard) => admit(set, phase, request, facts, work, guard),
    withDataOf: (view) => engineOf(withDataOf(set, view)),
  };
}
