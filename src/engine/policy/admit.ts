/** Decides about one request. The result depends only on the policies, the request and the facts. */

import { type DiffOperation, diff } from '#engine/jsonpatch';
import { type AdmissionRequest, excludedFromPolicies, type Status } from '#engine/kubernetes';
import type { JsonObject, Work } from '#engine/values';
import type { PolicySet } from './compiled/policy-set.ts';
import { accessValues } from './evaluation/authorizer-values.ts';
import type { Dispatch } from './evaluation/dispatch.ts';
import { namespaceViews, requestValues } from './evaluation/environment.ts';
import { objectCheck } from './evaluation/object-check.ts';
import { type Journal, traceTo } from './evaluation/trace.ts';
import type { Facts } from './facts/facts.ts';
import { factsReader } from './facts/facts-reader.ts';
import { isInability, needsCollector } from './facts/needs.ts';
import { ImageFacts } from './images/image-facts.ts';
import { objectFacts } from './lookups/object-facts.ts';
import { type Attributes, attributesOf } from './matching/attributes.ts';
import { labelReader } from './matching/match-request.ts';
import { dispatchMutating, type MutatingResult } from './mutating/dispatch-mutating.ts';
import { patchersOnce } from './mutating/find-patcher.ts';
import type { Guard } from './mutating/guard.ts';
import { errorStatus } from './mutating/policy-errors.ts';
import { reinvocation } from './mutating/reinvocation.ts';
import type { Answer, Outcome, Phase, Skipped, Verdict } from './outcome.ts';
import { Interrupted, isCertain, missingPatch, undecided, unlessSkipped } from './undecided.ts';
import { denialStatus } from './validating/denial-status.ts';
import { dispatchValidating } from './validating/dispatch-validating.ts';
import { filterWarnings } from './validating/warnings.ts';

/**
 * The API server's decision about a request in a phase, the facts that are missing for it, or why it cannot be decided
 * here. In the validating phase the request must have the mutated object, with its generated name. `work` bounds the
 * whole review.
 */
export function admit(
  set: PolicySet,
  phase: Phase,
  request: AdmissionRequest,
  facts: Facts,
  work: Work,
  guard?: Guard,
): Answer {
  const attributes = attributesOf(request, phase);
  const skipped = guard ? [...guard.undecided] : [];
  const input: Input = { set, attributes, facts, work, skipped, isGuarded: guard !== undefined };
  try {
    return phase === 'mutate' ? admitMutating(input) : admitValidating(input);
  } catch (thrown) {
    if (isInability(thrown)) return undecided(thrown, input.skipped);
    throw thrown;
  }
}

interface Input {
  readonly set: PolicySet;
  readonly attributes: Attributes;
  readonly facts: Facts;
  readonly work: Work;
  readonly skipped: Skipped[];
  readonly isGuarded: boolean;
}

function admitValidating(input: Input): Answer {
  const { attributes, skipped } = input;
  const journal: Journal = { decisions: [], records: [] };
  if (excludedFromPolicies(attributes.resource.group, attributes.resource.resource)) return outcome({ journal });

  const dispatch = openDispatch('validate', input, journal);
  const { denials, rawWarnings, auditAnnotations, status } = dispatchValidating(dispatch);
  const [first] = denials;
  const decided = outcome({
    status: status ?? (first && denialStatus(attributes, first)),
    rawWarnings,
    auditAnnotations,
    passes: 1,
    journal,
  });

  const needs = dispatch.collector.needs();
  if (decided.verdict.allowed) return needs ?? unlessSkipped(decided, skipped);
  return needs ? { ...needs, denial: decided } : decided;
}

/** A binding that stops halfway may have changed the object, so the phase begins again without it. */
function admitMutating(input: Input): Answer {
  for (;;) {
    try {
      return runMutating(input);
    } catch (thrown) {
      if (!(thrown instanceof Interrupted)) throw thrown;
    }
  }
}

