/** Our own policies and objects, which the real Kyverno and Gatekeeper scan. Each rule has violators and other objects. */
import { clusterPolicy, document, NEEDS_TEAM, yaml } from '../../importer/documents.ts';

const kyverno = (name, rule, spec = '') => ({
  ...clusterPolicy(rule, `validationFailureAction: Audit, ${spec}`),
  metadata: { name },
});
const matching = (fields) => `match: {any: [{resources: {${fields}}}]}`;
const POD_RULES =
  'matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [pods]}]}';

export const KYVERNO_POLICIES = [
  kyverno('team', NEEDS_TEAM),
  kyverno('tag', 'validate: {foreach: [{list: request.object.spec.containers, pattern: {image: "!*:latest"}}]}'),
  kyverno('baseline', 'validate: {podSecurity: {level: baseline}}'),
  kyverno(
    'replicas',
    `${matching('kinds: [Deployment]')}, validate: {deny: {conditions: {all: [{key: "{{request.object.spec.replicas}}", operator: GreaterThan, value: 3}]}}}`,
  ),
  kyverno('stage', `${matching('kinds: [Namespace]')}, validate: {pattern: {metadata: {labels: {stage: "?*"}}}}`),
  kyverno(
    'live-limits',
    `${matching('kinds: [Pod], namespaceSelector: {matchLabels: {stage: live}}')}, validate: {pattern: {spec: {containers: [{resources: {limits: {memory: "?*"}}}]}}}`,
  ),
  kyverno('unscanned', NEEDS_TEAM, 'background: false'),
  {
    ...kyverno('ports', `${matching('kinds: [Service]')}, validate: {pattern: {spec: {type: "!NodePort"}}}`),
    kind: 'Policy',
    metadata: yaml('name: ports, namespace: shop, annotations: {policies.kyverno.io/scored: "false"}'),
  },
  document(
    'policies.kyverno.io/v1',
    'ValidatingPolicy',
    `validationActions: [Audit], ${POD_RULES}, validations: [{expression: "object.spec.containers.all(c, c.image.startsWith('registry.example.com/'))"}]`,
    'registry',
  ),
  {
    ...document(
      'kyverno.io/v2',
      'PolicyException',
      `exceptions: [{policyName: team, ruleNames: [r]}], ${matching('kinds: [Pod], names: [p1]')}`,
    ),
    metadata: { name: 'legacy', namespace: 'shop' },
  },
  kyverno(
    'owner',
    `${matching('kinds: [ConfigMap]')}, mutate: {patchStrategicMerge: {metadata: {labels: {+(owner): platform}}}}`,
  ),
  kyverno(
    'shipper',
    `${matching('kinds: [Pod], names: [p0], operations: [CREATE]')}, mutate: {patchesJson6902: "- {op: add, path: /spec/containers/-, value: {name: shipper, image: 'registry.example.com/s:1'}}"}`,
  ),
];

const template = (kind, target) =>
  document(
    'templates.gatekeeper.sh/v1',
    'ConstraintTemplate',
    `crd: {spec: {names: {kind: ${kind}}, validation: {openAPIV3Schema: {type: object, properties: {label: {type: string}}}}}},
    targets: [{target: admission.k8s.gatekeeper.sh, ${target}}]`,
    kind.toLowerCase(),
  );
const rego = (body) => `rego: ${JSON.stringify(`package rules\nviolation[{"msg": "not allowed"}] {\n${body}\n}`)}`;
const constraint = (kind, name, kinds, more = '') =>
  document(
    'constraints.gatekeeper.sh/v1beta1',
    kind,
    `enforcementAction: dryrun, match: {kinds: [{apiGroups: [""], kinds: [${kinds}]}], excludedNamespaces: [kube-*]}, ${more}`,
    name,
  );

export const GATEKEEPER_TEMPLATES = [
  template('NeedsLabel', rego('not input.review.object.metadata.labels[input.parameters.label]')),
  template('NewHostNetwork', rego('input.review.operation == "CREATE"\ninput.review.object.spec.hostNetwork')),
  template(
    'NoNodePort',
    `code: [{engine: K8sNativeValidation, source: {validations: [{expression: "object.spec.type != 'NodePort'"}]}}]`,
  ),
];

export const GATEKEEPER_POLICIES = [
  constraint('NeedsLabel', 'team', 'Pod', 'parameters: {label: team}'),
  constraint('NeedsLabel', 'cut', 'Pod, ConfigMap, Service', 'parameters: {label: absent}'),
  constraint('NewHostNetwork', 'pods', 'Pod'),
  constraint('NoNodePort', 'services', 'Service'),
  document(
    'mutations.gatekeeper.sh/v1',
    'AssignMetadata',
    'match: {kinds: [{apiGroups: [""], kinds: [Service]}], namespaces: [shop, blog, free]}, location: metadata.labels.audited, parameters: {assign: {value: always}}',
    'audited',
  ),
];

/** Gatekeeper's webhook skips `free`, and its audit does not. */
export const NAMESPACES = [
  'name: shop, labels: {stage: live}',
  'name: blog',
  'name: free, labels: {stage: test, admission.gatekeeper.sh/ignore: always}',
].map((metadata) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: yaml(metadata) }));

/** The numbers from 0 to 5 give each property of a Pod both of its values. */
function objectsIn(namespace) {
  const labels = (number) => ({ app: 'a', ...(number % 2 === 0 && { team: 'a' }) });
  const spec = (number) => ({
    ...(number === 3 && { hostNetwork: true }),
    containers: [
      {
        name: 'app',
        image: `${number % 3 === 0 ? 'registry.example.com/' : ''}app:${number % 4 === 1 ? 'latest' : 1}`,
        ...(number < 3 && { resources: { limits: { memory: '1Gi' } } }),
      },
    ],
  });
  const object = (apiVersion, kind, number, rest) => ({
    apiVersion,
    kind,
    metadata: { name: `${kind[0].toLowerCase()}${number}`, namespace, labels: labels(number) },
    ...rest,
  });
  const workload = (number) => ({
    replicas: 2 + number * 2,
    selector: { matchLabels: { app: 'a' } },
    template: { metadata: { labels: labels(number) }, spec: spec(number) },
  });

  return [
    ...[0, 1, 2, 3, 4, 5].map((number) => object('v1', 'Pod', number, { spec: spec(number) })),
    ...[0, 1].flatMap((number) => [
      object('apps/v1', 'Deployment', number, { spec: workload(number) }),
      object('v1', 'Service', number, { spec: { type: number ? 'NodePort' : 'ClusterIP', ports: [{ port: 80 }] } }),
      object('v1', 'ConfigMap', number, {}),
    ]),
    object('apps/v1', 'ReplicaSet', 1, { spec: workload(1) }),
    object('batch/v1', 'CronJob', 1, {
      spec: {
        schedule: '0 0 1 1 *',
        jobTemplate: { spec: { template: { spec: { ...spec(1), restartPolicy: 'Never' } } } },
      },
    }),
  ];
}

export const OBJECTS = ['shop', 'blog', 'free', 'kube-system'].flatMap(objectsIn);
