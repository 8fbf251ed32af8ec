/** The sender's audits: what they hold, when they are due, how they read, and how a reader judges them. */

import { gunzipSync, gzipSync } from 'node:zlib';
import { beforeEach, describe, expect, it } from 'vitest';
import { ClusterError } from '#cluster-client';
import { readAudits, readCluster, verifyStore } from '#fleet/operations';
import { auditRights } from '#fleet/operations/audit/rights.ts';
import { derivedFactsKey } from '#fleet/operations/tokens.ts';
import { selected, standingOf } from '#fleet/report';
import { auditKey, clusterKey, createSigningKey, readSigningKey, signedStore, toBytes } from '#runtime/bundle';
import { createAuditor, watchAudits } from '#sender';
import { deployment, noLatest, ownedBy, replica } from '../../../authoring/check/stored.ts';
import { compile, exception, namespace, object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { putDocument } from '../../../support/fixtures/served.ts';
import { shippedDenying } from '../../../support/fixtures/workloads.ts';
import { loopTurnsDuring } from '../../../support/loop-turns.ts';
import { withoutJitter } from '../../../support/without-jitter.ts';
import { createWorld } from '../world.ts';

const HOUR = 3_600;
let world: Awaited<ReturnType<typeof createWorld>>;
let prod: ReturnType<typeof world.cluster>;
beforeEach(async () => {
  world = await createWorld({ prod: { sender: true } });
  prod = world.cluster('prod');
  prod.put(namespace('shop', { team: 'checkout', squad: 'red' }), deployment('shop', 'fine'));
  prod.put(deployment('shop', 'web', 'app:latest'), deployment('kube-system', 'dns', 'app:latest'));
  prod.put(...['a', 'b', 'c'].map((suffix) => replica('shop', 'web', suffix, 'app:latest')));
  await world.sync([noLatest()]);
});

const audit = (changes = {}) => createAuditor(world.fleet(changes), 'prod')();
const judged = async (names = []) => (await readAudits(world.store, names, world.now(), () => undefined))[0];
const maps = (count) => Array.from({ length: count }, (_, at) => object('ConfigMap', `map-${at}`));
const failPages = (error, isFailing) => {
  const { page } = prod.client;
  prod.client.page = (request) => (isFailing(request) ? Promise.reject(error) : page(request));
  return () => Object.assign(prod.client, { page });
};

describe('an audit', () => {
  it('has one finding for a workload and its Pods, and writes only its own document', async () => {
    world.writes.length = 0;
    const web = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: 'shop', name: 'web' };
    expect(await audit()).toMatchObject({
      objects: 6,
      judged: 4,
      findings: [{ ...web, policy: 'no-latest', check: '', result: 'denied', message: 'write a version' }],
      owners: [['shop', 'checkout']],
      gaps: [],
    });
    expect(world.writes).toEqual(['put audits/prod.json.gz']);
    expect(await judged()).toMatchObject({ state: 'current', audit: { revision: 1 } });
  });

  it('names a workload that is spared the patch through which it would comply', async () => {
    const nonRoot = policy('non-root', 'object.spec.?securityContext.?runAsNonRoot.hasValue()', {
      resources: ['pods'],
    });
    const objects = [{ kind: 'Deployment', name: 'fine' }];
    const spared = exception('root', { mutations: ['security-context-defaults'], objects, expires: '2099-01-01' });
    await world.sync([nonRoot, shippedDenying(['security-context-defaults']), spared]);

    expect((await audit()).findings.filter(({ result }) => result === 'denied')).toMatchObject([{ name: 'fine' }]);
  });

  it('names a running Pod that complies only through a patch, but no workload whose next Pods will get it', async () => {
    const nonRoot = policy('non-root', 'object.spec.?securityContext.?runAsNonRoot.hasValue()', {
      resources: ['pods'],
    });
    await world.sync([nonRoot, shippedDenying(['security-context-defaults'])]);

    const message = expect.stringMatching(/^it complies only through a patch that it never got/);
    expect((await audit()).findings).toMatchObject([{ name: 'web', policy: 'non-root', result: 'audited', message }]);
  });

  it('takes the label of owners from postern.yaml, through the store', async () => {
    world.project.ownerLabel = 'squad';
    await world.sync([noLatest()]);
    expect((await audit({ project: { ...world.project, ownerLabel: undefined } })).owners).toEqual([['shop', 'red']]);
  });

  it('holds no data of an object, not even where an error quotes it', async () => {
    prod.put(object('ConfigMap', 'settings', 'shop', { data: { key: 'hunter2' } }));
    prod.put({ ...object('ConfigMap', 'broken', 'shop'), data: ['hunter2'] });
    await world.sync([policy('keys', 'object.data[object.data.key] == "x"')]);
    const { findings } = await audit();
    expect(findings.map(({ name, result }) => `${name} ${result}`)).toEqual(['settings denied', 'broken undecided']);
    expect(String(gunzipSync((await world.store.get(auditKey('prod'))).bytes))).not.toContain('hunter2');
  });

  it('keeps the strongest result of a check, and knows exceptions', async () => {
    const warns = { validationActions: ['Warn'], matchResources: { objectSelector: { matchLabels: { old: 'yes' } } } };
    const [, binding] = noLatest({ binding: warns });
    const old = replica('shop', 'fine', 'a', 'app:latest');
    prod.put({ ...old, metadata: { ...old.metadata, labels: { ...old.metadata.labels, old: 'yes' } } });
    prod.put(replica('shop', 'fine', 'b', 'app:latest'));
    const isNew = { objectSelector: { matchExpressions: [{ key: 'old', operator: 'DoesNotExist' }] } };
    const objects = [{ kind: 'Deployment', name: 'web' }];
    await world.sync([
      noLatest({ binding: { matchResources: isNew } }),
      { ...binding, metadata: { name: 'warns' } },
      exception('web', { policies: ['no-latest'], namespaces: ['shop'], objects, expires: '2099-01-01' }),
    ]);
    const { findings, history } = await audit();
    expect(findings.map(({ name, result }) => `${name} ${result}`).sort()).toEqual(['fine denied', 'web excepted']);
    expect(history.days).toMatchObject([{ counts: [1] }]);
  });

  it('reads in pages, at most five times a second', async () => {
    prod.put(...maps(1_100));
    await world.sync([policy('maps')]);
    const requests = [];
    for (const method of ['resources', 'list', 'page']) {
      const call = prod.client[method];
      prod.client[method] = (asked) => {
        requests.push({ at: world.now(), resource: asked?.served?.resource, limit: asked?.limit });
        return call(asked);
      };
    }
    const started = world.now();
    expect((await audit()).objects).toBe(1_100);
    const limits = requests.filter(({ resource }) => resource === 'configmaps').map(({ limit }) => limit);
    expect(limits).toEqual([25, 500, 500, 500]);
    // The check of the cluster's identity comes before the first of them.
    expect(world.now() - started).toBe((requests.length - 2) * 200);
  });

  it('lets the sender go on with its snapshots between any two objects that it judges', async () => {
    prod.put(...maps(2_000));
    await world.sync([policy('maps')]);
    expect(await loopTurnsDuring(audit)).toBeGreaterThanOrEqual(2_000);
  });

  it('asks for fewer large objects at a time', async () => {
    prod.put(...maps(40).map((one) => ({ ...one, data: { text: 'x'.repeat(200_000) } })));
    await world.sync([policy('maps')]);
    const limits = [];
    failPages(undefined, ({ served, limit }) => served.resource === 'configmaps' && !limits.push(limit));
    await audit();
    expect(limits).toEqual([25, 10, 10]);
  });

  it('reads no Secret, and says so without calling the scan a failure', async () => {
    prod.put(object('Secret', 'bad'));
    await world.sync([policy('all', undefined, { resources: ['secrets'] })]);
    expect(await audit()).toMatchObject({ objects: 0, findings: [], gaps: [{ code: 'secrets', what: 'secrets' }] });
    expect(await judged()).toMatchObject({ state: 'current' });
  });

  it('of another cluster than the connected one is refused', async () => {
    await expect(createAuditor(world.fleet(), 'prod', { context: 'dev' })()).rejects.toThrow('is another one');
  });

  it('loses against one that was stored while it ran', async () => {
    await audit();
    const restore = failPages(undefined, () => void putDocument(world.bucket, auditKey('prod'), toBytes('newer')));
    await expect(audit()).rejects.toThrow('somebody else audited');
    restore();
    expect((await audit()).history.days).toHaveLength(1);
  });

  it('carries the last count of each of 30 days, and the owners of namespaces that are gone', async () => {
    await audit();
    world.tick(24 * HOUR);
    await audit();
    for (const key of prod.objects.keys()) if (/shop/.test(key)) prod.objects.delete(key);
    const { history, owners } = await audit();
    expect(history).toEqual({
      namespaces: ['shop'],
      days: [
        { day: '2027-01-01', isComplete: true, counts: [1] },
        { day: '2027-01-02', isComplete: true, counts: [0] },
      ],
    });
    expect(owners).toEqual([['shop', 'checkout']]);
    world.tick(29 * 24 * HOUR);
    expect(await audit()).toMatchObject({ owners: [], history: { namespaces: [], days: [{ day: '2027-01-02' }, {}] } });
  });
});

