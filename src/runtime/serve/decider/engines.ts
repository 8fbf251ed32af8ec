/**
 * Creates and caches the engines of one bundle, from which `decider.ts` picks one for each review.
 *
 * An engine is a set of policies that is loaded and ready to run. Which of the bundle's policies it has depends on the
 * cluster's view (`views.ts`), on the entry (the policies that share the calling webhook), and on suspensions. How they
 * run depends on the cluster's version of Kubernetes.
 */
import type { AdmissionRequest, ClusterVersion, Labels } from '#engine/kubernetes';
import type { CompiledPolicies, Phase, Skipped } from '#engine/policy';
import { memo } from '#engine/values';
import { carriedAccess, fingerprintOf, policiesOfEntry } from '#engine/webhook';
import type { DenialContext, Engine, LoadPolicies } from '#runtime/admission';
import type { PolicySuspension } from '#runtime/bundle';
import { type PolicyWords, policyWords } from '../telemetry/error-cause.ts';
import { denialContexts } from './denial-context.ts';
import { mayEnforce } from './may-enforce.ts';
import { rehearse } from './rehearsal.ts';
import { clusterViews } from './views.ts';

/** What selects an engine. A new field that changes the engine must also go into the cache's key in `engineFor`. */
export interface EngineChoice {
  readonly cluster: string;
  readonly phase: Phase;
  /** The entry of the webhook configuration that calls: its policies are part of the bundle's. */
  readonly entry?: string;
  /** Absent for a cluster whose document does not state it. */
  readonly version?: ClusterVersion;
  /** The cluster's labels, which select its view. */
  readonly labels?: Labels;
  /** Skips the remaining policies after a denial. Set while the server is overloaded. */
  readonly stopsAtDenial?: boolean;
  /** The suspensions in effect; absent if there is none. Their policies are left out. */
  readonly suspensions?: readonly PolicySuspension[];
  /** One of the suspended policies. Only that one runs. */
  readonly onlyPolicy?: string;
}

/** An engine, with what `answer-review.ts` needs to know of its policies. */
export interface EntryEngine extends Engine {
  /** Returns the hash of the entry's policies, suspended ones included (`fingerprintOf`). */
  fingerprint(): string;
  denialContext(request: AdmissionRequest): DenialContext;
  readonly policyWords: PolicyWords;
  readonly carriedAccess: ReturnType<typeof carriedAccess>;
  /** Whether a binding denies what it cannot decide, where a user can cause that. */
  isStrict(binding: Skipped): boolean;
  /** Whether a policy could deny or patch the review that begins with this text. */
  mayEnforce(beginning: string): boolean;
}

export interface Engines {
  readonly attestors: CompiledPolicies['attestors'];
  /** Returns the engine for a call, cached. `now`, in milliseconds since the epoch, decides which exceptions hold. */
  engineFor(choice: EngineChoice, now: number): EntryEngine;
  /** Checks that each part of the bundle can run. Throws `BundleError` otherwise. */
  check(): void;
  /** Does ahead of time what the first reviews of a cluster would wait for. Never throws. */
  prepare(choice: EngineChoice, now: number): void;
}

/**
 * The most engines that are cached. One is cheap to make again, because clusters that differ only in params and
 * exceptions share their loaded policies.
 */
const MAX_ENGINES = 256;
/** Enough for each entry of some hundred clusters. */
const MAX_FINGERPRINTS = 8_192;

/** A policy takes about two milliseconds to prepare, and a probe must be answered in time. Larger sets stay lazy. */
const MAX_PREPARED_POLICIES = 300;

