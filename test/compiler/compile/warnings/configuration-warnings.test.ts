/** Warnings about an ApplyConfiguration that the API server will refuse. A row without warnings is accepted. */
import { expect, test } from 'vitest';
import { compilePolicies } from '#compiler/compile';
import { loadManifests } from '#compiler/manifest';
import { position } from '#engine/diagnostics';
import { apply, mutating } from '../../../support/fixtures/policies.ts';

const PODS = '{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}';
const WORKLOADS =
  '{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments, statefulsets]}';
const SCALE = '{apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [deployments/scale]}';

function warnings(expression: string, rule: string): readonly (readonly unknown[])[] {
  const text = mutating({ rule, spec: `reinvocationPolicy: Never\nmutations:\n${apply(expression)}` });
  const { documents } = loadManifests([{ name: 'a.yaml', text }]);
  const { compiled, diagnostics } = compilePolicies(documents);
  expect(compiled).toBeDefined();
  expect(diagnostics.every(({ severity }) => severity === 'warning')).toBe(true);
  return diagnostics.map(({ code, message, help, span }) => {
    if (!span) throw new Error('the diagnostic has no span');
    const { text: line, column } = position(span.source, span.start);
    return [code, message, help, line.slice(column - 1, column + 7)];
  });
}

const JSON_PATCH = 'use a mutation with the patchType JSONPatch';

type Row = readonly [name: string, rule: string, expression: string, ...warnings: (readonly unknown[])[]];

const ROWS: readonly Row[] = [
  [
    'an atomic list, the args of a container',
    PODS,
    'Object{spec: Object.spec{initContainers: [Object.spec.initContainers{name: "a", args: ["b"]}]}}',
    ['atomic-part', '`.spec.initContainers.args` is an atomic list: ApplyConfiguration cannot set it', JSON_PATCH],
  ],
  [
    'an atomic map, the nodeSelector, in a branch',
    PODS,
    'has(object.spec.nodeSelector) ? Object{} : Object{spec: Object.spec{nodeSelector: {"a": "b"}}}',
    ['atomic-part', '`.spec.nodeSelector` is an atomic map: ApplyConfiguration cannot set it', JSON_PATCH],
  ],
  [
    'an atomic structure, the selector, in both matched kinds',
    WORKLOADS,
    'Object{spec: Object.spec{selector: Object.spec.selector{matchLabels: {"a": "b"}}}}',
    ['atomic-part', '`.spec.selector` is an atomic structure: ApplyConfiguration cannot set it', JSON_PATCH],
  ],
  ['a field that only one of the matched kinds has', WORKLOADS, 'Object{spec: Object.spec{serviceName: "a"}}'],
  [
    'an undeclared field',
    PODS,
    'Object{spec: Object.spec{hostnam: "a"}}',
    ['undeclared-field', '`.spec.hostnam` is not declared in the schema', 'did you mean `hostname`?'],
  ],
  [
    'a type name that differs from the path',
    PODS,
    'Object{spec: Object.sepc{hostname: "a"}}',
    ['type-mismatch', 'the type name here must be `Object.spec`, found `Object.sepc`', undefined],
  ],
  [
    'a map literal as an item of a keyed list',
    PODS,
    'Object{spec: Object.spec{containers: [{"name": "a"}]}}',
    ['literal-item', 'the items of `.spec.containers` cannot be map literals', 'write Object.spec.containers{…}'],
  ],
  [
    'an item of a keyed list without its key',
    PODS,
    'Object{spec: Object.spec{containers: object.spec.containers.map(c, Object.spec.containers{imagePullPolicy: "Always"})}}',
    [
      'missing-key',
      'an item of `.spec.containers` without `name` is a new one: it changes no item of the object',
      'write `name` of the item that it must change',
    ],
  ],
  [
    'an item whose other key has a default',
    PODS,
    'Object{spec: Object.spec{containers: [Object.spec.containers{name: "a", ports: [Object.spec.containers.ports{containerPort: 1}]}]}}',
  ],
  [
    'a custom resource without its definition',
    '{apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [widgets]}',
    'has(object.a) ? Object{metadata: Object.metadata{labels: {"a": "b"}}} : Object{spec: Object.spec{size: 1}}',
    [
      'unknown-definition',
      '`spec` cannot be merged without the definition of the custom resource: no request is decided',
      'add its CustomResourceDefinition to the files, or use a mutation with the patchType JSONPatch',
    ],
  ],
  ['an atomic part that is removed', PODS, 'Object{spec: Object.spec{tolerations: optional.none()}}'],
  [
    'labels and environment variables',
    PODS,
    'Object{metadata: Object.metadata{labels: {"a": "b"}}, spec: Object.spec{containers: [Object.spec.containers{name: "a", env: [Object.spec.containers.env{name: "A", value: "1"}]}]}}',
  ],
  ['a subresource with another kind', SCALE, 'Object{spec: Object.spec{nope: 1}}'],
  [
    'an optional field that is undeclared',
    PODS,
    'Object{spec: Object.spec{?hostname: optional.none(), ?args: optional.none()}}',
    ['undeclared-field', '`.spec.args` is not declared in the schema', undefined],
  ],
];

test.each(ROWS.map(([name, rule, expression, ...expected]) => ({ name, rule, expression, expected })))(
  '$name',
  ({ rule, expression, expected }) => {
    expect(warnings(expression, rule).map((found) => found.slice(0, 3))).toEqual(expected);
  },
);

test('a warning has the place of the literal', () => {
  const found = warnings('Object{spec: Object.spec{tolerations: [Object.spec.tolerations{key: "a"}]}}', PODS);
  expect(found.map((one) => one[3])).toEqual(['[Object.']);
});
