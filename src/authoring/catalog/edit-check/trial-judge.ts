/** Lets the engine judge a request in a made-up cluster and namespace. Mutations do not run. */

import { type AssumedCluster, assumedCluster, decideThroughPhases, type Submission } from '#authoring/simulate';
import { type Labels, NAMESPACE_NAME } from '#engine/kubernetes';
import { type CompiledPolicies, type Decision, type EvaluatedCode, notedExceptions, viewOf } from '#engine/policy';
import { groupBy, type JsonObject, memoFor, stringAt } from '#engine/values';
import { type Engine, loadEngine } from '#runtime/admission';
import type { TrialSituation } from './situations.ts';
import type { Met } from './unmet.ts';

export interface Judgement {
  /** The checks that deny the request. An error, and a request that cannot be decided, count as one check each. */
  readonly denied: ReadonlySet<string>;
  /** The checks that fail, whatever their bindings do. */
  readonly failed: ReadonlySet<string>;
  readonly denials: readonly Decision[];
  /** The names of the exceptions that let a check pass. */
  readonly exceptions: readonly string[];
}

export type TrialJudge = (
  submission: Submission,
  situation: TrialSituation,
  facts: AssumedCluster,
) => Promise<Judgement>;

/** `defaultParams` stand in for each param that a binding names and the project lacks: a cluster can have it. */
export function trialJudge(
  compiled: CompiledPolicies,
  defaultParams: readonly JsonObject[],
  now: number,
  met?: Met,
): TrialJudge {
  const options = {
    lazy: false,
    observe({ code, evaluation: { value } }: EvaluatedCode): void {
      if (value === true) met?.wereTrue.add(code);
      if (value === false) met?.wereFalse.add(code);
    },
  };
  const engines = memoFor<Engine>();

  return async (submission, { cluster, namespace }, facts) => {
    const view = viewOf(compiled, { ...cluster, now });
    const engine = engines(view, '', () => loadEngine(view, met && options));
    const standIns = standInParams(view, defaultParams, namespace[NAMESPACE_NAME] ?? '');
    const source = assumedCluster({
      ...facts,
      namespaces: new Map([[namespace[NAMESPACE_NAME] ?? '', namespaceWith(namespace)]]),
      params: new Map([...facts.params, ...standIns]),
    });

    const result = await decideThroughPhases(engine, submission.request, source, {
      ...submission,
      phases: ['validate'],
    });
    if (result.kind === 'undecided') return { ...judgementOf([]), denied: new Set(['undecided']) };

    const judgement = judgementOf(result.outcome.decisions.filter(({ ignored }) => !ignored));
    for (const name of judgement.exceptions) met?.exceptions.add(name);
    return judgement;
  };
}

function judgementOf(decisions: readonly Decision[]): Judgement {
  const denials = decisions.filter(({ action }) => action === 'Deny' || action === 'Error');
  return {
    denied: new Set(denials.map(checkIn)),
    failed: new Set(decisions.map(checkIn)),
    denials,
    exceptions: decisions.flatMap(({ message }) => notedExceptions(message)),
  };
}

/**
 * Names a decision's check together with its param. A test object can violate two params alike, while another object
 * violates only one of them.
 */
export function checkIn({ action, check = '', param = '' }: Decision): string {
  return action === 'Error' ? 'error' : `${check} ${param}`;
}

function namespaceWith(labels: Labels): JsonObject {
  return { apiVersion: 'v1', kind: 'Namespace', metadata: { name: labels[NAMESPACE_NAME] ?? '', labels } };
}

/** By `<apiVersion>/<kind>`. The engine asks for them only if the bundle has no such param. */
function standInParams(
  { validating }: CompiledPolicies,
  defaultParams: readonly JsonObject[],
  requestNamespace: string,
): ReadonlyMap<string, readonly JsonObject[]> {
  const references = validating.flatMap(({ bindings }) => bindings.flatMap(({ paramRef }) => paramRef ?? []));
  const params = references.flatMap(({ name = 'selected', namespace = requestNamespace, selector }) =>
    defaultParams.map((param) => ({ ...param, metadata: { name, namespace, labels: selector?.matchLabels ?? {} } })),
  );
  return groupBy(params, (param) => `${stringAt(param, 'apiVersion')}/${stringAt(param, 'kind')}`);
}