function runMutating(input: Input): Answer {
  const { attributes, facts, work, skipped } = input;
  const journal: Journal = { decisions: [], records: [] };
  const original = attributes.object;
  const { group, resource } = attributes.resource;
  if (attributes.operation === 'DELETE' || excludedFromPolicies(group, resource)) {
    return outcome({ object: original, journal });
  }

  // Run the mutations, and once more if they have changed the object.
  const reinvoked = reinvocation();
  const first = openDispatch('mutate', input, journal);
  let object = original;
  let passes = 0;
  for (const pass of [1, 2] as const) {
    passes = pass;
    const dispatch = pass === 1 ? first : withObject(first, object, facts);
    const result = dispatchMutating(dispatch, reinvoked, pass);
    const needs = dispatch.collector.needs();
    if (needs) return needs;

    const status = refusal(attributes, result);
    if (status) {
      const denial = outcome({ status, passes, journal });
      return isCertain(result.errors, skipped, pass, input.set) ? denial : unlessSkipped(denial, skipped);
    }

    const [firstSkipped] = skipped;
    if (result.missesPatch && firstSkipped) return missingPatch(firstSkipped.cause, skipped);

    object = result.object;
    if (!result.changed) break;
  }

  // The patch is the difference that both passes have made.
  if (object && object !== original) object = first.patcher(attributes.objectKind).asJson(object);
  const patch = object === original ? [] : diff(original, object, work);
  const rawWarnings = [...(first.images?.warnings ?? [])];
  return unlessSkipped(outcome({ object, patch, passes, rawWarnings, journal }), skipped);
}

function refusal(attributes: Attributes, { object, status, errors }: MutatingResult): Status | undefined {
  const [first, ...others] = errors;
  // k8s: an object without a name is named as the pass left it
  return status ?? (first && errorStatus({ ...attributes, object }, [first, ...others]));
}

/** The next pass: all but the object is as before. */
function withObject(dispatch: Dispatch, object: JsonObject | null, facts: Facts): Dispatch {
  const attributes = { ...dispatch.attributes, object };
  return { ...dispatch, attributes, checkObjects: objectCheck(attributes, facts, dispatch.work) };
}

function openDispatch(phase: Phase, input: Input, journal: Journal): Dispatch {
  const { set, attributes, facts, work, skipped, isGuarded } = input;
  return {
    phase,
    set,
    attributes,
    facts: factsReader(facts),
    collector: needsCollector(),
    skipped,
    isGuarded,
    journal,
    access: accessValues(attributes, facts),
    images: set.compiled.attestors && new ImageFacts(set.compiled.attestors, facts.images),
    objects: objectFacts(attributes, facts, work),
    trace: (context) => traceTo(journal, context),
    request: requestValues(attributes),
    namespaceViews: namespaceViews(),
    labels: labelReader(work),
    patcher: patchersOnce(set.patchers, work),
    scopes: new Map(),
    nativeData: new Set(),
    applied: new Map(),
    checkObjects: objectCheck(attributes, facts, work),
    work,
  };
}

/** The parts of an outcome; the others are empty. */
interface OutcomeParts {
  readonly status?: Status | undefined;
  readonly object?: JsonObject | null;
  readonly patch?: readonly DiffOperation[];
  readonly passes?: number;
  readonly rawWarnings?: readonly string[];
  readonly auditAnnotations?: Verdict['auditAnnotations'];
  readonly journal: Journal;
}

function outcome({
  status,
  object,
  patch = [],
  passes = 0,
  rawWarnings = [],
  auditAnnotations = {},
  journal,
}: OutcomeParts): Outcome {
  return {
    kind: 'outcome',
    verdict: {
      allowed: status === undefined,
      ...(status ? { status } : {}),
      warnings: filterWarnings(rawWarnings),
      rawWarnings,
      auditAnnotations,
    },
    ...(object ? { object } : {}),
    patch,
    passes,
    ...journal,
  };
}
