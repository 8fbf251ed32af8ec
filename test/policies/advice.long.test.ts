/** Whoever follows the advice of a denial passes that policy, and every other shipped one. */
import { expect, it } from 'vitest';
import { assumedCluster, decideThroughPhases, simulate } from '#authoring/simulate';
import { readTestCase } from '#authoring/testing/test-file.ts';
import { imageOf } from '../support/fixtures/workloads.ts';
import { clusterWith, VALIDATING } from './all-denying.ts';
import * as a from './compliant-objects.ts';
import { load } from './load.ts';

const judge = clusterWith(VALIDATING);

const context = (securityContext, spec) => a.podWith({ securityContext }, spec);
const podContext = (securityContext) => a.pod({ spec: { securityContext } });
const withVolume = (source) => a.pod({ spec: { volumes: [{ name: 'data', ...source }] } });
const annotated = (make, annotations) => make({ metadata: { annotations } });
const requesting = (requests) => a.podWith({ resources: { requests, limits: requests } });
const webWith = (spec, replicas = 2) => a.deployment({ spec: { replicas, template: { spec } } });
const routesFrom = (namespaces) => a.gatewayWith({ allowedRoutes: { namespaces } });
const inCluster = (request, ...cluster) => ({ ...(request.kind ? { object: request } : request), cluster });
const withPullRequests = (github) => ({
  ...a.application(),
  kind: 'ApplicationSet',
  spec: { generators: [{ pullRequest: { github } }], template: { spec: { project: 'shop' } } },
});
const pushedStatus = (entries) => ({
  ...a.update(a.pushSecret(), { status: { syncedPushSecrets: { 'ClusterSecretStore/vault': entries } } }),
  subResource: 'status',
});

const SECRET_FILE = withVolume({ secret: { secretName: 'db' } });
const PROTECTED = { metadata: { labels: { 'deletion-protection': 'true' } } };
const UNLABELLED = { metadata: { labels: { 'deletion-protection': null } } };
const RELEASED = { status: { phase: 'Released' } };
const erasable = a.volume({ ...PROTECTED, spec: { persistentVolumeReclaimPolicy: 'Delete' } });
const retaining = (whenScaled) =>
  a.statefulSet({
    spec: { persistentVolumeClaimRetentionPolicy: { whenScaled }, volumeClaimTemplates: [a.claim(PROTECTED)] },
  });
const spread = {
  maxSkew: 1,
  topologyKey: 'topology.kubernetes.io/zone',
  labelSelector: { matchLabels: { app: 'web' } },
};
const APPARMOR = 'container.apparmor.security.beta.kubernetes.io/part-0';
const ONLY_ON_PURPOSE =
  'Do that only if you mean to lose the data: a deploy tool also deletes what was renamed or moved';
const blog = { metadata: { namespace: 'blog' } };

/**
 * The end of a message, what gets it, and each way to follow it. A manifest stands for its creation. If following the
 * advice can do harm under Flux, Argo CD, Helm or Terraform, the row includes the sentence that warns of it.
 */
