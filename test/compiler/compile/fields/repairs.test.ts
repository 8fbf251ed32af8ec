/** `repairableFields` against the engine: it names a field for just those pairs in which a run repairs some Pod. */
import { existsSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { decideThroughPhases } from '#authoring/simulate';
import { formatFieldPath, repairableFields } from '#compiler/compile';
import { loadEngine } from '#runtime/admission';
import { add, compile, patching, policy, requestOf } from '../../../support/fixtures/manifests.ts';

const rules = (apiGroups, resources) => ({
  matchConstraints: { resourceRules: [{ apiGroups, apiVersions: ['v1'], operations: ['CREATE'], resources }] },
});
const PODS = rules([''], ['pods']);
const DEPLOYMENTS = rules(['apps'], ['deployments']);

/** An expression that mentions `JSONPatch` is one, and any other an ApplyConfiguration. */
function mutating(expression, variables = {}, match = PODS) {
  const isPatch = [expression, ...Object.values(variables)].join().includes('JSONPatch');
  const spec = {
    ...match,
    variables: Object.entries(variables).map(([name, source]) => ({ name, expression: source })),
    ...(!isPatch && { mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }] }),
  };
  return compile([patching('mutation', expression, { spec })]);
}

const validating = (expression, match = PODS) => compile([policy('validation', expression, { spec: match })]);
const fieldsOf = (mutation, validation, denial?) =>
  repairableFields(mutation.mutating[0], validation.validating[0], denial).map(formatFieldPath);

const inContainers = (list) => `Object{spec: Object.spec{containers: ${list}}}`;
const NAMED_IMAGE = inContainers("[Object.spec.containers{name: 'app', image: 'mirror/app'}]");
const FROM_MIRROR = "object.spec.containers.all(c, c.image.startsWith('mirror/'))";

const MUTATIONS = {
  'image of a named container': [NAMED_IMAGE],
  'image of each container': [
    inContainers("object.spec.containers.map(c, Object.spec.containers{name: c.name, image: 'mirror/' + c.image})"),
  ],
  'images through a variable': [
    inContainers("variables.items.map(item, Object.spec.containers{name: item.name, image: 'mirror/app'})"),
    { items: "object.spec.containers.map(c, {'name': c.name})" },
  ],
  'pointers in maps': [
    "variables.items.map(item, JSONPatch{op: 'replace', path: item.path, value: 'mirror/app'})",
    { items: "object.spec.containers.transformList(i, c, {'path': '/spec/containers/' + string(i) + '/image'})" },
  ],
  'formatted pointers': [
    "object.spec.containers.transformList(i, c, JSONPatch{op: 'add', path: '/spec/containers/%d/image'.format([i]), value: 'mirror/app'})",
  ],
  sidecar: [add('/spec/containers/-', "{'name': 'proxy', 'image': 'mirror/proxy'}")],
  'sidecar that is patched afterwards': [
    `${add('/spec/containers/0', "{'name': 'proxy'}")} + ${add('/spec/containers/0/image', "'mirror/proxy'")}`,
  ],
  'replaced security context': [add('/spec/containers/0/securityContext', "{'runAsNonRoot': true}")],
  'missing security context': [
    `has(object.spec.containers[0].securityContext) ? [] : ${add('/spec/containers/0/securityContext', "{'runAsNonRoot': true}")}`,
  ],
  'merged security context': [
    inContainers(
      'object.spec.containers.map(c, Object.spec.containers{name: c.name, securityContext: Object.spec.containers.securityContext{runAsNonRoot: true}})',
    ),
  ],
  'missing seccomp profile': [
    "variables.lacks ? Object{spec: Object.spec{securityContext: Object.spec.securityContext{seccompProfile: Object.spec.securityContext.seccompProfile{type: 'RuntimeDefault'}}}} : Object{}",
    { lacks: '!object.spec.?securityContext.?seccompProfile.hasValue()' },
  ],
  limit: [add('/spec/containers/0/resources/limits', "{'cpu': '1'}")],
  label: ["Object{metadata: Object.metadata{labels: {'team': 'shop'}}}"],
  'removed label': [
    "has(object.metadata.labels) && 'debug' in object.metadata.labels ? [JSONPatch{op: 'remove', path: '/metadata/labels/debug'}] : []",
  ],
  'test of an image': ["[JSONPatch{op: 'test', path: '/spec/containers/0/image', value: 'app'}]"],
};