const findings = async () =>
  (await audit()).findings.map(({ name, result, dependsOnWriter }) => `${name} ${dependsOnWriter ? 'writer' : result}`);
const WARNS = { binding: { validationActions: ['Warn'] } };

describe('unknown is never clean:', () => {
  const needsParam = withParam({ name: 'a', namespace: 'b' }, 'Secret');

  it.each(['Deny', 'Warn', 'Audit'])('a binding with %s that cannot be decided', async (action) => {
    prod.put(object('ConfigMap', 'settings', 'shop'));
    const binding = {
      ...needsParam.binding,
      paramRef: { name: 'a', namespace: 'b', parameterNotFoundAction: 'Allow' },
      validationActions: [action],
    };
    await world.sync([policy('keys', 'true', { ...needsParam, binding })]);
    expect(await findings()).toEqual(['settings undecided']);
  });

  it('a binding that cannot be decided, beside one that denies', async () => {
    prod.put(object('ConfigMap', 'settings', 'shop'));
    await world.sync([policy('a-denies', 'false'), policy('keys', 'true', needsParam)]);
    expect(await findings()).toEqual(['settings denied', 'settings undecided']);
  });

  it('an object that is skipped', async () => {
    prod.put({ ...object('ConfigMap', 'template', 'shop'), data: [`$${'{'}VALUE}`] });
    await world.sync([policy('maps')]);
    expect((await audit()).findings).toMatchObject([
      { result: 'undecided', message: 'it has variables to substitute' },
    ]);
  });

  it('whichever request to the cluster fails', async () => {
    let [calls, failing] = [0, -1];
    for (const method of ['resources', 'list', 'page']) {
      const call = prod.client[method];
      prod.client[method] = (asked) =>
        calls++ === failing ? Promise.reject(new ClusterError('other', 'no')) : call(asked);
    }
    await audit();
    const all = calls;
    expect(all).toBeGreaterThan(5);
    for (failing = 0; failing < all; failing++) {
      calls = 0;
      const state = await audit().then(
        async () => (await judged()).state,
        () => 'failed',
      );
      expect(['partial', 'failed'], `request ${failing}`).toContain(state);
    }
  });

  it.each([
    [['v1beta1'], ['v1beta1']],
    [['gone'], ['gone', 'v1']],
    [['v1beta1', 'v1'], ['v1']],
  ])('a rule for the versions %j lists %j', async (apiVersions, expected) => {
    const resourceRules = [{ apiGroups: ['apps'], apiVersions, operations: ['CREATE'], resources: ['deployments'] }];
    await world.sync([policy('old', 'true', { spec: { matchConstraints: { resourceRules } } })]);
    const versions = [];
    failPages(
      new ClusterError('other', 'no'),
      ({ served }) => served.resource === 'deployments' && versions.push(served.version) && served.version === 'gone',
    );
    expect([(await audit()).gaps, versions]).toEqual([[], expected]);
  });

  it.each([
    ['configmaps', 'current'],
    ['deployments', 'partial'],
  ])(
    'with a shadow for ConfigMaps, a refused list of %s leaves the audit %s, and the shadow unknown',
    async (resource, state) => {
      prod.put(...maps(1));
      await world.publish([noLatest(), policy('maps')], { candidate: { shadow: true } });
      failPages(new ClusterError('forbidden', 'no'), ({ served }) => served.resource === resource);
      await audit();
      const found = await judged();
      expect(found.state).toBe(state);
      expect(standingOf([selected(found, { namespaces: [], owners: [] })], new Map(), '').shadow.unknown).toEqual([
        'prod',
      ]);
    },
  );

  it.each([[{ labels: { env: 'prod' } }], [{ excludedNamespaces: ['kube-system', 'shop'] }]])(
    'an audit from before %j',
    async (settings) => {
      await audit();
      world.project.clusters.prod = { sender: true, ...settings };
      await world.sync([noLatest()]);
      expect(await judged()).toMatchObject({ state: 'old', problem: expect.stringContaining('have changed') });
    },
  );
});

