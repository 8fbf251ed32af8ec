/**
 * Generates the table of what the old engines do when something is missing. A row is one policy in a namespace of its
 * own, which reads one value in one place. That value is `gold` where it is present, and a Pod named `bad` violates.
 */
import { generateKeyPairSync } from 'node:crypto';

/** The objects that the policies read. The ConfigMap `keys` exists in any case, but can lack its key. */
export function storedObjects(isPresent) {
  const metadata = (name) => ({ name, namespace: 'default' });
  const configMap = (name, data) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: metadata(name), data });
  if (!isPresent) return [configMap('keys', { other: 'a' })];

  const spec = { ingressClassName: 'gold', rules: [{ host: 'example.com' }] };
  return [
    configMap('keys', { tier: 'gold' }),
    configMap('whole', { tier: 'gold' }),
    { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: metadata('door'), spec },
  ];
}

/** The Pods that each row is asked about. Rows with the place `unmatched` leave out the one named `other`. */
export function podsFor(namespace, isPresent) {
  return ['good', 'bad', 'other'].map((name) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, labels: { app: 'a', ...(isPresent && { tier: 'gold' }) } },
    spec: { ...(isPresent && { hostname: 'gold' }), containers: [{ name: 'a', image: 'app:1' }] },
  }));
}

/** Describes an answer: `denied`, or `admitted` with the annotations that mutations have set and whether it warns. */
export function describeAnswer({ isAllowed, isWarned, object }) {
  if (!isAllowed) return 'denied';
  const patched = Object.entries(object.metadata.annotations ?? {}).filter(([key]) => !key.includes('kyverno.io'));
  return ['admitted', ...patched.map((entry) => entry.join('=')).sort(), ...(isWarned ? ['warned'] : [])].join(' ');
}

export const recordingOf = (engine) => `test/importer/recorded/missing-in-${engine.toLowerCase()}.json.gz`;

// How each language reads each missing thing.

const OF_POD = {
  field: 'object.spec.hostname',
  key: "object.metadata.labels['tier']",
  'key in a loop': 'object.spec.containers.map(c, object.metadata.labels.tier)[0]',
  'converted key': "(int(object.metadata.?labels.?tier.orValue('x').replace('gold', '1')) == 1 ? 'gold' : '')",
};
const INGRESS = "resource.Get('networking.k8s.io/v1', 'ingresses', 'default', 'door')";
const IN_CEL = {
  ...OF_POD,
  ConfigMap: "resource.Get('v1', 'configmaps', 'default', 'whole').data.tier",
  'optional ConfigMap': "resource.Get('v1', 'configmaps', 'default', 'whole').?data.?tier.orValue('gold')",
  'key of a ConfigMap': "resource.Get('v1', 'configmaps', 'default', 'keys').data.tier",
  object: `${INGRESS}.spec.ingressClassName`,
  'optional object': `${INGRESS}.?spec.?ingressClassName.orValue('gold')`,
};

const configMapEntry = (name) => [{ name: 'found', configMap: { name, namespace: 'default' } }];
const urlPath = '/apis/networking.k8s.io/v1/namespaces/default/ingresses/door';
const IN_JMESPATH = {
  field: { path: 'request.object.spec.hostname', context: [] },
  key: { path: 'request.object.metadata.labels.tier', context: [] },
  ConfigMap: { path: 'found.data.tier', context: configMapEntry('whole') },
  'optional ConfigMap': { path: "found.data.tier || 'gold'", context: configMapEntry('whole') },
  'key of a ConfigMap': { path: 'found.data.tier', context: configMapEntry('keys') },
  object: { path: 'found.spec.ingressClassName', context: [{ name: 'found', apiCall: { urlPath } }] },
};

const IN_REGO = {
  field: 'input.review.object.spec.hostname',
  key: 'input.review.object.metadata.labels.tier',
  parameter: 'input.parameters.tier',
  ConfigMap: 'data.inventory.namespace["default"].v1.ConfigMap.whole.data.tier',
  'key of a ConfigMap': 'data.inventory.namespace["default"].v1.ConfigMap.keys.data.tier',
};

// The policies. Each builder gets a row, whose `name` is also its namespace.

const COMPLIES = "object.metadata.name != 'bad'";
const NEW_PODS = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] };
const onlyIn = (name) => ({ matchLabels: { 'kubernetes.io/metadata.name': name } });
const named = (expression) => [{ name: 'tier', expression }];

