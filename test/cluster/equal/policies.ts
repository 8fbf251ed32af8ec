/**
 * The random policies of a seed. Each reads one fact, which gives a limit from 1 to 3. A request asks for a level, the
 * last digit of its name. A validation denies a level above the limit, and a mutation writes the limit into the object.
 */
import { random } from '../../support/random.ts';

export const GROUP = 'judge.example.com';
/** The namespace of the param that all stories share. Clusters get it only between the acts. */
export const SHARED_NAMESPACE = 'shared';
/** The verb that `authorizer` is asked about. */
export const VERB = 'override';

const rule = (group, operation, resource) => ({
  apiGroups: [group],
  apiVersions: ['v1'],
  operations: [operation],
  resources: [resource],
});

/** No rule matches the creation of a Deployment or a Pod, so a story can always make the target of a request. */
const RULES = {
  create: rule('apps', 'CREATE', 'replicasets'),
  update: rule('apps', 'UPDATE', 'deployments'),
  scale: rule('apps', 'UPDATE', 'deployments/scale'),
  debug: rule('', 'UPDATE', 'pods/ephemeralcontainers'),
  delete: rule('apps', 'DELETE', 'deployments'),
};

const CONFIG_MAP = { apiVersion: 'v1', kind: 'ConfigMap' };
const custom = (kind) => ({ apiVersion: `${GROUP}/v1`, kind });
const param = (paramKind, paramRef) => ({ limit: 'int(params.data.limit)', paramKind, paramRef });
const right = (check) => ({ limit: `(${check}.check('${VERB}').allowed() ? 3 : 2)` });

/** By the name of the fact. Stories change the facts under the same names. */
const FACTS = {
  // A namespace without the label causes an error, which the failure policy decides.
  label: [{ limit: 'int(namespaceObject.metadata.labels.label)' }],
  selector: [{ limit: '2', namespaceSelector: { matchLabels: { selector: '2' } } }],
  named: [param(CONFIG_MAP, { name: 'named' })],
  selected: [param(CONFIG_MAP, { selector: { matchLabels: { param: 'selected' } } })],
  custom: [param(custom('Limit'), { name: 'custom' })],
  shared: [param(CONFIG_MAP, { name: 'shared', namespace: SHARED_NAMESPACE })],
  right: [
    right('authorizer.requestResource'),
    right("authorizer.group('apps').resource('deployments').namespace(request.namespace)"),
  ],
};

