/** A patch names its policies: in the log, in an audit annotation and in the records. */
import { describe, expect, it, vi } from 'vitest';
import { policyPatches } from '#runtime/admission';
import { decodeViolations, encodeBundle, publish } from '#runtime/bundle';
import { createDecider } from '#runtime/serve';
import { compareShadow } from '#runtime/serve/steps/shadow.ts';
import { createViolationLog } from '#runtime/serve/telemetry/violation-log.ts';
import { withoutUsername } from '#runtime/serve/telemetry/without-username.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import { compile, mutation, object, policy, requestOf } from '../../../support/fixtures/manifests.ts';
import { MUTATE, putCluster, review, TOKEN, testApp, VALIDATE } from '../../../support/fixtures/served.ts';

const WEB = object('ConfigMap', 'web', 'shop', { annotations: { idle: 'x' } });
const { kind, resource, ...REQUEST } = requestOf(WEB);
const bodyOf = (more = {}) =>
  review({ ...REQUEST, kind, resource, requestKind: kind, requestResource: resource, ...more });

async function appFor(manifests) {
  const store = memoryStore();
  await publish(store, 'stable', await encodeBundle({ compiled: compile(manifests) }), '2026-01-01T00:00:00Z');
  await putCluster(store, 'prod', [TOKEN]);
  return testApp({ store, decider: createDecider(), keepsViolations: true, runsAfter: false });
}

async function batchesIn(store) {
  const keys = await store.list('violations/');
  return Promise.all(keys.map(async (key) => decodeViolations((await store.get(key)).bytes)));
}

describe('the answer', () => {
  it.each([
    [['one'], ['one']],
    [
      ['idle', 'one', 'two'],
      ['one', 'two'],
    ],
  ])('with the mutations %j names %j, with paths and without values', async (names, changing) => {
    const { post, logs, store, app } = await appFor(
      names.map((name) => mutation(name, name === 'idle' ? "'x'" : "'s3cret'")),
    );
    const { response } = await (await post(MUTATE, bodyOf())).json();
    await app.flush();

    const patches = changing.map((name) => ({ policy: name, paths: [`/metadata/annotations/${name}`] }));
    expect(JSON.parse(response.auditAnnotations.patches)).toEqual(patches);
    expect(logs.at(-1).patches).toEqual(patches);
    expect((await batchesIn(store)).flatMap((batch) => batch.patches)).toMatchObject(patches);
    expect(JSON.stringify([logs, await batchesIn(store)])).not.toContain('s3cret');
    expect(JSON.parse(atob(response.patch))).toHaveLength(changing.length);
  });

  it('without a change names none', async () => {
    const { post, logs } = await appFor([mutation('idle')]);
    expect((await (await post(MUTATE, bodyOf())).json()).response).toEqual({ uid: 'u', allowed: true });
    expect(logs.at(-1)).not.toHaveProperty('patches');
  });

  it('has 20 short paths of a policy', () => {
    const patch = Array.from({ length: 23 }, (_, index) => ({ op: 'remove', path: `/${index}${'k'.repeat(300)}` }));
    const [{ paths, morePaths }] = policyPatches({ patch, changes: [{ policy: 'p' }] });
    expect([paths.length, paths[0].length, morePaths]).toEqual([20, 201, 3]);
  });

  it('names a policy whose change is too large to compare', () => {
    const changes = [
      { policy: 'small', before: {}, after: { a: 1 } },
      { policy: 'large', before: {}, after: { ['k'.repeat(1_000_000)]: 1 } },
    ];
    expect(policyPatches({ patch: [{}], changes })).toEqual([
      { policy: 'small', paths: ['/a'] },
      { policy: 'large', paths: [] },
    ]);
  });

  it.each([
    ['the same patch', 'p', undefined],
    ['another patch', 'q', expect.objectContaining({ event: 'shadow' })],
  ])('of a shadow whose policy has another name, and %s', async (_, patch, difference) => {
    const answer = (name, bytes) => ({
      kind: 'allowed',
      findings: { patches: [{ policy: name }] },
      body: JSON.stringify({ response: { patch: bytes, auditAnnotations: { patches: name } } }),
    });
    expect(await compareShadow({ decide: async () => answer('new', patch) }, {}, '', answer('old', 'p'))).toEqual(
      difference,
    );
  });

  it('of a shadow are counted in the log', async () => {
    const answer = (count) => ({ kind: 'allowed', subject: { operations: count, warnings: count }, body: `${count}` });
    expect(await compareShadow({ decide: async () => answer(2) }, {}, '', answer(1))).toMatchObject({
      active: 'allowed, 1 change, 1 warning',
      shadow: 'allowed, 2 changes, 2 warnings',
    });
  });
});