const VALIDATIONS = {
  mirror: FROM_MIRROR,
  'mirror, by a count': "size(object.spec.containers.filter(c, !c.image.startsWith('mirror/'))) == 0",
  'has a proxy': "object.spec.containers.exists(c, c.name == 'proxy')",
  'has a proxy, within all': "object.spec.containers.all(c, object.spec.containers.exists(p, p.name == 'proxy'))",
  'not privileged': '!object.spec.containers.exists(c, c.?securityContext.?privileged.orValue(false))',
  'not privileged, through maps':
    "object.spec.containers.map(c, {'context': c.?securityContext.orValue({})}).all(c, !c.context.?privileged.orValue(false))",
  'not root': 'object.spec.containers.all(c, c.?securityContext.?runAsNonRoot.orValue(false))',
  'has seccomp': 'object.spec.?securityContext.?seccompProfile.?type.hasValue()',
  'not unconfined':
    "!(has(object.spec.securityContext.seccompProfile) && object.spec.securityContext.seccompProfile.type == 'Unconfined')",
  'has requests': 'object.spec.containers.all(c, c.resources.?requests.?cpu.hasValue())',
  'has labels': 'has(object.metadata.labels)',
  'has a team': "'team' in object.metadata.labels",
  'team is not test':
    "object.metadata.?labels.orValue({}).all(key, key != 'team' || object.metadata.labels[key] != 'test')",
  'no value is test': "object.metadata.?labels.orValue({}).all(key, object.metadata.labels[key] != 'test')",
  'no value is test, by two variables': "object.metadata.?labels.orValue({}).all(key, value, value != 'test')",
  'debug is not yes': "object.metadata.?labels.orValue({}).all(key, value, !(key in ['debug']) || value != 'yes')",
  'no legacy label, or an error': "!('legacy' in object.metadata.labels)",
  'has an app': "'app' in object.metadata.labels && object.metadata.labels.app != ''",
  'no debug label': "object.metadata.?labels.orValue({}).all(key, !key.startsWith('deb'))",
};

const pod = (labels, container = {}, securityContext = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web', namespace: 'shop', ...(labels && { labels }) },
  spec: { securityContext, containers: [{ name: 'app', image: 'app', resources: {}, ...container }] },
});
const TRIAL_PODS = [
  pod({ app: 'web' }),
  pod(undefined),
  pod({ team: 'test' }, { securityContext: { privileged: true } }),
  pod({ app: 'web', debug: 'yes' }, {}, { seccompProfile: { type: 'Unconfined' } }),
];

/** Pairs that are named although they repair nothing: the analysis does not compare values. */
const IN_VAIN = [
  ['image of a named container', 'has a proxy'],
  ['image of a named container', 'has a proxy, within all'],
  ['removed label', 'team is not test'],
  ['removed label', 'has labels'],
  ['removed label', 'no value is test'],
  ['removed label', 'no value is test, by two variables'],
];

describe('a field is named if the mutation repairs some Pod', () => {
  const validations = Object.entries(VALIDATIONS).map(([name, source]) => ({ name, compiled: validating(source) }));
  const run = (compiled, phase, object) =>
    decideThroughPhases(loadEngine(compiled), requestOf(object), undefined, { phases: [phase] });

  it.each(Object.keys(MUTATIONS))('%s', async (name) => {
    const mutation = mutating(...MUTATIONS[name]);
    const repaired = new Set(IN_VAIN.filter(([first]) => first === name).map(([, second]) => second));

    for (const object of TRIAL_PODS) {
      const { allowed, object: mutated = object } = await run(mutation, 'mutate', object);
      expect(allowed).toBe(true);

      for (const { name: validation, compiled } of validations) {
        const [before, after] = [await run(compiled, 'validate', object), await run(compiled, 'validate', mutated)];
        if (before.allowed || !after.allowed) continue;

        repaired.add(validation);
        expect(fieldsOf(mutation, compiled, { isCreation: true, object }), validation).not.toEqual([]);
      }
    }

    const named = validations.filter(({ compiled }) => fieldsOf(mutation, compiled).length > 0);
    expect(new Set(named.map((validation) => validation.name))).toEqual(repaired);
  });
});

