/**
 * What a README promises is tried by the ordinary other ways: the parent or the child, a subresource, a copy, an update
 * that drops a field, a built-in or an aggregated role. The policy alone denies each, or its README names the gap.
 */
import { describe, expect, it } from 'vitest';
import { readShippedPolicies } from '#authoring/catalog/shipped.ts';
import { once } from '#engine/values';
import { testIo } from '../support/fake-io.ts';
import { clusterWith, readmeOf, VALIDATING } from './all-denying.ts';
import * as a from './compliant-objects.ts';

const DENIED = { action: 'Deny' };
const WARNED = { action: 'Warn' };
/** Ordinary work that a peer's rule of this kind has denied, by a public report. */
const ADMITTED = {};

const labelled = (labels) => ({ metadata: { labels } });
const annotated = (annotations) => ({ metadata: { annotations } });
const PROTECTED = labelled({ 'deletion-protection': 'true' });
const RELEASED = { status: { phase: 'Released' } };
const ALIAS = (host) => annotated({ 'nginx.ingress.kubernetes.io/server-alias': host });
const inSite = { metadata: { namespace: 'site' } };
const reclaiming = (persistentVolumeReclaimPolicy) => ({ spec: { persistentVolumeReclaimPolicy } });
const byController = (name, request) => ({ ...request, user: `system:serviceaccount:kube-system:${name}` });
const by = (user, object) => ({ object, user });
const PUBLIC_ISSUER = { spec: { issuerRef: { name: 'public' } } };
const CERT_MANAGER = 'system:serviceaccount:cert-manager:cert-manager';
const vault = a.pod(labelled({ exec: 'false' }));
const routesOf = (matchExpressions) =>
  a.gatewayWith({ allowedRoutes: { namespaces: { from: 'Selector', selector: { matchExpressions } } } });

/** A container that breaks the rule, in each place where a Pod can have one. */
const inEachContainer = (container) => [
  ['an init container', a.pod({ spec: { initContainers: a.containersWith({ name: 'setup', ...container }) } }), DENIED],
  ['a debug container', a.debugging(container), DENIED],
  ['a copy without an owner', a.patched(a.podWith(container), { metadata: { ownerReferences: null } }), DENIED],
  [
    'an update of the parent',
    a.update(a.deployment(), { spec: { template: { spec: { containers: a.containersWith(container) } } } }),
    WARNED,
  ],
];
const templateWith = (...containers) =>
  a.deployment({ spec: { template: { spec: { containers: containers.flatMap(a.containersWith) } } } });
const withImage = (image) => [
  ...inEachContainer({ image }),
  ['an update of the image', a.update(a.pod(), { spec: { containers: a.containersWith({ image }) } }), DENIED],
  ['an image as a volume', a.pod({ spec: { volumes: [{ name: 'tools', image: { reference: image } }] } }), DENIED],
  ["Istio's placeholder in a Pod", a.podWith({ image: 'auto' }), DENIED],
  ["Istio's placeholder in a template", templateWith({ image: 'auto' }), 'placeholder `image: auto`'],
  [
    "an image beside Istio's placeholder",
    a.update(a.deployment(), templateWith({ name: 'istio-proxy', image: 'auto' }, { image })),
    WARNED,
  ],
  ['a bare ReplicaSet, by its Pod', byController('replicaset-controller', { object: a.podWith({ image }) }), DENIED],
];
const PRIVILEGED = inEachContainer({ securityContext: { privileged: true } });

const ADD_ON_MANAGERS = ['system:addon-manager', 'eks:addon-manager'];
const SUPERVISORS = ['system:k3s-supervisor', 'system:rke2-supervisor'];
const OF_AN_ADD_ON = {
  metadata: { name: 'system:gke-reader', labels: { 'addonmanager.kubernetes.io/mode': 'Reconcile' } },
};

/** A provider's users may write the object. A tenant who imitates one may not. */
const asAnAddOn = (object) => [
  ...[...ADD_ON_MANAGERS, ...SUPERVISORS].map((user) => [`an add-on by ${user}`, by(user, object), 'add-on managers']),
  ['the name and label of an add-on', a.patched(object, OF_AN_ADD_ON), DENIED],
  ["a tenant's account named addon-manager", by('system:serviceaccount:system:addon-manager', object), DENIED],
];