const ADVICE = [
  // Pods
  ['remove it', a.pod({ spec: { hostPID: true } }), a.pod({ spec: { hostPID: null } })],
  ['remove privileged', context({ privileged: true }), context({ privileged: null })],
  [
    'remove it and use a Service',
    a.podWith({ ports: [{ containerPort: 80, hostPort: 80 }] }),
    a.podWith({ ports: [{ containerPort: 80 }] }),
    a.service(),
  ],
  [
    'remove it to reach the Pod itself',
    a.podWith({ livenessProbe: { httpGet: { host: '10.0.0.1' } } }),
    a.podWith({ livenessProbe: { httpGet: { host: null } } }),
  ],
  [
    'use an emptyDir or a persistentVolumeClaim',
    withVolume({ hostPath: { path: '/' } }),
    withVolume({ emptyDir: {} }),
    withVolume({ persistentVolumeClaim: { claimName: 'web' } }),
  ],
  [
    'an emptyDir, a configMap or a secret',
    withVolume({ nfs: { server: 'a', path: '/' } }),
    withVolume({ configMap: { name: 'web' } }),
    SECRET_FILE,
  ],
  [
    'write RuntimeDefault',
    context({ seccompProfile: { type: 'Unconfined' } }),
    context({ seccompProfile: { type: 'RuntimeDefault' }, appArmorProfile: { type: 'RuntimeDefault' } }),
  ],
  [
    'write runtime/default',
    annotated(a.pod, { [APPARMOR]: 'unconfined' }),
    annotated(a.pod, { [APPARMOR]: 'runtime/default' }),
  ],
  [
    'write the type container_t',
    context({ seLinuxOptions: { type: 'spc_t' } }),
    context({ seLinuxOptions: { type: 'container_t' } }),
  ],
  ['write false', context({ allowPrivilegeEscalation: true }), context({ allowPrivilegeEscalation: false })],
  ['write [ALL]', context({ capabilities: null }), context({ capabilities: { drop: ['ALL'] } })],
  ['write the number of another user', podContext({ runAsUser: 0 }), podContext({ runAsUser: 1000 })],
  ['write true', podContext({ runAsNonRoot: false }), podContext({ runAsNonRoot: true })],
  [
    'write true there or for the Pod',
    podContext({ runAsNonRoot: null }),
    context({ runAsNonRoot: true }, { securityContext: { runAsNonRoot: null } }),
  ],
  [
    'write {type: RuntimeDefault} there or for the Pod',
    podContext({ seccompProfile: null }),
    context({ seccompProfile: { type: 'RuntimeDefault' } }, { securityContext: { seccompProfile: null } }),
  ],
  [
    'mount an emptyDir where files are written',
    context({ readOnlyRootFilesystem: false }),
    withVolume({ emptyDir: {} }),
  ],
  [
    'put it into a Secret and mount that as a file, but do not commit the Secret to Git unencrypted',
    a.podWith({ env: [{ name: 'DB_PASSWORD', value: 'a' }] }),
    a.secret(),
    SECRET_FILE,
  ],
  ['mount them as files', a.podWith({ envFrom: [{ secretRef: { name: 'db' } }] }), SECRET_FILE],
  ['write what it needs, such as 100m', requesting({ cpu: null }), requesting({ cpu: '100m' })],
  ['such as 128Mi', requesting({ memory: null }), requesting({ memory: '128Mi' })],
  ['write at most 8', requesting({ cpu: '9' }), requesting({ cpu: '8' })],
  ['write at most 32Gi', requesting({ memory: '1Ti' }), requesting({ memory: '32Gi' })],
  [
    'write it as <image>@sha256:<digest>',
    a.podWith({ image: 'registry.example.com/web:1' }),
    a.podWith({ image: imageOf('web') }),
  ],
  [
    'write a version such as :1.2.3',
    a.podWith({ image: 'registry.example.com/web' }),
    a.podWith({ image: imageOf('web') }),
  ],
  [
    'write another one or none',
    a.pod({ spec: { priorityClassName: 'system-node-critical' } }),
    a.pod({ spec: { priorityClassName: null } }),
  ],
  [
    'or the serviceAccountName of its own account',
    a.pod({ spec: { serviceAccountName: null, automountServiceAccountToken: true } }),
    a.pod({ spec: { serviceAccountName: null } }),
    a.pod({ spec: { automountServiceAccountToken: true } }),
  ],
  [
    'write a Deployment, or restartPolicy Never for a task',
    a.pod({ metadata: { ownerReferences: null } }),
    a.deployment(),
    a.pod({ metadata: { ownerReferences: null }, spec: { restartPolicy: 'Never' } }),
  ],
  ['create one first', a.pod(blog), a.networkPolicy(blog), inCluster(a.pod(blog), a.networkPolicy(blog))],

  // Workloads
  [
    /write the one of your team\. If it already runs, back up its volumes first: .*$/,
    a.deployment({ metadata: { namespace: 'default' } }),
    a.deployment(),
  ],
  ['write them into metadata.labels', a.deployment({ metadata: { labels: null } }), a.deployment()],
  [
    'so that requests wait until it is ready',
    webWith({ containers: a.containersWith({ readinessProbe: null }) }),
    a.deployment(),
  ],
  [
    /Recreate if only one may run \(with rollingUpdate null\)\. If it has an autoscaler, ask for an exception .*$/,
    webWith({}, 1),
    webWith({}, 2),
    a.deployment({ spec: { replicas: 1, strategy: { type: 'Recreate' } } }),
  ],
  [
    'topology.kubernetes.io/zone and a labelSelector',
    webWith({}, 3),
    webWith({ topologySpreadConstraints: [spread] }, 3),
  ],
  [
    /such as 86400\. But Flux, Argo CD, Helm and Terraform run a deleted Job again: .* make it a hook .*$/,
    a.job({ spec: { ttlSecondsAfterFinished: null } }),
    a.job(),
    ...['helm.sh/hook', 'argocd.argoproj.io/hook'].map((hook) =>
      a.job({ metadata: { annotations: { [hook]: 'a' } }, spec: { ttlSecondsAfterFinished: null } }),
    ),
  ],
  [
    'so that slow runs do not pile up',
    a.cronJob({ spec: { concurrencyPolicy: 'Allow' } }),
    a.cronJob(),
    a.cronJob({ spec: { concurrencyPolicy: 'Replace' } }),
  ],
  ['write maxUnavailable 1', a.budget({ spec: { maxUnavailable: null } }), inCluster(a.budget(), a.deployment())],
  [
    'write maxUnavailable 1 instead',
    inCluster(a.budget({ spec: { maxUnavailable: null, minAvailable: 2 } }), a.deployment()),
    inCluster(a.budget(), a.deployment()),
  ],
  [
    'keep only one of them',
    inCluster(a.deployment(), a.budget(), a.budget({ metadata: { name: 'all' } })),
    inCluster(a.deployment(), a.budget()),
  ],
  [
    /write \w+ again$/,
    a.update(a.service(), { metadata: { labels: { team: 'blog' } } }),
    a.update(a.service(), { metadata: { labels: { team: 'shop' } } }),
  ],

  // Storage
  [
    'or a folder that the administrators allow',
    a.volume({ spec: { csi: null, hostPath: { path: '/etc' } } }),
    a.claim({ spec: { storageClassName: 'disks' } }),
    a.volume({ spec: { csi: null, hostPath: { path: '/opt/local-path-provisioner/a' } } }),
  ],
  [
    /write at most \w+ for the class.*\. Do not go below the size of an existing claim: .*$/,
    a.claim({ spec: { resources: { requests: { storage: '2Ti' } } } }),
    a.claim({ spec: { resources: { requests: { storage: '1Ti' } } } }),
  ],
  [
    `remove the label first. ${ONLY_ON_PURPOSE}`,
    { oldObject: a.claim(PROTECTED) },
    a.update(a.claim(PROTECTED), UNLABELLED),
    a.update(a.namespace(PROTECTED), UNLABELLED),
    { oldObject: a.claim() },
    { oldObject: a.namespace() },
  ],
  [
    'write persistentVolumeReclaimPolicy Retain',
    a.update(erasable, RELEASED, 'status'),
    a.update(erasable, { spec: { persistentVolumeReclaimPolicy: 'Retain' } }),
    a.update(a.volume(PROTECTED), RELEASED, 'status'),
  ],
  ['write whenScaled Retain', retaining('Delete'), retaining('Retain')],
  [
    `set the label deletion-protection: false first. ${ONLY_ON_PURPOSE}`,
    { oldObject: a.definition() },
    { oldObject: a.definition({ metadata: { labels: { 'deletion-protection': 'false' } } }) },
  ],

  // Network
  ['remove it and use an Ingress', a.service({ spec: { externalIPs: ['203.0.113.7'] } }), a.service(), a.ingress()],
  [
    'write ClusterIP and use an Ingress',
    a.service({ spec: { type: 'NodePort' } }),
    a.service({ spec: { type: 'ClusterIP' } }),
    a.ingress(),
  ],
  ['write an EndpointSlice', a.endpoints(), a.endpointSlice()],
  ['write another ingressClassName', a.ingress({ spec: { ingressClassName: 'public' } }), a.ingress()],
  [
    'write its ingressClassName again',
    a.update(a.ingress(), { spec: { ingressClassName: null } }),
    a.update(a.ingress(), {}),
  ],
  ['write another one', a.ingress(a.hosts('site.example.com')), a.ingress(), a.route()],
  ['write it into tls.hosts', a.ingress({ spec: { tls: null } }), a.ingress()],
  ['remove the annotation', annotated(a.ingress, { 'nginx.ingress.kubernetes.io/ssl-redirect': 'false' }), a.ingress()],
  [
    'use the annotation for that setting',
    annotated(a.ingress, { 'nginx.org/server-snippets': 'a' }),
    annotated(a.ingress, { 'nginx.org/client-max-body-size': '1m' }),
  ],
  [
    'line breaks and a final backslash',
    annotated(a.ingress, { 'nginx.ingress.kubernetes.io/auth-url': 'https://login.example.com/;' }),
    annotated(a.ingress, { 'nginx.ingress.kubernetes.io/auth-url': 'https://login.example.com/' }),
  ],
  ['name its hosts', a.route({ spec: { hostnames: null } }), a.route()],
  [
    /has a stable successor, write \S+\. Terraform would replace an existing object .*$/,
    a.route({ apiVersion: 'gateway.networking.k8s.io/v1beta1' }),
    a.route(),
  ],
  [
    'write from Same, or a Selector with labels',
    routesFrom({ from: 'All' }),
    routesFrom({ from: 'Same' }),
    routesFrom({ from: 'Selector', selector: { matchLabels: { edge: 'allowed' } } }),
  ],
  [
    'keep HTTP only for a redirect in this namespace',
    a.gatewayWith({ protocol: 'HTTP' }),
    a.gatewayWith({}, { listeners: ['HTTP', 'HTTPS'].map((protocol) => ({ name: protocol, protocol })) }),
  ],
  [
    'with the mode Passthrough if the backend has it',
    a.gatewayWith({ protocol: 'TCP' }),
    a.gatewayWith({ protocol: 'TLS', tls: { mode: 'Passthrough' } }),
  ],

  // Access
  [
    'write the group that needs it',
    a.roleBinding({ subjects: [{ kind: 'Group', name: 'system:authenticated' }] }),
    a.roleBinding({ subjects: [{ kind: 'Group', name: 'developers' }] }),
  ],
  [
    'write a role with what it needs and no more',
    a.boundEverywhere('cluster-admin'),
    a.clusterRole(a.rule('', 'nodes', 'list')),
    a.boundEverywhere('web'),
  ],
  ['write a Role with only what it needs', a.boundEverywhere('edit'), a.role(), a.roleBinding()],
  ['write matchLabels of your own', a.aggregating({}), a.aggregating({ 'example.com/aggregate-to-web': 'true' })],
  [
    'write resourceNames, or a Role in the namespace that needs it',
    a.clusterRole(a.rule('', 'secrets', 'get')),
    a.clusterRole(a.rule('', 'secrets', 'get', { resourceNames: ['web'] })),
    a.role(a.rule('', 'secrets', 'get')),
  ],
  [
    'write a Role for each namespace',
    a.clusterRole(a.rule('', 'pods', 'create')),
    a.role(a.rule('', 'pods', 'create')),
    a.role(a.rule('apps', 'deployments', 'update')),
  ],
  ['write the names that are needed', a.role(a.rule('', 'configmaps', '*')), a.role()],
  [
    'write nodes/metrics or nodes/stats',
    a.clusterRole(a.rule('', 'nodes/proxy', 'get')),
    a.clusterRole(a.rule('', 'nodes/metrics', 'get')),
    a.clusterRole(a.rule('', 'nodes/stats', 'get')),
  ],
  [
    'allow only get, list and watch',
    ...['update', 'get', 'list', 'watch'].map((verb) =>
      a.clusterRole(a.rule('admissionregistration.k8s.io', 'validatingwebhookconfigurations', verb)),
    ),
  ],
  [
    'remove certificatesigningrequests/approval',
    ...['/approval', ''].map((sub) =>
      a.clusterRole(a.rule('certificates.k8s.io', `certificatesigningrequests${sub}`, 'update')),
    ),
  ],
  [
    'list the accounts in resourceNames',
    ...[{}, { resourceNames: ['web'] }].map((more) => a.role(a.rule('', 'serviceaccounts/token', 'create', more))),
  ],
  [
    'allow persistentvolumeclaims',
    ...['persistentvolumes', 'persistentvolumeclaims'].map((resource) => a.clusterRole(a.rule('', resource, 'create'))),
  ],
  [
    'or a projected volume, whose tokens expire',
    a.secret({ type: 'kubernetes.io/service-account-token' }),
    a.tokenFor(3_600),
    withVolume({ projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } }),
  ],
  ['write a --duration of at most 168h', a.tokenFor(169 * 3_600), a.tokenFor(168 * 3_600)],

  // Add-ons
  ['write the project of your team', a.application({ spec: { project: 'default' } }), a.application()],
  ['write another issuerRef', a.certificate({ spec: { issuerRef: { name: 'public' } } }), a.certificate()],
  ['write spec.serviceAccountName', a.helmRelease({ spec: { serviceAccountName: null } }), a.helmRelease()],
  [
    'remove it and name a ServiceAccount',
    a.helmRelease({ spec: { kubeConfig: { secretRef: { name: 'edge' } } } }),
    a.helmRelease(),
  ],
  ['remove its reference to a Secret', withPullRequests({ tokenRef: { secretName: 'git' } }), withPullRequests({})],
  [
    'write a key that begins with one of its prefixes in that store and has no ..',
    a.reading('teams/blog/db'),
    a.reading('teams/shop/db'),
  ],
  [
    'write a key that begins with one of its own prefixes in that store and has no ..',
    a.pushing('shared/registry'),
    a.pushing('teams/shop/db'),
  ],
  [
    'leave status.syncedPushSecrets as it is',
    pushedStatus({ db: a.pushing('teams/blog/db').spec.data[0] }),
    pushedStatus({}),
  ],
  [
    'name each key in data or extract',
    a.externalSecret({ spec: { dataFrom: [{ find: { tags: { team: 'shop' } } }] } }),
    a.reading('teams/shop/db'),
    a.externalSecret({ spec: { dataFrom: [{ extract: { key: 'teams/shop/db' } }] } }),
  ],
  ['name each key in data', a.pushSecret({ spec: { dataTo: [{}] } }), a.pushing('teams/shop/db')],
  [
    'name each store',
    a.pushSecret({ spec: { secretStoreRefs: [{ kind: 'ClusterSecretStore', labelSelector: {} }] } }),
    a.pushSecret(),
  ],
];

