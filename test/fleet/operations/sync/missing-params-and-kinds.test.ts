/**
 * A cluster lacks a param, its namespace or its kind. It still gets all policies, and `status` says what is missing.
 */
import { describe, expect, it } from 'vitest';
import { ClusterError } from '#cluster-client';
import { diagnose, fleetStatus } from '#fleet/operations';
import { reminders } from '#fleet/operations/health/reminders.ts';
import { createLiveCache, liveSource } from '#runtime/facts';
import { definitionOf, GROUP } from '../../../cluster/equal/policies.ts';
import { namespace, object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { createWorld } from '../world.ts';

const reading = (paramRef, kind) =>
  policy('listed', "object.metadata.name != 'bad'", withParam({ parameterNotFoundAction: 'Allow', ...paramRef }, kind));
const IN_LOGGING = { name: 'names', namespace: 'logging' };

async function joined(settings = {}) {
  const fleet = await exportedFleet();
  await fleet.join();
  fleet.declare({ failClosedWithoutProof: true, ...settings });

  const deliver = async (manifests) => {
    const result = await fleet.sync(manifests);
    await fleet.deliver();
    return result;
  };
  return { ...fleet, deliver };
}

/** The roles that let postern read a resource for its facts. */
function readersOf({ objects }, resource) {
  const mayRead = ({ rules = [] }) => rules.some(({ resources }) => resources.includes(resource));
  return [...objects].flatMap(([key, role]) => (key.endsWith('postern-facts') && mayRead(role) ? key : []));
}

describe('when a binding names a namespace that the cluster lacks', () => {
  it('the files have nothing in it, a later param counts at once, and the next sync narrows the right', async () => {
    const fleet = await joined();
    const manifests = [reading(IN_LOGGING)];
    await fleet.deliver(manifests);
    const { diagnostics } = await fleet.deliver(manifests);
    expect(await fleet.textOf('facts.yaml')).not.toContain('namespace: logging');
    expect(diagnostics).toContainEqual(expect.objectContaining({ code: 'unseen-namespace' }));
    expect(fleet.prod.objects.get('ClusterRole postern-facts').rules.slice(1)).toMatchObject([
      { resources: ['namespaces'], resourceNames: ['logging'] },
      { resources: ['configmaps'], resourceNames: ['names'] },
    ]);

    fleet.prod.put(namespace('logging'), object('ConfigMap', 'names', 'logging'));
    await fleet.report();
    expect(await fleet.verdicts()).toEqual(['admitted', 'denied']);

    await fleet.deliver(manifests);
    expect(readersOf(fleet.prod, 'configmaps')).toEqual(['Role logging/postern-facts']);
  });

  it('the right to read a Secret is never widened, and comes once the namespace was seen', async () => {
    const fleet = await joined({ secretParams: true });
    const { list } = fleet.prod.client;
    fleet.prod.client.list = (query) =>
      query.resource === 'secrets' && readersOf(fleet.prod, 'secrets').length === 0
        ? Promise.reject(new ClusterError('forbidden', 'secrets is forbidden'))
        : list(query);
    const manifests = [reading(IN_LOGGING, 'Secret')];

    await fleet.deliver(manifests);
    expect(readersOf(fleet.prod, 'secrets')).toEqual([]);
    expect(await fleet.status()).toMatchObject({ state: 'enforcing' });

    fleet.prod.put(namespace('logging'));
    await fleet.report();
    await fleet.deliver(manifests);
    expect(readersOf(fleet.prod, 'secrets')).toEqual(['Role logging/postern-facts']);
  });

  it('a sync with access to the cluster applies no Role there either', async () => {
    const world = await createWorld({ prod: {} });
    await world.sync([reading(IN_LOGGING)]);
    expect(readersOf(world.cluster('prod'), 'configmaps')).toEqual(['ClusterRole postern-facts']);
  });
});

it.each([
  ['was deleted', (prod) => prod.objects.delete('Namespace logging')],
  [
    'is being deleted',
    (prod) => Object.assign(prod.objects.get('Namespace logging').metadata, { deletionTimestamp: 'now' }),
  ],
])("when a param's namespace %s with its Role, the binding finds no param", async (_, remove) => {
  const fleet = await joined();
  const manifests = [reading({ ...IN_LOGGING, parameterNotFoundAction: 'Deny' })];
  fleet.prod.put(namespace('logging'), object('ConfigMap', 'names', 'logging'));
  await fleet.deliver(manifests);
  await fleet.deliver(manifests);

  remove(fleet.prod);
  const { list } = fleet.prod.client;
  fleet.prod.client.list = (query) =>
    query.namespace === 'logging' ? Promise.reject(new ClusterError('forbidden', 'forbidden')) : list(query);
  await fleet.report();
  expect(await fleet.verdicts()).toEqual(['denied', 'denied']);

  await fleet.sync(manifests);
  expect(await fleet.textOf('facts.yaml')).not.toContain('namespace: logging');
});

it('the Roles of earlier files stay while the store has no snapshot', async () => {
  const fleet = await joined();
  fleet.prod.put(namespace('logging'));
  await fleet.deliver([reading(IN_LOGGING)]);
  await fleet.deliver([reading(IN_LOGGING)]);

  fleet.world.lost.add('facts/prod.json.gz');
  await fleet.sync([reading(IN_LOGGING)]);
  expect(await fleet.textOf('facts.yaml')).toContain('namespace: logging');
});

it.each([
  ['Fail', 'denied', 'denies all that it matches'],
  ['Ignore', 'admitted', 'does nothing'],
])(
  'with an unserved param kind and %s, other policies hold, and its requests are %s',
  async (failurePolicy, verdict, effect) => {
    const fleet = await joined();
    const { list } = fleet.prod.client;
    fleet.prod.client.list = (query) =>
      query.resource.includes(GROUP) ? Promise.reject(new ClusterError('not-served', 'no such resource')) : list(query);
    const limited = policy('limited', 'true', {
      ...withParam({ name: 'limit', parameterNotFoundAction: 'Allow' }),
      resources: ['pods'],
      spec: { failurePolicy, paramKind: { apiVersion: `${GROUP}/v1`, kind: 'Limit' } },
    });
    await fleet.deliver([definitionOf('Limit'), limited, policy('plain')]);

    expect(await fleet.verdicts()).toEqual(['admitted', 'denied']);
    expect(await fleet.world.verdict('prod', 'Pod', 'web')).toBe(verdict);
    expect(await fleet.status()).toMatchObject({
      state: 'enforcing',
      missingParams: [
        `the binding limited ${effect}, because the cluster does not serve its param kind, Limit (${GROUP}/v1)`,
      ],
    });
  },
);

it('without the definition of a param kind among the policies, `status` names the binding that does nothing', async () => {
  const fleet = await joined();
  const spec = { failurePolicy: 'Ignore', paramKind: { apiVersion: `${GROUP}/v1`, kind: 'Limit' } };

  await fleet.deliver([policy('limited', 'false', { ...withParam({ name: 'limit' }), spec })]);

  expect(await fleet.verdicts()).toEqual(['admitted', 'admitted']);
  expect((await fleet.status()).missingParams).toEqual([
    expect.stringMatching(/^the binding limited does nothing, because no CustomResourceDefinition .* Limit/),
  ]);
});

it.each([
  ['snapshot', { name: 'nmaes', namespace: 'default' }, '`nmaes` in the namespace default'],
  ['snapshot', { name: 'nmaes' }, '`nmaes` in any namespace'],
  ['snapshot', { selector: { matchLabels: { a: 'b' } } }, 'with the labels `a in (b)` in any namespace'],
  ['live', { name: 'nmaes', namespace: 'default' }, '`nmaes` in the namespace default'],
])(
  'with %s facts, status and doctor name the param %j until the binding is corrected',
  async (facts, paramRef, words) => {
    const world = await createWorld({ prod: { facts } });
    world.cluster('prod').put(object('ConfigMap', 'names'));
    const lines = async () => reminders(await fleetStatus(world.fleet(), true), world.project, world.now());
    const ofSender = facts === 'snapshot' ? [expect.stringContaining('postern facts watch')] : [];
    const message = `the binding listed does nothing, because its param is missing: the cluster has no ConfigMap ${words}`;

    await world.sync([reading(paramRef)]);
    expect(await lines()).toEqual([`prod: ${message}`, ...ofSender]);
    expect((await diagnose(world.fleet(), 'prod')).clusters[0].findings).toContainEqual(
      expect.objectContaining({ message }),
    );

    await world.sync([reading({ name: 'names', namespace: 'default' })]);
    expect(await lines()).toEqual(ofSender);
  },
);

it.each([
  ['the API server is an error of the policy', 200, 'failed to find resource referenced by paramKind'],
  ['a proxy is an outage', 404, 'does not serve /apis/'],
])('with live facts, a 404 for a param kind from %s', async (_, discoveryStatus, words) => {
  const callApi = async ({ path }) => ({ status: path === '/apis' ? discoveryStatus : 404, text: '{"groups": []}' });
  const need = { key: 'limit', apiVersion: `${GROUP}/v1`, kind: 'Limit', resource: 'limits', name: 'limit' };
  const source = liveSource(callApi, createLiveCache(Date.now), Date.now, Date.now() + 60_000);

  const answering = source.answer({ namespaces: [], access: [], params: [need] });
  const { message } = await answering.then(({ params }) => params.get('limit')).catch((error) => error);
  expect(message).toContain(words);
});
