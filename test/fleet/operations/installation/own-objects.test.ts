/** Which requests webhooks and native copies skip as postern's own, and what counts as drift in its Pods. */
import { describe, expect, it } from 'vitest';
import { referenceText } from '#cluster-client';
import { NOT_OWN_OBJECT, nativeCopiesOf } from '#compiler/native';
import { planRouting, webhooksOf } from '#compiler/webhook';
import { countConditionBytes } from '#compiler/webhook/room.ts';
import { NO_FACTS } from '#engine/policy';
import { connectionOf } from '#fleet/operations/documents/connection.ts';
import { installedReferences } from '#fleet/operations/installation/installation.ts';
import { ownObjectsOf } from '#fleet/operations/installation/own-objects.ts';
import { isCurrent } from '#fleet/operations/objects/objects.ts';
import { decide, loadEngine } from '#runtime/admission';
import { scopeOf } from '#runtime/facts';
import {
  compile,
  inEnv,
  NATIVE,
  policy,
  requestOf,
  resourceOf,
  withParam,
} from '../../../support/fixtures/manifests.ts';

const ownObjectsFor = (record) => ownObjectsOf({ ...connectionOf('prod', undefined), record });
const EXPORTED = ownObjectsFor({ out: 'clusters' });

it.each(['live', 'snapshot'])('each object that a cluster with %s facts can get is among our own', (source) => {
  const view = compile([policy('limits', 'true', withParam({ name: 'limits', namespace: 'shop' }))]);
  const references = installedReferences(
    {
      project: { store: 'store', url: 'https://function.example', publicKeys: [], image: 'postern:1' },
      name: 'prod',
      settings: { sender: true, inventory: true },
      source,
      credentials: { senderKey: 'key', keys: ['key'] },
      audited: [view],
      reports: 'remove',
      hasPriority: true,
      hasCopy: true,
      kubernetes: '1.36',
    },
    scopeOf(view),
  );

  const isOwn = (reference) =>
    EXPORTED.some(
      ({ apiGroups, resources, names, namespace = reference.namespace }) =>
        apiGroups.includes(reference.apiVersion.replace(/\/?v1$/, '')) &&
        resources.includes(resourceOf(reference)) &&
        names.includes(reference.name) &&
        namespace === reference.namespace,
    );
  expect(references.map(referenceText)).toContain('RoleBinding shop/postern-audit');
  expect(references.filter((reference) => !isOwn(reference))).toEqual([]);
});

const on = (group, resource, more = {}) => ({
  ...more,
  spec: {
    matchConstraints: {
      resourceRules: [{ apiGroups: [group], apiVersions: ['*'], operations: ['UPDATE'], resources: [resource] }],
    },
  },
});
const ROLES = ['rbac.authorization.k8s.io', 'clusterroles'];
const isSparing = ({ matchConditions = [] }) => matchConditions.some(({ name }) => name === NOT_OWN_OBJECT);

function sparing(manifests, options) {
  const { routing } = planRouting([compile(manifests)], { ownObjects: EXPORTED, ...options });
  return routing.entries.flatMap(webhooksOf).map(isSparing);
}

it.each([
  [ROLES, {}, true],
  [['flowcontrol.apiserver.k8s.io', '*'], {}, true],
  [['', 'pods'], { out: 'clusters' }, false],
  [['apps', 'deployments'], { out: 'clusters' }, true],
  [['apps', 'deployments'], { out: 'clusters', hasSender: true }, false],
  [['apps', 'deployments'], {}, false],
])('a policy for %j in a cluster with %j skips our own objects: %s', ([group, resource], record, skips) => {
  const manifests = [policy('broad', 'false', on(group, resource, NATIVE))];
  const ownObjects = ownObjectsFor(record);
  const [copy] = nativeCopiesOf(compile(manifests), '1.36', [], { ownObjects }).objects;

  expect([sparing(manifests, { ownObjects }), isSparing(copy.spec)]).toEqual([[skips], skips]);
});

it.each([
  [{ failClosed: true }, [true, true]],
  [{ prefilter: true }, [true, true]],
  [{ kubernetes: '1.27' }, [false]],
])('with %j, the webhooks skip our own objects: %j', (options, expected) => {
  expect(sparing([policy('broad', "object.metadata.name != 'a'", on(...ROLES))], options)).toEqual(expected);
});

it.each([
  [3, true],
  [4, false],
])('a webhook with %i access checks can afford one more: %s', (count, expected) => {
  const [expression, ...carried] = ['get', 'list', 'watch', 'delete']
    .slice(0, count)
    .map((verb) => `authorizer.group('').resource('pods').check('${verb}').allowed()`);
  const spec = { ...on(...ROLES).spec, matchConditions: [{ name: 'may-get', expression }] };
  const manifests = [policy('broad', carried.join(' || '), { spec })];
  expect(sparing(manifests, { carriesAccess: true })).toEqual([expected]);
});

