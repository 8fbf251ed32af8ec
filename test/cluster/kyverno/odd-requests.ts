/** Policies of both engines, with requests in each version of a kind, and with elements of a `foreach` that lack a field. */
import { clusterPolicy, document, yaml } from '../../importer/documents.ts';

const VERSIONS = ['v1', 'v2'];

/** The kinds that are served in both versions. `spec` is valid in both. */
const KINDS = [
  {
    word: 'scaler',
    group: 'autoscaling',
    kind: 'HorizontalPodAutoscaler',
    resource: 'horizontalpodautoscalers',
    spec: yaml('scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}, maxReplicas: 9'),
  },
  { word: 'gadget', group: 'example.com', kind: 'Gadget', resource: 'gadgets', spec: { maxReplicas: 9 } },
];

const ANY_OBJECT = '{openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}';
const REGO = 'package rules\nviolation[{"msg": "too many"}] { input.review.object.spec.maxReplicas > 9 }';

export const DEFINITIONS = [
  document(
    'apiextensions.k8s.io/v1',
    'CustomResourceDefinition',
    `group: example.com, scope: Namespaced, names: {kind: Gadget, plural: gadgets}, versions: [
      {name: v1, served: true, storage: true, schema: ${ANY_OBJECT}},
      {name: v2, served: true, storage: false, schema: ${ANY_OBJECT}}]`,
    'gadgets.example.com',
  ),
  document(
    'templates.gatekeeper.sh/v1',
    'ConstraintTemplate',
    `crd: {spec: {names: {kind: Few}}}, targets: [{target: admission.k8s.gatekeeper.sh, rego: ${JSON.stringify(REGO)}}]`,
    'few',
  ),
];

export const GATEKEEPER_RULE = {
  apiGroups: KINDS.map(({ group }) => group),
  apiVersions: ['*'],
  operations: ['CREATE'],
  resources: ['*'],
};

/** A rule that only matches the objects of its own case. */
const kyverno = (name, selector, rule) => ({
  ...clusterPolicy(`match: {any: [{resources: {kinds: ["${selector}"], names: ["${name}-*"]}}]}, ${rule}`),
  metadata: { name },
});

/** By what they do. Each patch writes the number 7, and each validation denies more than 9 replicas. */
function policiesFor({ group, kind, resource }, version) {
  const selector = version === '*' ? kind : `${group}/${version}/${kind}`;
  const match = (name) => `match: {kinds: [{apiGroups: [${group}], kinds: [${kind}]}], name: "${name}-*"}`;
  const gatekeeper = (apiVersion, policyKind, spec) => (name) =>
    document(apiVersion, policyKind, `${match(name)}, ${spec}`, name);

  return {
    'kyverno-label': (name) => kyverno(name, selector, 'mutate: {patchStrategicMerge: {metadata: {labels: {a: "7"}}}}'),
    'kyverno-spec': (name) => kyverno(name, selector, 'mutate: {patchStrategicMerge: {spec: {minReplicas: 7}}}'),
    'kyverno-limit': (name) => kyverno(name, selector, 'validate: {pattern: {spec: {maxReplicas: "<10"}}}'),
    'cel-spec': (name) =>
      document(
        'policies.kyverno.io/v1',
        'MutatingPolicy',
        `matchConstraints: {resourceRules: [{apiGroups: [${group}], apiVersions: ["${version}"], operations: [CREATE], resources: [${resource}]}]},
        matchConditions: [{name: own, expression: "object.metadata.name.startsWith('${name}-')"}],
        mutations: [{patchType: JSONPatch, jsonPatch: {expression: "[JSONPatch{op: 'add', path: '/spec/minReplicas', value: 7}]"}}]`,
        name,
      ),
    'gatekeeper-spec': gatekeeper(
      'mutations.gatekeeper.sh/v1',
      'Assign',
      `applyTo: [{groups: [${group}], versions: [${version === '*' ? VERSIONS : version}], kinds: [${kind}]}],
      location: spec.minReplicas, parameters: {assign: {value: 7}}`,
    ),
    // These two cannot name a version.
    ...(version === '*' && {
      'gatekeeper-label': gatekeeper(
        'mutations.gatekeeper.sh/v1',
        'AssignMetadata',
        'location: metadata.labels.a, parameters: {assign: {value: "7"}}',
      ),
      'gatekeeper-limit': gatekeeper('constraints.gatekeeper.sh/v1beta1', 'Few', ''),
    }),
  };
}

function versionCases(version) {
  return KINDS.flatMap((kind) =>
    Object.entries(policiesFor(kind, version)).map(([title, policyNamed]) => {
      const name = title.replace('-', `-${kind.word}-`);
      const specs = title.endsWith('limit') ? [kind.spec, { ...kind.spec, maxReplicas: 10 }] : [kind.spec];
      const requests = VERSIONS.flatMap((sent) =>
        specs.map((spec) => ({
          path: `apis/${kind.group}/${sent}/namespaces/default/${kind.resource}`,
          object: { apiVersion: `${kind.group}/${sent}`, kind: kind.kind, spec },
        })),
      );
      // The import says that it admits the version that the rule does not name without the patch.
      const skipsOtherVersion = version !== '*' && /^(?:kyverno|cel)-scaler-spec$/.test(name);
      return { name, policy: policyNamed(name), requests, skipsOtherVersion };
    }),
  );
}

const IS_ROOT = '{all: [{key: "{{ element.workingDir }}", operator: Equals, value: /root}]}';

/** Each list has the working directories of a Pod's containers. */
function foreachCase(name, body, lists) {
  const containerOf = (workingDir, index) => ({ name: `c${index}`, image: 'a:1', workingDir });
  return {
    name,
    policy: kyverno(name, 'Pod', `validate: {foreach: [{list: request.object.spec.containers, ${body}}]}`),
    requests: lists.map((list) => ({
      path: 'api/v1/namespaces/default/pods',
      object: { spec: { containers: list.map(containerOf) } },
    })),
  };
}

const FIRST_LACKS = [['/a', '/a'], ['/root'], [undefined, '/a']];

/** Kyverno's policies share a webhook, so those that name different versions must not be there at the same time. */
export const ROUNDS = [
  versionCases('v2'),
  versionCases('v1'),
  [
    ...versionCases('*'),
    foreachCase('foreach-deny', `deny: {conditions: ${IS_ROOT}}`, [...FIRST_LACKS, ['/a', undefined]]),
    foreachCase('foreach-precondition', `preconditions: ${IS_ROOT}, deny: {}`, FIRST_LACKS),
  ],
];

/** By the name of the case, what becomes of each of its requests in a dry run. */
export async function answersTo(cases, send) {
  const answers = {};
  for (const { name, requests } of cases) {
    answers[name] = [];
    for (const [index, { path, object }] of requests.entries()) {
      const response = await send('POST', `${path}?dryRun=All`, { ...object, metadata: { name: `${name}-${index}` } });
      answers[name].push(answerIn(response));
    }
  }
  return answers;
}

function answerIn({ status, text }) {
  const { metadata, spec, message } = JSON.parse(text);
  if (status === 201) return metadata.labels?.a === '7' || spec.minReplicas === 7 ? 'patched' : 'admitted';
  return /denied the request/.test(message) && !/conversion/.test(message) ? 'denied by a policy' : message;
}
