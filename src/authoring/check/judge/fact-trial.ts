/**
 * Evaluates a request again, with the facts that the files lack marked as unknown. open-checks.ts compares the result
 * with the usual evaluation, in which the files are all that the cluster has.
 *
 * An unknown namespace or look-up becomes a CEL error. CEL ignores an error on one side of `||` and `&&` if the other
 * side decides, so an error remains only where the expression needs the fact.
 */
import type { Admission } from '#authoring/simulate';
import { CelError, type Evaluation } from '#engine/cel/runtime.ts';
import { InputError } from '#engine/diagnostics';
import type { AdmissionRequest } from '#engine/kubernetes';
import {
  admit,
  CannotDecide,
  type CompiledPolicies,
  type CompiledPolicy,
  type Decision,
  type EvaluatedCode,
  loadPolicies,
  type Phase,
  type PolicySet,
  type Skipped,
  SLOTS,
} from '#engine/policy';
import { memo, stringAt, stringifyJson } from '#engine/values';
import { decide, type Engine } from '#runtime/admission';
import type { FactSource } from '#runtime/facts';
import { dependsOnLabels, selectingOnlyBy } from './namespace-selectors.ts';

/** A namespace that can have more labels in the cluster. */
export interface UnknownNamespace {
  /** The keys of the labels that it surely has. */
  readonly labels: readonly string[];
  /** What is missing, and how to supply it. */
  readonly cause: string;
  /** Whether no file has it, so that expressions cannot read it either. */
  readonly isAbsent?: true;
}

export interface TrialResult {
  /** The decisions of both phases, as if each binding selected the namespace. */
  readonly decisions: readonly Decision[];
  /** The bindings that could not be evaluated at all, such as those whose param is unknown. */
  readonly skipped: readonly Skipped[];
  /** The names of the mutating policies that have changed the object. */
  readonly patching: readonly string[];
}

/** `usual` is the answer to the same request without unknown facts. The trial validates the object that it has made. */
export type RunTrial = (
  request: AdmissionRequest,
  usual: Admission,
  facts: FactSource,
  namespace: UnknownNamespace | undefined,
) => Promise<TrialResult>;

const NAMESPACE_SLOT = SLOTS.indexOf('namespaceObject');
/** How many sets of policies are kept. Each set of known labels needs its own. */
const CACHED_SETS = 16;

/** What `namespaceObject` gives while the engine runs. The engine is synchronous, so requests do not share it. */
let unreadableNamespace: CelError | undefined;

export function trialRunner(compiled: CompiledPolicies): RunTrial {
  const cachedSet = memo<PolicySet>(CACHED_SETS);

  return async (request, usual, source, namespace) => {
    const set = cachedSet(String(namespace?.labels), () => loadForTrial(compiled, namespace?.labels));
    const engine = engineWithout(namespace, set);
    const run = async (phase: Phase, sent: AdmissionRequest) => {
      const decided = await decide({ engine, source, phase, request: sent });
      if (decided.kind !== 'undecided') return { outcome: decided.outcome, skipped: decided.outcome.undecided ?? [] };
      return { outcome: decided.partial, skipped: decided.partial?.undecided ?? decided.skipped ?? [] };
    };

    const object = usual.validated ?? request.object ?? null;
    const name = request.name || stringAt(object ?? undefined, 'metadata', 'name');
    const mutation = await run('mutate', request);
    const validation = await run('validate', { ...request, name, object });

    return {
      decisions: [mutation, validation].flatMap(({ outcome }) => outcome?.decisions ?? []),
      skipped: [...mutation.skipped, ...validation.skipped],
      patching: (mutation.outcome?.changes ?? [])
        .filter(({ before, after }) => stringifyJson(before) !== stringifyJson(after))
        .map(({ policy }) => policy),
    };
  };
}

/** Loads the policies with selectors that test only the known `labels`, and without validations that read no fact. */
function loadForTrial(compiled: CompiledPolicies, labels: readonly string[] | undefined): PolicySet {
  const widened = <Policy extends CompiledPolicy>(policy: Policy): Policy =>
    labels ? selectingOnlyBy(labels, policy) : policy;
  const readsFacts = (policy: CompiledPolicy): boolean =>
    Boolean(policy.paramKind || policy.lookups) || dependsOnLabels(policy);

  const policies = {
    ...compiled,
    // The error of one mutation must not end the request, or the others would not show what they do.
    mutating: compiled.mutating.map((policy) => ({ ...widened(policy), failurePolicy: 'Ignore' })),
    validating: compiled.validating.filter(readsFacts).map(widened),
  };
  const set = loadPolicies(policies, { lazy: true, around: withUnknownsAsErrors });
  if ('error' in set) throw new InputError(set.error);
  return set;
}

function engineWithout(namespace: UnknownNamespace | undefined, set: PolicySet): Engine {
  return {
    admit(phase, request, facts, work) {
      unreadableNamespace = namespace?.isAbsent && new CelError(namespace.cause);
      return admit(set, phase, request, facts, work);
    },
  };
}

function withUnknownsAsErrors(slots: EvaluatedCode['slots'], evaluate: () => Evaluation): Evaluation {
  // The slot is null where the API server gives no namespace, as in match conditions.
  if (unreadableNamespace && slots[NAMESPACE_SLOT]) Object.assign(slots, { [NAMESPACE_SLOT]: unreadableNamespace });

  try {
    return evaluate();
  } catch (thrown) {
    if (!(thrown instanceof CannotDecide)) throw thrown;
    return { value: new CelError(thrown.message), cost: 0 };
  }
}
