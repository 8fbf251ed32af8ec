/**
 * Evaluates a request again, with the facts that the files lack marked as unknown. open-checks.ts compares the result
 * with the usual evaluation, in which the files are all that the cluster has.
 *
 * An unknown namespace or look-up becomes a CEL error. CEL ignores an error on one side of `||` and `&&` if the other
 * side decides, so an error remains only where the expression needs the fact.
 */
import { type Admission, boundRules, couldMatch } from '#authoring/simulate';
import { CelError, type Evaluation } from '#engine/cel/runtime.ts';
import { InputError } from '#engine/diagnostics';
import type { AdmissionRequest, NamedRule } from '#engine/kubernetes';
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
import { isObject, type JsonObject, memo, stringAt, stringifyJson } from '#engine/values';
import { decide, type Engine } from '#runtime/admission';
import type { FactSource } from '#runtime/facts';
import { knownPartOf } from './known-part.ts';
import { dependsOnLabels, selectingOnlyBy } from './namespace-selectors.ts';

/** A namespace that can have more labels in the cluster. */
export interface UnknownNamespace {
  /** The keys of the labels that it surely has. */
  readonly labels: readonly string[];
  /** What is missing, and how to supply it. */
  readonly cause: string;
  /** Whether no file has it. Otherwise expressions can read the part that its manifest has. */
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

/** Says which policies a trial evaluates. */
export interface TrialScope {
  /** Whether the policies that depend on the labels of the namespace take part. */
  readonly labels: boolean;
  /** Whether the policies with params take part. */
  readonly params: boolean;
  /** Whether the policies with look-ups take part. */
  readonly lookups: boolean;
  /** Lets expressions read what the files have of the namespace. Without it, all of `namespaceObject` is unknown. */
  readonly readsKnownPart?: true;
}

/** `usual` is the answer to the same request without unknown facts. The trial validates the object that it has made. */
export type RunTrial = (
  request: AdmissionRequest,
  usual: Admission,
  facts: FactSource,
  namespace: UnknownNamespace | undefined,
  scope: TrialScope,
) => Promise<TrialResult>;

interface TrialPolicies {
  readonly set: PolicySet;
  /** The rules of the mutations in the scope. A request that none of them matches is mutated as usual. */
  readonly mutationRules: readonly NamedRule[];
}

const NAMESPACE_SLOT = SLOTS.indexOf('namespaceObject');
/** How many sets of policies are kept. Each scope and each set of known labels needs its own. */
const CACHED_SETS = 32;

/** Gives the value of `namespaceObject` while the engine runs. The engine is synchronous, so requests do not share it. */
let hideNamespace: ((namespace: JsonObject) => JsonObject | CelError) | undefined;

export function trialRunner(compiled: CompiledPolicies): RunTrial {
  const cachedSet = memo<TrialPolicies>(CACHED_SETS);

  return async (request, usual, source, namespace, scope) => {
    const key = `${scope.labels} ${scope.params} ${scope.lookups} ${namespace?.labels}`;
    const { set, mutationRules } = cachedSet(key, () => loadForTrial(compiled, namespace?.labels, scope));
    const engine = engineWithout(namespace, scope, set);
    const run = async (phase: Phase, sent: AdmissionRequest) => {
      const decided = await decide({ engine, source, phase, request: sent });
      if (decided.kind !== 'undecided') return { outcome: decided.outcome, skipped: decided.outcome.undecided ?? [] };
      return { outcome: decided.partial, skipped: decided.partial?.undecided ?? decided.skipped ?? [] };
    };

    const object = usual.validated ?? request.object ?? null;
    const name = request.name || stringAt(object ?? undefined, 'metadata', 'name');
    const canMutateOtherwise = couldMatch(mutationRules, request.resource.group, request.resource.resource);
    const mutation = canMutateOtherwise ? await run('mutate', request) : { outcome: undefined, skipped: [] };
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

/** Loads the policies with selectors that test only the known `labels`, and without validations outside the scope. */
function loadForTrial(
  compiled: CompiledPolicies,
  labels: readonly string[] | undefined,
  scope: TrialScope,
): TrialPolicies {
  const widened = <Policy extends CompiledPolicy>(policy: Policy): Policy =>
    labels ? selectingOnlyBy(labels, policy) : policy;
  const isInScope = (policy: CompiledPolicy): boolean =>
    Boolean((scope.lookups && policy.lookups) || (scope.params && policy.paramKind)) ||
    (scope.labels && dependsOnLabels(policy));

  const policies = {
    ...compiled,
    // The error of one mutation must not end the request, or the others would not show what they do.
    mutating: compiled.mutating.map((policy) => ({ ...widened(policy), failurePolicy: 'Ignore' })),
    validating: compiled.validating.filter(isInScope).map(widened),
  };
  const set = loadPolicies(policies, { lazy: true, around: withUnknownsAsErrors });
  if ('error' in set) throw new InputError(set.error);
  return { set, mutationRules: boundRules({ validating: [], mutating: compiled.mutating.filter(isInScope) }) };
}

function engineWithout(
  namespace: UnknownNamespace | undefined,
  { readsKnownPart }: TrialScope,
  set: PolicySet,
): Engine {
  const hide: typeof hideNamespace =
    namespace && ((object) => (readsKnownPart ? knownPartOf(object, namespace.cause) : new CelError(namespace.cause)));

  return {
    admit(phase, request, facts, work) {
      hideNamespace = hide;
      return admit(set, phase, request, facts, work);
    },
  };
}

function withUnknownsAsErrors(slots: EvaluatedCode['slots'], evaluate: () => Evaluation): Evaluation {
  // The slot is null where the API server gives no namespace, as in match conditions.
  const namespace = slots[NAMESPACE_SLOT];
  if (hideNamespace && isObject(namespace))
    Object.assign(slots, { [NAMESPACE_SLOT]: hideNamespace(namespace as JsonObject) });

  try {
    return evaluate();
  } catch (thrown) {
    if (!(thrown instanceof CannotDecide)) throw thrown;
    return { value: new CelError(thrown.message), cost: 0 };
  }
}