describe('an audit invents no user:', () => {
  const isOperator = "request.userInfo.username == 'operator'";
  const unless = (exempt) => ({ spec: { matchConditions: [{ name: 'not-exempt', expression: `!(${exempt})` }] } });
  const byKubernetes = "request.userInfo.username in ['system:apiserver']";
  beforeEach(() => prod.put(object('ConfigMap', 'bad', 'shop')));

  it.each([
    [isOperator, {}, 'writer'],
    [isOperator, WARNS, 'writer'],
    [
      'variables.may',
      {
        spec: {
          variables: [
            { name: 'who', expression: isOperator },
            { name: 'may', expression: 'variables.who' },
          ],
        },
      },
      'writer',
    ],
    [undefined, unless(isOperator), 'writer'],
    [undefined, unless("'admins' in request.userInfo.groups"), 'writer'],
    ['false', unless(byKubernetes), 'writer'],
    [undefined, unless(byKubernetes), 'denied'],
  ])('%s with %j: %s', async (expression, more, result) => {
    await world.sync([policy('lock', expression, more)]);
    expect(await findings()).toEqual([`bad ${result}`]);
  });

  it("a controller's Pod is created by that controller, and without debug containers", async () => {
    const pod = replica('shop', 'fine', 'a');
    prod.put({ ...pod, spec: { ...pod.spec, ephemeralContainers: [{ name: 'debug', image: 'busybox' }] } });
    prod.put({ ...pod, metadata: { name: 'other', namespace: 'shop', ...ownedBy('example.com/v1', 'Run', 'run') } });
    const expression =
      "request.userInfo.username.endsWith(':replicaset-controller') && !has(object.spec.ephemeralContainers)";
    await world.sync([policy('controllers', expression, { resources: ['pods'] })]);
    expect(await findings()).toEqual(['run writer']);
  });
});

