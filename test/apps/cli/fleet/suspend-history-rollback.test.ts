/** The commands of somebody on call: `suspend --policy`, `history` and `rollback`. */
import { describe, expect, it } from 'vitest';
import { writeConnectionFiles } from '#apps/cli/connect/write-files.ts';
import { runMove } from '#apps/cli/fleet/run-move.ts';
import { fleetStatus, makeMove, readHistory, refreshRequest, rotateToken, syncFleet } from '#fleet/operations';
import { moveChannel, readChannel } from '#runtime/bundle';
import { createWorld } from '../../../fleet/operations/world.ts';
import { testIo } from '../../../support/fake-io.ts';
import {
  build,
  exception,
  mutation,
  NATIVE,
  NOT_BAD,
  object,
  policy,
  withParam,
} from '../../../support/fixtures/manifests.ts';
import { recordingProject } from '../recording-project.ts';

const [STRICT, BINDING] = policy('strict');
const POLICIES = [STRICT, { ...BINDING, metadata: { name: 'everywhere' } }];
const BAD = object('ConfigMap', 'bad');

describe('suspend --policy', () => {
  it('names the command that ends it, and `history` and `why` show it', async () => {
    const { run, send } = await recordingProject(POLICIES, { GITHUB_ACTOR: 'on-call' });
    const { code, out } = await run('suspend', '--all', '--policy', 'strict', '--for', '2h');
    expect([code, out]).toEqual([0, expect.stringContaining('prod: strict is suspended until 2027-01-08T11:00:00Z')]);
    expect((await send(BAD)).response.allowed).toBe(true);
    expect((await run('history')).out).toMatch(/^- .* on-call .* strict is suspended in dev, prod until .*\n1 /m);
    expect((await run('why', 'cm/bad')).out).toMatch(/warned in prod.*strict: \(suspended until.*strict is suspended/s);

    const [, resume] = /run `postern (.*)`/.exec(out);
    expect((await run(...resume.split(' '))).out).toContain('prod: the suspension of strict has ended');
    expect((await send(BAD)).response.allowed).toBe(false);
    expect((await run('history')).out).toContain('from 2027-01-08T09:00:00Z to 2027-01-08T09:01:00Z');
    expect(await run(...resume.split(' '))).toMatchObject({ code: 0, out: expect.stringContaining('nothing to do') });
  });

  it('is not the first reason that `why` gives for a missing record', async () => {
    const { run } = await recordingProject(POLICIES);
    await run('suspend', 'prod', '--policy', 'strict', '--for', '2h');

    const { notes } = JSON.parse((await run('why', 'cm/bad', '-o', 'json')).out);
    expect(notes[0]).not.toContain('suspended');
    expect(notes.at(-1)).toContain('a suspended validation does. The policy strict is suspended in prod');
  });

  it('says that a validation has the name of a mutation', async () => {
    const { run } = await recordingProject([policy('team'), mutation('team'), mutation('other')]);
    const outOf = async (name) => (await run('suspend', 'prod', '--policy', name, '--for', '2h')).out;

    expect(await outOf('team')).toContain(
      'a validating and a mutating policy have the name team, and both are suspended',
    );
    expect(await outOf('other')).not.toContain('validating');
  });

  it('takes the name of a native copy, and says what that opens', async () => {
    const teams = ['sales', 'billing'].map((name) => {
      const [copied, binding] = policy('strict', NOT_BAD, { ...NATIVE, ...withParam({ name, namespace: 'default' }) });
      return [copied, { ...binding, metadata: { name } }, object('ConfigMap', name)];
    });
    const { run, send } = await recordingProject([teams[0], teams[1].slice(1)]);
    const suspend = (name, ...flags) => run('suspend', 'prod', '--policy', name, ...flags);
    expect((await suspend('strict.default.other', '--for', '2h')).code).toBe(2);

    const { out } = await suspend('strict.default.sales', '--for', '2h');
    expect(out).toMatch(
      /prod: strict is suspended.*native copy of strict.*all bindings of the policy: (?=.*sales).*billing/s,
    );
    expect((await send(BAD)).response.allowed).toBe(true);

    await suspend('strict.default.sales', '--resume');
    expect((await send(BAD)).response.allowed).toBe(false);
  });

  it('names all policies that begin with an unknown name, as the rules of an imported policy do', async () => {
    const { run } = await recordingProject(['labels-1-team', 'labels-2-app', 'other'].map((name) => policy(name)));
    const { code, err } = await run('suspend', 'prod', '--policy', 'labels', '--for', '2h');
    expect([code, err]).toEqual([2, expect.stringContaining('`labels-1-team`, `labels-2-app`')]);
  });

  it.each([
    ['--all --policy= --for 2h', 'give the name of a policy'],
    ['--all --policy=', 'give the name of a policy'],
    ['--all --for 2h', 'give the name of a policy'],
    ['--all --resume', 'give the name of a policy'],
    ['prod --resume', '`postern status` says how to end the suspension of a whole cluster'],
    ['--all --policy strict', 'either a time'],
    ['--all --policy strict --for 2h --resume', 'either a time'],
    ['--all --policy strict --for 2', 'must be a time'],
    ['--all --policy strict --for 8d', 'at most 7d'],
    ['--all --policy strict --policy other --for 2h', 'given twice'],
    ['--all --policy strcit --for 2h', 'did you mean `strict`?'],
    ['--all --policy strcit --resume', 'did you mean `strict`?'],
    ['--all --policy everywhere --for 2h', 'did you mean `strict`?'],
    ['--policy strict --for 2h', 'give names of clusters'],
    ['prod prd --policy strict --for 2h', 'the cluster `prd` does not exist'],
    ['--selector env=none --policy strict --for 2h', 'no such cluster'],
    ['prod --out clusters --policy strict --for 2h', 'neither --context nor --out'],
  ])('%s is bad input, and changes nothing', async (line, text) => {
    const { run, send } = await recordingProject(POLICIES);
    expect(await run('suspend', ...line.split(' '))).toMatchObject({ code: 2, err: expect.stringContaining(text) });
    expect((await send(BAD)).response.allowed).toBe(false);
  });
});

it.each([
  [{}, 'failing closed'],
  [{ prefilter: false }, 'failing closed'],
  [{ failClosed: false }, 'with a prefilter'],
  [{ prefilter: false, failClosed: false }, 'failing open'],
])('`rotate` describes a cluster with %j as %s', async (settings, mode) => {
  const world = await createWorld({ prod: settings });
  await world.sync([POLICIES]);

  const io = testIo();
  await writeConnectionFiles(await rotateToken(world.fleet(), 'prod', {}), world.project, '-', io);
  expect(io.errors()).toContain(`of stable, ${mode};`);
});

describe('history', () => {
  it('names all policies of a revision in its line', async () => {
    const many = Array.from({ length: 120 }, (_, index) => policy(`policy-${1000 + index}`));
    const { run, publish } = await recordingProject(POLICIES);
    await publish(many);

    expect((await run('history', '--limit', '1')).out).toMatch(/^2 .*\+ policy-1000, .*\+ policy-1119, - strict\n$/m);
  });

  it("has each revision's date, and the clusters of a canary", async () => {
    const { run, store } = await recordingProject(POLICIES);
    const found = await readChannel(store, 'stable');
    const { digest } = found.channel;
    await moveChannel(
      store,
      'stable',
      found,
      { digest, candidate: { digest, clusters: ['dev'] } },
      '2027-01-08T09:30:00Z',
    );

    expect((await run('history')).out).toMatch(/^2 .* 2027-01-08 09:30 .*\(canary in dev\).*\n1 .* 2027-01-08 09:00 /m);
  });

  it('names the policy whose binding, param, exception or canary has changed', async () => {
    const world = await createWorld();
    const reading = (name) => policy(name, NOT_BAD, withParam({ name, namespace: 'default' }));
    const base = [reading('limits'), reading('other'), STRICT];
    const param = object('ConfigMap', 'limits');
    const grace = exception('grace', { policies: ['other'], namespaces: ['shop'], expires: '2099-01-01' });

    await world.publish([...base, POLICIES[1]]);
    for (const more of [[], [param], [param, grace]]) await world.publish([...base, BINDING, ...more]);
    await world.publish([...base, BINDING, param, grace, policy('tried')], { candidate: { percent: 50 } });
    await world.move({ kind: 'rollback' });

    const changed = (await readHistory(world.store, 'stable', 5)).map(({ policies }) => policies.join());
    expect(changed).toEqual(['- tried', '+ tried', '~ other', '~ limits', '~ strict']);
  });
});

describe('a rollback', () => {
  const ROLLBACK = { kind: 'rollback' };
  const CANARY = { candidate: { percent: 50 } };
  const PROMOTE = { kind: 'promote', from: 'stable' };
  const LATE = { channel: 'late' };

  it.each([
    ['a publish', [{}, {}, ROLLBACK], 0],
    ['an earlier rollback', [{}, {}, ROLLBACK, {}, ROLLBACK], 0],
    ['a revision that had a canary', [{}, CANARY, {}, ROLLBACK], 0],
    ['a promoted canary', [{}, CANARY, PROMOTE, {}, ROLLBACK], 1],
    ['a promotion from another channel', [{}, {}, { ...PROMOTE, ...LATE }, LATE, { ...ROLLBACK, ...LATE }], 1],
  ])('to %s has the commit of those policies', async (_, steps, restored) => {
    const world = await createWorld({ prod: { channel: 'late' } });
    for (const [index, step] of steps.entries()) {
      const fleet = world.fleet({ origin: async () => ({ author: `author-${index}`, commit: `commit-${index}` }) });
      const { bundle } = await build([policy('rule', `object.metadata.name != '${index}'`)]);
      await makeMove(fleet, { kind: 'publish', channel: 'stable', bundle, ...step });
    }

    const [newest] = await readHistory(world.store, steps.at(-1).channel ?? 'stable', 1);
    expect(newest).toMatchObject({ commit: `commit-${restored}`, author: `author-${steps.length - 1}` });
  });

  it('that leaves a cluster pending says so first, and its step ends that', async () => {
    const world = await createWorld({ prod: {} });
    await world.sync([policy('pods', NOT_BAD, { resources: ['pods'] })]);
    await world.sync(POLICIES, { forgets: true });

    const io = testIo();
    const fleet = world.fleet();
    const project = { ...fleet.project, policies: [] };
    await runMove(
      { ...fleet, project },
      { ...ROLLBACK, channel: 'stable' },
      { given: () => false, text: () => undefined },
      io,
      { updatesClusters: false },
    );
    world.tick();

    const status = async () => (await fleetStatus(world.fleet(), true)).clusters[0];
    expect(io.output()).toMatch(/^the rollback is pending in prod.*run `postern sync --refresh`\n/);
    expect(await status()).toMatchObject({ state: 'pending', reason: expect.stringContaining('--no-publish') });

    await syncFleet(world.fleet(), await refreshRequest(world.fleet(), undefined));
    expect(await status()).toMatchObject({ state: 'enforcing' });
  });
});

describe('the report lists a warning under "if they denied"', () => {
  const bound = (name, action, more = {}) => ({
    ...BINDING,
    metadata: { name },
    spec: { ...BINDING.spec, validationActions: [action], ...more },
  });
  const WARNING = bound('first', 'Warn');
  const ELSEWHERE = { matchResources: { namespaceSelector: { matchLabels: { env: 'prod' } } } };
  const inDev = (binding) => ({
    ...binding,
    metadata: { name: 'dev', annotations: { 'postern/clusters': 'env=dev' } },
  });

  it.each([
    ['while its binding warns', [WARNING], true],
    ['not after that denies', [bound('first', 'Deny')], false],
    ['not after another has replaced it', [bound('second', 'Deny')], false],
    ['not after another denies too', [WARNING, bound('second', 'Deny')], false],
    ['if the other is for some namespaces', [WARNING, bound('second', 'Deny', ELSEWHERE)], true],
    ['if the other is for other clusters', [WARNING, inDev(bound('second', 'Deny'))], true],
  ])('%s', async (_, bindings, isListed) => {
    const { run, send, publish } = await recordingProject([STRICT, WARNING]);
    await send(BAD);
    await publish([STRICT, ...bindings]);

    expect((await run('report')).out.includes('if they denied')).toBe(isListed);
  });

  it('while the policy is suspended, and not afterwards', async () => {
    const { run, send } = await recordingProject(POLICIES);
    await run('suspend', 'prod', '--policy', 'strict', '--for', '2h');
    await send(BAD);

    expect((await run('report')).out).toContain('if they denied');

    await run('suspend', 'prod', '--policy', 'strict', '--resume');
    expect((await run('report')).out).not.toContain('if they denied');
    expect((await run('report', '-o', 'html')).out).not.toContain('If they denied');
    const hit = ['prod: configmaps default/bad'];
    expect(JSON.parse((await run('report', '-o', 'json')).out).policies).toMatchObject([
      { wouldHit: hit, deniedAgain: hit },
    ]);
  });
});

describe('an error whose expression has a line break', () => {
  const BROKEN = "object.data.a == 'a' &&\nobject.data.b == 'b'";

  it('does not lose the warning of an exception', async () => {
    const grace = exception('grace', { policies: ['strict'], namespaces: ['default'], expires: '2099-01-01' });
    const { send } = await recordingProject([policy('strict', BROKEN), grace]);

    expect((await send(BAD)).response.warnings).toEqual([expect.stringMatching(/^\P{Cc}*exception 'grace'\P{Cc}*$/u)]);
  });

  it.each([
    [BROKEN, true],
    [BROKEN.replace('\n', ' '), false],
  ])("is a policy's own warning, and `check` says if the API server drops it (%#)", async (expression, isDropped) => {
    const items = policy('strict', expression, { binding: { validationActions: ['Warn'] } });
    const { run, send, write } = await recordingProject(items);
    const policies = await write('policies.json', { apiVersion: 'v1', kind: 'List', items });

    const { err } = await run('check', await write('bad.json', BAD), '-f', policies);
    expect(err.includes('the API server drops a warning of strict')).toBe(isDropped);
    expect((await send(BAD)).response.warnings[0].includes('\n')).toBe(isDropped);
  });
});
