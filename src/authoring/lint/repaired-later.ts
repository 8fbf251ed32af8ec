/**
 * Finds a policy that denies a workload for something that a mutation of its Pods would repair. Such a mutation runs when
 * the controller creates a Pod, which never happens for a denied workload. The policies are run on trial Pods.
 */

import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { BARE_POD, listPodVariants, usualImages, wrapTemplate } from '#authoring/simulate/samples';
import { type PolicyDocument, queryExpressions } from '#compiler/compile';
import type { Diagnostic } from '#engine/diagnostics';
import { type AdmissionRequest, WORKLOAD_KINDS } from '#engine/kubernetes';
import { type CompiledPolicies, type Decision, viewOf, withoutGroups } from '#engine/policy';
import { groupsOf, type JsonObject, objectAt, once } from '#engine/values';
import { TEAM_NAMESPACE } from './own-requests.ts';
import { ANY_REGISTRY, denyingEverywhere, inEveryNamespace, runnerOf } from './trial-runs.ts';

/** The `metadata` and `spec` of a Pod before and after one mutating policy. */
interface Repair {
  readonly mutation: string;
  readonly before: JsonObject;
  readonly after: JsonObject;
}

/**
 * A Deployment's ReplicaSet gets a template that is mutated already, so a sample of its own would mislead.
 * Hardly anybody writes a ReplicationController.
 */
const LEFT_OUT: readonly string[] = ['ReplicaSet', 'ReplicationController'];

export function deniedBeforeRepair(
  documents: readonly PolicyDocument[],
  compiled: CompiledPolicies,
): readonly Diagnostic[] {
  const view = viewOf(withoutGroups(compiled), {});
  const validating = view.validating.map(denyingEverywhere).filter(({ bindings }) => bindings.length > 0);
  if (validating.length === 0) return [];

  const mutating = view.mutating.map(inEveryNamespace);
  const repairs = mutating.flatMap((mutation) => repairsBy(mutation, view));
  if (repairs.length === 0) return [];

  // A mutation that matches the workload too repairs it in time.
  const mutate = runnerOf({ ...view, mutating }, 'mutate', ANY_REGISTRY);
  const trials = WORKLOAD_KINDS.filter(({ kind }) => !LEFT_OUT.includes(kind)).flatMap((kind) => {
    const requestFor = (pod: JsonObject): AdmissionRequest => {
      const request = requestOf(wrapTemplate(kind, pod, {}));
      return { ...request, object: mutate(request)?.object ?? request.object ?? null };
    };
    return repairs.map(({ mutation, before, after }) => ({
      mutation,
      before: requestFor(before),
      after: once(() => requestFor(after)),
    }));
  });

  return validating.flatMap((policy) => {
    const validate = runnerOf({ ...view, validating: [policy], mutating: [] }, 'validate', ANY_REGISTRY);
    const denialsOf = (request: AdmissionRequest): readonly Decision[] | undefined =>
      validate(request)?.decisions.filter(({ action, ignored }) => action !== 'Audit' && !ignored);

    const isRepairing = ({ before, after }: (typeof trials)[number]): boolean => {
      const denials = denialsOf(before) ?? [];
      return denials.length > 0 && isRepaired(denials, denialsOf(after()));
    };

    const repairing = groupsOf(trials, ({ mutation }) => mutation).flatMap(
      (ofMutation) => ofMutation.find(isRepairing) ?? [],
    );
    const document = documents.find(({ kind, name }) => kind === 'ValidatingAdmissionPolicy' && name === policy.name);
    return document ? repairing.map(({ before, mutation }) => diagnosticOf(document, before.kind.kind, mutation)) : [];
  });
}

/**
 * Whether some check has fewer faults after the mutation. A message can list several, with `; ` between them. The
 * trial Pod may then still fail for another one, such as a missing limit, which a real Pod does not have.
 */
function isRepaired(before: readonly Decision[], after: readonly Decision[] | undefined): boolean {
  const faultsIn = (denials: readonly Decision[], wanted: Decision['check']): number =>
    denials.filter(({ check }) => check === wanted).flatMap(({ message }) => message.split('; ')).length;

  return after !== undefined && before.some(({ check }, _, all) => faultsIn(after, check) < faultsIn(all, check));
}

function repairsBy(mutation: CompiledPolicies['mutating'][number], view: CompiledPolicies): readonly Repair[] {
  const mutate = runnerOf({ ...view, validating: [], mutating: [mutation] }, 'mutate', ANY_REGISTRY);
  const repairsOf = (before: JsonObject): readonly Repair[] => {
    const { object, changes } = mutate(requestOf({ apiVersion: 'v1', kind: 'Pod', ...before })) ?? {};
    if (!object || !changes) return [];

    const { apiVersion: _, kind: __, status: ___, ...after } = object;
    return [{ mutation: mutation.name, before, after }];
  };

  const usual = usualPods(view).flatMap(repairsOf);
  if (usual.length > 0) return usual;

  // It is only for some Pods, such as those with a label.
  const conditions = mutation.matchConditions.map(({ expression }) => expression);
  const matching = listPodVariants(queryExpressions(conditions)).find(({ pod }) => repairsOf(pod).length > 0);
  return matching ? repairsOf(matching.pod) : [];
}

function usualPods(view: CompiledPolicies): readonly JsonObject[] {
  return [
    BARE_POD,
    ...usualImages(view).map((image) => ({ ...BARE_POD, spec: { containers: [{ name: 'app', image }] } })),
  ];
}

const builtinKinds = once(() => clusterKindsFor({}));

function requestOf(object: JsonObject): AdmissionRequest {
  const metadata = { ...objectAt(object, 'metadata'), name: 'trial', namespace: TEAM_NAMESPACE };
  return buildRequest({ object: { ...object, metadata } }, builtinKinds());
}

function diagnosticOf(document: PolicyDocument, kind: string, mutation: string): Diagnostic {
  return {
    severity: 'warning',
    code: 'denied-before-mutation',
    message: `this denies a ${kind} for something that the mutation \`${mutation}\` would repair in its Pods`,
    help: 'let the binding only warn about workloads, or have teams set those fields in their templates',
    field: 'spec.matchConstraints',
    span: document.span(['spec', 'matchConstraints']),
  };
}