it.each([[false], [true]])(
  "an object's text does not pass for an exception (the policy has one: %s)",
  async (hasOne) => {
    const note = "x (allowed by exception 'other' until 2099-01-01T23:59:59Z)";
    prod.put(object('ConfigMap', 'forged', 'shop', { data: { note } }));
    const validations = [{ expression: 'false', messageExpression: 'string(object.data.note)' }];
    const objects = [{ kind: 'ConfigMap', name: 'other' }];
    const real = exception('other', { policies: ['notes'], namespaces: ['shop'], objects, expires: '2099-01-01' });
    await world.sync([policy('notes', '', { ...WARNS, spec: { validations } }), ...(hasOne ? [real] : [])]);
    expect(await findings()).toEqual(['forged warned']);
  },
);

describe('a scan that is cut short is marked so:', () => {
  const isPartial = async (gap) => {
    expect((await audit()).gaps).toMatchObject([gap]);
    expect(await judged()).toMatchObject({ state: 'partial', audit: { history: { days: [{ isComplete: false }] } } });
  };

  it('a list that is refused', async () => {
    failPages(new ClusterError('forbidden', 'no'), ({ served }) => served.resource === 'pods');
    await isPartial({ code: 'forbidden', what: 'pods' });
  });

  it("not a refused list of an operator's resource, which only a rule for all resources matches", async () => {
    prod.put(object('Widget', 'one'));
    await world.sync([policy('any', undefined, { resources: ['*'] })]);

    failPages(new ClusterError('forbidden', 'no'), ({ served }) => ['widgets', 'pods'].includes(served.resource));
    await isPartial({ code: 'forbidden', what: 'pods' });
  });

  it('an unknown kind of a built-in group, for which the role has no wildcard', async () => {
    prod.put({ apiVersion: 'autoscaling/v3', kind: 'Scaler', metadata: { name: 'a' } });
    const resourceRules = [
      { apiGroups: ['autoscaling'], apiVersions: ['*'], operations: ['CREATE'], resources: ['*'] },
    ];
    await world.sync([policy('any', undefined, { spec: { matchConstraints: { resourceRules } } })]);

    failPages(new ClusterError('forbidden', 'no'), ({ served }) => served.resource === 'scalers');
    await isPartial({ code: 'forbidden', what: 'scalers.autoscaling' });
  });

  it('a list whose token has expired', async () => {
    prod.put(...maps(30));
    await world.sync([policy('maps')]);
    failPages(new ClusterError('other', 'too old'), ({ token }) => token !== undefined);
    await isPartial({ code: 'failed', what: 'configmaps' });
  });

  it('defaults that cannot be read', async () => {
    failPages(new ClusterError('forbidden', 'no'), ({ served }) => served.resource === 'limitranges');
    await isPartial({ code: 'forbidden', what: 'limitranges' });
  });

  it('facts that cannot be read', async () => {
    const { list } = prod.client;
    prod.client.list = (query) => (query.name ? list(query) : Promise.reject(new ClusterError('forbidden', 'no')));
    await isPartial({ code: 'forbidden', what: 'facts' });
  });

  it('an API that is down, if a policy matches it', async () => {
    const { served } = await prod.client.resources();
    prod.client.resources = async () => ({ served, unavailable: ['metrics.k8s.io/v1beta1'] });
    expect((await audit()).gaps).toEqual([]);
    const resourceRules = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE'], resources: ['pods'] }];
    const compiled = policy('any', undefined, { spec: { matchConstraints: { resourceRules } } });
    await world.sync([compiled]);
    await isPartial({ code: 'failed', what: 'metrics.k8s.io/v1beta1' });
  });

  it('the limit of time', async () => {
    failPages(undefined, ({ served }) => served.resource === 'pods' && world.tick(HOUR));
    await isPartial({ code: 'limit', reason: expect.stringContaining('30 minutes') });
  });
});

