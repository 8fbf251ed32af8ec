/** Policies of Kyverno, each for the namespaces that end in its name. Every one has an effect on the steps of lifecycle.ts. */
import { document, yaml } from '../../importer/documents.ts';

const condition = (key, operator, value) => JSON.stringify({ all: [{ key: `{{ ${key} }}`, operator, value }] });
const when = (...parts) => `preconditions: ${condition(...parts)}`;
const deny = (...parts) => `validate: {deny: {conditions: ${condition(...parts)}}}`;
const pattern = (fields, more = '') => `validate: {pattern: {${fields}}, ${more}}`;
const merge = (fields) => `mutate: {patchStrategicMerge: {${fields}}}`;
const eachContainer = (fields) => merge(`spec: {containers: [{(name): "*", ${fields}}]}`);
const patch = (op, path, value) => `mutate: {patchesJson6902: '${JSON.stringify([{ op, path, value }])}'}`;
const call = (path, jmesPath, more) =>
  `context: ${JSON.stringify([{ name: 'found', apiCall: { urlPath: path.replace('~', 'namespaces/{{request.namespace}}'), jmesPath, ...more } }])}`;

const TEAM = 'metadata: {labels: {team: "?*"}}';
const TAGGED = 'spec: {containers: [{image: "!*:latest"}]}';
const SEEN = merge('metadata: {labels: {seen: "true"}}');
const CONTAINERS = 'list: request.object.spec.containers';

/** The kinds, perhaps with operations, and the rules of a ClusterPolicy. */
const CLUSTER_POLICIES = {
  label: ['Pod', pattern(TEAM)],
  strict: ['Pod', pattern(TEAM, 'allowExistingViolations: false')],
  tag: ['Pod', pattern(TAGGED)],
  created: ['Pod CREATE', pattern(TAGGED)],
  updated: ['Pod UPDATE', pattern(TAGGED)],
  excepted: ['Pod', pattern(TAGGED)],
  either: ['Pod', `validate: {anyPattern: [{${TEAM}}, {${TAGGED}}]}`],
  conditional: ['Pod', `${when("request.object.metadata.labels.app || ''", 'NotEquals', 'none')}, ${pattern(TEAM)}`],
  loop: [
    'Pod',
    `validate: {foreach: [{${CONTAINERS}, deny: {conditions: ${condition('element.image', 'Equals', '*:latest')}}}]}`,
  ],
  images: ['Pod', deny('images.containers.*.tag', 'AnyIn', ['latest'])],
  baseline: ['Pod', 'validate: {podSecurity: {level: baseline, version: latest}}'],
  cel: ['Pod CREATE,UPDATE', 'validate: {cel: {expressions: [{expression: "!has(object.spec.hostPID)"}]}}'],
  celdelete: ['Pod', 'validate: {cel: {expressions: [{expression: "!has(object.spec.hostPID)"}]}}'],
  replicas: ['Deployment', pattern('spec: {replicas: ">1"}')],
  scale: ['Deployment/scale', pattern('spec: {replicas: "<2"}')],
  named: ['Deployment,ReplicaSet', pattern(`spec: {template: {${TEAM}}}`)],
  writer: ['ConfigMap', `${when('request.userInfo.username', 'Equals', 'jane')}, validate: {deny: {}}`],
  user: ['ConfigMap', deny('request.userInfo.username', 'Equals', 'jane')],
  subjects: ['ConfigMap', 'exclude: {any: [{subjects: [{kind: User, name: admin}]}]}, validate: {deny: {}}'],
  frozen: ['ConfigMap UPDATE', deny('request.object.data.size', 'NotEquals', '{{ request.oldObject.data.size }}')],
  kept: ['ConfigMap,Deployment DELETE', 'validate: {deny: {}}'],
  operation: ['ConfigMap', deny('request.operation', 'AnyIn', ['UPDATE', 'DELETE'])],
  missing: ['ConfigMap', deny('request.object.metadata.labels.team', 'Equals', 'none')],
  group: ['Pod', merge('spec: {securityContext: {+(fsGroup): 2000}}')],
  pull: ['Pod CREATE', eachContainer('imagePullPolicy: Never')],
  seen: ['Pod', SEEN],
  workloads: ['Deployment,ReplicaSet', merge('spec: {template: {metadata: {annotations: {seen: "true"}}}}')],
  sizes: [
    'Pod CREATE',
    eachContainer('resources: {requests: {+(memory): 64Mi}}'),
    eachContainer('resources: {limits: {+(memory): 4Gi}}'),
  ],
  sidecar: ['Pod', merge('spec: {containers: [{name: proxy, image: "proxy:1"}]}')],
  env: ['Pod', eachContainer('env: [{name: ZONE, value: a}]')],
  mirror: [
    'Pod CREATE',
    `mutate: {foreach: [{${CONTAINERS}, patchStrategicMerge: {spec: {containers: [{name: "{{element.name}}", image: "mirror/{{element.image}}"}]}}}]}`,
  ],
  append: ['Pod CREATE', patch('add', '/spec/tolerations/-', { key: 'spot', operator: 'Exists' })],
  remove: ['Pod CREATE', patch('remove', '/spec/hostPID')],
  author: ['ConfigMap', merge('metadata: {annotations: {by: "{{request.userInfo.username}}"}}')],
  ordered: [
    'ConfigMap',
    `${when("request.object.metadata.labels.seen || ''", 'NotEquals', '')}, ${merge('data: {again: "true"}')}`,
    SEEN,
  ],
  quota: [
    'Deployment CREATE',
    `${call('/apis/apps/v1/~/deployments', 'items | length(@)')}, ${deny('found', 'GreaterThan', 1)}`,
  ],
  selected: [
    'Deployment CREATE',
    `${call('/api/v1/~/configmaps?labelSelector=team=a', 'items[].metadata.name')}, ${deny('request.name', 'AnyNotIn', '{{found}}')}`,
  ],
  absent: [
    'ConfigMap CREATE',
    `${call('/apis/apps/v1/~/deployments/{{request.name}}', 'spec.replicas')}, ${deny('found', 'Equals', 9)}`,
  ],
  fallback: [
    'ConfigMap',
    `${call('/api/v1/~/pods/{{request.name}}', 'spec.restartPolicy', { default: 'none' })}, ${merge('data: {pod: "{{found}}"}')}`,
  ],
  inherited: ['ConfigMap', `${call('/api/v1/~', 'metadata.labels.env')}, ${merge('data: {env: "{{found}}"}')}`],
};

