/** Random policies of Kyverno's CEL kinds with their exceptions, and rules that rewrite images. */
import type { JsonObject } from '#engine/values';
import type { Random } from '../support/random.ts';

export const NAMESPACES: Readonly<Record<string, JsonObject>> = {
  shop: { env: 'prod', tenant: 'a' },
  blog: { env: 'dev', tenant: 'b' },
  tools: { env: 'prod' },
  lab: { team: 'x' },
};

export const IMAGES = [
  ...['nginx', 'nginx:latest', 'team/app:1.2', 'docker.io/library/nginx:1', 'quay.io/team/app:latest'],
  ...['localhost/app', 'host:5000/team/app', 'reg.example.com/a.b/app:v1', 'dockerxio/app'],
];

const LABELS = 'namespaceObject.metadata.labels';
const HAS_TENANT = `'tenant' in ${LABELS}`;
const OF_NAMESPACE = [HAS_TENANT, `${LABELS}.?env.orValue('') == 'prod'`, "namespaceObject.metadata.name != 'shop'"];
/** It is an error in a namespace without that label. */
const MAY_FAIL = `${LABELS}.env == 'prod'`;
const OF_OBJECT = [
  "object.metadata.?labels.?app.orValue('') != 'db'",
  "request.namespace != 'blog'",
  'size(object.spec.containers) == 1',
  '!object.spec.?hostNetwork.orValue(false)',
];
const VALIDATIONS = [
  ...OF_OBJECT,
  "object.spec.containers.all(c, image(c.image).registry() in ['index.docker.io', 'host:5000'])",
  "image(object.spec.containers[0].image).registry() != 'quay.io'",
  "object.metadata.labels.app != 'web' // fails without the label",
  'variables.first.endsWith(":latest")',
];
const ANNOTATIONS = ["'fixed'", 'string(object.metadata.name)', "has(object.spec.priority) ? 'urgent' : '' // or none"];

const apply = (fields: string): JsonObject => ({
  patchType: 'ApplyConfiguration',
  applyConfiguration: { expression: `Object{${fields}}` },
});
const patch = (expression: string): JsonObject => ({ patchType: 'JSONPatch', jsonPatch: { expression } });
const MUTATIONS = [
  apply("metadata: Object.metadata{labels: {'backup': 'daily'}}"),
  apply("metadata: Object.metadata{annotations: {'first': string(variables.first)}}"),
  apply(
    "spec: Object.spec{containers: object.spec.containers.map(c, Object.spec.containers{name: c.name, imagePullPolicy: 'Never'})}",
  ),
  apply('spec: Object.spec{priority: has(object.spec.priority) ? object.spec.priority : 7}'),
  apply(
    "spec: Object.spec{containers: object.spec.containers.map(c, Object.spec.containers{name: c.name, image: c.image.startsWith('quay.io/') ? 'a:1' : c.image})}",
  ),
  patch("[JSONPatch{op: 'add', path: '/spec/hostname', value: 'host'}]"),
  patch("has(object.spec.priority) ? [JSONPatch{op: 'remove', path: '/spec/priority'}] : []"),
  patch(
    "[JSONPatch{op: 'replace', path: '/spec/containers/0/image', value: 'mirror/' + image(object.spec.containers[0].image).registry()}]",
  ),
];

const API_VERSION = 'policies.kyverno.io/v1';

function named(expressions: readonly string[]): readonly JsonObject[] {
  return expressions.map((expression, index) => ({ name: `c${index}`, expression }));
}

function upTo<Item>(most: number, items: readonly Item[], { int, pick }: Random): readonly Item[] {
  return [...new Set(Array.from({ length: int(most + 1) }, () => pick(items)))];
}

/** With two resources there is no autogen, which in Kyverno 1.17 also rewrites `namespaceObject.metadata`. */
function policyOf(kind: string, name: string, conditions: readonly string[], spec: JsonObject): JsonObject {
  const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods', 'configmaps'] };
  const variables = [{ name: 'first', expression: 'object.spec.containers[0].image' }];
  return {
    ...{ apiVersion: API_VERSION, kind, metadata: { name } },
    spec: { matchConstraints: { resourceRules: [rule] }, matchConditions: named(conditions), variables, ...spec },
  };
}

/**
 * In the exception of a MutatingPolicy, the CLI 1.17 reads only the first condition, has no `request`, and lacks the type
 * of the namespace.
 */
function forMutation(conditions: readonly string[]): string {
  return conditions.join(' && ').replaceAll('request.', 'object.metadata.').replace('namespaceObject', 'dyn($&)');
}

function exceptionOf(kind: string, policy: string, metadata: JsonObject, conditions: readonly string[]): JsonObject {
  const written = kind === 'MutatingPolicy' ? [forMutation(conditions)] : conditions;
  const spec = { policyRefs: [{ name: policy, kind }], matchConditions: named(written) };
  return { apiVersion: API_VERSION, kind: 'PolicyException', metadata: { namespace: 'shop', ...metadata }, spec };
}

