/**
 * The promise of the prefilter, under real controllers: while the function is down, violators are refused and nothing else is. A team
 * with running workloads drafts exceptions, switches to Deny, and then loses the function.
 */
import { expect, it, onTestFinished } from 'vitest';
import { object, policy } from '../../support/fixtures/manifests.ts';
import { compliantTemplate, imageOf, LARGE, shippedDenying } from '../../support/fixtures/workloads.ts';
import { CONTROLLERS_VERSION, startWithControllers } from '../harness/controllers.ts';
import { listOf, openProject } from '../harness/project.ts';
import { programsOf } from '../harness/releases.ts';
import { soon } from '../harness/soon.ts';

const POLICIES = [
  ...['pod-security-baseline', 'pod-security-restricted', 'image-registries', 'image-digests', 'resource-limits'],
  ...['read-only-root', 'probes', 'plain-text-secrets', 'secrets-in-env', 'host-namespaces', 'required-labels'],
  ...['rbac-wildcards', 'rbac-escalation', 'rbac-secrets', 'cluster-admins', 'secure-defaults'],
];
/** Unlike the shipped policies, a team's own one does not think of the roles that the API server writes. */
const OWNED_ROLES = policy('owned-roles', "'team' in object.metadata.?labels.orValue({})", {
  spec: {
    matchConstraints: {
      resourceRules: [
        { apiGroups: ['rbac.authorization.k8s.io'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['*'] },
      ],
    },
  },
});
const BUILT_IN_ROLES = ['cluster-admin', 'system:controller:job-controller', 'system:kube-scheduler'];

/** As charts render them: no limits, a public registry, and more where they need it. */
const chart = (app, container = {}, spec = {}) => ({
  metadata: { labels: { app } },
  spec: { containers: [{ name: app, image: `quay.io/example/${app}:v3.2.1`, ...container }], ...spec },
});
const workload = (kind, namespace, template, spec = {}) => {
  const { app } = template.metadata.labels;
  return {
    ...object(kind, app, namespace, { labels: template.metadata.labels }),
    apiVersion: 'apps/v1',
    spec: { selector: { matchLabels: { app } }, template, ...spec },
  };
};
/** Without a kubelet no Pod gets ready, so an update must not wait for one. */
const EAGER = { replicas: 2, strategy: { rollingUpdate: { maxUnavailable: '100%' } } };
const SECRET = { name: 'ADMIN_PASSWORD', valueFrom: { secretKeyRef: { name: 'admin', key: 'password' } } };
const WORKLOADS = [
  workload('StatefulSet', 'delivery', chart('controller'), { replicas: 2, podManagementPolicy: 'Parallel' }),
  workload('DaemonSet', 'ingress', chart('proxy', {}, { hostNetwork: true, tolerations: [{ operator: 'Exists' }] })),
  workload('Deployment', 'monitoring', chart('dashboards', { env: [SECRET] }), EAGER),
  workload('Deployment', 'shop', compliantTemplate('web', { containers: 3, volumes: 4, variables: 30 }), EAGER),
  workload('Deployment', 'shop', compliantTemplate('large', LARGE), EAGER),
  {
    ...object('CronJob', 'backup', 'monitoring'),
    apiVersion: 'batch/v1',
    spec: {
      schedule: '0 0 1 1 *',
      suspend: true,
      jobTemplate: { spec: { template: chart('backup', {}, { restartPolicy: 'Never' }) } },
    },
  },
];

it.skipIf(!(await programsOf(CONTROLLERS_VERSION)))('an outage refuses violators, and no other request', async () => {
  const cluster = await startWithControllers();
  onTestFinished(cluster.stop);
  const kubectl = (line, input = '') =>
    cluster
      .kubectl(line.split(' '), input)
      .catch(({ message }) => Promise.reject(new Error(`kubectl ${line}: ${message}`)));
  const create = (...objects) => kubectl('create -f -', listOf(objects));
  const pods = async () => JSON.parse(await kubectl('get pods -A -o json')).items;
  /** Waits until each application has so many Pods, and none of them is one of `before`. */
  const running = (counts, before = []) =>
    soon(async () => {
      const fresh = (await pods()).filter(({ metadata }) => !before.some((one) => one.metadata.uid === metadata.uid));
      const found = {};
      for (const { metadata } of fresh) found[metadata.labels.app] = (found[metadata.labels.app] ?? 0) + 1;
      expect(found).toEqual(counts);
    });
  const namespaces = [...new Set(WORKLOADS.map(({ metadata }) => metadata.namespace))];
  await create(...namespaces.map((name) => object('Namespace', name)), object('Node', 'one'));
  await create(WORKLOADS);
  const usual = { controller: 2, proxy: 1, dashboards: 2, web: 2, large: 2 };
  await running(usual);

  const project = await openProject({ prod: cluster });
  // By default, an outage would also refuse the Pods that need secure-defaults (default-outage.cluster.ts).
  await project.declare({ prod: { failClosed: false } });
  const rules = [...shippedDenying(POLICIES, 200), ...OWNED_ROLES];
  await project.setPolicies(rules);
  await project.run('postern check --context prod --draft-exceptions 2099-03-31 > drafts.yaml');
  // A rule that denies too much is synced and reverted.
  await project.setPolicies(rules, policy('no-maps', 'false'));
  await project.run('cp drafts.yaml policies && postern sync');
  await project.setPolicies(rules);
  await project.run('cp drafts.yaml policies && postern sync --allow-any-loss');
  // The rehearsal lists no workload, and the outage that follows agrees.
  await project.run('postern check --outage --context prod');
  await project.stopFunction();

  await create(object('ConfigMap', 'settings', 'shop'));
  // A restart.
  let before = await pods();
  for (const namespace of namespaces) await kubectl(`-n ${namespace} rollout restart deployments,daemonsets`);
  await kubectl('-n delivery rollout restart statefulset/controller');
  await kubectl('-n delivery delete pods --all --wait=false');
  await running(usual, before);
  // A drain.
  before = await pods();
  for (const { metadata } of before)
    await kubectl(
      `create --raw /api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}/eviction -f -`,
      JSON.stringify({ ...object('Eviction', metadata.name, metadata.namespace), apiVersion: 'policy/v1' }),
    ).catch((error) => expect(error.message).toContain('NotFound'));
  await running(usual, before);
  // More replicas, a Job, and updates of the largest Pod.
  await kubectl('-n delivery scale statefulset/controller --replicas=3');
  await kubectl('-n monitoring scale deployment/dashboards --replicas=3');
  await kubectl('-n monitoring create job backup-manual-1 --from=cronjob/backup');
  await running({ ...usual, controller: 3, dashboards: 3, backup: 1 });
  await kubectl(`-n shop set image pods -l app=large *=${imageOf('next', '1')}`);
  await kubectl('-n shop label pods -l app=large release=next');
  await kubectl(`-n shop set image deployment/large *=${imageOf('next', '1')}`);

  // Violators stay out: beside an excepted workload, at any size, and from a controller.
  const refused = /failed calling webhook "postern[^"]*violates-a-policy/;
  const podOf = (namespace, { metadata, spec }) => ({ ...object('Pod', 'new', namespace, metadata), spec });
  const large = compliantTemplate('new', LARGE);
  large.spec.containers[49].image = imageOf('last').replace('registry', 'elsewhere');
  for (const pod of [podOf('ingress', chart('proxy', {}, { hostNetwork: true })), podOf('shop', large)])
    await expect(create(pod)).rejects.toThrow(refused);
  await expect(kubectl('-n shop set image deployment/web part-0=nginx:1')).rejects.toThrow(refused);
  await expect(kubectl('create clusterrole mine --verb=get --resource=pods')).rejects.toThrow(refused);

  // An upgraded API server writes the roles that are new to it before it gets ready.
  await kubectl(`delete clusterroles ${BUILT_IN_ROLES.join(' ')}`);
  await cluster.restart();
  await kubectl(`get clusterroles ${BUILT_IN_ROLES.join(' ')}`);
  await expect(create(podOf('shop', large))).rejects.toThrow(refused);

  await kubectl('delete deployments,statefulsets,daemonsets,cronjobs,jobs -A --all --cascade=foreground --wait=false');
  await running({});
  await soon(async () => expect(await kubectl('get deployments,statefulsets,daemonsets -A -o name')).toBe(''));
});
