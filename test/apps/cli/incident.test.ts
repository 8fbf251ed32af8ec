/** The commands of somebody on call: `suspend --policy`, `history` and `rollback`. */
import { describe, expect, it } from 'vitest';
import { writeFiles } from '#apps/cli/connect/write-files.ts';
import { runMove } from '#apps/cli/fleet/run-move.ts';
import { fleetStatus, makeMove, readHistory, rotateToken } from '#fleet/operations';
import { createWorld } from '../../fleet/operations/world.ts';
import { testIo } from '../../support/fake-io.ts';
import { build, exception, NOT_BAD, object, policy, withParam } from '../../support/fixtures/manifests.ts';
import { recordingProject } from './recording-project.ts';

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
    ['prod --resume', '`postern sync` ends the suspension of a whole cluster'],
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
  [{}, 'failing open'],
  [{ failClosed: true }, 'failing closed'],
  [{ prefilter: true }, 'with a prefilter'],
  [{ prefilter: true, failClosed: true }, 'failing closed'],
])('`rotate` describes a cluster with %j as %s', async (settings, mode) => {
  const world = await createWorld({ prod: settings });
  await world.sync([POLICIES]);

  const io = testIo();
  await writeFiles(await rotateToken(world.fleet(), 'prod', {}), '-', io);
  expect(io.errors()).toContain(`of stable, ${mode};`);
});

describe('history', () => {
  it('names all policies of a revision in its line', async () => {
    const many = Array.from({ length: 120 }, (_, index) => policy(`policy-${1000 + index}`));
    const { run, publish } = await recordingProject(POLICIES);
    await publish(many);

    expect((await run('history', '--limit', '1')).out).toMatch(/^2 .*\+ policy-1000, .*\+ policy-1119, - strict\n$/m);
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
    const world = await createWorld();
    for (const [index, step] of steps.entries()) {
      const fleet = world.fleet({ origin: async () => ({ author: `author-${index}`, commit: `commit-${index}` }) });
      const { bundle } = await build([policy('rule', `object.metadata.name != '${index}'`)]);
      await makeMove(fleet, { kind: 'publish', channel: 'stable', bundle, ...step });
    }

    const [newest] = await readHistory(world.store, steps.at(-1).channel ?? 'stable', 1);
    expect(newest).toMatchObject({ commit: `commit-${restored}`, author: `author-${steps.length - 1}` });
  });

  it('that leaves a cluster pending says so first, and `status` advises the same command', async () => {
    const world = await createWorld({ prod: {} });
    await world.sync([policy('pods', NOT_BAD, { resources: ['pods'] })]);
    await world.sync(POLICIES, { forgets: true });

    const io = testIo();
    await runMove(world.fleet(), { ...ROLLBACK, channel: 'stable' }, { given: () => false, text: () => undefined }, io);
    world.tick();

    const fix = 'run `postern sync --no-publish`';
    expect(io.output()).toMatch(new RegExp(`^the rollback is pending in prod.*${fix}\n`));
    expect((await fleetStatus(world.fleet(), true)).clusters[0].reason).toContain(fix);
  });
});