/** Some of them end, in the far future. Those become documents of their own, which cannot read the namespace. */
function exceptionsOf(kind: string, policy: string, source: Random, mayEnd = true): readonly JsonObject[] {
  return Array.from({ length: source.pick([0, 1, 1, 2]) }, (_, index) => {
    const ends = source.chance(0.4) && mayEnd;
    const labels = ends ? { 'cleanup.kyverno.io/ttl': '2099-01-01' } : {};
    const conditions = [source.pick(ends ? OF_OBJECT : [...OF_OBJECT, ...OF_NAMESPACE]), source.pick(OF_OBJECT)];
    return exceptionOf(kind, policy, { name: `${policy}-e${index}`, labels }, conditions);
  });
}

/** What Kyverno gets, and what is imported. */
export interface Documents {
  readonly judged: readonly JsonObject[];
  readonly imported: readonly JsonObject[];
}

export function validatingDocuments(name: string, source: Random): Documents {
  const conditions = [...upTo(1, OF_OBJECT, source), ...upTo(2, [...OF_NAMESPACE, MAY_FAIL], source)];
  const ofTenant = conditions.includes(HAS_TENANT) ? [`string(${LABELS}.tenant)`] : [];
  const annotations = [...ofTenant, ...upTo(2, ANNOTATIONS, source)];
  const spec = {
    validationActions: ['Deny'],
    validations: [source.pick(VALIDATIONS), ...upTo(1, OF_OBJECT, source)].map((expression) => ({ expression })),
    auditAnnotations: annotations.map((valueExpression, index) => ({ key: `note${index}`, valueExpression })),
  };

  // An Exception does not excuse an error in an audit annotation (docs/guides/migration.md).
  const mayEnd = annotations.length === 0 || !conditions.includes(MAY_FAIL);
  const documents = [
    policyOf('ValidatingPolicy', name, conditions, spec),
    ...exceptionsOf('ValidatingPolicy', name, source, mayEnd),
  ];
  return { judged: documents, imported: documents };
}

/**
 * It patches the objects whose names begin with its own. The CLI 1.17 gives `namespaceObject` only to the exceptions of a
 * MutatingPolicy, so it gets each such condition as an exception for the opposite.
 */
export function mutatingDocuments(name: string, source: Random): Documents {
  const kind = 'MutatingPolicy';
  const conditions = [`object.metadata.name.startsWith('${name}-')`, ...upTo(1, OF_OBJECT, source)];
  const ofNamespace = upTo(2, OF_NAMESPACE, source);
  const spec = { mutations: [...new Set([source.pick(MUTATIONS), ...upTo(1, MUTATIONS, source)])] };
  const exceptions = exceptionsOf(kind, name, source);

  const opposites = ofNamespace.map((one, index) =>
    exceptionOf(kind, name, { name: `${name}-n${index}` }, [`!(${one})`]),
  );
  return {
    judged: [policyOf(kind, name, conditions, spec), ...exceptions, ...opposites],
    imported: [policyOf(kind, name, [...conditions, ...ofNamespace], spec), ...exceptions],
  };
}

/** Each pattern with the groups that can be translated. */
const PATTERNS: readonly (readonly [string, readonly string[]])[] = [
  ['^[^/]+', ['$0']],
  ['^docker.io/(.*)$', ['$1']],
  ['^(docker[.]io|quay[.]io)/(.+)$', ['$1', '$2']],
  ['^(localhost/|(?:[a-z0-9]+[.])+[a-z0-9]+/)?(.*)$', ['$1', '$2']],
  ['^([^/]+[.:][^/]+/)?(.+)', ['$1', '$2']],
  ['^([^/]*)/([^/]*)$', ['$1', '$2']],
  ['^(.*):latest$', ['$1']],
  ['^(.*?)/(.*)$', ['$1', '$2']],
  [':(l[a-z]+)$', ['$1']],
  ['[0-9]*$', ['$0']],
];

/** The number in its name chooses the pattern, so that a batch has each. */
export function rewritingDocuments(name: string, { pick }: Random): Documents {
  const [pattern, groups] = PATTERNS[Number(name.slice(1)) % PATTERNS.length] ?? pick(PATTERNS);
  const reference = (): string => pick([...groups, ...groups.map((one) => `\${${one.slice(1)}}x`), '$9', '$1x']);
  const call = pick(['regex_replace_all', 'regex_replace_all', 'regex_replace_all_literal']);
  const text = pick(['element.image', "'{{ element.image }}'"]);
  const image = `{{ ${call}('${pattern}', ${text}, 'mirror/${reference()}-${reference()}') }}`;

  const patchStrategicMerge = { spec: { containers: [{ name: '{{ element.name }}', image }] } };
  const rule = {
    name: 'a',
    match: { any: [{ resources: { kinds: ['Pod'], names: [`${name}-*`] } }] },
    mutate: { foreach: [{ list: 'request.object.spec.containers', patchStrategicMerge }] },
  };
  const documents = [
    { apiVersion: 'kyverno.io/v1', kind: 'ClusterPolicy', metadata: { name }, spec: { rules: [rule] } },
  ];
  return { judged: documents, imported: documents };
}
