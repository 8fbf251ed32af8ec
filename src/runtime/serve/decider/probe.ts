/**
 * Answers a probe: a dry run that postern sends through a cluster's API server, to prove that the function answers and
 * with which revision. `decider.ts` calls this in place of the policies.
 *
 * The probe is admitted, and its warnings carry the report. That names each kind of fact which the cluster's policies
 * need and the function cannot get.
 */

import type { Needs } from '#engine/policy';
import { decodeReview, encodeReview, type ProbeReport, probeWarnings, registryWarnings } from '#runtime/admission';
import { DOCUMENT_FORMAT } from '#runtime/bundle';
import { FactError, type FactSource, type FactsScope, paramNeedOf, separateNeeds, sourcesOf } from '#runtime/facts';
import type { RegistryReport } from '#runtime/images';
import { errorAnswer, type ReviewAnswer } from './answer.ts';
import type { FactsReference } from './fact-sources.ts';
import { OldSourceError, refusalText } from './old-facts.ts';

export interface ProbeTask {
  /** What is known before any fact is tried (`steps/review-task.ts`). */
  readonly report: ProbeReport;
  /** The facts that the routing's policies can ask for. Without it, none is tried. */
  readonly scope?: FactsScope | undefined;
  readonly hasAttestors?: boolean;
  /** The public keys that the instance trusts. Absent if it checks no signatures. */
  readonly trusted?: readonly string[] | undefined;
  readonly registries?: readonly RegistryReport[];
  /** Set if the instance refuses the store's snapshot, because that is dated before the one in use. */
  readonly refused?: FactsReference['refused'] | undefined;
}

/** `facts` describes the failures. `old` says that they are only of sources which still have a last state. */
type FactFailures = Pick<ProbeReport, 'facts' | 'old'>;

/**
 * Answers a probe with an admission whose warnings carry the report. It first tries a sample of each kind of fact in
 * the scope, for which `namespace` should be one that the cluster has.
 */
export async function answerProbe(
  { report, scope, hasAttestors, trusted, registries = [], refused }: ProbeTask,
  text: string,
  source: FactSource | undefined,
  namespace = 'default',
): Promise<ReviewAnswer> {
  const review = decodeReview(text);
  if (review.kind === 'rejection') return errorAnswer(review);

  const failures = scope && (await describeFailures(source, sampleNeeds(scope, namespace)));
  const facts = failures && refused ? withRefusal(failures, refused.time) : failures;

  const abilities = {
    format: DOCUMENT_FORMAT,
    ...(hasAttestors && { attestors: true as const }),
    ...(trusted && { keys: trusted.join(',') }),
  };
  const warnings = [...probeWarnings({ ...report, ...facts, ...abilities }), ...registryWarnings(registries)];
  return {
    kind: 'allowed',
    body: encodeReview(review, {
      verdict: { allowed: true, warnings, rawWarnings: warnings, auditAnnotations: {} },
      patch: [],
    }),
  };
}

/**
 * Adds to the failures that the instance refuses the store's snapshot. That comes first, because it can be the cause of
 * the rest. By itself it only makes the facts `old`: each source still has a last state.
 */
function withRefusal(failures: FactFailures, time: number): FactFailures {
  if (failures.facts === undefined) return { facts: refusalText(time), old: true };
  return { ...failures, facts: `${refusalText(time)}; ${failures.facts}` };
}

/**
 * Asks for each need alone, and describes the failures with their sources. If there are several sources and all fail,
 * the cause is the cluster's, and is said once.
 */
async function describeFailures(facts: FactSource | undefined, needs: Needs): Promise<FactFailures> {
  if (!facts) return { facts: 'the cluster has no facts' };

  const asked = separateNeeds(needs).map(async (need) => ({
    name: sourcesOf(need)[0],
    failure: await tryNeeds(facts, need),
  }));
  const results = await Promise.all(asked);
  const failed = results.flatMap(({ name, failure }) => (failure === undefined ? [] : [{ name, failure }]));

  const [first] = failed;
  if (!first) return {};

  const old = failed.every(({ failure }) => failure instanceof OldSourceError) && { old: true as const };
  const failedSources = new Set(failed.map(({ name }) => name));
  if (failed.length === results.length && failedSources.size > 1) return { facts: first.failure.message, ...old };

  // Commands find a source in this text by its name in double quotes (`fleet/operations/state/source-problems.ts`).
  const texts = failed.map(({ name, failure: { message } }) =>
    message.includes(`"${name}"`) ? message : `${message} (source "${name}")`,
  );
  return { facts: [...new Set(texts)].join('; '), ...old };
}

/** Asks for the needs, and returns the `FactError` or the first unknown fact. An absent object is not a failure. */
async function tryNeeds(source: FactSource, needs: Needs): Promise<{ readonly message: string } | undefined> {
  try {
    const { namespaces, params, access, objects } = await source.answer(needs);
    return [...namespaces.values(), ...params.values(), ...access.values(), ...(objects?.values() ?? [])].find(
      (fact) => fact.kind === 'unknown',
    );
  } catch (error) {
    if (error instanceof FactError) return error;
    throw error;
  }
}

/** Builds one need for each entry of a scope, in `namespace` where the entry names none. */
function sampleNeeds({ namespaces, params, access, lookups }: FactsScope, namespace: string): Needs {
  // RBAC allows this group everything, so a snapshot can answer also where a cluster has other authorizers.
  const user = { username: 'postern-probe', groups: ['system:masters'] };
  return {
    kind: 'needs',
    namespaces: namespaces ? [namespace] : [],
    params: params.map((scope) => ({ ...(scope.namespaced && { namespace }), ...paramNeedOf(scope) })),
    ...(lookups && {
      objects: lookups.map((lookup) => ({
        key: JSON.stringify(lookup),
        ...(lookup.namespaced && { namespace }),
        ...(lookup.verb === 'get' && { name: 'postern-probe' }),
        ...lookup,
      })),
    }),
    access: access ? [{ key: 'probe', user, verb: 'get', path: '/healthz' }] : [],
  };
}