/** These messages give no advice, or none that ends in a request which the policies see. */
const WITHOUT_A_REQUEST = [
  /is not from /,
  /is not verified by attestor/,
  /needs a digest for attestor/,
  /^the version in the params/,
  /use `kubectl logs`(?:$|, or ask a member of )/,
];

const endsWith = (message, advice) => (typeof advice === 'string' ? message.endsWith(advice) : advice.test(message));
const partsOf = (decisions) =>
  decisions.flatMap(({ message }) => message.replace(/ \(other checks .*/, '').split('; '));

async function messagesFor(step) {
  const { cluster, ...request } = step.cluster ? step : inCluster(step);
  return partsOf(await judge(request, [a.networkPolicy(), ...cluster]));
}

/** The tests of a policy reach all of its branches, and so all of its messages. */
async function decisionsOfTests(name) {
  const { engine, file } = await load(`policies/${name}`, ['policy.yaml', 'binding.yaml']);
  const tests = file.tests.map((_, index) => readTestCase(file, index, simulate({}, [])));
  const results = await Promise.all(
    tests.map(({ request, cluster }) => decideThroughPhases(engine, request, assumedCluster(cluster), {})),
  );
  return results.flatMap(({ outcome }) => outcome?.decisions ?? []).filter(({ action }) => action === 'Warn');
}

it.for(ADVICE)('… %s', async ([advice, violator, ...followed]) => {
  expect((await messagesFor(violator)).filter((message) => endsWith(message, advice))).not.toEqual([]);
  for (const step of followed) expect(await messagesFor(step)).toEqual([]);
});

it.for(VALIDATING)('the table has the advice of each message of %s', async (name) => {
  const messages = partsOf(await decisionsOfTests(name));

  expect(messages).not.toEqual([]);
  expect(
    messages.filter(
      (message) => ![...ADVICE.map(([advice]) => advice), ...WITHOUT_A_REQUEST].some((one) => endsWith(message, one)),
    ),
  ).toEqual([]);
});
