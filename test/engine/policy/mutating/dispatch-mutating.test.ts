import { describe, expect, test } from 'vitest';
import { type Json, type JsonObject, objectAt, own } from '#engine/values';
import {
  apply,
  DEPLOYMENT,
  decide,
  jsonPatch,
  mutating,
  neverReinvoked,
  POD,
  podWith,
  policies,
  request,
  verdict,
} from '../../../support/fixtures/policies.ts';

const SIDECAR =
  'Object{spec: Object.spec{initContainers: [Object.spec.initContainers{name: "mesh-proxy", image: "mesh/proxy:v1", restartPolicy: "Always"}]}}';
const SIDECAR_WITH_ARGS =
  'Object{spec: Object.spec{initContainers: [Object.spec.initContainers{name: "mesh-proxy", args: ["proxy", "sidecar"]}]}}';

interface Row {
  readonly rule: string;
  readonly spec: string;
  readonly object: JsonObject;
  /** A part of the message when the request is denied. */
  readonly denied?: string;
  /** The patch; empty when the request is denied. */
  readonly patch?: readonly Json[];
}

function decideRow({ spec, object, denied, patch = [] }: Row): void {
  const outcome = decide(policies(mutating({ spec })), 'mutate', request(object));
  if (denied === undefined) expect(outcome.verdict.status).toBeUndefined();
  else expect(outcome.verdict.status?.message).toContain(denied);
  expect(outcome.patch).toEqual(patch);
}

const ATOMIC = 'error applying patch: invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: ';

function containerWith(fields: string): string {
  return neverReinvoked(
    apply(`Object{spec: Object.spec{containers: [Object.spec.containers{name: "app", ${fields}}]}}`),
  );
}

