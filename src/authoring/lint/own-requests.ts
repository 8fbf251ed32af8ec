/**
 * Requests that Kubernetes sends by itself, with content that no team can change (Kubernetes: pkg/controller,
 * pkg/scheduler and pkg/kubelet).
 */
import type { JsonObject } from '#engine/values';

export interface OwnRequest {
  /** Completes "this denies …". */
  readonly what: string;
  /** Completes "…, so". */
  readonly harm: string;
  /** The request, as in a `tests.yaml`. */
  readonly request: JsonObject;
  /** The object takes its labels from one that people write. */
  readonly hasChosenLabels?: true;
}

export const TEAM_NAMESPACE = 'shop';

const GROUPS = ['system:serviceaccounts', 'system:serviceaccounts:kube-system', 'system:authenticated'];
const controller = (name: string): JsonObject => ({
  username: `system:serviceaccount:kube-system:${name}`,
  groups: GROUPS,
});
const KUBELET = { username: 'system:node:node-1', groups: ['system:nodes', 'system:authenticated'] };
const SCHEDULER = { username: 'system:kube-scheduler', groups: ['system:authenticated'] };

function manifest(apiVersion: string, kind: string, metadata: JsonObject, fields: JsonObject = {}): JsonObject {
  return { apiVersion, kind, metadata: { namespace: TEAM_NAMESPACE, ...metadata }, ...fields };
}

function ownedBy(apiVersion: string, kind: string): JsonObject {
  return { ownerReferences: [{ apiVersion, kind, name: 'web', uid: 'a', controller: true }] };
}

const ACCOUNT = manifest('v1', 'ServiceAccount', { name: 'default' });
const ROOT_CA = manifest(
  'v1',
  'ConfigMap',
  { name: 'kube-root-ca.crt', annotations: { 'kubernetes.io/description': 'The CA bundle of the API server.' } },
  { data: { 'ca.crt': '-----BEGIN CERTIFICATE-----' } },
);
const POD_NAME = { name: 'web-x2k9z' };
const POD = manifest(
  'v1',
  'Pod',
  { ...POD_NAME, ...ownedBy('apps/v1', 'ReplicaSet') },
  { spec: { containers: [{ name: 'web', image: 'web:1' }] } },
);
const POD_REFERENCE = { apiVersion: 'v1', kind: 'Pod', ...POD_NAME };

const STAYS_TERMINATING = 'a deleted namespace stays Terminating';

export const OWN_REQUESTS: readonly OwnRequest[] = [
  {
    what: 'the ServiceAccount `default` of a new namespace',
    harm: 'no Pod that uses it can start',
    request: { user: controller('service-account-controller'), object: ACCOUNT },
  },
  {
    what: 'the ConfigMap `kube-root-ca.crt` of a new namespace',
    harm: 'no Pod with a token can start',
    request: { user: controller('root-ca-cert-publisher'), object: ROOT_CA },
  },
  {
    what: 'the deletion of the ServiceAccount `default`',
    harm: STAYS_TERMINATING,
    request: { user: controller('namespace-controller'), oldObject: ACCOUNT },
  },
  {
    what: 'the deletion of the ConfigMap `kube-root-ca.crt`',
    harm: STAYS_TERMINATING,
    request: { user: controller('namespace-controller'), oldObject: ROOT_CA },
  },
  {
    what: 'the deletion of a Pod by its ReplicaSet',
    harm: 'no Deployment can roll out or scale down',
    request: { user: controller('replicaset-controller'), oldObject: POD },
    hasChosenLabels: true,
  },
  {
    what: "the scheduler's binding of a Pod",
    harm: 'no Pod gets a node',
    request: {
      user: SCHEDULER,
      resource: 'pods',
      subResource: 'binding',
      object: manifest('v1', 'Binding', POD_NAME, { target: { kind: 'Node', name: 'node-1' } }),
    },
  },
  {
    what: 'the token that a kubelet asks for',
    harm: 'no Pod with a token can start',
    request: {
      user: KUBELET,
      resource: 'serviceaccounts',
      subResource: 'token',
      object: manifest(
        'authentication.k8s.io/v1',
        'TokenRequest',
        { name: 'default' },
        { spec: { expirationSeconds: 3_607, boundObjectRef: POD_REFERENCE } },
      ),
    },
  },
  {
    what: 'the EndpointSlices of a Service',
    harm: 'no Service gets traffic',
    request: {
      user: controller('endpointslice-controller'),
      object: manifest(
        'discovery.k8s.io/v1',
        'EndpointSlice',
        { generateName: 'web-', ...ownedBy('v1', 'Service') },
        { addressType: 'IPv4', endpoints: [{ addresses: ['10.0.0.1'] }], ports: [{ port: 80 }] },
      ),
    },
    hasChosenLabels: true,
  },
  {
    what: 'the Endpoints of a Service',
    harm: 'what still reads them finds no Pods',
    request: { user: controller('endpoint-controller'), object: manifest('v1', 'Endpoints', { name: 'web' }) },
    hasChosenLabels: true,
  },
  {
    what: "a StatefulSet's ControllerRevision",
    harm: 'it creates no Pods',
    request: {
      user: controller('statefulset-controller'),
      object: manifest(
        'apps/v1',
        'ControllerRevision',
        { name: 'web-5d8f7c9b6d', ...ownedBy('apps/v1', 'StatefulSet') },
        { revision: 1, data: {} },
      ),
    },
    hasChosenLabels: true,
  },
  {
    what: "a kubelet's Events",
    harm: '`kubectl describe` no longer says why a Pod fails',
    request: {
      user: KUBELET,
      object: manifest('v1', 'Event', { name: 'web-x2k9z.1' }, { involvedObject: POD_REFERENCE, reason: 'BackOff' }),
    },
  },
];