describe('the records', () => {
  const patched = (workload, name = 'a') => ({
    matched: [],
    resource: 'pods',
    name,
    workload,
    patches: [{ policy: 'p', paths: [] }],
  });
  const DENIED = { matched: [], decisions: [{ policy: 'q', action: 'Deny', message: 'no' }] };

  /** It has written its first batch, which every instance does at once. */
  async function startedLog(isFrozen = true) {
    const [store, clock] = [memoryStore(), { time: 0 }];
    const log = createViolationLog({ store, now: () => clock.time, isFrozen, onLoss() {} });
    log.add('prod', { matched: [] });
    await log.settle('prod');
    clock.time += 30_000;
    return {
      ...log,
      store,
      clock,
      patches: async () => (await batchesIn(store)).flatMap(({ patches = [] }) => patches),
    };
  }

  it('count the Pods of a workload together', async () => {
    const { add, settle, clock, patches } = await startedLog(false);
    add('prod', patched('StatefulSet/db', 'db-0'));
    clock.time += 1_000;
    add('prod', patched('StatefulSet/db', 'db-1'));
    await settle('prod');
    expect(await patches()).toMatchObject([
      { workload: 'StatefulSet/db', count: 2, time: '1970-01-01T00:00:30.000Z', last: '1970-01-01T00:00:31.000Z' },
    ]);
  });

  it.each([true, false])(
    'that repeat are only counted, and a new one is written soon (frozen: %s)',
    async (isFrozen) => {
      const { add, settle, catchUp, clock, store, patches } = await startedLog(isFrozen);
      const patch = async (workload) => {
        add('prod', patched(workload));
        await settle('prod');
        await catchUp(true);
        clock.time += 30_000;
      };

      for (let count = 0; count < 100; count++) await patch('Job/a');
      await patch('Job/b');

      expect((await store.list('violations/')).length).toBeLessThan(10);
      expect((await patches()).reduce((sum, { count }) => sum + count, 0)).toBe(101);
    },
  );

  it('of a warning that quotes generated names are one record', async () => {
    const { add, flush, store } = await startedLog();
    for (const name of ['a-x2k9z', 'a-b4n7q']) {
      const decisions = [{ policy: 'p', action: 'Warn', message: `${name} lacks a label` }];
      add('prod', { matched: [], operation: 'CREATE', resource: 'pods', workload: 'Job/a', name, decisions });
    }
    await flush();

    expect((await batchesIn(store)).flatMap(({ violations }) => violations)).toMatchObject([
      { name: 'a-x2k9z', count: 2 },
    ]);
  });

  it('on Lambda make no review wait: they go with a violation, or with a call that no user waits for', async () => {
    const { add, settle, catchUp, patches } = await startedLog();
    add('prod', patched('Job/a'));
    await Promise.all([settle('prod'), catchUp()]);
    expect(await patches()).toHaveLength(0);

    await catchUp(true);
    expect(await patches()).toHaveLength(1);

    for (const one of [patched('Job/b'), DENIED]) add('prod', one);
    await settle('prod');
    expect(await patches()).toHaveLength(2);
  });

  it('on Lambda are stored by a call of another route, and not by a review of another cluster', async () => {
    const { post, get, tick, store } = await appFor([mutation('one')]);
    await putCluster(store, 'dev', [TOKEN]);
    const storedPatches = async () => (await batchesIn(store)).flatMap(({ patches = [] }) => patches);

    // The first patch is stored at once. The next one waits in memory.
    await post(MUTATE, bodyOf());
    await post(MUTATE, bodyOf({ name: 'other' }));
    tick(20);

    await post(VALIDATE.replace('prod', 'dev'), bodyOf());
    expect(await storedPatches()).toHaveLength(1);

    await get('/healthz');
    expect(await storedPatches()).toHaveLength(2);
  });

  it('on a quiet Lambda are stored before the response, also if the call has first written a bare count', async () => {
    const { add, settle, clock, patches } = await startedLog();
    add('prod', { matched: [] });
    clock.time += 15 * 60_000;
    await settle('prod');

    for (const workload of ['Job/a', 'Job/b']) {
      add('prod', patched(workload));
      await settle('prod');
    }
    expect(await patches()).toMatchObject([{ workload: 'Job/a' }]);
  });

  it('wait for the next write if the store fails', async () => {
    const { add, flush, store, patches } = await startedLog();
    vi.spyOn(store, 'putIfAbsent').mockRejectedValueOnce(new Error('down'));
    add('prod', patched('Job/a'));
    for (const _ of ['fails', 'works']) await flush();
    expect(await patches()).toMatchObject([{ count: 1 }]);
  });

  it('free their room when they are written', async () => {
    const { add, flush, patches } = await startedLog();
    // Together they have more than the two million characters that an instance holds.
    for (let batch = 0; batch < 30; batch++) {
      add('prod', patched(undefined, 'a'.repeat(90_000)));
      await flush();
    }
    expect(await patches()).toHaveLength(30);
  });

  it('leave violations their room in a batch, and say how many did not fit', async () => {
    const { add, flush, store } = await startedLog();
    for (let index = 0; index < 5_000; index++) add('prod', patched(`Job/${index}`));
    add('prod', DENIED);
    await flush();

    const { violations, dropped, patches, droppedPatches } = (await batchesIn(store)).find((batch) => batch.patches);
    expect([violations.length, dropped, patches.length + droppedPatches]).toEqual([1, 0, 5_000]);
    expect(droppedPatches).toBeGreaterThan(3_000);
  });

  it("leave violations most of the hour's keys", async () => {
    const { add, settle, store, clock } = await startedLog(false);
    const put = vi.spyOn(store, 'putIfAbsent').mockResolvedValue({ kind: 'stored' });
    const random = vi.spyOn(Math, 'random').mockReturnValue(0.9999);
    for (const one of [patched('Job/a'), DENIED]) {
      add('prod', one);
      await settle('prod');
      clock.time += 30_000;
    }
    random.mockRestore();
    expect(put.mock.calls.map(([key]) => /(\d+)\.ndjson/.exec(key)[1])).toEqual(['0499', '0999']);
  });
});

