/** Exceptions in the engine, and the same ones as conditions for an API server. */
import { describe, expect, it } from 'vitest';
import { nativeCopiesOf } from '#compiler/native';
import { loadPolicies, viewOf } from '#engine/policy';
import {
  compilation,
  compile,
  exception,
  NATIVE,
  object,
  policy,
  requestOf,
} from '../../../support/fixtures/manifests.ts';
import { decide } from '../../../support/fixtures/policies.ts';

const DENY_ALL = policy('p', 'false', {
  ...NATIVE,
  spec: {
    matchConstraints: {
      resourceRules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*/*'] }],
    },
  },
});
const SPEC = { policies: ['p'], expires: '2027-03-31' };
const objects = [
  ['Deployment', 'web'],
  ['CronJob', 'backup'],
  ['StatefulSet', 'db'],
  ['Pod', 'debug'],
  ['PersistentVolumeClaim', 'write-log-db-0'],
  ['Rollout', 'canary'],
  ['Workflow', 'etl'],
  ['ConfigMap', 'old'],
  ['DaemonSet', 'a.b'],
  ['Deployment', 'd'.repeat(50)],
  ['DaemonSet', 'e'.repeat(60)],
  ['Job', 'migrate'],
  ['Job', 'shard-1'],
  ['ReplicationController', 'early'],
].map(([kind, name]) => ({ kind, name }));
const compiled = compile([
  DENY_ALL,
  exception('legacy', { ...SPEC, namespaces: ['shop'], objects }),
  exception('anywhere', {
    ...SPEC,
    objects: ['ClusterRole', 'ClusterIssuer', 'Node'].map((kind) => ({ kind, name: 'vendor' })),
  }),
]);
const view = viewOf(compiled, { now: 0 });
const verdictOf = (policies, sent) =>
  decide(loadPolicies(policies), 'validate', sent.uid ? sent : requestOf(sent)).verdict;
const pod = (kind, name, controller = true) =>
  object('Pod', 'x', 'shop', {
    labels: { 'pod-template-hash': '5d8f', 'rollouts-pod-template-hash': '77c' },
    ownerReferences: [{ kind, name, controller }],
  });
const DEBUG = object('Pod', 'debug', 'shop');
const owned = (child, kind, name) => ({ ...pod(kind, name), kind: child });
const below = (resource, subResource, kind, name, more = {}) => ({
  ...requestOf(object(kind, name, 'shop')),
  resource: { group: '', version: 'v1', resource },
  subResource,
  ...more,
});
const exec = (name) =>
  below('pods', 'exec', 'PodExecOptions', name, {
    operation: 'CONNECT',
    object: { apiVersion: 'v1', kind: 'PodExecOptions' },
  });
const claim = (name, username = 'system:serviceaccount:kube-system:statefulset-controller') => ({
  ...requestOf(object('PersistentVolumeClaim', name, 'shop')),
  userInfo: { username },
});
const inCollection = (oldObject) => ({
  ...requestOf(oldObject),
  name: '',
  operation: 'DELETE',
  object: null,
  oldObject,
});
const RESTORE = { 'velero.io/restore-name': 'nightly' };
const [STATEFUL, DEPLOYED, DAEMON] = [
  'statefulset.kubernetes.io/pod-name',
  'pod-template-hash',
  'pod-template-generation',
];
const INDEXED = 'batch.kubernetes.io/job-completion-index';
const restored = (kind, name, labels = [], more = {}) =>
  object(kind, name, 'shop', {
    labels: { ...RESTORE, ...Object.fromEntries(labels.map((key) => [key, '1'])) },
    ...more,
  });
const native = compile(nativeCopiesOf(view, '1.30', []).objects, { kubernetes: '1.30' });

it.each([
  ['the object itself', DEBUG, true],
  ['its name in another namespace', object('Pod', 'debug', 'other'), false],
  ['its name for another kind', object('Secret', 'debug', 'shop'), false],
  ['a Pod of the StatefulSet', pod('StatefulSet', 'db'), true],
  ['a Pod that it owns and does not control', pod('StatefulSet', 'db', false), false],
  ['a Pod of the Deployment', pod('ReplicaSet', 'web-5d8f'), true],
  ['a Pod of the Deployment web-admin', pod('ReplicaSet', 'web-admin-5d8f'), false],
  ['a Pod of the ReplicaSet web-admin', pod('ReplicaSet', 'web-admin'), false],
  ['a Pod of the CronJob', pod('Job', 'backup-29453760'), true],
  ['a Pod of the Job backup-2', pod('Job', 'backup-2'), false],
  ['a Pod of a run by hand', pod('Job', 'backup-manual-2'), true],
  ['a Pod of the CronJob backup-manual', pod('Job', 'backup-manual-29453760'), false],
  ['a Pod of the Rollout', pod('ReplicaSet', 'canary-77c'), true],
  ['a Pod of the Deployment canary', pod('ReplicaSet', 'canary-5d8f'), false],
  ['a Pod of an unknown controller', pod('Workflow', 'etl'), true],
  ['a Role of an unknown controller', owned('Role', 'Workflow', 'etl'), false],
  ['an unknown controller without a namespace', pod('ClusterIssuer', 'vendor'), false],
  ['a Role of a ClusterRole', owned('Role', 'ClusterRole', 'vendor'), false],
  ['a Pod of a Node', pod('Node', 'vendor'), false],
  ['a Pod of a ConfigMap', pod('ConfigMap', 'old'), false],
  ['a Secret of the ReplicaSet', owned('Secret', 'ReplicaSet', 'web-5d8f'), false],
  [
    'a Pod that is orphaned',
    { ...requestOf(object('Pod', 'x', 'shop')), operation: 'UPDATE', oldObject: pod('StatefulSet', 'db') },
    true,
  ],
  ['scale', below('deployments', 'scale', 'Scale', 'web'), true],
  ['scale of a custom kind', below('rollouts', 'scale', 'Scale', 'canary'), true],
  ['scale of another kind', below('statefulsets', 'scale', 'Scale', 'web'), false],
  ['an eviction', below('pods', 'eviction', 'Eviction', 'db-12'), true],
  ...[
    'debug',
    'web-5d8f7c9b6d-x2k9z',
    'backup-29453760-x2k9z',
    'a.b-x2k9z',
    'etl-123',
    `${'d'.repeat(50)}-5d8f7c9x2k9z`,
    `${'e'.repeat(58)}x2k9z`,
  ].map((name) => [`exec in ${name}`, exec(name), true]),
  ...['web', 'web-admin-5d8f7c9b6d-x2k9z', 'web-https-x2k9z', 'db-2-0', 'my-db-0', 'a-b-x2k9z', 'vendor-0'].map(
    (name) => [`exec in ${name}`, exec(name), false],
  ),
  ['a Pod that only has such a name', object('Pod', 'db-1', 'shop'), false],
  ['a debug container in it', below('pods', 'ephemeralcontainers', 'Pod', 'db-1'), false],
  ['a new claim', claim('data-db-3'), true],
  ['such a claim from a user', claim('data-db-3', 'jane'), false],
  ['a claim of my-db', claim('data-my-db-3'), false],
  ['a claim whose sibling is named', claim('write-log-db-3'), true],
  ['an ephemeral claim', owned('PersistentVolumeClaim', 'Pod', 'web-5d8f7c9b6d-x2k9z'), true],
  ['an ephemeral claim of another Pod', owned('PersistentVolumeClaim', 'Pod', 'other'), false],
  ...[
    ['Pod', 'db-0', [STATEFUL], true],
    ['Pod', 'db-0', [], false],
    ['Pod', 'db-2-0', [STATEFUL], false],
    ['Pod', 'db-24567', [DAEMON], false],
    ['Pod', 'web-5d8f7c9b6d-x2k9z', [DEPLOYED], true],
    ['Pod', 'web-5d8f7c9b6d-x2k9z', [DAEMON], false],
    ['Pod', 'web-admin-5d8f7c9b6d-x2k9z', [DEPLOYED], false],
    ['Pod', `${'d'.repeat(50)}-5d8f7c9x2k9z`, [DEPLOYED], true],
    ['Pod', 'canary-77c-x2k9z', ['rollouts-pod-template-hash'], true],
    ['Pod', 'canary-77c-x2k9z', [DEPLOYED], false],
    ['Pod', 'a.b-x2k9z', [DAEMON], true],
    ['Pod', 'a.b-x2k9z', ['job-name'], false],
    ['Pod', 'migrate-x2k9z', ['job-name'], true],
    ['Pod', 'migrate-3-x2k9z', ['job-name', INDEXED], true],
    ['Pod', 'migrate-3-x2k9z', ['job-name'], false],
    ['Pod', 'shard-1-x2k9z', ['job-name', INDEXED], false],
    ['Pod', 'backup-29453760-x2k9z', ['job-name'], true],
    ['Pod', 'early-x2k9z', [], true],
    ['ReplicaSet', 'web-5d8f7c9b6d', [DEPLOYED], true],
    ['Job', 'backup-29453760', [], true],
    ['Secret', 'db-0', [STATEFUL], false],
    ['PersistentVolumeClaim', 'data-db-0', [], true],
    ['PersistentVolumeClaim', 'data-my-db-0', [], false],
  ].map(([kind, name, labels, allowed]) => [
    `the restored ${kind} ${name} with [${labels}]`,
    restored(kind, name, labels),
    allowed,
  ]),
  ['such a Pod that is not restored', object('Pod', 'db-0', 'shop', { labels: { [STATEFUL]: 'db-0' } }), false],
  [
    'a restored Pod that another workload has adopted',
    restored('Pod', 'db-0', [STATEFUL], { ownerReferences: [{ kind: 'ReplicaSet', name: 'other', controller: true }] }),
    false,
  ],
  ['an object whose labels are null', object('Widget', 'db-0', 'shop', { labels: null }), false],
  ['the object in a collection', inCollection(object('ConfigMap', 'old', 'shop')), true],
  ['a claim in a collection', inCollection(object('PersistentVolumeClaim', 'data-db-0', 'shop')), true],
  ['another in a collection', inCollection(object('ConfigMap', 'new', 'shop')), false],
])('%s', (_, sent, allowed) => {
  if (!allowed) expect(verdictOf(native, sent).status.message).toContain('failed expression: false');
  expect([verdictOf(view, sent).allowed, verdictOf(native, sent).allowed]).toEqual([allowed, allowed]);
});

it('the denial becomes a warning and an audit record that name the exception', () => {
  const { warnings, auditAnnotations } = verdictOf(view, DEBUG);
  for (const texts of [warnings, Object.values(auditAnnotations)])
    expect(texts).toEqual([expect.stringContaining("exception 'legacy' until 2027-04-01T00:00:00Z")]);
});

it('many exceptions become several conditions that an API server can compile', () => {
  const many = Array.from({ length: 600 }, (_, at) =>
    exception(`e${at}`, { ...SPEC, namespaces: ['shop'], objects: [{ kind: 'Deployment', name: `app${at}` }] }),
  );
  const copy = compile(nativeCopiesOf(viewOf(compile([DENY_ALL, many]), { now: 0 }), '1.30', []).objects);
  expect(copy.validating[0].matchConditions.length).toBeGreaterThan(1);
  expect([0, 99, 600].map((at) => verdictOf(copy, pod('ReplicaSet', `app${at}-5d8f`)).allowed)).toEqual([
    true,
    true,
    false,
  ]);
});

it('the record of an error keeps the name of the exception, also where the binding only audits', () => {
  const erring = policy('p', 'object.spec.a == 1', { resources: ['pods'], binding: { validationActions: ['Audit'] } });
  const set = loadPolicies(viewOf(compile([erring, exception('e', SPEC)]), { now: 0 }));
  expect(decide(set, 'validate', requestOf(DEBUG)).decisions).toMatchObject([
    { action: 'Audit', message: expect.stringContaining("exception 'e'") },
  ]);
});

it('none holds for a caller that gives no time', () => {
  expect(verdictOf(compiled, DEBUG).allowed).toBe(false);
});

describe('the compiler reports', () => {
  it.each([
    [exception('e', { ...SPEC, policies: ['q'] }), 'warning', /names `q`, which is not/],
    [exception('e', { ...SPEC, namespace: ['a'] }), 'error', /unknown field `spec.namespace`/],
    [exception('e', { ...SPEC, namespaces: [] }), 'error', /at least one item/],
    [exception('e', { ...SPEC, clusters: ['prod-*'] }), 'error', /without wildcards/],
    [exception('e', { ...SPEC, expires: '2027-02-30' }), 'error', /must be a date/],
    [exception('e', { policies: ['p'] }), 'error', /`spec.expires` is missing/],
    [policy('q', 'true', { clusters: 'env: prod' }), 'error', /must be a label selector/],
    [policy('q', 'true', { annotations: { 'postern/clusters': 'env=prod' } }), 'error', /belongs on a binding/],
    [policy('q', 'true', { annotations: { 'postern/nativ': 'true' } }), 'error', /did you mean `postern\/native`/],
  ])('mistake %#', (manifest, severity, message) => {
    expect(compilation([DENY_ALL, manifest]).diagnostics).toMatchObject([
      { severity, message: expect.stringMatching(message) },
    ]);
  });
});
