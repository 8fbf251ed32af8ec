/** Credentials and rights for facts: they are renewed, a plan reads none, and they end with their policies. */

import { beforeEach, describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { ClusterError } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { fleetStatus, readCluster, sendFacts, syncFleet, syncRoles } from '#fleet/operations';
import { unseal } from '#runtime/bundle';
import { createDecider, liveSources } from '#runtime/serve';
import { build, compile, NATIVE, object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
let prod: ReturnType<typeof world.cluster>;
beforeEach(async () => {
  world = await createWorld({ prod: {} });
  prod = world.cluster('prod');
  prod.put(object('ConfigMap', 'one'), object('ConfigMap', 'two'));
});

const reading = (name, more, kind) =>
  policy(name, "params != null && object.metadata.name != 'bad'", {
    ...withParam({ name, namespace: 'default' }, kind),
    ...more,
  });
const sync = async (manifests, more) => (await world.sync(manifests, more)).clusters[0];

describe('live facts', () => {
  const RENEW = 'renew the credentials for live facts';
  /** What the API wants, and what the kubeconfig and the Secret of the account say. */
  const [api, local] = [{}, {}];
  const stored = async () => (await readCluster(world.store, 'prod')).facts;
  const change = (changes) => {
    for (const side of [api, local]) Object.assign(side, changes);
    world.tick(6);
  };
  beforeEach(async () => {
    change({ server: 'https://one.test', certificate: 'first', token: 'first' });
    prod.client.endpoint = async () => ({ server: local.server, certificate: local.certificate });
    prod.client.credentials = async () => ({ ...local });
    const connectApi = (facts) => async (call) => {
      if (facts.server !== api.server || !facts.certificate.includes(api.certificate)) throw new Error('no connection');
      return (await unseal(world.unsealingKey, facts.token)) === api.token
        ? prod.callApi(call)
        : { status: 401, text: '' };
    };
    world.app = world.startFunction({
      decider: createDecider({ now: world.now, live: liveSources(connectApi, world.now) }),
    });
    await sync([reading('one')]);
  });

  it.each([{ server: 'https://two.test' }, { certificate: 'second' }, { token: 'second' }])(
    'are repaired by one sync after %j',
    async (changes) => {
      change(changes);
      expect((await fleetStatus(world.fleet(), true)).clusters[0].reason).toMatch(/lacks facts.*run `postern sync`/);
      expect(await sync([reading('one')])).toMatchObject({ actions: [RENEW], enforcing: 1 });
      expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
      expect((await sync([reading('one')])).actions).toEqual([]);
    },
  );

  it.each([undefined, 'out'])('are repaired together with new webhooks, with --out %s', async (out) => {
    change({ server: 'https://two.test' });
    const fleet = world.fleet({ readFile: async () => undefined, writeFile: async () => undefined });
    const built = await build([reading('one'), policy('secrets', 'true', { resources: ['secrets'] })]);
    expect((await syncFleet(fleet, { ...built, out })).clusters[0].failure).toBeUndefined();
    expect((await stored()).server).toBe('https://two.test');
  });

  it('get a new Secret when the old one keeps a token that has ended', async () => {
    api.token = 'second';
    world.tick(6);
    world.beforeWrite = (what) => {
      if (what === 'delete Secret postern/postern-facts') local.token = api.token;
    };
    expect(await sync([reading('one')])).toMatchObject({ enforcing: 1 });
    expect(prod.objects.has('Secret postern/postern-facts')).toBe(true);
  });

  it('get a new certificate authority while the old one still works', async () => {
    local.certificate = 'first, second';
    expect((await sync([reading('one')], { isDryRun: true })).actions).toEqual([RENEW]);
    await sync([reading('one')]);
    expect((await stored()).certificate).toBe('first, second');
  });

  it('keep their address when this machine has a tunnel, also during an outage', async () => {
    Object.assign(local, { server: 'https://tunnel.test', certificate: 'of the tunnel' });
    expect(await sync([reading('one')])).toMatchObject({ actions: [], enforcing: 1 });
    api.server = '';
    world.tick(6);
    expect((await sync([reading('one')])).failure).toContain('lacks facts');
    expect(await stored()).toMatchObject({ server: 'https://one.test', certificate: 'first' });
  });

  it('say why they cannot be renewed', async () => {
    change({ token: 'second' });
    prod.client.credentials = () => Promise.reject(new InputError('secrets is forbidden'));
    expect((await sync([reading('one')])).failure).toMatch(/\(401\).*cannot renew.*secrets is forbidden/);
  });
});

it.each(['live', 'snapshot'])('a plan for %s facts reads no Secret, and names what the sync does', async (facts) => {
  Object.assign(world.project, { store: 's3://bundles', image: 'postern:1', clusters: { prod: { facts } } });
  const get = (references) =>
    references.some(({ kind }) => kind === 'Secret')
      ? Promise.reject(new ClusterError('forbidden', 'forbidden'))
      : prod.client.get(references);
  const reader = () => world.fleet({ signer: undefined, cluster: () => ({ ...prod.client, get }) });
  const seen = [];
  for (const manifests of [[reading('one')], [reading('one')], [policy('a')], [policy('a')], [policy('a')]]) {
    const request = { ...(await build(manifests)), allowAnyLoss: true, forgets: true };
    const [planned] = (await syncFleet(reader(), { ...request, isDryRun: true })).clusters;
    const [done] = (await syncFleet(world.fleet(), request)).clusters;
    expect(planned.failure).toBeUndefined();
    expect(planned.actions.toSorted()).toEqual(done.actions.toSorted());
    seen.push(...planned.actions.filter((one) => one.includes('Secret')).map((one) => one.split(' ')[0]));
  }
  expect(seen).toEqual(facts === 'live' ? ['apply', 'delete'] : ['apply']);
});

it.each([
  ['live', 'get'],
  ['snapshot', 'list and watch'],
])('a plan names the rights of look-ups with %s facts once', async (facts, verbs) => {
  world.project.clusters.prod = { facts };
  const lookup = [policy('p', "resource.Find('v1', 'configmaps', 'default', 'one') != null")];
  const right = `${verbs} configmaps/one (v1) in the namespace default`;
  expect((await sync(lookup)).actions).toContain(`look-ups may ${right}`);
  expect((await sync(lookup)).actions).toEqual([]);
});

describe.each(['live', 'snapshot'])('the files of an export, with %s facts,', (facts) => {
  const files = new Map();
  const exported = async (manifests, more) => {
    const fleet = world.fleet({
      readFile: async (path) => files.get(path),
      writeFile: async (...file) => files.set(...file),
    });
    const request = { ...(await build(manifests)), allowAnyLoss: true, out: 'out', ...more };
    const [{ failure, waiting }] = (await syncFleet(fleet, request)).clusters;
    const objects = parseAllDocuments(files.get('out/prod/facts.yaml')).flatMap((one) => one.toJS() ?? []);
    return {
      failure,
      waiting,
      names: objects
        .flatMap(({ rules = [] }) => rules)
        .flatMap((rule) => (rule.resources.includes('configmaps') ? rule.resourceNames : [])),
    };
  };
  beforeEach(async () => {
    files.clear();
    Object.assign(world.project, { store: 's3://bundles', image: 'postern:1', clusters: { prod: { facts } } });
    await sync([reading('one'), reading('two')]);
    await exported([reading('one'), reading('two')]);
  });

  it('keep a right for one rollback, and no longer', async () => {
    expect(await exported([reading('two')])).toEqual({ names: ['one', 'two'] });
    expect(await exported([reading('two'), policy('a')])).toEqual({ names: ['two'] });
    expect(await exported([policy('a')], { forgets: true })).toEqual({ names: [] });
  });

  it('keep the rights of webhooks that stay until new facts are there', async () => {
    expect(await exported([reading('three')], { forgets: true })).toEqual({
      waiting: expect.stringContaining('facts.yaml'),
      names: ['one', 'three', 'two'],
    });
  });

  if (facts === 'snapshot')
    it('do not make the sender fail', async () => {
      await exported([reading('two')], { forgets: true });
      const { list } = prod.client;
      const without = (name) => {
        prod.client.list = (query) =>
          query.name === name ? Promise.reject(new ClusterError('forbidden', 'forbidden')) : list(query);
        return sendFacts(world.fleet(), 'prod');
      };
      expect(await without('one')).toMatchObject({ failures: [], scope: { params: [{ name: 'two' }] } });
      expect(await without('two')).toMatchObject({ failures: ['forbidden'] });
    });
});

describe('the roles for a sync', () => {
  /** Its rules for a resource, besides those for postern's own objects. */
  const rights = async (resource, manifests, declared = {}) =>
    (await syncRoles(world.fleet(), compile(manifests), { prod: declared }, [])).flatMap(({ metadata, rules = [] }) =>
      rules
        .filter(({ resources, resourceNames }) => resources.includes(resource) && !/postern/.test(resourceNames))
        .map(({ verbs, resourceNames = '*' }) => `${verbs} ${metadata.namespace ?? '*'}/${resourceNames}`),
    );

  it.each([
    [{}, [], []],
    [{}, [reading('one')], ['get default/one', 'list,watch default/one']],
    [{ facts: 'live' }, [reading('one')], ['get default/one']],
    [{ facts: 'snapshot' }, [reading('one')], ['list,watch default/one']],
    [{ facts: 'live', localCopy: true }, [reading('one')], ['list,watch default/one']],
    [{ facts: 'live' }, [reading('one', NATIVE)], ['get */*', 'get default/one']],
    [{}, [reading('one', NATIVE), object('ConfigMap', 'one')], []],
  ])('read what the policies name: %j, row %#', async (declared, manifests, expected) => {
    expect(await rights('configmaps', manifests, declared)).toEqual(expected);
  });

  it('read a Secret only with `secretParams`', async () => {
    const manifests = [reading('one', {}, 'Secret')];
    expect(await rights('secrets', manifests)).toEqual([]);
    expect(await rights('secrets', manifests, { secretParams: true, facts: 'live' })).toEqual(['get default/one']);
  });

  it('hold what a rollback needs', async () => {
    await world.publish([reading('one')]);
    await world.publish([policy('a')]);
    expect(await rights('configmaps', [policy('a')], { facts: 'live' })).toEqual(['get default/one']);
  });
});