describe('an ApplyConfiguration', () => {
  test.each<Row>([
    {
      rule: 'may not set an atomic list, like the args of a container',
      spec: neverReinvoked(apply(SIDECAR_WITH_ARGS)),
      object: POD,
      denied: `${ATOMIC}.spec.initContainers[0].args`,
    },
    {
      rule: 'that fails changes nothing under failurePolicy Ignore',
      spec: `failurePolicy: Ignore\n${neverReinvoked(apply(SIDECAR_WITH_ARGS))}`,
      object: POD,
    },
    {
      rule: 'may not set an atomic map, like nodeSelector',
      spec: neverReinvoked(apply('Object{spec: Object.spec{nodeSelector: {"disk": "ssd"}}}')),
      object: POD,
      denied: `${ATOMIC}.spec.nodeSelector`,
    },
    {
      rule: 'may not set tolerations',
      spec: neverReinvoked(apply('Object{spec: Object.spec{tolerations: [Object.spec.tolerations{key: "a"}]}}')),
      object: POD,
      denied: `${ATOMIC}.spec.tolerations`,
    },
    {
      rule: 'may not set the capabilities that a container drops',
      spec: containerWith(
        'securityContext: Object.spec.containers.securityContext{capabilities: Object.spec.containers.securityContext.capabilities{drop: ["ALL"]}}',
      ),
      object: POD,
      denied: `${ATOMIC}.spec.containers[0].securityContext.capabilities.drop`,
    },
    {
      rule: 'may not set envFrom',
      spec: containerWith('envFrom: [Object.spec.containers.envFrom{prefix: "a"}]'),
      object: POD,
      denied: `${ATOMIC}.spec.containers[0].envFrom`,
    },
    {
      rule: 'adds a container after the existing ones',
      spec: neverReinvoked(apply(SIDECAR)),
      object: podWith({ initContainers: [{ name: 'init-db', image: 'x', resources: {} }] }),
      patch: [
        {
          op: 'add',
          path: '/spec/initContainers/1',
          value: { name: 'mesh-proxy', image: 'mesh/proxy:v1', resources: {}, restartPolicy: 'Always' },
        },
      ],
    },
    {
      rule: 'merges into an existing container with the same name',
      spec: neverReinvoked(apply(SIDECAR)),
      object: podWith({
        initContainers: [{ name: 'mesh-proxy', image: 'own:1', env: [{ name: 'A', value: '1' }], resources: {} }],
      }),
      patch: [
        { op: 'replace', path: '/spec/initContainers/0/image', value: 'mesh/proxy:v1' },
        { op: 'add', path: '/spec/initContainers/0/restartPolicy', value: 'Always' },
      ],
    },
    {
      rule: 'cannot remove list items by leaving them out',
      spec: neverReinvoked(
        apply(
          'Object{spec: Object.spec{containers: object.spec.containers.filter(c, c.name != "debug").map(c, Object.spec.containers{name: c.name})}}',
        ),
      ),
      object: podWith({
        containers: [
          { name: 'app', image: 'a', resources: {} },
          { name: 'debug', image: 'd', resources: {} },
        ],
      }),
    },
    {
      rule: 'needs type names that are the path of the field',
      spec: neverReinvoked(apply('Object{spec: Object.sepc{replicas: 1}}')),
      object: DEPLOYMENT,
      denied:
        'type mismatch: unexpected type name "Object.sepc", expected "Object.spec", which matches field name path from root Object type',
    },
    {
      rule: 'may not set a field that the kind does not have',
      spec: neverReinvoked(apply('Object{spec: Object.spec{replicsa: 1}}')),
      object: DEPLOYMENT,
      denied:
        'error applying patch: failed to convert patch object to typed object: .spec.replicsa: field not declared in schema',
    },
    {
      rule: 'can use variables in a policy with match conditions',
      spec: `variables: [{name: maxReplicas, expression: "int(5)"}]\nmatchConditions: [{name: all, expression: "true"}]\n${neverReinvoked(apply('Object{spec: Object.spec{replicas: variables.maxReplicas}}'))}`,
      object: DEPLOYMENT,
      patch: [{ op: 'replace', path: '/spec/replicas', value: 5 }],
    },
  ])('$rule', decideRow);

  test('keeps repeated names in a list of the object', () => {
    const env = [
      { name: 'MODE', value: 'a' },
      { name: 'MODE', value: 'b' },
    ];
    const set = policies(
      mutating({ spec: neverReinvoked(apply('Object{metadata: Object.metadata{labels: {"x": "y"}}}')) }),
    );
    const { object } = decide(set, 'mutate', request(podWith({ containers: [{ name: 'app', image: 'a', env }] })));
    expect(object).toMatchObject({ spec: { containers: [{ env }] } });
  });
});

const SECURITY = { runAsUser: 65534, runAsNonRoot: true, capabilities: { drop: ['ALL'] } };

