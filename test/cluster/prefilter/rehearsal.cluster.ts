/** The list of `check --outage`, held against a real outage: ordinary workloads, the shipped policies, real controllers. */
import { expect, it, onTestFinished } from 'vitest';
import { object, policy } from '../../support/fixtures/manifests.ts';
import { compliantTemplate, shippedDenying } from '../../support/fixtures/workloads.ts';
import { CONTROLLERS_VERSION, startWithControllers } from '../harness/controllers.ts';
import { listOf, openProject } from '../harness/project.ts';
import { programsOf } from '../harness/releases.ts';
import { soon } from '../harness/soon.ts';

const POLICIES = ['secure-defaults', 'pod-security-baseline', 'privileged-containers', 'latest-tag', 'image-digests'];

const rulesFor = (group, resource, operations) => ({
  spec: {
    matchConstraints: {
      resourceRules: [{ apiGroups: [group], apiVersions: ['*'], operations, resources: [resource] }],
    },
  },
});
/** No prefilter can read the namespace, so each request of these policies needs the function. */
const NOT_FROZEN = '!namespaceObject.metadata.?labels.?frozen.hasValue()';
const onlyIn = (name) => ({
  binding: { matchResources: { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } } } },
});
const OWN = [
  ...policy('scaling', NOT_FROZEN, { ...rulesFor('apps', 'statefulsets/scale', ['UPDATE']), ...onlyIn('data') }),
  ...policy('draining', NOT_FROZEN, { ...rulesFor('', 'pods/eviction', ['CREATE']), ...onlyIn('data') }),
];

/** As a chart renders it by default: without a security context. */
const plain = (app, more = {}) => {
  const { metadata, spec } = compliantTemplate(app);
  return { metadata, spec: { containers: spec.containers.map(({ name, image }) => ({ name, image })), ...more } };
};
const workload = (kind, namespace, template) => {
  const { app } = template.metadata.labels;
  return {
    ...object(kind, app, namespace),
    apiVersion: 'apps/v1',
    spec: { selector: { matchLabels: { app } }, template },
  };
};
const WORKLOADS = [
  workload('Deployment', 'shop', plain('plain')),
  workload('Deployment', 'shop', compliantTemplate('hardened')),
  // Without a kubelet, the Node soon counts as unreachable.
  workload('DaemonSet', 'shop', plain('agent', { tolerations: [{ operator: 'Exists' }] })),
  workload('StatefulSet', 'data', plain('cache')),
  workload('StatefulSet', 'data', compliantTemplate('db')),
];
const nameOf = ({ kind, metadata }) => `${kind} ${metadata.namespace}/${metadata.name}`;

it.skipIf(!(await programsOf(CONTROLLERS_VERSION)))('an outage refuses just what `check --outage` lists', async () => {
  const cluster = await startWithControllers();
  onTestFinished(cluster.stop);
  const kubectl = (line, input = '') => cluster.kubectl(line.split(' '), input);
  const pods = async () =>
    JSON.parse(await kubectl('get pods -A -o json')).items.map((pod) => ({ ...pod, kind: 'Pod' }));
  const isRefused = (line, input) =>
    kubectl(line, input).then(
      () => false,
      ({ message }) => message.includes('failed calling webhook') || Promise.reject(new Error(message)),
    );

  await kubectl(
    'create -f -',
    listOf([object('Namespace', 'shop'), object('Namespace', 'data'), object('Node', 'one')]),
  );
  await kubectl('create -f -', listOf(['shop', 'data'].map((namespace) => object('ServiceAccount', 'web', namespace))));
  const project = await openProject({ prod: cluster });
  await project.declare({ prod: {} });
  await project.setPolicies(shippedDenying(POLICIES), OWN);
  await project.run('postern sync');
  await soon(async () => {
    const pod = { ...object('Pod', 'trial', 'shop'), spec: plain('trial').spec };
    expect(await kubectl('create --dry-run=server -o json -f -', JSON.stringify(pod))).toContain('runAsNonRoot');
  });
  await kubectl('create -f -', listOf(WORKLOADS));
  await soon(async () => expect(await pods()).toHaveLength(WORKLOADS.length));

  const rehearse = async (input) =>
    JSON.parse(await project.run(`postern check --outage -o json ${input} 2> /dev/null`, 1));
  const namesIn = ({ refusals }, fits) =>
    refusals
      .filter(fits)
      .map(({ name }) => name)
      .sort();
  const hasNoPods = ({ name, dependent }) => dependent === 'Pod' && !name.startsWith('ReplicaSet');
  await project.write('charts.json', listOf(WORKLOADS));
  const ofCluster = await rehearse('--context prod');
  const ofFiles = await rehearse('charts.json --cluster prod');
  expect([ofCluster.notChecked, ofFiles.notChecked]).toEqual([[], []]);
  await project.stopFunction();

  const refusedOf = async (objects, send) => {
    const refused = await Promise.all(objects.map(send));
    return objects
      .filter((_, index) => refused[index])
      .map(nameOf)
      .sort();
  };
  const evict = ({ metadata: { name, namespace } }) =>
    isRefused(
      `create --raw /api/v1/namespaces/${namespace}/pods/${name}/eviction?dryRun=All -f -`,
      JSON.stringify({ ...object('Eviction', name, namespace), apiVersion: 'policy/v1' }),
    );
  const scale = ({ kind, metadata: { name, namespace } }) =>
    isRefused(`-n ${namespace} scale ${kind}/${name} --replicas=2 --dry-run=server`);
  const scalable = WORKLOADS.filter(({ kind }) => kind !== 'DaemonSet');
  const unevictable = await refusedOf(await pods(), evict);
  const unscalable = await refusedOf(scalable, scale);
  expect([unevictable.length, unscalable.length]).toEqual([2, 2]);
  expect(namesIn(ofCluster, ({ action }) => action === 'eviction')).toEqual(unevictable);
  expect(namesIn(ofCluster, ({ action }) => action === 'scaling')).toEqual(unscalable);

  // Each controller now either replaces its Pod, or reports that it cannot.
  await kubectl('delete pods -A --all --force --grace-period=0');
  const listed = namesIn(ofCluster, hasNoPods);
  expect(listed).toEqual(['DaemonSet shop/agent', 'Deployment shop/plain', 'StatefulSet data/cache']);
  expect(namesIn(ofFiles, hasNoPods)).toEqual(listed);
  await soon(async () => {
    const running = (await pods()).map(({ metadata }) => metadata.labels.app);
    const failures = await kubectl('get events -A --field-selector=reason=FailedCreate');
    const stopped = WORKLOADS.filter(
      ({ metadata: { name } }) => !running.includes(name) && failures.includes(`/${name}`),
    );
    expect([stopped.map(nameOf).sort(), running.length]).toEqual([listed, WORKLOADS.length - listed.length]);
  });
});