const ofNginx = (key, value) => a.ingress(annotated({ [`nginx.ingress.kubernetes.io/${key}`]: value }));
const withPath = (path) => a.ingress({ spec: { rules: [{ http: { paths: [{ path }] } }] } });
const withVariable = (name, value) => a.podWith({ env: [{ name, value }] });
const portForward = { subResource: 'portforward', object: { ...a.exec.object, kind: 'PodPortForwardOptions' } };

const BY_BUILT_IN_ROLE = [
  ...['edit', 'admin', 'system:aggregate-to-edit'].map((name) => [`the role ${name}`, a.boundEverywhere(name), DENIED]),
  ['a further subject', a.update(a.boundEverywhere('edit'), { subjects: [{ kind: 'User', name: 'joe' }] }), DENIED],
  [
    'edit in one namespace',
    a.roleBinding({ roleRef: { kind: 'ClusterRole', name: 'edit' } }),
    'RoleBinding to `edit` or `admin`',
  ],
];
const BOOTSTRAPPED = { 'kubernetes.io/bootstrapping': 'rbac-defaults' };
const BY_AGGREGATION = [
  ['an aggregation of all roles', a.aggregating({}), DENIED],
  ['an aggregation of the built-in roles', a.aggregating(BOOTSTRAPPED), DENIED],
  ['a changed aggregation', a.update(a.aggregating({ mine: 'true' }), a.aggregating(BOOTSTRAPPED)), DENIED],
];
const ofRights = (rule) => [
  ...asAnAddOn(a.clusterRole(rule)),
  ['a wildcard in its own API group', a.clusterRole(a.rule('external.metrics.k8s.io', '*', '*')), ADMITTED],
  ...BY_BUILT_IN_ROLE,
  ...BY_AGGREGATION,
  ...['edit', 'admin'].map((name) => [
    `an aggregation of ${name}`,
    a.aggregating({ [`rbac.authorization.k8s.io/aggregate-to-${name}`]: 'true' }),
    DENIED,
  ]),
  ['a wildcard', a.clusterRole(a.rule('*', '*', '*')), DENIED],
  ['a rule that is added later', a.update(a.clusterRole(), rule), DENIED],
  [
    'a role that flows into view',
    a.clusterRole({ ...rule, ...labelled({ 'rbac.authorization.k8s.io/aggregate-to-view': 'true' }) }),
    DENIED,
  ],
  [
    "a controller's role",
    a.boundEverywhere('system:controller:generic-garbage-collector'),
    "those of Kubernetes' controllers",
  ],
  ['the role cluster-admin', a.boundEverywhere('cluster-admin'), '`cluster-admins` guards'],
];