function celParts({ place, read }) {
  const value = { variable: 'variables.tier', validation: read, mutation: read, unmatched: read }[place] ?? "'gold'";
  const condition = { condition: `${read} == 'gold'`, unmatched: "object.metadata.name != 'other'" }[place];
  const messageExpression = place === 'message' ? `string(${read})` : undefined;
  return {
    value,
    matchConditions: condition && named(condition),
    variables: place === 'variable' ? named(read) : undefined,
    validations: [{ expression: `${value} == 'gold' && ${COMPLIES}`, message: 'no', messageExpression }],
    auditAnnotations: place === 'annotation' ? [{ key: 'tier', valueExpression: `string(${read})` }] : undefined,
  };
}

function celPolicy(row, fields) {
  const { kind, name, place, read, failurePolicy } = row;
  const { matchConditions, variables } = celParts(row);
  const apiVersion = 'policies.kyverno.io/v1';
  const spec = {
    failurePolicy,
    evaluation: { admission: {}, background: { enabled: false } },
    autogen: { podControllers: { controllers: [] } },
    matchConstraints: { resourceRules: [NEW_PODS], namespaceSelector: onlyIn(name) },
    matchConditions,
    variables,
    ...fields,
  };
  const policy = { apiVersion, kind, metadata: { name, ...(/^Namespaced/.test(kind) && { namespace: name }) }, spec };
  if (!place.endsWith('exception')) return [policy];

  const exception = {
    policyRefs: [{ name, kind }],
    matchConditions: named(`${read} == 'gold'`),
    expiresAt: place === 'timed exception' ? '2099-01-01T00:00:00Z' : undefined,
  };
  return [policy, { apiVersion, kind: 'PolicyException', metadata: { name, namespace: name }, spec: exception }];
}

function validatingPolicy(row, fields = {}) {
  const { validations, auditAnnotations } = celParts(row);
  return celPolicy(row, { validationActions: [row.action], validations, auditAnnotations, ...fields });
}

/** No Pod has an image of this registry, so none is asked. */
function imagePolicy(row) {
  const data = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ type: 'spki', format: 'pem' });
  return validatingPolicy(row, {
    matchImageReferences: [{ glob: 'registry.example.com/*' }],
    attestors: [{ name: 'a', cosign: { key: { data }, ctlog: { insecureIgnoreTlog: true } } }],
    validationConfigurations: { mutateDigest: false, verifyDigest: false, required: false },
  });
}

function mutatingPolicy(row) {
  const setting = (key, value) => ({
    patchType: 'ApplyConfiguration',
    applyConfiguration: { expression: `Object{metadata: Object.metadata{annotations: {'${key}': string(${value})}}}` },
  });
  const second = row.place === 'second mutation' ? [setting('second', row.read)] : [];
  return celPolicy(row, { mutations: [setting('tier', celParts(row).value), ...second] });
}

const equals = (path, value) => ({ key: `{{ ${path} }}`, operator: 'Equals', value });

function classicPolicy({ kind, name, place, failurePolicy, action }, rule, spec = {}) {
  const names = place === 'unmatched' ? ['good', 'bad'] : undefined;
  const resources = { kinds: ['Pod'], operations: ['CREATE'], namespaceSelector: onlyIn(name), names };
  const annotations = { 'pod-policies.kyverno.io/autogen-controllers': 'none' };
  return {
    apiVersion: 'kyverno.io/v1',
    kind,
    metadata: { name, annotations, ...(kind === 'Policy' && { namespace: name }) },
    spec: {
      background: false,
      failurePolicy,
      validationFailureAction: action,
      rules: [{ name: 'r', match: { any: [{ resources }] }, ...rule }],
      ...spec,
    },
  };
}

/** `bodyFor` gets the JMESPath of the value that the validation or mutation is to read. */
function jmespathRule(row, bodyFor) {
  const { name, place, read } = row;
  const isGold = { all: [equals(read.path, 'gold')] };
  const isVariable = place.startsWith('variable');
  const variable = { jmesPath: read.path, default: place === 'variable with a default' ? 'gold' : undefined };
  const isElsewhere = ['precondition', 'exception'].includes(place);
  const policy = classicPolicy(row, {
    context: [...read.context, ...(isVariable ? [{ name: 'tier', variable }] : [])],
    preconditions: { precondition: isGold, skipped: { all: [equals('request.name', 'bad')] } }[place],
    ...bodyFor((isVariable && 'tier') || (isElsewhere ? "request.name && 'gold'" : read.path)),
  });
  if (place !== 'exception') return [policy];

  const spec = {
    background: false,
    exceptions: [{ policyName: name, ruleNames: ['r'] }],
    match: { any: [{ resources: { kinds: ['Pod'] } }] },
    conditions: isGold,
  };
  return [policy, { apiVersion: 'kyverno.io/v2', kind: 'PolicyException', metadata: { name, namespace: name }, spec }];
}