/** Creates a bundle's engines, each on first use. Throws `BundleError` if the policies do not have a bundle's form. */
export function enginesOf(compiled: CompiledPolicies, load: LoadPolicies): Engines {
  // Only check the form here. Policies are compiled when a review needs them.
  load(compiled, { lazy: true });

  const engines = memo<EntryEngine>(MAX_ENGINES);
  /** Loaded policies, shared by the views that differ only in params and exceptions. */
  const sharedEngines = memo<Engine>(MAX_ENGINES);
  const fingerprints = memo<string>(MAX_FINGERPRINTS);
  const viewFor = clusterViews(compiled);
  const prepared = memo<boolean>(MAX_ENGINES);
  let isChecked = false;

  return {
    attestors: compiled.attestors,

    engineFor({ cluster, phase, entry = '', version, labels, stopsAtDenial = false, suspensions, onlyPolicy }, now) {
      const { view, id, policiesId } = viewFor({ cluster, labels, now });
      const suspended = suspensions?.map(({ policy }) => policy);
      const selection = suspended ? JSON.stringify(onlyPolicy ?? suspended) : '';
      const key = `${version?.kubernetes} ${version?.celCosts} ${phase}/${entry} ${stopsAtDenial} ${selection}`;

      return engines(`${key} ${id}`, () => {
        const policies = entry === '' ? view : policiesOfEntry(view, phase, entry);
        // The webhooks were made for all policies, so their entries and fingerprints must not see a suspension.
        const running = suspended ? runningPolicies(policies, suspended, onlyPolicy) : policies;

        // Load the policies once for all views that have them. `withDataOf` then adds this view's params and
        // exceptions.
        const shared = sharedEngines(`${key} ${policiesId}`, () =>
          load(running, { lazy: true, stopsAtDenial, ...(version && { version }) }),
        );

        return {
          admit: (shared.withDataOf?.(running) ?? shared).admit,
          fingerprint: () => fingerprints(`${phase}/${entry} ${id}`, () => fingerprintOf(policies)),
          denialContext: denialContexts(view, policies),
          policyWords: policyWords(policies),
          carriedAccess: carriedAccess(policies, phase, entry),
          isStrict: (binding) => isStrict(policies, phase, binding),
          mayEnforce: (beginning) => mayEnforce(running, phase, beginning),
        };
      });
    },

    check() {
      if (!isChecked) load(compiled);
      isChecked = true;
    },

    prepare({ cluster, version, labels }, now) {
      const { view, policiesId } = viewFor({ cluster, labels, now });
      const key = `${version?.kubernetes} ${version?.celCosts} ${policiesId}`;
      prepared(key, () => prepareView(view, version, load));
    },
  };
}

/** Returns the policies without the suspended ones, or, with `onlyPolicy`, just that one. */
function runningPolicies(
  policies: CompiledPolicies,
  suspended: readonly string[],
  onlyPolicy: string | undefined,
): CompiledPolicies {
  const runs = ({ name }: { readonly name: string }): boolean =>
    onlyPolicy === undefined ? !suspended.includes(name) : name === onlyPolicy;
  return { ...policies, validating: policies.validating.filter(runs), mutating: policies.mutating.filter(runs) };
}

/**
 * Compiles the policies of a view, which the engines of all its entries share, and runs them once to warm them up.
 * Returns false if there are too many, or one is faulty.
 */
function prepareView(view: CompiledPolicies, version: ClusterVersion | undefined, load: LoadPolicies): boolean {
  if (view.validating.length + view.mutating.length > MAX_PREPARED_POLICIES) return false;

  try {
    rehearse(load(view, version && { version }));
    return true;
  } catch {
    // A review that needs the faulty policy reports it. The others work, and so must the probe.
    return false;
  }
}

/**
 * Whether a binding denies what it cannot decide: its policy has `failurePolicy: Fail`, and it does more than warn or
 * audit. If `skipped` names no binding, it is enough that one of the policy's bindings does.
 */
function isStrict({ validating, mutating }: CompiledPolicies, phase: Phase, skipped: Skipped): boolean {
  const policy = (phase === 'validate' ? validating : mutating).find(({ name }) => name === skipped.policy);
  if (!policy || policy.failurePolicy === 'Ignore') return false;
  if ('mutations' in policy) return true;

  return policy.bindings
    .filter(({ name }) => skipped.binding === undefined || name === skipped.binding)
    .some(
      (binding) => binding.validationActions.includes('Deny') || binding.paramRef?.parameterNotFoundAction === 'Deny',
    );
}