/** For each policy: the way, its request, and the verdict or the words of the README. Last come objects of the cluster. */
const HARMS = {
  'protect-volumes': [
    ['the garbage collector', byController('generic-garbage-collector', { oldObject: a.claim(PROTECTED) }), DENIED],
    ['the deletion of the namespace', byController('namespace-controller', { oldObject: a.claim(PROTECTED) }), DENIED],
    ['the claim of a protected volume', { oldObject: a.claim() }, 'its claim can be deleted'],
    ...['Delete', 'Recycle'].map((policy) => [
      `the release under ${policy}`,
      a.update(a.volume({ ...PROTECTED, ...reclaiming(policy) }), RELEASED, 'status'),
      DENIED,
    ]),
    ['an update that drops Retain', a.update(a.volume({ ...PROTECTED, ...RELEASED }), reclaiming('Delete')), DENIED],
    [
      'an update of the StatefulSet',
      a.update(a.statefulSet({ spec: { volumeClaimTemplates: [a.claim(PROTECTED)] } }), {
        spec: { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } },
      }),
      DENIED,
    ],
  ],
  'protect-namespaces': [
    ['the garbage collector', byController('generic-garbage-collector', { oldObject: a.namespace(PROTECTED) }), DENIED],
    ['its objects', { oldObject: a.claim() }, 'deleted one by one', a.namespace(PROTECTED)],
  ],
  'protect-crds': [
    ['the garbage collector', byController('generic-garbage-collector', { oldObject: a.definition() }), DENIED],
  ],
  'protect-pods-from-exec': [
    ['a forwarded port', portForward, '`kubectl port-forward`', vault],
    ['attach', { subResource: 'attach', object: { ...a.exec.object, kind: 'PodAttachOptions' } }, DENIED, vault],
    ['a debug container', a.debugging({}, vault), DENIED, vault],
    ['an update that drops the label', a.update(vault, labelled({ exec: null })), 'can remove its label', vault],
    ['a copy', a.pod({ metadata: { name: 'copy' } }), '`kubectl debug --copy-to`', vault],
  ],
  'pod-exec': [
    ['a forwarded port', portForward, '`kubectl port-forward`'],
    ['attach', { subResource: 'attach', object: { ...a.exec.object, kind: 'PodAttachOptions' } }, DENIED],
    ['a debug container', a.debugging({}), DENIED],
    ['a copy', a.podWith({ command: ['env'] }), '`kubectl debug --copy-to`'],
  ],
  'long-lived-tokens': [
    ['the subresource token', a.tokenFor(87_600 * 3_600), DENIED],
    [
      'a token that is bound to a Secret',
      a.patched(a.tokenFor(87_600 * 3_600), { object: { spec: { boundObjectRef: { kind: 'Secret', name: 'web' } } } }),
      DENIED,
    ],
    [
      'a token that is bound to a Pod',
      a.patched(a.tokenFor(87_600 * 3_600), { object: { spec: { boundObjectRef: { kind: 'Pod', name: 'web' } } } }),
      'it ends with its Pod',
    ],
  ],
  'default-service-account': [
    [
      'a Pod that turns the token off',
      a.pod({ spec: { serviceAccountName: null, automountServiceAccountToken: false } }),
      ADMITTED,
    ],
    [
      'a projected token',
      a.pod({
        spec: {
          serviceAccountName: null,
          volumes: [{ name: 'token', projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } }],
        },
      }),
      DENIED,
    ],
    ['an unnamed account', a.pod({ spec: { serviceAccountName: null, automountServiceAccountToken: null } }), DENIED],
  ],

  'anonymous-access': [
    [
      'an account without a namespace',
      a.roleBinding({ subjects: [{ kind: 'ServiceAccount', name: 'web' }] }),
      ADMITTED,
    ],
    [
      'a further subject',
      a.update(a.roleBinding(), { subjects: [{ kind: 'User', name: 'system:anonymous' }] }),
      DENIED,
    ],
    [
      'a built-in role',
      a.boundEverywhere('view', { subjects: [{ kind: 'Group', name: 'system:authenticated' }] }),
      DENIED,
    ],
  ],
  'cluster-admins': [
    ...SUPERVISORS.map((user) => [`a HelmChart, by ${user}`, by(user, a.boundEverywhere('cluster-admin')), DENIED]),
    ...BY_BUILT_IN_ROLE,
    ...BY_AGGREGATION,
    ['a RoleBinding', a.roleBinding({ roleRef: { kind: 'ClusterRole', name: 'cluster-admin' } }), DENIED],
    ['a copy of the role', a.clusterRole(a.rule('*', '*', '*')), 'A copy of the role'],
  ],
  'rbac-secrets': ofRights(a.rule('', 'secrets', 'watch')),
  'rbac-escalation': ofRights(a.rule('', 'serviceaccounts', 'impersonate')),
  'rbac-pod-creation': ofRights(a.rule('batch', 'cronjobs', 'patch')),
  'rbac-cluster-control': [
    ['the kubelet by any API group', a.clusterRole(a.rule('*', 'nodes/proxy', 'get')), DENIED],
    ...ofRights(a.rule('', 'nodes/proxy', 'get')),
    ["the role for the kubelet's API", a.boundEverywhere('system:kubelet-api-admin'), DENIED],
  ],
  'rbac-wildcards': [
    ...asAnAddOn(a.clusterRole(a.rule('*', '*/scale', 'get'))),
    ...BY_AGGREGATION,
    ['the role cluster-admin', a.boundEverywhere('cluster-admin'), '`cluster-admins` guards'],
  ],

  'external-ips': [
    ['a LoadBalancer', a.service({ spec: { type: 'LoadBalancer', externalIPs: ['203.0.113.7'] } }), DENIED],
    ['an empty list', a.service({ spec: { externalIPs: [] } }), ADMITTED],
    ['an update', a.update(a.service(), { spec: { externalIPs: ['203.0.113.7'] } }), DENIED],
    [
      'the status',
      a.update(a.service(), { status: { loadBalancer: { ingress: [{ ip: '203.0.113.7' }] } } }, 'status'),
      '`services/status`',
    ],
  ],
  'service-types': [['an update', a.update(a.service(), { spec: { type: 'LoadBalancer' } }), DENIED]],
  'network-policies': [
    [
      'a policy of Cilium alone',
      a.pod(),
      DENIED,
      { ...a.networkPolicy(), apiVersion: 'cilium.io/v2', kind: 'CiliumNetworkPolicy' },
    ],
    ['a policy without rules', a.pod(), ADMITTED, a.networkPolicy()],
    ['the parent', a.deployment(), WARNED],
    ['the deletion of the last one', { oldObject: a.networkPolicy() }, 'After the last NetworkPolicy is deleted'],
  ],
  'ingress-classes': [
    ['an update that drops the class', a.update(a.ingress(), { spec: { ingressClassName: null } }), DENIED],
    [
      'the annotation, by the status',
      a.update(a.ingress(), annotated({ 'kubernetes.io/ingress.class': 'public' }), 'status'),
      DENIED,
    ],
    ['no class at all', a.ingress({ spec: { ingressClassName: null } }), 'If the cluster has none, it passes'],
  ],
  'ingress-hosts': [
    [
      'a host for ExternalDNS',
      a.ingress(annotated({ 'external-dns.alpha.kubernetes.io/hostname': 'site.example.com' })),
      '`--ignore-hostname-annotation`',
    ],
    ['a certificate', a.ingress({ spec: { tls: [{ hosts: ['site.example.com'] }] } }), DENIED],
    ['a wildcard', a.ingress(a.hosts('*.example.com')), DENIED],
    ['an alias, by the status', a.update(a.ingress(), ALIAS('site.example.com'), 'status'), DENIED],
    ['a rule without a host', a.ingress({ spec: { rules: [{}] } }), 'A rule without a host passes'],
  ],
  'unique-ingress-hosts': [
    ["cert-manager's solver beside its Ingress", a.ingress({ metadata: { name: 'solver' } }), ADMITTED, a.ingress()],
    ['an alias', a.ingress({ ...a.hosts('a.example.com'), ...ALIAS('shop.example.com') }), DENIED, a.ingress(inSite)],
    [
      'the alias of the other',
      a.ingress(a.hosts('a.example.com')),
      '`server-alias` of another Ingress',
      a.patched(a.ingress(inSite), ALIAS('a.example.com')),
    ],
    ['a wildcard', a.ingress(a.hosts('*.example.com')), 'compared as strings', a.ingress(inSite)],
  ],
  'ingress-snippets': [
    ...['auth-url', 'auth-method', 'auth-tls-match-cn', 'mirror-target', 'mirror-host', 'permanent-redirect'].map(
      (key) => [`the value of ${key}`, ofNginx(key, 'a;return 200'), DENIED],
    ),
    ...['/a;b', '/a"b', '/a\nb', '/a{b{c}}', '/a\\'].map((text) => [
      `the value ${JSON.stringify(text)}`,
      ofNginx('rewrite-target', text),
      DENIED,
    ]),
    ['a changed value', a.update(ofNginx('auth-url', 'a;'), ofNginx('auth-url', 'b;'), 'status'), DENIED],
    ['a path', withPath('/a;b'), 'Paths are not checked'],
    ['a ConfigMap of headers', ofNginx('auth-proxy-set-headers', 'headers'), 'does not see the ConfigMap'],
    ['the status', a.update(a.ingress(), annotated({ 'nginx.org/server-snippets': 'a' }), 'status'), DENIED],
  ],
  'ingress-tls': [
    [
      "a provider's annotation",
      a.ingress({ ...annotated({ 'networking.gke.io/managed-certificates': 'web' }), spec: { tls: null } }),
      DENIED,
    ],
    ['an update that drops tls', a.update(a.ingress(), { spec: { tls: null } }), DENIED],
    ['no redirect', a.update(a.ingress(), annotated({ 'nginx.ingress.kubernetes.io/ssl-redirect': 'False' })), DENIED],
  ],
  'gateway-tls': [
    [
      'HTTP for the challenges of all namespaces',
      a.gatewayWith(
        {},
        {
          listeners: ['HTTP', 'HTTPS'].map((protocol) => ({
            name: protocol,
            protocol,
            allowedRoutes: { namespaces: { from: 'All' } },
          })),
        },
      ),
      DENIED,
    ],
    ['an update', a.update(a.gatewayWith({}), a.gatewayWith({ protocol: 'HTTP' })), DENIED],
  ],
  'gateway-allowed-routes': [
    ['all namespaces, for challenges', a.gatewayWith({ allowedRoutes: { namespaces: { from: 'All' } } }), DENIED],
    [
      'the label that all namespaces have',
      routesOf([{ key: 'kubernetes.io/metadata.name', operator: 'Exists' }]),
      DENIED,
    ],
    [
      'a selector that only excludes',
      routesOf([{ key: 'env', operator: 'DoesNotExist' }]),
      'A selector that only excludes',
    ],
    ['a ListenerSet', a.gatewayWith({}, { allowedListeners: { namespaces: { from: 'All' } } }), DENIED],
  ],
  'unique-route-hosts': [
    ['an empty list of hosts', a.route({ spec: { hostnames: [] } }), DENIED],
    ['an update that drops the hosts', a.update(a.route(), { spec: { hostnames: null } }), DENIED],
    ['another kind of route', a.route({ kind: 'GRPCRoute' }), DENIED, a.route(inSite)],
    ['an Ingress', a.ingress(), 'against other Ingresses only', a.route(inSite)],
  ],

  'privileged-containers': [
    ...PRIVILEGED,
    ['a host process of Windows', a.podWith({ securityContext: { windowsOptions: { hostProcess: true } } }), DENIED],
  ],
  'default-namespace': [
    ["the API server's own Service", a.service({ metadata: { name: 'kubernetes', namespace: 'default' } }), ADMITTED],
    ['a Pod without a namespace', a.pod({ metadata: { namespace: null } }), DENIED],
  ],
  'pod-security-baseline': PRIVILEGED,
  'pod-security-restricted': inEachContainer({ securityContext: { capabilities: null } }),
  'read-only-root': inEachContainer({ securityContext: { readOnlyRootFilesystem: null } }),
  'host-namespaces': [
    [
      'an init container',
      a.pod({
        spec: { initContainers: a.containersWith({ name: 'setup', ports: [{ containerPort: 80, hostPort: 80 }] }) },
      }),
      DENIED,
    ],
  ],
  'host-path-volumes': [
    [
      'a path that leaves the folder',
      a.volume({ spec: { csi: null, local: { path: '/opt/local-path-provisioner-old' } } }),
      DENIED,
    ],
  ],
  'plain-text-secrets': [
    ...inEachContainer({ env: [{ name: 'DB_PASSWORD', value: 'a' }] }),
    ['a reference to a vault', withVariable('DB_PASSWORD', 'vault:secret/data/db#password'), 'references to a vault'],
    ['only the prefix of a vault', withVariable('DB_PASSWORD', 'vault:a'), DENIED],
    [
      'a password beside a reference',
      a.podWith({
        env: [
          { name: 'A_TOKEN', value: 'op://a/b/c' },
          { name: 'B_TOKEN', value: 'a' },
        ],
      }),
      DENIED,
    ],
    ['a password in a URL', withVariable('DATABASE_URL', 'postgres://web:a@db'), 'inside `DATABASE_URL`'],
    ['another variable', withVariable('DB_PASSWORD', '$(OTHER)'), ADMITTED],
    ['a file', withVariable('DB_PASSWORD_FILE', '/run/secrets/db'), ADMITTED],
    ['a variable without a value', withVariable('DB_PASSWORD', null), ADMITTED],
    ['a whole Secret', a.podWith({ envFrom: [{ secretRef: { name: 'db' } }] }), ADMITTED],
  ],
  'resource-limits': [
    ['a debug container, which can have no resources', a.debugging({ resources: null }), ADMITTED],
    [
      'the subresource resize',
      a.update(
        a.pod(),
        { spec: { containers: a.containersWith({ resources: { requests: { cpu: '99' } } }) } },
        'resize',
      ),
      DENIED,
    ],
  ],
  'topology-spread': [['a single replica', a.deployment({ spec: { replicas: 1 } }), ADMITTED]],
  'secrets-in-env': inEachContainer({ envFrom: [{ secretRef: { name: 'db' } }] }),
  'image-registries': [
    ...withImage('elsewhere.example.org/shell:1'),
    ['a longer host', a.podWith({ image: 'registry.example.com.example.org/shell:1' }), DENIED],
    ['a longer owner', a.podWith({ image: 'ghcr.io/example-other/shell:1' }), DENIED],
  ],
  'image-digests': withImage('registry.example.com/shell:1'),
  'latest-tag': withImage('registry.example.com/shell'),

  'priority-classes': [
    [
      'the parent',
      a.deployment({ spec: { template: { spec: { priorityClassName: 'system-node-critical' } } } }),
      DENIED,
    ],
  ],
  'owner-labels': [
    ['the status of a Namespace', a.update(a.namespace(), labelled({ team: 'blog' }), 'status'), DENIED],
    ['a Service', a.update(a.service(), labelled({ team: null })), DENIED],
    ['a Pod', a.update(a.pod(), labelled({ team: 'blog' })), 'labels of Pods and of Pod templates can change'],
  ],
  'required-labels': [
    ['an update that drops the label', a.update(a.deployment(), { metadata: { labels: null } }), DENIED],
  ],
  replicas: [
    [
      'a made-up owner of Knative',
      a.deployment({
        metadata: {
          ownerReferences: [{ apiVersion: 'serving.knative.dev/v1', kind: 'Revision', name: 'a', uid: 'a' }],
        },
        spec: { replicas: 1 },
      }),
      'a made-up one passes too',
    ],
    ['the subresource scale', a.scaling(2, 1), DENIED],
    ['an update that drops the field', a.update(a.deployment(), { spec: { replicas: null } }), DENIED],
    [
      'an update by Helm',
      a.update(a.deployment(labelled({ 'app.kubernetes.io/managed-by': 'Helm' })), { spec: { replicas: 1 } }),
      WARNED,
    ],
    ['an autoscaler', byController('horizontal-pod-autoscaler', a.scaling(2, 1)), 'may scale to any number'],
  ],
  probes: [
    [
      'an init container, which can have no probe',
      a.deployment({
        spec: { template: { spec: { initContainers: a.containersWith({ name: 'setup', readinessProbe: null }) } } },
      }),
      ADMITTED,
    ],
    ['a workload without ports', templateWith({ ports: null, readinessProbe: null }), ADMITTED],
    [
      'an update that drops the probe',
      a.update(a.deployment(), {
        spec: { template: { spec: { containers: a.containersWith({ readinessProbe: null }) } } },
      }),
      WARNED,
    ],
    [
      'a probe on another container',
      a.deployment({
        spec: {
          template: {
            spec: {
              containers: [...a.containersWith({ readinessProbe: null }), ...a.containersWith({ name: 'other' })],
            },
          },
        },
      }),
      'A probe on any one container counts',
    ],
  ],
  'disruption-budgets': [
    ['an update that drops the field', a.update(a.budget(), { spec: { maxUnavailable: null } }), DENIED],
    ['one of one', a.budget({ spec: { maxUnavailable: null, minAvailable: 1 } }), '`drainable-budgets`'],
  ],
  'drainable-budgets': [
    [
      'an autoscaler',
      a.autoscaler({ spec: { minReplicas: null } }),
      DENIED,
      a.deployment(),
      a.budget({ spec: { maxUnavailable: null, minAvailable: 1 } }),
    ],
    ['a second budget', a.budget({ metadata: { name: 'all' } }), DENIED, a.deployment(), a.budget()],
  ],
  'storage-sizes': [
    [
      'the parent',
      a.statefulSet({
        spec: { volumeClaimTemplates: [a.claim({ spec: { resources: { requests: { storage: '10Ti' } } } })] },
      }),
      WARNED,
    ],
    ['an expansion', a.update(a.claim(), { spec: { resources: { requests: { storage: '10Ti' } } } }), DENIED],
  ],
  'bare-pods': [
    ['a made-up owner', a.pod(), 'made-up `ownerReferences`'],
    ['an update that drops the owner', a.update(a.pod(), { metadata: { ownerReferences: null } }), 'becomes bare'],
  ],
  'job-hygiene': [
    [
      'a made-up hook',
      a.job({ ...annotated({ 'helm.sh/hook': 'none' }), spec: { ttlSecondsAfterFinished: null } }),
      'Anybody can write an owner or the annotation of a hook',
    ],
    [
      "Flux's label",
      a.job({ ...labelled({ 'kustomize.toolkit.fluxcd.io/name': 'a' }), spec: { ttlSecondsAfterFinished: null } }),
      DENIED,
    ],
    ['an update that drops the field', a.update(a.cronJob(), { spec: { concurrencyPolicy: null } }), DENIED],
    ['a run by hand', a.job(), '`kubectl create job --from`'],
  ],
  'argo-projects': [
    ['an update that drops the field', a.update(a.application(), { spec: { project: null } }), DENIED],
    ["another team's project", a.application({ spec: { project: 'blog' } }), 'also that of another team'],
    [
      'another source for an older violator',
      a.update(a.application({ spec: { project: 'default' } }), { spec: { source: { path: 'other' } } }),
      'still change its other fields',
    ],
  ],
  'certificate-issuers': [
    ['the child', a.certificateRequest(PUBLIC_ISSUER), DENIED],
    ['the parent', a.ingress(annotated({ 'cert-manager.io/cluster-issuer': 'public' })), 'annotation for an issuer'],
    ['the Certificate for that parent', by(CERT_MANAGER, a.certificate(PUBLIC_ISSUER)), DENIED],
    ['a renewal', by(CERT_MANAGER, a.certificateRequest(PUBLIC_ISSUER)), ADMITTED],
    [
      'other hosts for an older violator',
      a.update(a.certificate(PUBLIC_ISSUER), { spec: { dnsNames: ['site.example.com'] } }),
      'still change its other fields',
    ],
  ],
  'external-secret-keys': [
    ['a push', a.pushing('teams/blog/db'), DENIED],
    ['a push to a shared key', a.pushing('shared/registry'), DENIED],
    ['a way out of the prefix', a.reading('teams/shop/../blog/db'), DENIED],
    ['a store of its own', a.secretStore(), "can borrow the controller's cloud identity"],
    [
      'another target for an older violator',
      a.update(a.reading('teams/blog/db'), { spec: { target: { name: 'other' } } }),
      'still change its other fields',
    ],
  ],
  'flux-service-accounts': [
    ['an update that drops the field', a.update(a.helmRelease(), { spec: { serviceAccountName: null } }), DENIED],
    ['a kubeconfig', a.helmRelease({ spec: { kubeConfig: { secretRef: { name: 'edge' } } } }), DENIED],
    ['a stronger account', a.helmRelease({ spec: { serviceAccountName: 'admin' } }), 'any account of the namespace'],
    [
      'another chart for an older violator',
      a.update(a.helmRelease({ spec: { serviceAccountName: null } }), { spec: { chartRef: { name: 'other' } } }),
      'still change its other fields',
    ],
  ],
};

describe.for(Object.entries(HARMS))('%s', ([name, ways]) => {
  const judge = once(() => clusterWith([name]));

  it.for(ways)('%s', async ([, request, expected, ...objects]) => {
    const decisions = await judge()(request.kind ? { object: request } : request, objects);

    if (typeof expected === 'string')
      expect([decisions, readmeOf(name)]).toEqual([[], expect.stringContaining(expected)]);
    else
      expect(new Set(decisions.map(({ action }) => action))).toEqual(
        new Set(expected === ADMITTED ? [] : [expected.action]),
      );
  });
});

it('each policy against a serious harm is tried', async () => {
  const serious = (await readShippedPolicies(testIo())).filter(({ severity }) =>
    ['high', 'critical'].includes(severity),
  );
  // Those for signatures need a registry, and test/runtime/images tries them.
  const untried = serious.filter(({ name }) => VALIDATING.includes(name) && !HARMS[name]).map(({ name }) => name);

  expect(untried).toEqual(['image-provenance', 'image-signatures']);
});
