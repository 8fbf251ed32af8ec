/**
 * Leaves out of wildcard rules what a new node needs to get ready, so that it can join during an outage.
 *
 * src/engine/webhook/system-traffic.ts has the resources that wildcards leave out for every user, such as Nodes and
 * Leases. Those here are left out only for the users of Kubernetes and of its providers, because other users could
 * gain rights by them. Pods are never left out, not even a kubelet's mirror Pods.
 */
import type { MatchCondition, NamedRule } from '#engine/kubernetes';
import { commonRule, EVERYTHING, type Rule, restOfRule } from '#engine/webhook';
import { allOf, anyOfText, namedCondition, ruleText } from './condition-text.ts';

const NOT_JOINING_NODE = 'not-a-joining-node';
const NOT_PROVIDER_APPROVAL = 'not-a-providers-approval';

/** Whether a condition is of this file. Like `NOT_SYSTEM_TRAFFIC`, those are not checked again by the function. */
export function isForJoiningNodes({ name }: MatchCondition): boolean {
  return name === NOT_JOINING_NODE || name === NOT_PROVIDER_APPROVAL;
}

const IS_KUBELET = "request.userInfo.username.startsWith('system:node:')";
const IS_CERTIFICATE_CONTROLLER =
  "request.userInfo.username in ['system:kube-controller-manager', 'system:serviceaccount:kube-system:certificate-controller']";
/** GKE's is cmd/gcp-controller-manager of kubernetes/cloud-provider-gcp. The EKS User Guide lists the user of EKS. */
const IS_PROVIDER_CONTROLLER =
  "request.userInfo.username in ['system:gcp-controller-manager', 'eks:certificate-controller']";

type Write = readonly [user: string, group: string, resource: string];

/**
 * k8s: `NodeRules` in plugin/pkg/auth/authorizer/rbac/bootstrappolicy has all that a kubelet may write. Its other
 * writes, such as evictions and the status of volume claims, do not keep a node from getting ready.
 */
const WRITES: readonly Write[] = [
  // A kubelet reports itself as not ready until it has written this (`initializeCSINode` in pkg/volume/csi).
  [IS_KUBELET, 'storage.k8s.io', 'csinodes'],
  // It starts no Pod without the Pod's token, and is not ready without the Pod of the network plugin.
  [IS_KUBELET, '', 'serviceaccounts/token'],
  // It waits until its request for a client certificate is approved and signed.
  [IS_CERTIFICATE_CONTROLLER, 'certificates.k8s.io', 'certificatesigningrequests/approval'],
  [IS_CERTIFICATE_CONTROLLER, 'certificates.k8s.io', 'certificatesigningrequests/status'],
];

/** These have a condition of their own, so that stored routings without it still cover their policies (covers.ts). */
const PROVIDER_WRITES: readonly Write[] = [
  [IS_PROVIDER_CONTROLLER, 'certificates.k8s.io', 'certificatesigningrequests/approval'],
  [IS_PROVIDER_CONTROLLER, 'certificates.k8s.io', 'certificatesigningrequests/status'],
];

/**
 * Writes the conditions that a request is none of these writes. It is an empty list if the rule covers none of them, or
 * names those that it covers.
 */
export function unlessJoiningNode(rule: Rule): readonly MatchCondition[] {
  return [...unlessAmong(WRITES, rule, NOT_JOINING_NODE), ...unlessAmong(PROVIDER_WRITES, rule, NOT_PROVIDER_APPROVAL)];
}

function unlessAmong(writes: readonly Write[], rule: Rule, name: string): readonly MatchCondition[] {
  const texts = writes.flatMap(([user, group, resource]) => {
    const write: NamedRule = { ...EVERYTHING, apiGroups: [group], resources: [resource] };
    if (rule.resources.includes(resource) || !commonRule(rule, write)) return [];
    return allOf([ruleText(restOfRule(write, rule), false), 'has(request.userInfo.username)', user]);
  });
  return texts.length === 0 ? [] : namedCondition(name, [`!(${anyOfText(texts)})`]);
}