describe("the user's name", () => {
  it('is in the answer, and not in the record', async () => {
    const validations = [{ expression: 'false', messageExpression: "request.userInfo.username + ' may not'" }];
    const { post, store } = await appFor([policy('p', '', { spec: { validations } })]);
    const { response } = await (await post(VALIDATE, bodyOf({ userInfo: { username: 'jane@example.com' } }))).json();

    expect(response.status.message).toContain('jane@example.com may not');
    expect(await batchesIn(store)).toMatchObject([{ violations: [{ message: '<user> may not' }] }]);
  });

  it.each(['jane', 'example.com/jane'])('%s is not in the recorded path of a patch', async (username) => {
    const expression = 'Object{metadata: Object.metadata{annotations: {request.userInfo.username: "x"}}}';
    const mutations = [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }];
    const { post, store, app } = await appFor([mutation('p', '', { spec: { mutations } })]);
    await post(MUTATE, bodyOf({ userInfo: { username } }));
    await app.flush();

    expect(await batchesIn(store)).toMatchObject([{ patches: [{ paths: ['/metadata/annotations/<user>'] }] }]);
  });

  it('is not in the log of a request whose messages lack it', async () => {
    const { post, logs } = await appFor([policy('p', 'false')]);
    await post(VALIDATE, bodyOf({ userInfo: { username: 'jane@example.com' } }));
    expect(JSON.stringify(logs)).not.toContain('jane');
  });

  it.each([
    ['admin', 'admin, "admin" and admin.', '<user>, "<user>" and <user>.'],
    ['admin', 'cluster-admin and administrators', 'cluster-admin and administrators'],
    ['jane@example.com', 'by jane@exam…', 'by <user>…'],
    ['jane@example.com', 'not Ninja…', 'not Ninja…'],
    ['jane', 'begin with jane- or team_jane, like jane2', 'begin with <user>- or team_<user>, like <user>2'],
    ['developer4711', 'homeofdeveloper4711x', 'homeof<user>x'],
    ['Jane', 'Jane must use jane-', '<user> must use <user>-'],
    ['', 'anybody', 'anybody'],
  ])('%j is left out of %j', (username, text, expected) => {
    expect(withoutUsername(text, username)).toBe(expected);
  });
});