describe('a JSONPatch', () => {
  test.each<Row>([
    {
      rule: 'with a failing test changes nothing, without an error',
      spec: neverReinvoked(
        jsonPatch(
          '[JSONPatch{op: "test", path: "/spec/replicas", value: 7}, JSONPatch{op: "replace", path: "/spec/replicas", value: 4}]',
        ),
      ),
      object: DEPLOYMENT,
    },
    {
      rule: 'can set an atomic list',
      spec: neverReinvoked(
        jsonPatch(
          '[JSONPatch{op: "add", path: "/spec/tolerations", value: [Object.spec.tolerations{key: "a"}].map(t, {"key": t.key})}]',
        ),
      ),
      object: POD,
      patch: [{ op: 'add', path: '/spec/tolerations', value: [{ key: 'a' }] }],
    },
    {
      rule: 'adds a missing field by replace',
      spec: neverReinvoked(jsonPatch('[JSONPatch{op: "replace", path: "/spec/nodeSelector", value: {"disk": "ssd"}}]')),
      object: POD,
      patch: [{ op: 'add', path: '/spec/nodeSelector', value: { disk: 'ssd' } }],
    },
    {
      rule: 'cannot add a field to a missing object',
      spec: neverReinvoked(jsonPatch('[JSONPatch{op: "add", path: "/metadata/annotations/team", value: "x"}]')),
      object: POD,
      denied:
        'JSON Patch: add operation does not apply: doc is missing path: "/metadata/annotations/team": missing value',
    },
    {
      rule: 'can add labels to an object without labels by a condition',
      spec: neverReinvoked(
        jsonPatch(
          'has(object.metadata.labels) ? [JSONPatch{op: "add", path: "/metadata/labels/team", value: "x"}] : [JSONPatch{op: "add", path: "/metadata/labels", value: {"team": "x"}}]',
        ),
      ),
      object: { ...POD, metadata: { name: 'web', namespace: 'shop' } },
      patch: [{ op: 'add', path: '/metadata/labels', value: { team: 'x' } }],
    },
    {
      rule: 'cannot replace the item after the last one',
      spec: neverReinvoked(
        jsonPatch('[JSONPatch{op: "replace", path: "/spec/containers/-", value: Object.spec.containers{name: "x"}}]'),
      ),
      object: POD,
      denied: 'JSON Patch: replace operation does not apply: doc is missing key: /spec/containers/-: missing value',
    },
    {
      rule: 'with an unknown field denies the request even under failurePolicy Ignore',
      spec: `failurePolicy: Ignore\n${neverReinvoked(
        jsonPatch(
          '[JSONPatch{op: "add", path: "/spec/template/spec/containers/0/ports", value: [{"containerPrt": 8080}]}]',
        ),
      )}`,
      object: DEPLOYMENT,
      denied:
        'Internal error occurred: strict decoding error: unknown field "spec.template.spec.containers[0].ports[0].containerPrt"',
    },
    {
      rule: 'does not compile with a map literal of several types',
      spec: neverReinvoked(jsonPatch('[JSONPatch{op: "add", path: "/spec/x", value: {"a": 65534, "b": true}}]')),
      object: POD,
      denied: "expected type 'int' but found 'bool'",
    },
    {
      rule: 'can have values of several types in an Object',
      spec: neverReinvoked(
        jsonPatch(
          '[JSONPatch{op: "add", path: "/spec/containers/0/securityContext", value: Object.spec.containers.securityContext{runAsUser: 65534, runAsNonRoot: true, capabilities: Object.spec.containers.securityContext.capabilities{drop: ["ALL"]}}}]',
        ),
      ),
      object: POD,
      patch: [{ op: 'add', path: '/spec/containers/0/securityContext', value: SECURITY }],
    },
    {
      rule: 'can have values of several types in a map by dyn()',
      spec: neverReinvoked(
        jsonPatch(
          '[JSONPatch{op: "add", path: "/spec/containers/0/securityContext", value: {"runAsUser": dyn(65534), "runAsNonRoot": dyn(true), "capabilities": dyn({"drop": ["ALL"]})}}]',
        ),
      ),
      object: POD,
      patch: [{ op: 'add', path: '/spec/containers/0/securityContext', value: SECURITY }],
    },
  ])('$rule', decideRow);
});

describe('a match condition', () => {
  test.each<Row>([
    {
      rule: 'with an error denies the request',
      spec: `matchConditions: [{name: no-sidecar, expression: "!object.spec.initContainers.exists(c, c.name == 'mesh-proxy')"}]\n${neverReinvoked(apply(SIDECAR))}`,
      object: POD,
      denied: 'resulted in error: no such key: initContainers',
    },
    {
      rule: 'that is false skips the policy, even if another one has an error',
      spec: `matchConditions: [{name: a, expression: "object.spec.nope == 1"}, {name: b, expression: "false"}]\n${neverReinvoked(apply(SIDECAR))}`,
      object: POD,
    },
  ])('$rule', decideRow);
});

test('the second pass runs policies with reinvocationPolicy IfNeeded again, and no others', () => {
  const counter = (name: string, reinvocationPolicy: string): string =>
    mutating({
      name,
      spec: `reinvocationPolicy: ${reinvocationPolicy}\nmutations:\n${apply('Object{metadata: Object.metadata{annotations: {"count": string(int(object.metadata.annotations["count"]) + 1)}}}')}`,
    });
  const set = policies([counter('p1', 'IfNeeded'), counter('p2', 'IfNeeded'), counter('p3', 'Never')].join('---\n'));
  const pod = { ...POD, metadata: { name: 'web', namespace: 'shop', annotations: { count: '0' } } };
  const outcome = decide(set, 'mutate', request(pod));
  expect(outcome.passes).toBe(2);
  expect(outcome.patch).toEqual([{ op: 'replace', path: '/metadata/annotations/count', value: '5' }]);
});