describe('the room for the condition', () => {
  const plan = (manifests, options) => planRouting([compile(manifests)], { ownObjects: EXPORTED, ...options });
  const withoutCondition = ({ routing }) =>
    routing.entries.flatMap(webhooksOf).map(({ matchConditions = [], ...fields }) => ({
      ...fields,
      matchConditions: matchConditions.filter(({ name }) => name !== NOT_OWN_OBJECT),
    }));

  it.each([
    [500, false],
    [4_500, true],
  ])(
    'is not taken from a full prefilter. With a caBundle of %i bytes it is missing: %s',
    (caBundleLength, isMissing) => {
      const manifests = Array.from({ length: 40 }, (_, index) => {
        const expression = `object.metadata.name != '${index}${'x'.repeat(6_000)}'`;
        return policy(`p${index}`, expression, on(...ROLES, inEnv(`env${index % 8}`)));
      });
      const planned = plan(manifests, { prefilter: true, caBundleLength });
      const withoutOwnObjects = plan(manifests, { prefilter: true, caBundleLength, ownObjects: [] });

      expect(withoutCondition(planned)).toEqual(withoutCondition(withoutOwnObjects));
      expect(planned.routing.entries.flatMap(webhooksOf).every(isSparing)).toBe(!isMissing);
      expect(planned.diagnostics.some(({ code }) => code === 'own-objects-not-skipped')).toBe(isMissing);
    },
  );

  it('is not needed where only creations match', () => {
    expect(sparing([policy('maps')])).toEqual([false]);
  });
});

describe('a native copy that denies each update by an administrator', () => {
  const { spec } = on('*', '*');
  const view = compile([policy('broad', 'false', { ...NATIVE, spec: { ...spec, failurePolicy: 'Ignore' } })]);
  const { objects } = nativeCopiesOf(view, '1.36', [], { ownObjects: EXPORTED, usesFirstName: true });
  const engine = loadEngine(compile(objects));
  const granted = { kind: 'found', value: { decision: 'Allow' } };
  const source = {
    answer: async ({ access }) => ({ ...NO_FACTS, access: new Map(access.map(({ key }) => [key, granted])) }),
  };

  async function passes(object, oldObject = object) {
    const request = { ...requestOf(object), operation: 'UPDATE', oldObject };
    return (await decide({ engine, phase: 'validate', request, source })).outcome.verdict.allowed;
  }

  it.each([
    ['admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', ['postern', 'postern-preflight']],
    ['admissionregistration.k8s.io/v1', 'MutatingWebhookConfiguration', ['postern', '0-postern', 'zzz-postern']],
    ['rbac.authorization.k8s.io/v1', 'ClusterRole', []],
  ])('spares of %s %s only the names %j', async (apiVersion, kind, spared) => {
    for (const name of ['postern', '0-postern', 'zzz-postern', 'postern-preflight', 'postern-facts'])
      expect(await passes({ apiVersion, kind, metadata: { name } }), name).toBe(spared.includes(name));
  });

  it.each([
    [5, true],
    [50_000, false],
  ])("skips Flux's annotation beside %i others: %s", async (count, expected) => {
    const others = Object.fromEntries(Array.from({ length: count }, (_, index) => [index.toString(36), '']));
    const role = (added) => ({
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRole',
      metadata: { name: 'postern-audit', annotations: { 'postern/digest': 'a', ...others, ...added } },
    });

    expect(await passes(role({ 'kustomize.toolkit.fluxcd.io/reconcile': 'disabled' }), role())).toBe(expected);
  });

  it('has a condition for our objects that takes no more room than that of 0.11.0', () => {
    const condition = objects[0].spec.matchConditions.find(({ name }) => name === NOT_OWN_OBJECT);
    expect(countConditionBytes(condition)).toBeLessThanOrEqual(1_427);
  });
});

describe('whether a Deployment is current', () => {
  const DEAD_NODE = { key: 'dead', operator: 'Exists', value: '' };
  const ADDED = { key: 'kubernetes.io/arch', operator: 'Exists' };
  const deployment = ({ tolerations = [DEAD_NODE], edited, ...container } = {}) => {
    const resources = { requests: { cpu: 0.01, memory: '128Mi' }, limits: { memory: '512Mi' } };
    const containers = [{ name: 'watch', image: 'postern:1', command: ['watch'], resources, ...container }];
    const fieldsV1 = { 'f:spec': { 'f:template': { 'f:spec': edited } } };
    return {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'postern-facts', ...(edited && { managedFields: [{ manager: 'kubectl-edit', fieldsV1 }] }) },
      spec: { template: { spec: { tolerations, containers } } },
    };
  };
  const RAISED = { requests: { cpu: '250m', memory: '512Mi' }, limits: { cpu: '250m', memory: '512Mi' } };
  const EDITED_RESOURCES = { 'f:containers': { 'k:{"name":"watch"}': { 'f:resources': { 'f:requests': {} } } } };

  it.each([
    ['raised requests', { resources: RAISED }, true],
    ['an added toleration', { tolerations: [ADDED, { key: 'dead', operator: 'Exists' }] }, true],
    ['raised requests, and an edit of something else', { resources: RAISED, edited: { 'f:hostname': {} } }, true],
    ['requests that somebody has edited', { resources: RAISED, edited: EDITED_RESOURCES }, false],
    [
      'a toleration that somebody has added',
      { tolerations: [DEAD_NODE, ADDED], edited: { 'f:tolerations': {} } },
      false,
    ],
    ['a removed limit', { resources: { requests: RAISED.requests } }, false],
    ['a removed toleration', { tolerations: [ADDED] }, false],
    ['another image', { resources: RAISED, image: 'other' }, false],
    ['another argument', { resources: RAISED, command: ['watch', '--other'] }, false],
  ])('with %s', (_, changes, expected) => {
    expect(isCurrent(deployment(), deployment(changes))).toBe(expected);
  });
});