describe('the sender audits', () => {
  it('at its start, after each revision and each hour, and a shadow too', async () => {
    const next = createAuditor(world.fleet(), 'prod');
    const revisions = [];
    const turn = async (seconds) => {
      world.tick(seconds);
      revisions.push((await next())?.revision);
    };
    await turn(0);
    await turn(HOUR - 60);
    await turn(60);
    await world.publish([policy('maps')], { candidate: { shadow: true } });
    expect(await judged()).toMatchObject({ state: 'current', lacksShadow: true });
    await turn(60);
    await turn(60);
    expect(revisions).toEqual([1, undefined, 1, 2, undefined]);
    const { audit: stored, lacksShadow } = await judged();
    expect([stored.shadow.changes, lacksShadow]).toMatchObject([[{ name: 'web', effect: 'admits' }], undefined]);
    await world.move({ kind: 'rollback' });
    expect((await judged()).audit.shadow).toBeUndefined();
  });

  it.each([
    [{ provider: 'eks' }, true],
    [{ celCosts: '1.37' }, true],
    [{ failClosed: false }, true],
    [{ mutateFirst: false }, true],
    [{ timeoutSeconds: 7 }, false],
  ])('at once after a setting that can change its findings: %j', async (settings, isDue) => {
    const next = createAuditor(world.fleet(), 'prod');
    await next();
    Object.assign(world.project.clusters.prod, settings);
    await world.sync([noLatest()]);

    expect((await next())?.revision).toBe(isDue ? 1 : undefined);
  });

  it('again after a gap or a failure, with growing pauses, also between its turns', async () => {
    withoutJitter();
    const [stop, started, turns] = [new AbortController(), world.now(), []];
    const seconds = () => Math.round((world.now() - started) / 1000);
    const restore = failPages(new ClusterError('forbidden', 'no'), ({ served }) => served.resource === 'pods');
    const onResult = (result) => {
      turns.push(`${seconds()} ${result instanceof Error ? 'error' : (result?.gaps.length ?? 'not due')}`);
      prod.isDown = turns.length === 1;
      if (seconds() > 100) restore();
      if (seconds() > 200) stop.abort();
    };
    // Only the loop's own waits take time.
    const sleep = async (milliseconds) => world.tick(milliseconds === 50 ? 1 : 0);
    await watchAudits(world.fleet({ sleep }), 'prod', { everyMs: 60_000, signal: stop.signal, onResult });
    expect(turns).toEqual([
      '0 1',
      '10 error',
      '12 not due',
      '30 1',
      '60 not due',
      '70 1',
      '120 not due',
      '150 0',
      '180 not due',
      '240 not due',
    ]);
  });

  it('until it is stopped, and stores no scan that the stop has cut', async () => {
    const [stop, results] = [new AbortController(), []];
    failPages(undefined, ({ served }) => served.resource === 'pods' && results.length === 2 && stop.abort());
    const onResult = (result) => results.push(result?.revision);
    const sleep = async (milliseconds) => world.tick(milliseconds === 50 ? HOUR / 2 : 0.2);
    await watchAudits(world.fleet({ sleep }), 'prod', { everyMs: 60_000, signal: stop.signal, onResult });
    expect(results).toEqual([1, undefined, undefined]);
    expect(await judged()).toMatchObject({ state: 'current' });
  });

  it.each([
    [{ sender: true, audit: false }, 'off'],
    [{}, 'off'],
    [{ audit: true }, 'current'],
  ])('a cluster with %j: %s', async (settings, state) => {
    world.project.clusters.prod = settings;
    await world.sync([noLatest()]);
    await audit();
    expect((await judged()).state).toBe(state);
    expect(world.writes.includes('put audits/prod.json.gz')).toBe(state === 'current');
  });
});