function denyRule(row) {
  return jmespathRule(row, (path) => {
    const any = [equals(path, 'lead'), equals('request.name', 'bad')];
    return { validate: { message: 'no', deny: { conditions: { any: row.place === 'late' ? any.reverse() : any } } } };
  });
}

function patternRule(row) {
  return jmespathRule(row, (path) => ({
    validate: { message: 'no', pattern: { metadata: { name: `good | {{ ${path} }}` } } },
  }));
}

function mutateRule(row) {
  const setting = (key, value) => ({ patchStrategicMerge: { metadata: { annotations: { [key]: value } } } });
  return jmespathRule(row, (path) => {
    const patch = setting('tier', `{{ ${path} }}`);
    const foreach = [setting('first', 'a'), patch].map((entry) => ({
      list: 'request.object.spec.containers',
      ...entry,
    }));
    return { mutate: row.place === 'second mutation' ? { foreach } : patch };
  });
}

function celRule(row) {
  const { matchConditions, variables, validations, auditAnnotations } = celParts(row);
  const params = row.read.startsWith('params') && {
    paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
    paramRef: { name: 'whole', namespace: 'default', parameterNotFoundAction: row.missing.split(' ').at(-1) },
  };
  const cel = { variables, expressions: validations, auditAnnotations, ...params };
  const ofWebhook = row.place === 'webhook' && {
    webhookConfiguration: { matchConditions: named(`request.namespace == '${row.name}' && ${row.read} == 'gold'`) },
  };
  return [classicPolicy(row, { celPreconditions: matchConditions, validate: { cel } }, ofWebhook)];
}

function constraint({ name, action }, target) {
  const kind = name.replace('row', 'Row');
  const validation = { openAPIV3Schema: { type: 'object', properties: { tier: { type: 'string' } } } };
  const targets = [{ target: 'admission.k8s.gatekeeper.sh', ...target }];
  const match = { kinds: [{ apiGroups: [''], kinds: ['Pod'] }], namespaces: [name] };
  return [
    {
      apiVersion: 'templates.gatekeeper.sh/v1',
      kind: 'ConstraintTemplate',
      metadata: { name },
      spec: { crd: { spec: { names: { kind }, validation } }, targets },
    },
    {
      apiVersion: 'constraints.gatekeeper.sh/v1beta1',
      kind,
      metadata: { name },
      spec: { enforcementAction: action, match },
    },
  ];
}

function celConstraint(row) {
  const { matchConditions: matchCondition, variables, validations } = celParts(row);
  const source = { failurePolicy: row.failurePolicy, matchCondition, variables, validations };
  return constraint(row, { code: [{ engine: 'K8sNativeValidation', source }] });
}

function regoConstraint(row) {
  const { place, read } = row;
  const body = {
    validation: `${read} == "gold"; msg := "no"`,
    exception: 'not exempt; msg := "no"',
    variable: `tier := ${read}; not tier == "lead"; msg := "no"`,
    message: `msg := sprintf("no %v", [${read}])`,
  }[place];
  const violation = `violation[{"msg": msg}] { input.review.name == "bad"; ${body} }`;
  return constraint(row, { rego: `package row\nexempt { ${read} == "gold" }\n${violation}` });
}

function mutator({ kind, name, read }) {
  const match = { namespaces: [name], labelSelector: { matchExpressions: [read] } };
  const spec = { match, location: 'metadata.annotations.tier', parameters: { assign: { value: 'gold' } } };
  return [{ apiVersion: 'mutations.gatekeeper.sh/v1', kind, metadata: { name }, spec }];
}

// The table: each family gives a row for each combination of its lists.

