import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { JsonObject } from '#engine/values';
import { NEAREST } from '#importer/gatekeeper/nearest.ts';
import { constraint, document, mutator, pod, TEMPLATE, yaml } from '../documents.ts';
import { engineFor, normalised } from '../imported-engine.ts';

const config = (process: string) =>
  document(
    'config.gatekeeper.sh/v1alpha1',
    'Config',
    `match: [{excludedNamespaces: ["sh*"], processes: [${process}]}]`,
    'config',
  );
const scoped = (action: string) =>
  `parameters: {}, enforcementAction: scoped, scopedEnforcementActions: [{action: ${action}, enforcementPoints: [{name: "*"}]}]`;

it.each<[string, readonly JsonObject[], boolean]>([
  ['a parameter has its default', [constraint()], false],
  ['a parameter is given', [constraint('', 'parameters: {strict: false}')], true],
  ['a wildcard excludes', [constraint('excludedNamespaces: ["*op"]')], true],
  ['a wildcard includes', [constraint('namespaces: [a, "sh*"]')], false],
  ['a wildcard includes others', [constraint('namespaces: ["kube-*"]')], true],
  ['Config exempts from the webhook', [constraint(), config('webhook')], true],
  ['Config only exempts from the audit', [constraint(), config('audit')], false],
  [
    'a namespace is ignored',
    [
      constraint(),
      yaml('apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {admission.gatekeeper.sh/ignore: x}}'),
    ],
    true,
  ],
  ['a scoped denial', [constraint('', scoped('deny'))], false],
  ['a scoped warning', [constraint('', scoped('warn'))], true],
])('%s', (_, documents, isAllowed) => {
  const { verdict } = engineFor([TEMPLATE, ...documents])('validate', { object: pod() });
  expect(verdict.allowed).toBe(isAllowed);
  expect(JSON.stringify(verdict)).not.toContain('no such key');
});

const containers = (...items: readonly string[]) =>
  pod('', `containers: [${items.map((item, index) => `{name: c${index}, imagePullPolicy: Never, ${item}}`)}]`);
const USER = 'spec.containers[name: *].securityContext.runAsUser';
const user = (id: number) => `securityContext: {runAsUser: ${id}}`;

it.each<[string, JsonObject, JsonObject, JsonObject]>([
  [
    'Assign sets and creates',
    mutator('Assign', USER, 'assign: {value: 5}'),
    containers('', user(1)),
    containers(user(5), user(5)),
  ],
  [
    'MustNotExist',
    mutator('Assign', USER, `assign: {value: 5}, pathTests: [{subPath: "${USER}", condition: MustNotExist}]`),
    containers('', user(1)),
    containers(user(5), user(1)),
  ],
  [
    'MustExist',
    mutator(
      'Assign',
      USER,
      'assign: {value: 5}, pathTests: [{subPath: "spec.containers[name:*].securityContext", condition: MustExist}]',
    ),
    containers('', user(1)),
    containers('', user(5)),
  ],
  ['* creates no list', mutator('Assign', 'spec.initContainers[name: *].tty', 'assign: {value: true}'), pod(), pod()],
  [
    'a key creates its item',
    mutator('Assign', 'spec.containers[name: *].env[name: A].value', 'assign: {fromMetadata: {field: namespace}}'),
    containers('', 'env: [{name: B}]'),
    containers('env: [{name: A, value: shop}]', 'env: [{name: B}, {name: A, value: shop}]'),
  ],
  [
    'AssignMetadata adds',
    mutator('AssignMetadata', 'metadata.labels."a.io/b"', 'assign: {value: c}'),
    pod(),
    pod('labels: {a.io/b: c}'),
  ],
  [
    'AssignMetadata never replaces',
    mutator('AssignMetadata', 'metadata.labels.a', 'assign: {value: c}'),
    pod('labels: {a: b}'),
    pod('labels: {a: b}'),
  ],
  [
    'ModifySet merges',
    mutator('ModifySet', 'spec.containers[name: *].args', 'values: {fromList: [a, b]}'),
    containers('', 'args: [b]'),
    containers('args: [a, b]', 'args: [b, a]'),
  ],
  [
    'ModifySet prunes',
    mutator('ModifySet', 'spec.containers[name: *].args', 'operation: prune, values: {fromList: [a, b]}'),
    containers('', 'args: [a, b, c]'),
    containers('', 'args: [c]'),
  ],
  [
    'AssignImage sets the domain',
    mutator('AssignImage', 'spec.containers[name: *].image', 'assignDomain: m.io'),
    containers('image: "t/a:1"', 'image: "r:50/a"'),
    containers('image: "m.io/t/a:1"', 'image: m.io/a'),
  ],
  [
    'AssignImage sets path and tag',
    mutator('AssignImage', 'spec.containers[name: c0].image', 'assignPath: b, assignTag: ":2"'),
    containers('image: "r.io/a:1@sha256:0"', 'image: a'),
    containers('image: "r.io/b:2"', 'image: a'),
  ],
])('%s', (_, source, before, after) => {
  expect(engineFor([source])('mutate', { object: normalised(before) }).object).toEqual(normalised(after));
  expect(engineFor([source, config('mutation-webhook')])('mutate', { object: normalised(before) }).patch).toEqual([]);
});

it('the policies that stand in for Rego templates are shipped', () => {
  expect(Object.keys(NEAREST).filter((name) => !existsSync(`policies/${name}`))).toEqual([]);
});