describe('a reader', () => {
  const signedBy = async (pem) => {
    const signer = await readSigningKey(pem);
    return { store: { ...signedStore(world.bucket, { trusted: world.project.publicKeys, signer }) } };
  };
  const store = (document) => putDocument(world.store, auditKey('prod'), gzipSync(JSON.stringify(document)));
  const changed = async (changes) => store({ audit: 4, ...(await audit()), ...changes });

  it("trusts the key of the cluster's sender", async () => {
    const { connection } = await readCluster(world.store, 'prod');
    await audit(await signedBy(await derivedFactsKey(world.fleet().signer, 'prod', connection.record.factsSalt)));
    expect(await judged()).toMatchObject({ state: 'current' });
  });

  it.each([
    ['none', async () => undefined, 'missing', 'no audit yet'],
    ['another key', async () => audit(await signedBy(await createSigningKey())), 'unusable', 'no signature'],
    ['no gzip', () => putDocument(world.store, auditKey('prod'), toBytes('{}')), 'unusable', 'is not gzip'],
    ['a newer format', () => store({ audit: 13 }), 'unusable', 'newer than 12'],
    ['a finding without fields', () => changed({ findings: [{}] }), 'unusable', 'a list of findings'],
    [
      'an unknown result',
      async () => changed({ findings: [{ ...(await audit()).findings[0], result: 'fine' }] }),
      'unusable',
      'findings',
    ],
    [
      'a change without fields',
      async () => changed({ shadow: { view: (await audit()).view, changes: [{}] } }),
      'unusable',
      'changes',
    ],
    ['a damaged cluster', () => putDocument(world.bucket, clusterKey('prod'), toBytes('{}')), 'unusable', 'signature'],
    ['three hours', () => audit().then(() => world.tick(3 * HOUR)), 'old', 'its audit is 3 h old'],
    ['the future', () => audit().then(() => world.tick(-600)), 'old', 'in the future'],
    ['other policies', () => audit().then(() => world.publish([policy('maps')])), 'old', 'of revision 1'],
  ])('names an audit with %s', async (_, prepare, state, problem) => {
    await prepare();
    const found = await judged(['prod']);
    expect(found).toMatchObject({ state, problem: expect.stringContaining(problem) });
    expect('audit' in found).toBe(state === 'old');
  });

  it('advises a push for a cluster without a sender', async () => {
    world.project.clusters.prod = { audit: true };
    await world.sync([noLatest()]);

    expect((await judged()).problem).toBe('it has no audit yet; it has no sender, so run `postern facts push prod`');
  });

  it('fails when the store does not answer', async () => {
    world.unavailable.add(auditKey('prod'));
    await expect(judged()).rejects.toThrow('does not answer');
  });
});

