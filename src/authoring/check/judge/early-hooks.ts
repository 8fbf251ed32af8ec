/**
 * Finds the violations that a hook causes only on a first install. judge.ts judges such a hook a second time, in the
 * cluster from `clusterBeforeHook`, and merges the two results with `withHookWarnings`.
 *
 * Helm runs a `pre-install` hook before it creates the other objects of the chart, and so does Argo CD with a `PreSync`
 * hook. A policy that looks one of them up, such as the NetworkPolicy, then finds nothing. The files do not say whether
 * the cluster has those objects from an earlier release, so this is a warning.
 */
import { type JsonObject, stringAt } from '#engine/values';
import type { Snapshot } from '#runtime/facts';
import { isSkipped, type ObjectFinding, type ObjectResult, type ObjectToJudge, verdictOfFindings } from '../results.ts';

/** Each row has the annotation that lists a hook's phases, the early phase, and the annotation that orders hooks. */
const EARLY_HOOKS = [
  ['helm.sh/hook', 'pre-install', 'helm.sh/hook-weight'],
  ['argocd.argoproj.io/hook', 'PreSync', 'argocd.argoproj.io/sync-wave'],
] as const;

/** Returns an object's place in the order of creation, lowest first. It is infinite for all but early hooks. */
function hookWeight(object: JsonObject): number {
  const annotation = (key: string): string => stringAt(object, 'metadata', 'annotations', key);

  for (const [phases, early, weight] of EARLY_HOOKS) {
    const isEarly = annotation(phases)
      .split(',')
      .some((phase) => phase.trim() === early);
    if (isEarly) return Number(annotation(weight)) || 0;
  }
  return Number.POSITIVE_INFINITY;
}

/**
 * Returns the cluster as a new early hook finds it. In the hook's namespace, only hooks of a lower weight exist yet.
 * Returns `undefined` if the object is not a new early hook, or if nothing would be missing.
 */
export function clusterBeforeHook(
  { object, oldObject, previous }: ObjectToJudge,
  snapshot: Snapshot,
): Snapshot | undefined {
  const weight = hookWeight(object);
  if (oldObject || previous || weight === Number.POSITIVE_INFINITY) return undefined;

  const namespace = stringAt(object, 'metadata', 'namespace') || 'default';
  const isThere = (other: JsonObject): boolean =>
    stringAt(other, 'metadata', 'namespace') !== namespace || hookWeight(other) < weight;
  // In a simulated cluster, `params` has the objects of all kinds, also those that look-ups find.
  if ([...snapshot.params.values()].every((objects) => objects.every(isThere))) return undefined;

  return {
    ...snapshot,
    params: new Map([...snapshot.params].map(([kind, objects]) => [kind, objects.filter(isThere)])),
  };
}

/**
 * Adds the findings that only `early` has, which is the result in the cluster of `clusterBeforeHook`. They become
 * warnings, except that an `Audit` finding keeps its action.
 */
export function withHookWarnings(result: ObjectResult, early: ObjectResult): ObjectResult {
  if (isSkipped(result) || isSkipped(early)) return result;

  const isNew = ({ policy, message }: ObjectFinding): boolean =>
    !result.findings.some((known) => known.policy === policy && (known.message === message || known.couldDeny));
  const warnings = early.findings.filter(isNew).map((finding): ObjectFinding => {
    const effect = finding.action === 'Deny' ? ', and is denied' : '';
    const message = `on a first install, this hook runs before the other objects exist${effect}: ${finding.message}`;
    return { ...finding, message, action: finding.action === 'Audit' ? 'Audit' : 'Warn' };
  });

  const findings = [...result.findings, ...warnings];
  return { ...result, findings, result: verdictOfFindings(findings) };
}
