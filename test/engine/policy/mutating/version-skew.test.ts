/** Mutations of objects from a version of Kubernetes that postern has no types of. */
import { describe, expect, it } from 'vitest';
import { compilePolicies } from '#compiler/compile';
import { loadManifests } from '#compiler/manifest';
import { loadPolicies } from '#engine/policy';
import {
  answer,
  apply,
  decide,
  jsonPatch,
  mutating,
  neverReinvoked,
  podWith,
  request,
  verdict,
  widgets,
} from '../../../support/fixtures/policies.ts';

function setOf(mutations: readonly string[], group = '*') {
  const rule = `{apiGroups: ["${group}"], apiVersions: ["*"], operations: [CREATE], resources: ["*"]}`;
  const text = widgets('size: {type: integer}') + mutating({ rule, spec: neverReinvoked(...mutations) });
  const set = loadPolicies(compilePolicies(loadManifests([{ name: 'p.yaml', text }]).documents).compiled);
  if ('error' in set) throw new Error(set.error);
  return set;
}

const add = (path: string, value: string) => jsonPatch(`[JSONPatch{op: 'add', path: '${path}', value: ${value}}]`);
const MERGE = apply("Object{metadata: Object.metadata{labels: {'a': 'b'}}}");
const PATCH = add('/metadata/labels', "{'a': 'b'}");
const object = (apiVersion: string, kind: string, rest: object) => ({
  apiVersion,
  kind,
  metadata: { name: 'web' },
  ...rest,
});
const container = { name: 'app', image: 'app:1', resources: {}, teleport: { to: [], speed: 0 } };
const template = { metadata: { creationTimestamp: null }, spec: { containers: [container] } };
const FLOW = object('flowcontrol.apiserver.k8s.io/v1beta3', 'FlowSchema', { spec: { matchingPrecedence: 1 } });

describe.each([
  ['ApplyConfiguration', [MERGE]],
  ['JSONPatch', [PATCH]],
  ['both', [PATCH, MERGE, PATCH]],
])('a label by %s changes nothing else in', (_, mutations) => {
  const set = setOf(mutations);
  it.each([
    ['a removed field', object('networking.k8s.io/v1', 'NetworkPolicy', { spec: { podSelector: {} }, status: {} })],
    ['a field that no version has', object('v1', 'Pod', { spec: template.spec, metadata: { name: 'web', shard: 1 } })],
    ['a volume of a new type', object('v1', 'Pod', { spec: { containers: [], volumes: [{ name: 'a', tape: {} }] } })],
    [
      'a zero that these types leave out',
      object('v1', 'Pod', { spec: { containers: [], hostPID: false }, status: {} }),
    ],
    ['a Job without newer defaults', object('batch/v1', 'Job', { spec: { parallelism: 1, template }, status: {} })],
    ['a removed version', FLOW],
    ['a new kind', object('apps/v1', 'Swarm', { spec: { bees: [1] } })],
    [
      'a custom resource that is newer than its definition',
      object('example.com/v1', 'Widget', { spec: { colour: 1 } }),
    ],
    ['another kind of the group of a definition', object('example.com/v1', 'Gadget', { spec: { colour: 1 } })],
  ])('%s', (_name, sent) => {
    expect(decide(set, 'mutate', request(sent)).object).toEqual({
      ...sent,
      metadata: { ...sent.metadata, labels: { a: 'b' } },
    });
  });
});

it('an item stays as it is when it moves, and a new one gets its defaults', () => {
  const set = setOf([add('/spec/containers/0', "{'name': 'first', 'image': 'a:1'}"), MERGE]);
  expect(decide(set, 'mutate', request(podWith(template.spec))).object?.spec).toEqual({
    containers: [expect.objectContaining({ name: 'first', imagePullPolicy: 'IfNotPresent' }), container],
  });
});

it('a JSONPatch can change a field that was received', () => {
  const set = setOf([add('/spec/containers/0/teleport', '1')]);
  expect(decide(set, 'mutate', request(podWith(template.spec))).object?.spec).toEqual({
    containers: [{ ...container, teleport: 1 }],
  });
});

it.each([
  [[add('/spec/teleport', '1')], podWith(template.spec), 'unknown field "spec.teleport"'],
  [[apply('Object{spec: Object.spec{teleport: 1}}')], podWith(template.spec), '.spec.teleport: field not declared'],
  [
    [add('/spec/typo', '1'), MERGE],
    object('example.com/v1', 'Widget', { spec: { colour: 1 } }),
    '.spec.typo: field not',
  ],
])('an unknown field that a policy writes is still its error: %s', (mutations, sent, error) => {
  expect(verdict(setOf(mutations), 'mutate', request(sent))).toContain(error);
});

it('only the metadata of an unknown built-in kind can be merged', () => {
  const group = 'flowcontrol.apiserver.k8s.io';
  expect(verdict(setOf([MERGE], group), 'mutate', request(FLOW))).toBe('allowed');
  const set = setOf([apply('Object{spec: Object.spec{matchingPrecedence: 2}}')], group);
  expect(JSON.stringify(answer(set, 'mutate', request(FLOW)))).toContain('so use a JSONPatch');
});

it('an object that no API server would send is completed', () => {
  const sent = object('v1', 'Pod', { spec: { containers: [] } });
  expect(decide(setOf([add('/spec/hostname', "'a'")]), 'mutate', request(sent)).object).toMatchObject({
    spec: { dnsPolicy: 'ClusterFirst' },
    status: {},
  });
});