describe('the rights', () => {
  const listed = (roles) =>
    roles.flatMap(({ metadata, rules = [] }) =>
      rules.flatMap(({ apiGroups, resources, verbs, resourceNames = [] }) =>
        resources.map((one) =>
          [...verbs, `${apiGroups}/${one}`, ...resourceNames, metadata.namespace].join(' ').trim(),
        ),
      ),
    );
  const matching = (apiGroups, resources, operations = ['CREATE']) => {
    const resourceRules = [{ apiGroups, apiVersions: ['*'], operations, resources }];
    return policy('p', 'true', { spec: { matchConstraints: { resourceRules } } });
  };
  const always = listed(auditRights('r', [], []));
  const rightsFor = (manifests) =>
    listed(auditRights('r', [compile(manifests)], [])).filter((one) => !always.includes(one));

  it.each([
    [matching([''], ['configmaps', 'secrets', 'pods/exec']), ['list /configmaps']],
    [matching([''], ['configmaps'], ['DELETE']), []],
    [matching(['autoscaling'], ['*']), ['list autoscaling/horizontalpodautoscalers']],
    [matching(['example.com'], ['*']), ['list example.com/*']],
    [
      policy('p', 'true', withParam({ name: 'a', namespace: 'b' }, 'Service')),
      ['list /configmaps', 'list /services a b'],
    ],
    [policy('p', 'true', withParam({ name: 'a', namespace: 'b' }, 'Secret')), ['list /configmaps']],
  ])('are those that policy %# needs', (manifests, expected) => {
    expect(rightsFor(manifests)).toEqual(expected);
  });

  it.each([
    [['*'], ['*']],
    [[''], ['*/*']],
    [['*'], ['secrets', 'pods']],
  ])('for %j %j have no Secret', (...rule) => {
    const rights = rightsFor(matching(...rule));
    expect(rights).toContain('list apps/deployments');
    expect(rights.filter((one) => /^list \*?\/(\*|secrets)$/.test(one))).toEqual([]);
  });

  it('cover a shadow and a rollback, and never go to the account whose token the function has', async () => {
    Object.assign(world.project, { store: 's3://bundles', image: 'postern:1' });
    const live = policy('live', 'namespaceObject != null', { resources: ['services'] });
    await world.sync([live]);
    await world.sync([live, policy('maps')], { isShadow: true });
    const rights = listed([prod.objects.get('ClusterRole postern-audit')]);
    expect(rights).toEqual(expect.arrayContaining(['list /pods', 'list /services', 'list /configmaps']));
    expect((await readCluster(world.store, 'prod')).facts.source).toBe('live');
    expect([
      prod.objects.get('ClusterRoleBinding postern-audit').subjects[0].name,
      prod.objects.get('Deployment postern/postern-facts').spec.template.spec.serviceAccountName,
    ]).toEqual(['postern-sender', 'postern-sender']);
    world.project.clusters.prod.audit = false;
    await world.sync([live]);
    expect(prod.objects.has('ClusterRole postern-audit')).toBe(false);
  });
});