test('a second request that has one more container changes only that container', () => {
  const set = policies(
    mutating({
      spec: `reinvocationPolicy: IfNeeded\nmutations:\n${apply('Object{spec: Object.spec{containers: object.spec.containers.map(c, Object.spec.containers{name: c.name, securityContext: Object.spec.containers.securityContext{allowPrivilegeEscalation: false}})}}')}`,
    }),
  );
  const first = decide(set, 'mutate', request(POD));
  const containers = own(objectAt(first.object, 'spec') ?? {}, 'containers');
  if (!Array.isArray(containers)) throw new Error('the mutated pod has no containers');
  const pod = podWith({ containers: [...containers, { name: 'late', image: 'l', resources: {} }] });
  expect(decide(set, 'mutate', request(pod)).patch).toEqual([
    { op: 'add', path: '/spec/containers/1/securityContext', value: { allowPrivilegeEscalation: false } },
  ]);
});

test('a DELETE is never mutated', () => {
  const set = policies(mutating({ spec: neverReinvoked(apply('Object{}')) }));
  const outcome = decide(set, 'mutate', request(null, { operation: 'DELETE', oldObject: POD }));
  expect(outcome).toMatchObject({ verdict: { allowed: true }, patch: [], passes: 0 });
  expect(outcome.object).toBeUndefined();
});

describe('a custom resource without its definition', () => {
  const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'web' }, spec: { size: 1 } };
  const mutated = (mutation: string) =>
    decide(policies(mutating({ spec: neverReinvoked(mutation) })), 'mutate', request(widget));

  test('is changed by a JSONPatch', () => {
    const { patch } = mutated(jsonPatch('[JSONPatch{op: "replace", path: "/spec/size", value: 2}]'));
    expect(patch).toEqual([{ op: 'replace', path: '/spec/size', value: 2 }]);
  });

  test('gets labels by an ApplyConfiguration', () => {
    const { patch } = mutated(apply('Object{metadata: Object.metadata{labels: {"a": "b"}}}'));
    expect(patch).toEqual([{ op: 'add', path: '/metadata/labels', value: { a: 'b' } }]);
  });

  test('is not decided when an ApplyConfiguration changes more', () => {
    expect(() => mutated(apply('Object{spec: Object.spec{size: 2}}'))).toThrow('compile its CustomResourceDefinition');
  });
});

test.each([
  ['apps', 'deployments', undefined],
  ['example.com', 'widgets', 'request to convert CR to an invalid group/version: autoscaling/v1'],
])('the scale of %s %s: %s', (group, resource, error) => {
  const spec = neverReinvoked(jsonPatch('[JSONPatch{op: "replace", path: "/spec/replicas", value: 5}]'));
  const rule = '{apiGroups: ["*"], apiVersions: ["*"], operations: [UPDATE], resources: ["*/scale"]}';
  const scale = { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name: 'web' }, spec: { replicas: 9 } };
  const changes = { resource: { group, version: 'v1', resource }, subResource: 'scale', operation: 'UPDATE' } as const;
  const { verdict: decided } = decide(policies(mutating({ spec, rule })), 'mutate', request(scale, changes));
  expect(decided.status?.message).toEqual(error && expect.stringContaining(error));
});

test('a missing namespace denies the request under failurePolicy Ignore too', () => {
  const set = policies(
    mutating({ spec: `failurePolicy: Ignore\n${neverReinvoked(apply('Object{metadata: Object.metadata{}}'))}` }),
  );
  const facts = { namespaces: new Map([['shop', { kind: 'absent' } as const]]), params: new Map(), access: new Map() };
  expect(verdict(set, 'mutate', request(POD), facts)).toBe('404 namespaces "shop" not found');
});
