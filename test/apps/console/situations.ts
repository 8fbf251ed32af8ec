/** Inputs on which a playground with a judge of its own would differ from `postern check`. */
import { readFileSync } from 'node:fs';
import { object, policy, withParam } from '../../support/fixtures/manifests.ts';

const textOf = (...items) =>
  items
    .flat()
    .map((item) => JSON.stringify(item))
    .join('\n---\n');
const example = (name) => readFileSync(`examples/policies/${name}.yaml`, 'utf8');
const forResource = (group, resource) => ({
  spec: {
    matchConstraints: {
      resourceRules: [
        { apiGroups: [group], apiVersions: ['v1'], operations: ['CREATE', 'UPDATE'], resources: [resource] },
      ],
    },
  },
});

const CONTAINERS = [{ name: 'app', image: 'app:1' }];
const POD = { ...object('Pod', 'web', 'shop'), spec: { hostNetwork: true, containers: CONTAINERS } };
const SERVICE = { ...object('Service', 'web', 'shop'), spec: { ports: [{ port: 80 }] } };
const namespace = (labels) => object('Namespace', 'shop', undefined, { labels });
const workload = (kind, podSpec, spec = {}) => ({
  ...object(kind, 'web', 'shop'),
  apiVersion: 'apps/v1',
  spec: {
    selector: { matchLabels: { app: 'web' } },
    template: { metadata: { labels: { app: 'web' } }, spec: { containers: CONTAINERS, ...podSpec } },
    ...spec,
  },
});
const CRON_JOB = {
  ...object('CronJob', 'backup', 'shop'),
  apiVersion: 'batch/v1',
  spec: { schedule: '0 0 * * *', jobTemplate: { spec: { template: { spec: { containers: CONTAINERS } } } } },
};

const NO_HOST_NETWORK = '!object.spec.?hostNetwork.orValue(false)';
const PODS = forResource('', 'pods');
const [FOR_PODS, BINDING] = policy('p', NO_HOST_NETWORK, PODS);
const IN_PROD = textOf(FOR_PODS, {
  ...BINDING,
  spec: { ...BINDING.spec, matchResources: { namespaceSelector: { matchLabels: { env: 'prod' } } } },
});
const READS_ENV = textOf(policy('p', `namespaceObject.metadata.labels.env != 'prod' || ${NO_HOST_NETWORK}`, PODS));
const WITH_PARAM = policy('p', 'true', { resources: ['pods'], ...withParam({ name: 'limits' }) });
const GET_NAMESPACE = 'paste into Cluster the output of `kubectl get namespace shop -o yaml`';

/** By their names. `title` is the playground's verdict, and `supply` a part of what it asks for before it saves a test. */
export const SITUATIONS = {
  'a selector for an unknown namespace': {
    cluster: IN_PROD,
    object: textOf(POD),
    title: 'Not checked',
    supply: GET_NAMESPACE,
  },
  'a compliant object under such a selector': {
    cluster: IN_PROD,
    object: textOf({ ...POD, spec: { containers: CONTAINERS } }),
    title: 'Labels unknown',
    supply: GET_NAMESPACE,
  },
  'a namespace that the selector does not match': {
    cluster: IN_PROD,
    object: textOf(namespace({ env: 'dev' }), POD),
    title: 'No policy applies',
  },
  'a label of an unknown namespace': {
    cluster: READS_ENV,
    object: textOf(POD),
    title: 'Not checked',
    supply: GET_NAMESPACE,
  },
  'a label that an own Namespace lacks': {
    cluster: READS_ENV,
    object: textOf(namespace({ team: 'a' }), POD),
    title: 'Not checked',
    supply: GET_NAMESPACE,
  },
  'a Namespace after its Pod': { cluster: IN_PROD, object: textOf(POD, namespace({ env: 'prod' })), title: 'Denied' },
  'a Pod after a Service': { cluster: example('no-host-network'), object: textOf(SERVICE, POD), title: 'Denied' },
  'a List': {
    cluster: example('no-host-network'),
    object: textOf({ apiVersion: 'v1', kind: 'List', items: [SERVICE, POD] }),
    title: 'Denied',
  },
  'the Jobs of a CronJob': {
    cluster: textOf(policy('p', 'has(object.spec.ttlSecondsAfterFinished)', forResource('batch', 'jobs'))),
    object: textOf(CRON_JOB),
    title: 'Its Jobs would be denied',
  },
  'the claims of a StatefulSet': {
    cluster: textOf(policy('p', "object.spec.storageClassName != 'fast'", forResource('', 'persistentvolumeclaims'))),
    object: textOf(
      workload(
        'StatefulSet',
        {},
        { volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { storageClassName: 'fast' } }] },
      ),
    ),
    title: 'Its PersistentVolumeClaims would be denied',
  },
  'an update that creates no Pod': {
    cluster: example('no-host-network'),
    operation: 'UPDATE',
    oldObject: textOf(workload('Deployment', { hostNetwork: true }, { replicas: 3 })),
    object: textOf(workload('Deployment', { hostNetwork: true }, { replicas: 1 })),
    title: 'No policy applies',
  },
  'a param without a namespace': {
    cluster: textOf(WITH_PARAM, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'limits' } }),
    object: textOf({ ...POD, metadata: { name: 'web' } }),
    title: 'Not checked',
    supply: 'the ConfigMap default/limits',
  },
  'a patch for the Pods of a Deployment': {
    cluster: example('default-team'),
    object: textOf(workload('Deployment')),
    title: 'Allowed, and its Pods are changed',
  },
};