it('the end of an exception makes the audit old, and the next one due', async () => {
  const expires = new Date(world.now() + 600_000).toISOString().replace('.000', '');
  await world.sync([noLatest(), exception('old', { policies: ['no-latest'], namespaces: ['shop'], expires })]);
  const auditor = createAuditor(world.fleet(), 'prod');
  expect((await auditor()).findings).toMatchObject([{ result: 'excepted' }]);
  world.tick(300);
  expect([(await judged()).state, await auditor()]).toEqual(['current', undefined]);
  world.tick(300);
  expect(await judged()).toMatchObject({ state: 'old', problem: 'an exception has ended since its audit' });
  expect((await auditor()).findings).toMatchObject([{ result: 'denied' }]);
  expect([(await judged()).state, await auditor()]).toEqual(['current', undefined]);
});

it('a denial that quotes the note of an exception is still a denial', async () => {
  const data = { text: "a (allowed by exception 'none' until 2099-01-01T00:00:00Z)" };
  prod.put(object('ConfigMap', 'forged', 'shop', { data }));
  const validations = [{ expression: 'false', messageExpression: 'string(object.data.text)' }];
  await world.sync([policy('quotes', 'false', { spec: { validations } })]);
  expect((await audit()).findings).toMatchObject([
    { message: data.text.replace('exception', 'exception:'), result: 'denied' },
  ]);
});

it.each([
  [{ namespaces: [] }, ['dns', 'web']],
  [{ namespaces: ['sh*'] }, ['dns']],
  [{ objects: [{ kind: 'Deployment', namespace: 'shop', name: 'w*' }] }, []],
  [{ objects: [{ kind: 'Deployment', namespace: 'blog', name: 'web' }] }, ['web']],
])('auditExcludes %j chooses the findings, but not the changes of a shadow', async (auditExcludes, names) => {
  await audit();
  world.project.clusters = { prod: { sender: true, auditExcludes } };
  await world.sync([noLatest()]);
  expect(await judged()).toMatchObject({ state: 'old', problem: '`auditExcludes` has changed since its audit' });
  await world.sync([policy('other', 'true')], { isShadow: true, allowAnyLoss: true });
  const { findings, shadow } = await audit();
  expect([findings.map(({ name }) => name).sort(), shadow.changes.map(({ name }) => name)]).toEqual([names, ['web']]);
  expect((await judged()).state).toBe('current');
});

it('a finding counts for the controls of its check, and for those that no check has', async () => {
  const validations = ['a', 'b'].map((check) => ({ expression: `${check === 'b'} // check: ${check}` }));
  prod.put(object('ConfigMap', 'one'));
  await world.sync([policy('maps', '', { spec: { validations } })], { allowAnyLoss: true });
  await audit();
  const checkControls = new Map([
    ['a', ['of a']],
    ['b', ['of b']],
  ]);
  const infos = new Map([
    ['maps', { severity: '', category: '', controls: ['of a', 'of all', 'of b'], checkControls }],
  ]);
  expect(
    standingOf([selected(await judged(), { namespaces: [], owners: [] })], infos, '').byControl.map(({ name }) => name),
  ).toEqual(['of a', 'of all']);
});

it('a declared cluster that should be audited is missing until it is connected', async () => {
  await audit();
  const declared = { prod: { sender: true }, new: { audit: true }, other: {} };
  const found = await readAudits(world.store, [], world.now(), () => undefined, declared);
  expect(found.map(({ cluster, state }) => `${cluster} ${state}`)).toEqual(['prod current', 'new missing']);
});

it('verify names a damaged audit', async () => {
  await audit();
  const results = async () => (await verifyStore(world.fleet())).map(({ result }) => result);
  expect(await results()).toEqual(['ok', 'ok']);
  await putDocument(world.store, auditKey('prod'), toBytes('cut off'));
  expect(await results()).toEqual(['ok', 'failed']);
});
