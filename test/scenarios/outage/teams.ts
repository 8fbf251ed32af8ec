/**
 * Seeded policies of a real team's size. Each binding is also described as plain data, so that a judge knows what a
 * Pod violates without asking postern.
 */
import { labelsOf } from '#engine/kubernetes';
import { add, namespace, patching, policy } from '../../support/fixtures/manifests.ts';
import { random } from '../../support/random.ts';

const range = (length) => Array.from({ length }, (_, index) => index);
const padded = (index) => String(index).padStart(2, '0');
const isIn = (key, ...values) => ({ key, operator: 'In', values });

/** Mutations use the first few. */
const SELECTORS = [
  [isIn('env', 'prod')],
  [isIn('env', 'dev', 'test')],
  [{ key: 'mesh', operator: 'Exists' }],
  [isIn('tier', 'gold'), { key: 'legacy', operator: 'NotIn', values: ['true'] }],
  ...range(36).map((index) => [isIn('team', `team-${index}`)]),
];

/** Mutations set these, and some validations require them. */
const REQUIRED_LABELS = ['owner', 'cost-centre'];
const VALIDATIONS = 12;

const selecting = (matchExpressions) =>
  matchExpressions ? { matchResources: { namespaceSelector: { matchExpressions } } } : {};

export function selects({ selector = [] }, labels) {
  return selector.every(({ key, operator, values }) =>
    operator === 'Exists' ? key in labels : values.includes(labels[key]) === (operator === 'In'),
  );
}

/** Each writes the list of variables, so all depend on each other. The value tells in which order they have run. */
export function variableMutation(index, { selector, spec } = {}) {
  const name = `variable-${padded(index)}`;
  const variables = 'object.spec.containers[0].env';
  const isMissing = `!${variables}.exists(variable, variable.name == 'V${index}')`;
  const patch = add('/spec/containers/0/env/-', `{'name': 'V${index}', 'value': string(size(${variables}))}`);
  const fields = { matchConditions: [{ name: 'is-missing', expression: isMissing }], ...spec };
  return {
    name,
    selector,
    manifests: patching(name, patch, { resources: ['pods'], spec: fields, binding: selecting(selector) }),
    objectsTo: (pod) => !pod.spec.containers[0].env.some((variable) => variable.name === `V${index}`),
  };
}

function labelMutation(label) {
  const name = `set-${label}`;
  const spec = { matchConditions: [{ name: 'is-missing', expression: `!('${label}' in object.metadata.labels)` }] };
  return {
    name,
    manifests: patching(name, add(`/metadata/labels/${label}`, "'none'"), { resources: ['pods'], spec }),
    objectsTo: (pod) => !(label in labelsOf(pod)),
  };
}

/** The first ones require a label. The others forbid one, and the last of them in a way that no prefilter can test. */
function validation(index, failurePolicy) {
  const name = `rule-${padded(index)}`;
  const required = REQUIRED_LABELS[index];
  const ofLabel = required
    ? `'${required}' in object.metadata.labels`
    : `!('breaks-${index}' in object.metadata.labels)`;
  const expression = index === VALIDATIONS - 1 ? `${ofLabel} || namespaceObject.metadata.name == ''` : ofLabel;
  return {
    name,
    manifest: policy(name, expression, { resources: ['pods'], spec: { failurePolicy } })[0],
    objectsTo: (pod) => (required ? !(required in labelsOf(pod)) : `breaks-${index}` in labelsOf(pod)),
  };
}

/** `size` has the numbers of `mutations`, `selectors` and `bindings`. */
export function revisionOf(seed, size) {
  const { chance, int, pick } = random(seed);
  const mutationSelectors = [pick(SELECTORS.slice(0, 4)), pick(SELECTORS.slice(0, 4))];
  const mutations = [
    ...REQUIRED_LABELS.map(labelMutation),
    ...range(size.mutations - REQUIRED_LABELS.length).map((index) =>
      variableMutation(index, {
        selector: chance(0.33) ? pick(mutationSelectors) : undefined,
        spec: { reinvocationPolicy: chance(0.2) ? 'IfNeeded' : 'Never' },
      }),
    ),
  ];

  const validations = range(VALIDATIONS).map((index) => validation(index, chance(0.1) ? 'Ignore' : 'Fail'));
  const bindings = range(size.bindings).map((index) => {
    const { name: policyName, objectsTo } = pick(validations);
    const name = `${policyName}-${index}`;
    const selector = chance(0.95) ? SELECTORS[int(size.selectors)] : undefined;
    const action = pick(['Deny', 'Warn', 'Warn', 'Audit', 'Audit']);
    const binding = { policyName, validationActions: [action], ...selecting(selector) };
    return { name, selector, action, objectsTo, manifest: policy(name, 'true', { binding })[1] };
  });

  return {
    mutations,
    denials: bindings.filter(({ action }) => action === 'Deny'),
    manifests: [
      ...mutations.flatMap(({ manifests }) => manifests),
      ...[...validations, ...bindings].map(({ manifest }) => manifest),
    ],
  };
}

/** Labels of a namespace that the selector selects, if there is one. */
function namespaceLabels({ chance, pick, int }, selector = []) {
  const some = {
    env: pick(['prod', 'dev', 'other']),
    team: `team-${int(40)}`,
    tier: 'gold',
    mesh: 'on',
    legacy: 'true',
  };
  const labels = Object.fromEntries(Object.entries(some).filter(() => chance(0.4)));
  for (const { key, operator, values = ['on'] } of selector) labels[key] = operator === 'NotIn' ? 'false' : values[0];
  return labels;
}

export function podWith(name, labels, variables = []) {
  const env = ['FIRST', ...variables].map((variable) => ({ name: variable, value: 'on' }));
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: name, labels: { app: 'web', ...labels } },
    spec: { containers: [{ name: 'app', image: 'app:1', env }] },
  };
}

/** Pods, each with a namespace of its own: compliant ones, some that need a patch, and a violator of each Deny binding. */
export function requestsFor(seed, { denials }, compliant = 12) {
  const source = random(seed);
  const complete = Object.fromEntries(REQUIRED_LABELS.map((label) => [label, 'shop']));
  const allVariables = range(60).map((index) => `V${index}`);
  const variants = [
    ...REQUIRED_LABELS.map((missing) =>
      Object.fromEntries(Object.entries(complete).filter(([key]) => key !== missing)),
    ),
    ...range(VALIDATIONS).map((index) => ({ ...complete, [`breaks-${index}`]: 'true' })),
  ];
  const wanted = [
    ...range(compliant).map(() => ({ labels: complete })),
    ...denials.map(({ selector, objectsTo }) => ({
      selector,
      labels: variants.find((labels) => objectsTo(podWith('any', labels))),
    })),
  ];

  return wanted.map(({ selector, labels }, index) => ({
    namespace: namespace(`web-${index}`, namespaceLabels(source, selector)),
    pod: podWith(`web-${index}`, labels, source.chance(0.5) ? allVariables : []),
  }));
}