it('a write into a named container repairs only a Pod that has it', () => {
  const fieldsFor = (name) =>
    fieldsOf(mutating(NAMED_IMAGE), validating(FROM_MIRROR), { isCreation: true, object: pod({}, { name }) });

  expect([fieldsFor('app'), fieldsFor('other')]).toEqual([['spec.containers[*].image'], []]);
});

it('what a check spares only in an update does not count for a creation', () => {
  const annotation = mutating("Object{metadata: Object.metadata{annotations: {'example.com/keep': 'true'}}}");
  const passes =
    "object.metadata.?annotations.orValue({}).all(key, !key.startsWith('container.') || object.metadata.annotations[key] == '')";
  const sparing = (operation) => validating(`${passes} || (request.operation == '${operation}' && !${passes})`);

  expect([fieldsOf(annotation, sparing('UPDATE')).length, fieldsOf(annotation, sparing('CREATE')).length]).toEqual([
    0, 1,
  ]);
});

it('a pointer that cannot be followed counts as its outer field', () => {
  const at = (path) => mutating(`[JSONPatch{op: 'add', path: ${path}, value: 'x'}]`);
  const paths = ['request.name', "'/spec/' + string(request.name) + '/x'", "'/metadata/' + request.name"];

  expect(paths.map((path) => fieldsOf(at(path), validating(FROM_MIRROR)))).toEqual([['object'], ['spec'], []]);
});

it("a workload's mutation reaches its Pods, but not the other way, nor another kind", () => {
  const ofTemplate = mutating(add('/spec/template/spec/containers/0/image', "'mirror/app'"), {}, DEPLOYMENTS);
  const inTemplate = FROM_MIRROR.replace('spec', 'spec.template.spec');
  const label = mutating(...MUTATIONS.label);

  expect([
    fieldsOf(ofTemplate, validating(FROM_MIRROR)),
    fieldsOf(ofTemplate, validating(inTemplate, DEPLOYMENTS)),
    fieldsOf(mutating(NAMED_IMAGE), validating(inTemplate, DEPLOYMENTS)),
    fieldsOf(label, validating(VALIDATIONS['has a team'], DEPLOYMENTS)),
  ]).toEqual([['spec.template.spec.containers[*].image'], ['spec.template.spec.containers[*].image'], [], []]);
});

it('of the shipped policies, these depend on a mutation', () => {
  const documentsOf = (name) =>
    ['policy.yaml', 'params.yaml', 'binding.yaml']
      .map((file) => `policies/${name}/${file}`)
      .filter((file) => existsSync(file))
      .flatMap((file) => parseAllDocuments(readFileSync(file, 'utf8')).map((document) => document.toJS()));
  // These two need a key first.
  const names = SHIPPED_NAMES.filter((name) => !['image-provenance', 'image-signatures'].includes(name));
  const shipped = compile(names.map(documentsOf), { checkTypes: false });

  const dependent = shipped.mutating.map((mutation) => [
    mutation.name,
    shipped.validating
      .filter((validation) => repairableFields(mutation, validation).length > 0)
      .map(({ name }) => name),
  ]);
  expect(Object.fromEntries(dependent)).toEqual({
    'default-resource-requests': ['resource-limits'],
    'image-mirror': ['image-digests', 'image-registries', 'latest-tag'],
    'image-pinning': ['image-digests', 'image-registries', 'latest-tag'],
    'inject-sidecar': ['resource-limits'],
    // Without its params, it can write any annotation, also that for AppArmor.
    'namespace-labels': ['bare-pods', 'pod-security-baseline', 'pod-security-restricted'],
    'namespace-scheduling': [],
    'pull-secrets': [],
    'secure-defaults': ['pod-security-restricted'],
    'security-context-defaults': ['pod-security-restricted'],
  });
});

it('a label whose key is computed can exempt an object', () => {
  const computed = mutating("Object{metadata: Object.metadata{labels: {string(request.name): 'true'}}}");
  const matchConditions = [{ name: 'not-exempt', expression: '!object.metadata.?labels.?exempt.hasValue()' }];

  expect(fieldsOf(computed, validating(FROM_MIRROR, { ...PODS, matchConditions }))).not.toEqual([]);
});
