/**
 * Checks the findings about simulated Pods against a cluster's real Pods.
 *
 * A stored workload is also judged by a Pod that postern makes from its template. That Pod lacks what other webhooks
 * add, such as the image for Istio's `image: auto`. So if the workload has real Pods of its present template, their
 * results take precedence.
 */
import { guessTemplatePath } from '#engine/kubernetes';
import { type JsonObject, stringAt, valueAt } from '#engine/values';
import {
  isSkipped,
  type Judged,
  type ObjectFinding,
  type ObjectResult,
  type ObjectToJudge,
  type SkippedInput,
  verdictOfFindings,
} from '../results.ts';
import { controllerOf, workloadOf, workloadText } from './workloads.ts';

type PolicyCheck = Pick<ObjectFinding, 'policy' | 'check'>;

/**
 * Creates a filter for the results of one cluster. It drops each finding about a simulated Pod that no real Pod of the
 * workload has. Pass it the results of Pods first: it remembers their owners and failed checks, but not the Pods.
 *
 * If it drops nothing, it returns the very same result, so callers can compare by identity.
 */
export function believingRealPods(): (
  subject: ObjectToJudge | SkippedInput | undefined,
  result: ObjectResult,
) => ObjectResult {
  const failedByOwner = new Map<string, Set<string>>();

  return (subject, result) => {
    if (!subject || isSkipped(subject) || isSkipped(result) || subject.resource === undefined) return result;
    const { object, resource } = subject;

    if (resource === 'pods') {
      for (const owner of ownersOf(object))
        failedByOwner.set(owner, new Set([...(failedByOwner.get(owner) ?? []), ...result.findings.map(checkKey)]));
      return result;
    }

    const failed = failedByOwner.get(ownerKey(object, stringAt(object, 'kind'), stringAt(object, 'metadata', 'name')));
    return failed && runsPresentTemplate(object) ? withoutRefuted(result, failed) : result;
  };
}

/** Returns the keys of a Pod's workload and of its controller. Empty if the Pod has no controller or has ended. */
function ownersOf(pod: JsonObject): readonly string[] {
  const controller = controllerOf(pod);
  if (!controller || ['Succeeded', 'Failed'].includes(stringAt(pod, 'status', 'phase'))) return [];

  const { kind, name } = workloadOf(pod);
  return [ownerKey(pod, kind, name), ownerKey(pod, stringAt(controller, 'kind'), stringAt(controller, 'name'))];
}

/**
 * Returns a key such as `Deployment shop/web`. It is cloned, so that it does not keep a whole page of a list in memory.
 */
function ownerKey(object: JsonObject, kind: string, name: string): string {
  return structuredClone(workloadText({ kind, name, namespace: stringAt(object, 'metadata', 'namespace') }));
}

function checkKey({ policy, check = '' }: PolicyCheck): string {
  return `${policy} ${check}`;
}

/** The field of a workload's status that counts the Pods of its present template. */
const UPDATED_PODS: ReadonlyMap<string, string> = new Map([
  ['DaemonSet', 'updatedNumberScheduled'],
  ['Deployment', 'updatedReplicas'],
  ['Rollout', 'updatedReplicas'],
  ['StatefulSet', 'updatedReplicas'],
]);

/**
 * Whether a workload that has Pods runs some of its present template. If a policy blocks its rollout, only old Pods
 * run, and those prove nothing about the template.
 */
function runsPresentTemplate(workload: JsonObject): boolean {
  // A real Pod is judged without its node, so it cannot stand for a template that names one.
  const kind = stringAt(workload, 'kind');
  if (stringAt(workload, ...guessTemplatePath(kind), 'spec', 'nodeName') !== '') return false;

  // The template of a Job, or of a ReplicaSet that has a controller, never changes.
  if (kind === 'Job' || (kind === 'ReplicaSet' && controllerOf(workload))) return true;

  const generation = Number(valueAt(workload, 'metadata', 'generation'));
  const observed = Number(valueAt(workload, 'status', 'observedGeneration'));
  const counter = UPDATED_PODS.get(kind);
  // Without a status that counts them, the Pods are known to be current only if the spec was never changed.
  if (counter === undefined || !observed) return generation === 1;
  return observed === generation && Number(valueAt(workload, 'status', counter)) > 0;
}

/** Drops the findings about simulated Pods, and their violators, unless a real Pod `failed` the same check. */
function withoutRefuted(result: Judged, failed: ReadonlySet<string>): Judged {
  // A finding without a check can be about a whole policy, and one without a policy about the whole Pod.
  const isConfirmed = (finding: ObjectFinding): boolean =>
    [finding, { policy: finding.policy }, { policy: '' }].some((check) => failed.has(checkKey(check)));
  // An error can come from what only a new Pod lacks, such as its name.
  const isRefuted = (finding: ObjectFinding): boolean =>
    finding.isAboutPods && ['Deny', 'Warn', 'Audit'].includes(finding.action) && !isConfirmed(finding);

  const findings = result.findings.filter((finding) => !isRefuted(finding));
  if (findings.length === result.findings.length) return result;

  const left = new Set(findings.map(checkKey));
  const violators = (result.violators ?? []).filter((violator) => left.has(checkKey(violator)));
  return { ...result, result: verdictOfFindings(findings), findings, violators };
}