const validation = (expression) => ({ validationActions: ['Deny'], validations: [{ expression }] });
const applied = (expression) => ({
  mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }],
});

/** The resource, and the logic of a ValidatingPolicy or MutatingPolicy. */
const CEL_POLICIES = {
  processes: ['pods', validation("object.metadata.namespace == 'tools' || !object.spec.?hostPID.orValue(false)")],
  team: ['pods', validation('has(object.metadata.labels.team)')],
  listed: ['configmaps', validation("size(resource.List('v1', 'pods', request.namespace, {'team': 'a'}).items) == 0")],
  got: ['pods', validation("resource.Get('v1', 'configmaps', request.namespace, request.name).data.size == '1'")],
  stamp: ['configmaps', applied('Object{metadata: Object.metadata{labels: {"seen": "true"}}}')],
  links: ['pods', applied('Object{spec: Object.spec{enableServiceLinks: false}}')],
};

export const NAMES = Object.keys({ ...CLUSTER_POLICIES, ...CEL_POLICIES });

export const POLICIES = [
  ...Object.entries(CLUSTER_POLICIES).map(([name, [target, ...bodies]]) => {
    const [kinds, operations] = target.split(' ').map((list) => list.split(','));
    const match = { any: [{ resources: { kinds, operations, namespaces: [`*-${name}`] } }] };
    const rules = bodies.map((body, index) => ({ name: `r${index}`, match, ...yaml(body) }));
    return {
      ...document('kyverno.io/v1', 'ClusterPolicy', '', name),
      spec: { validationFailureAction: 'Enforce', background: false, rules },
    };
  }),
  ...Object.entries(CEL_POLICIES).map(([name, [resource, logic]]) => ({
    ...document('policies.kyverno.io/v1', logic.mutations ? 'MutatingPolicy' : 'ValidatingPolicy', '', name),
    spec: {
      matchConstraints: yaml(
        `resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [${resource}]}]`,
      ),
      matchConditions: [{ name: 'own', expression: `request.namespace.endsWith('-${name}')` }],
      ...logic,
    },
  })),
  {
    ...document(
      'kyverno.io/v2',
      'PolicyException',
      `exceptions: [{policyName: excepted, ruleNames: [r0, autogen-r0]}],
      match: {any: [{resources: {kinds: [Pod, Deployment], names: ["bad*"]}}]}`,
    ),
    metadata: { name: 'bad', namespace: 'default' },
  },
];
