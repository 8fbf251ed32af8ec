/** Seeded sets of idempotent mutations for Pods. They often want to set the same field, or read what another one sets. */
import { exception } from '../../support/fixtures/manifests.ts';
import { random } from '../../support/random.ts';

const apiVersion = 'admissionregistration.k8s.io/v1';
const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }];

const LABELS = ['pool', 'team', 'tier'];
const CONTAINER_FIELDS = ['workingDir', 'terminationMessagePath'];
const OF_NAMESPACE = "namespaceObject.metadata.labels['owner']";

/** Each gives the CEL of a patch, and of the test whether a Pod needs it. `value` is CEL too. */
const CHANGES = [
  (value, { pick }) => {
    const label = pick(LABELS);
    return {
      isNeeded: `!object.metadata.?labels.${label}.hasValue()`,
      patch: `Object{metadata: Object.metadata{labels: {'${label}': ${value}}}}`,
    };
  },
  (value, { pick }) => {
    const field = pick(CONTAINER_FIELDS);
    const lacks = `!c.?${field}.orValue('').startsWith('/of/')`;
    return {
      isNeeded: `object.spec.containers.exists(c, ${lacks})`,
      patch: `Object{spec: Object.spec{containers: object.spec.containers.map(c, ${lacks}, Object.spec.containers{name: c.name, ${field}: '/of/' + ${value}})}}`,
    };
  },
  // This one writes over the value of a rival, so each of the two is still needed after the other.
  (value, _, name) => ({
    isNeeded: `!object.metadata.?labels.zone.orValue('').startsWith('${name}.')`,
    patch: `Object{metadata: Object.metadata{labels: {'zone': '${name}.' + ${value}}}}`,
  }),
];

/** The ways in which a policy can say when it is needed. */
const STYLES = [
  ({ isNeeded, patch }) => ({ expression: patch, matchConditions: [{ name: 'needed', expression: isNeeded }] }),
  ({ isNeeded, patch }) => ({
    expression: `!variables.posternNeedsPatch ? Object{} : ${patch}`,
    variables: [{ name: 'posternNeedsPatch', expression: isNeeded }],
  }),
  ({ isNeeded, patch }) => ({ expression: `${isNeeded} ? ${patch} : Object{}` }),
];

const SELECTORS = [
  { namespaceSelector: { matchLabels: { env: 'prod' } } },
  { namespaceSelector: { matchLabels: { env: 'dev' } } },
  { objectSelector: { matchLabels: { mesh: 'true' } } },
];

/** A value that comes from the namespace ends in the policy's name, so that the stored Pod shows who has set it. */
function randomMutation(name, failurePolicy, choose) {
  const readsFacts = choose.chance(0.35);
  const ofLabel = `object.metadata.?labels.${choose.pick(LABELS)}.orValue('${name}')`;
  const value = readsFacts ? `${OF_NAMESPACE} + '-${name}'` : choose.pick([`'${name}'`, `'${name}'`, ofLabel]);
  const { expression, ...tests } = choose.pick([STYLES[0], ...STYLES])(choose.pick(CHANGES)(value, choose, name));

  const spec = {
    failurePolicy,
    reinvocationPolicy: choose.chance(0.1) ? 'Never' : 'IfNeeded',
    matchConstraints: { resourceRules },
    ...tests,
    mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }],
  };
  const matchResources = choose.chance(0.25) ? choose.pick(SELECTORS) : undefined;
  return [
    { apiVersion, kind: 'MutatingAdmissionPolicy', metadata: { name }, spec },
    {
      apiVersion,
      kind: 'MutatingAdmissionPolicyBinding',
      metadata: { name },
      spec: { policyName: name, matchResources },
    },
  ];
}

/** Each set has both failure policies, and an exception for the Pod `excepted` from one of its mutations. */
export function randomMutationSet(seed) {
  const choose = random(seed);
  const names = [...'abcde'].slice(0, 3 + choose.int(3));
  const failing = choose.int(names.length);
  const failurePolicyAt = (index) => {
    if (index === failing) return 'Fail';
    return index === (failing + 1) % names.length ? 'Ignore' : choose.pick(['Fail', 'Ignore']);
  };

  const excepted = exception('excepted', {
    mutations: [choose.pick(names)],
    namespaces: ['*'],
    objects: [{ kind: 'Pod', name: 'excepted' }],
    expires: '2099-01-01',
  });
  const mutations = names.map((name, index) => randomMutation(name, failurePolicyAt(index), choose));
  return { manifests: [...mutations, excepted], prefilter: choose.chance(0.8) };
}