const FIELD = { field: OF_POD.field };
const PARAMS = { 'param with Deny': 'params.data.tier', 'param with Allow': 'params.data.tier' };
const SELECTORS = Object.fromEntries(
  ['In', 'NotIn'].map((operator) => [`key under ${operator}`, { key: 'tier', operator, values: ['gold'] }]),
);
const [CEL_ACTIONS, RULE_ACTIONS, CONSTRAINT_ACTIONS, NONE] = [
  ['Deny', 'Warn', 'Audit'],
  ['Enforce', 'Audit'],
  ['deny', 'warn', 'dryrun'],
  [undefined],
];
const CEL_PLACES = ['condition', 'variable', 'unmatched'];
const RULE_PLACES = ['precondition', 'variable', 'variable with a default', 'exception', 'unmatched', 'skipped'];
const EXCEPTIONS = ['exception', 'timed exception'];

/** Each has a kind, its builder, the missing things, the places, the actions, and the failure policies if not both. */
const FAMILIES = {
  Kyverno: [
    ['ValidatingPolicy', validatingPolicy, IN_CEL, [...CEL_PLACES, 'validation'], CEL_ACTIONS],
    ['ValidatingPolicy', validatingPolicy, OF_POD, [...EXCEPTIONS, 'annotation'], CEL_ACTIONS],
    ['ValidatingPolicy', validatingPolicy, FIELD, ['message'], CEL_ACTIONS],
    ['NamespacedValidatingPolicy', validatingPolicy, FIELD, ['condition', 'validation', 'exception'], ['Deny']],
    ['ImageValidatingPolicy', imagePolicy, FIELD, [...CEL_PLACES, 'validation', 'exception'], CEL_ACTIONS],
    ['NamespacedImageValidatingPolicy', imagePolicy, FIELD, ['validation'], ['Deny']],
    ['MutatingPolicy', mutatingPolicy, IN_CEL, [...CEL_PLACES, 'mutation'], NONE],
    ['MutatingPolicy', mutatingPolicy, FIELD, [...EXCEPTIONS, 'second mutation'], NONE],
    ['NamespacedMutatingPolicy', mutatingPolicy, FIELD, ['condition', 'mutation'], NONE],
    ['ClusterPolicy', denyRule, IN_JMESPATH, [...RULE_PLACES, 'validation', 'late'], RULE_ACTIONS],
    ['ClusterPolicy', mutateRule, IN_JMESPATH, [...RULE_PLACES, 'mutation', 'second mutation'], NONE],
    ['ClusterPolicy', patternRule, IN_JMESPATH, ['validation'], RULE_ACTIONS],
    ['Policy', patternRule, { field: IN_JMESPATH.field }, ['validation'], RULE_ACTIONS],
    ['ClusterPolicy', celRule, OF_POD, ['condition', 'variable', 'validation', 'annotation'], RULE_ACTIONS],
    ['ClusterPolicy', celRule, FIELD, ['webhook', 'message'], RULE_ACTIONS],
    ['ClusterPolicy', celRule, PARAMS, ['validation', 'unmatched'], RULE_ACTIONS],
  ],
  Gatekeeper: [
    ['constraint', celConstraint, FIELD, ['condition', 'variable', 'validation', 'message'], CONSTRAINT_ACTIONS],
    ['constraint', celConstraint, { key: OF_POD.key, parameter: 'variables.params.tier' }, ['validation'], ['deny']],
    ['constraint', regoConstraint, IN_REGO, ['validation', 'variable', 'message'], ['deny'], NONE],
    ['constraint', regoConstraint, IN_REGO, ['exception'], CONSTRAINT_ACTIONS, NONE],
    ['AssignMetadata', mutator, SELECTORS, ['condition'], NONE, NONE],
  ],
};

/** Returns the rows of an engine, each with its `title`, its `name` and its `documents`. */
export function rowsOf(engine) {
  const rows = [];
  for (const [kind, build, reads, places, actions, failurePolicies = ['Fail', 'Ignore']] of FAMILIES[engine]) {
    const modes = actions.flatMap((action) => failurePolicies.map((failurePolicy) => ({ action, failurePolicy })));
    for (const [missing, read] of Object.entries(reads))
      for (const place of places)
        for (const mode of modes) {
          const name = `row${rows.length}`;
          const title = [kind, build.name, missing, place, mode.failurePolicy, mode.action].filter(Boolean).join(', ');
          const documents = build({ kind, name, missing, read, place, ...mode });
          rows.push({ title, name, documents: JSON.parse(JSON.stringify(documents)) });
        }
  }
  return rows;
}