export function definitionOf(kind) {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  // Objects are stored in another version than policies read, so each read needs a conversion.
  const versions = ['v1', 'v1beta1'].map((name) => ({
    name,
    served: name === 'v1',
    storage: name === 'v1beta1',
    schema,
  }));
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${GROUP}` },
    spec: {
      group: GROUP,
      scope: 'Namespaced',
      names: { kind, plural },
      versions,
    },
  };
}

/** Other ways to write a rule, which match no more of a story's requests. They change which policies share a webhook. */
const SPELLINGS = [
  (one) => one,
  (one) => one,
  (one) => ({ ...one, apiVersions: ['*'] }),
  (one) => ({ ...one, apiVersions: ['v1', 'v1beta2'] }),
  (one) => ({ ...one, apiGroups: [...one.apiGroups, 'extensions'] }),
  (one) => ({ ...one, apiGroups: ['*'] }),
];

/** The requests of one step are excepted from the policy that reads the label. */
const EXCEPTED = "request.name.startsWith('step2-')";

/**
 * Policies and bindings, named `validate-<fact>`, `warn-<fact>`, `audit-<fact>` and `mutate-<fact>`. `native` has a match
 * condition in place of the exception, a param in place of the look-up, and a label that turns each policy off.
 */
export function policiesOf(seed) {
  const { pick, chance } = random(seed);
  const choices = (fact) => ({
    fact,
    ...pick(FACTS[fact]),
    failurePolicy: chance(0.7) ? 'Fail' : 'Ignore',
    parameterNotFoundAction: pick(['Allow', 'Deny']),
  });
  const someRules = () => [...new Set([pick(Object.values(RULES)), pick(Object.values(RULES))])].map(pick(SPELLINGS));

  const validating = Object.keys(FACTS).map((fact) => validation({ ...choices(fact), rules: someRules() }));
  const notDenying = ['Warn', 'Audit'].map((action) =>
    validation({
      ...choices(pick(['label', 'named', 'right'])),
      parameterNotFoundAction: 'Allow',
      rules: someRules(),
      action,
    }),
  );

  const mutatedRule = pick([RULES.create, RULES.update]);
  const mutated = new Set([pick(['label', 'named', 'custom', 'shared']), pick(['label', 'selector', 'right'])]);
  const mutating = [...mutated].map((fact, index) =>
    mutation({ ...choices(fact), rules: [index === 0 ? mutatedRule : pick([RULES.create, RULES.update])] }),
  );
  // It runs first, and sees the annotation of a later mutation only when it is invoked again.
  const copy = `object.metadata.?annotations[?'mutate-${[...mutated][0]}'].orValue('none')`;
  const reinvoked = mutation({ fact: 'again', limit: copy, rules: [mutatedRule], reinvocationPolicy: 'IfNeeded' });

  const images = validation({
    fact: 'none',
    limit: "(object.spec.template.spec.containers.exists(c, c.image.endsWith(':latest')) ? 0 : 3)",
    rules: [RULES.create, RULES.update],
  });

  // Without its definition, a policy with `Fail` denies all that it matches.
  const undefinedKinds = [
    { fact: 'late', ...param(custom('Late'), { name: 'late' }), rules: [RULES.debug] },
    { fact: 'never', ...param(custom('Never'), { name: 'never' }), rules: someRules(), failurePolicy: 'Ignore' },
  ].map((choice) => validation({ ...choice, parameterNotFoundAction: pick(['Allow', 'Deny']) }));

  const both = [...validating, ...notDenying, ...mutating, reinvoked, images, ...undefinedKinds].flat();
  const lookUp = { fact: 'lookup', rules: [RULES.create], parameterNotFoundAction: 'Allow' };
  const asParam = validation({ ...lookUp, ...param(CONFIG_MAP, { name: 'lookup' }) });
  const asLookUp = validation({ ...lookUp, limit: `(${LOOKED_UP} == null ? 3 : int(${LOOKED_UP}.data.limit))` });
  return {
    native: [...both, ...asParam].map(withCondition).map(withSwitch),
    joined: [...both, ...asLookUp, EXCEPTION],
  };
}

const LOOKED_UP = "resource.Find('v1', 'configmaps', request.namespace, 'lookup')";

/** Whether a policy of these manifests reads the fact for the request. */
export function readsFact(manifests, fact, { action }) {
  const { operations, resources } = RULES[action] ?? RULES.update;
  return manifests
    .filter(({ metadata }) => metadata.name.endsWith(`-${fact}`))
    .flatMap(({ spec }) => spec.matchConstraints?.resourceRules ?? [])
    .some((rule) => rule.operations[0] === operations[0] && rule.resources[0] === resources[0]);
}

/** In a namespace whose label `only` names a policy, the others are off. That shows whether this one denies. */
function withSwitch(manifest, _, all) {
  const { matchConstraints } = manifest.spec;
  if (!matchConstraints) return manifest;

  const others = new Set(all.map(({ metadata }) => metadata.name).filter((name) => name !== manifest.metadata.name));
  const namespaceSelector = { matchExpressions: [{ key: 'only', operator: 'NotIn', values: [...others] }] };
  return { ...manifest, spec: { ...manifest.spec, matchConstraints: { ...matchConstraints, namespaceSelector } } };
}

const EXCEPTION = {
  apiVersion: 'postern.dev/v1',
  kind: 'Exception',
  metadata: { name: 'step2' },
  spec: {
    policies: ['validate-label'],
    namespaces: ['*'],
    matchConditions: [{ name: 'step', expression: EXCEPTED }],
    reason: 'a story needs one',
    owner: 'judge',
    expires: '2099-01-01',
  },
};

function withCondition(manifest) {
  if (manifest.kind !== 'ValidatingAdmissionPolicy' || manifest.metadata.name !== 'validate-label') return manifest;
  return { ...manifest, spec: { ...manifest.spec, matchConditions: [{ name: 'step', expression: `!${EXCEPTED}` }] } };
}

function validation(choice) {
  const expression = `int(request.name.substring(size(request.name) - 1)) <= ${choice.limit}`;
  const spec = { validations: [{ expression, message: 'above the limit' }] };
  const { action = 'Deny' } = choice;
  const name = `${action === 'Deny' ? 'validate' : action.toLowerCase()}-${choice.fact}`;
  return withBinding('ValidatingAdmissionPolicy', name, choice, spec, { validationActions: [action] });
}

function mutation(choice) {
  const name = `mutate-${choice.fact}`;
  const expression = `Object{metadata: Object.metadata{annotations: {'${name}': string(${choice.limit})}}}`;
  const mutations = [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }];
  const { reinvocationPolicy = 'Never' } = choice;
  return withBinding('MutatingAdmissionPolicy', name, choice, { reinvocationPolicy, mutations }, {});
}

function withBinding(kind, name, choice, policySpec, bindingSpec) {
  const { rules, failurePolicy = 'Fail', paramKind, paramRef, parameterNotFoundAction, namespaceSelector } = choice;
  const head = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name } };
  return [
    { ...head, kind, spec: { failurePolicy, paramKind, matchConstraints: { resourceRules: rules }, ...policySpec } },
    {
      ...head,
      kind: `${kind}Binding`,
      spec: {
        policyName: name,
        paramRef: paramRef && { ...paramRef, parameterNotFoundAction },
        matchResources: namespaceSelector && { namespaceSelector },
        ...bindingSpec,
      },
    },
  ];
}
