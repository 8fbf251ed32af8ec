/** An import that runs again into its folder, and what a later cluster gets. */
import { appendFileSync, cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { openFolder } from '#importer/folder/import-folder.ts';
import { saveImport } from '#importer/folder/save-import.ts';
import { settings } from '../../importer/documents.ts';
import { testIo } from '../../support/fake-io.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { createMove, exceptionFrom, forbidding, GENERATES, policyOf, reformat } from './world.ts';

const textOf = ({ out }, path) => readFileSync(join(out, path), 'utf8');
const AGENT = { rule: 'team', name: 'agent' };

it('after the cut-over, a rerun loses nothing, and a rollback is told', async () => {
  const clusters = {
    eu: [policyOf('team'), exceptionFrom('team'), policyOf('platform', forbidding('tier'), GENERATES)],
  };
  const move = createMove(clusters);
  await move.runImport({ warn: true });
  await move.sync();
  expect((await move.doctor('eu')).cutOver).toBe('');
  const saved = textOf(move, 'originals/eu/policies.yaml');

  await move.runImport({ isOffline: true });
  await move.sync();
  await move.cutOver('eu');
  clusters.eu = clusters.eu.filter(({ kind }) => kind !== 'PolicyException');
  expect(clusters.eu).toEqual([policyOf('platform', GENERATES)]);

  expect(await move.runImport({ warn: true })).not.toMatch(/(?:policy|binding)\.yaml/);
  expect(textOf(move, 'originals/eu/policies.yaml')).toBe(saved);

  expect(await move.rollBack()).toContain('ClusterPolicy platform, ClusterPolicy team, in eu');
  expect((await move.doctor('eu')).warnings[0].message).toMatch(
    /^neither Kyverno nor postern enforces ClusterPolicy team, rule team; ClusterPolicy platform, rule tier .* apply -f \S+originals\/eu`/,
  );
});

it.each([[undefined], [{ 'cleanup.kyverno.io/ttl': '2099-01-01' }]])(
  'an exception with %o comes and goes',
  async (labels) => {
    const clusters = { eu: [policyOf('team')], us: [policyOf('team')] };
    const move = createMove(clusters);
    await move.runImport();
    await move.sync();

    for (const exceptions of [[exceptionFrom('team', labels)], []]) {
      clusters.eu = [policyOf('team'), ...exceptions];
      expect((await move.doctor('eu')).warnings[0].message).toMatch(/^keep .*--update/);
      await move.runImport();
      await move.sync();
      expect([await move.denies('eu', AGENT), await move.denies('us', AGENT)]).toEqual([exceptions.length === 0, true]);
      expect((await move.doctor('eu')).warnings[0].message).toMatch(/^delete /);
    }
    expect(existsSync(join(move.out, 'team-team--2/binding.yaml'))).toBe(false);
  },
);

it('an edited or removed file stays so, and its original is kept', async () => {
  const move = createMove({ eu: [policyOf('team'), policyOf('cost')] });
  await move.runImport({ warn: true });
  appendFileSync(join(move.out, 'team-team/binding.yaml'), '# ours\n');
  rmSync(join(move.out, 'cost-cost'), { recursive: true });

  expect(await move.runImport()).toMatch(/team-team.binding.yaml was edited.*\n.*cost-cost.policy.yaml was removed/);

  expect(textOf(move, 'team-team/binding.yaml')).toMatch(/Warn.*# ours/s);
  expect(textOf(move, 'team-team/binding.yaml.new')).toContain('[Deny]');
  expect(existsSync(join(move.out, 'cost-cost'))).toBe(false);
  expect(textOf(move, 'steps/eu.txt')).not.toContain('delete');
});

it('a new version that was merged is not offered again, and lost originals come back', async () => {
  const move = createMove({ eu: [policyOf('team')] });
  await move.runImport({ warn: true });
  const saved = textOf(move, 'originals/eu/policies.yaml');
  appendFileSync(join(move.out, 'team-team/binding.yaml'), '# ours\n');
  await move.runImport();
  expect(await move.runImport()).toContain('binding.yaml.new');

  rmSync(join(move.out, 'team-team/binding.yaml.new'));
  rmSync(join(move.out, 'originals/eu/policies.yaml'));

  expect(await move.runImport()).not.toContain('.new');
  expect(textOf(move, 'originals/eu/policies.yaml')).toBe(saved);
});

it('a rerun says which bindings begin to deny, and which exception goes', async () => {
  const clusters = { eu: [policyOf('team'), exceptionFrom('team')] };
  const move = createMove(clusters);
  await move.runImport({ warn: true });

  clusters.eu = [policyOf('team')];
  expect(await move.runImport()).toMatch(/shop\/from-team no longer exempts.*binding.yaml now denies/s);
});

it('an edited Exception that the original has lost keeps the original', async () => {
  const clusters = { eu: [policyOf('team'), exceptionFrom('team', { 'cleanup.kyverno.io/ttl': '2099-01-01' })] };
  const move = createMove(clusters);
  await move.runImport();
  appendFileSync(join(move.out, 'team-team/exceptions.yaml'), '# ours\n');
  clusters.eu = [policyOf('team')];

  await move.runImport();

  expect(textOf(move, 'steps/eu.txt')).toContain('keep ClusterPolicy team');
});

it('after one original was ended by hand, a new one still has its way back', async () => {
  const clusters = { eu: [policyOf('team'), policyOf('ended')] };
  const move = createMove(clusters);
  await move.runImport();
  const file = 'originals/eu/policies.yaml';
  writeFileSync(join(move.out, file), textOf(move, file).replace(/^---\n(?!.*^---).*/ms, ''));
  clusters.eu = [policyOf('cost')];

  await move.runImport();
  expect(await move.runImport()).not.toContain('wrote');

  clusters.eu = [];
  move.kubectl(`kubectl --context eu apply -f ${join(move.out, 'originals/eu')}`);
  expect(clusters.eu).toEqual([policyOf('team'), policyOf('cost')]);
});

it('the trial of a second group of clusters takes nothing from the first, or from one that has joined it', async () => {
  const clusters = { eu: [policyOf('team'), policyOf('cost')], dev: [policyOf('team')] };
  const move = createMove(clusters, { eu: { env: 'prod' }, late: { env: 'prod' }, dev: { env: 'dev' } });
  await move.runImport({ selector: 'env=prod' });

  expect(await move.runImport({ selector: 'env=dev', warn: true })).toContain('Not lowered by --warn');
  await move.sync();

  for (const rule of ['team', 'cost'])
    expect(await Promise.all(['eu', 'late', 'dev'].map((name) => move.denies(name, { rule })))).toEqual([
      true,
      true,
      false,
    ]);
});

it('a version keeps its name when it becomes the most common one', async () => {
  const strict = () => [policyOf('team', forbidding('team', ['worse']))];
  const clusters = { a: [policyOf('team')], b: [policyOf('team')], c: strict() };
  const move = createMove(clusters);
  await move.runImport();
  Object.assign(clusters, { d: strict(), e: strict(), f: strict() });

  expect(await move.runImport()).not.toContain('policy.yaml');
});

it('a later cluster within the selector gets what all had, without the exceptions of most', async () => {
  const excepting = () => [policyOf('team'), exceptionFrom('team')];
  const clusters = { a: excepting(), b: excepting(), c: [policyOf('team'), policyOf('cost')] };
  const prod = { env: 'prod' };
  const labels = { a: prod, b: prod, c: { ...prod, size: 's' }, late: { ...prod, size: 's' }, dev: { env: 'dev' } };
  const move = createMove(clusters, labels);
  const verdictsIn = async (cluster) => [
    await move.denies(cluster, AGENT),
    await move.denies(cluster, { rule: 'cost' }),
  ];

  expect(await move.runImport({ selector: 'env=prod' })).toMatch(/Deny.* c; a later cluster\n/);
  await move.sync();
  expect([await verdictsIn('late'), await verdictsIn('dev')]).toEqual([
    [true, false],
    [false, false],
  ]);

  // It has never had Kyverno, and keeps its policies when an import reads it.
  Object.assign(clusters, { late: [], dev: [policyOf('team')] });
  await move.runImport({ selector: 'env=prod' });
  await move.runImport({ selector: 'env=dev' });
  await move.sync();
  expect([await verdictsIn('late'), await verdictsIn('dev')]).toEqual([
    [true, false],
    [true, false],
  ]);
});

it('a folder without a record needs its clusters once, and what differs counts as edited', async () => {
  const clusters = { eu: [policyOf('team'), policyOf('cost')] };
  const move = createMove(clusters);
  await move.runImport();
  rmSync(join(move.out, 'originals/import.lock'));
  clusters.eu = [policyOf('team', forbidding('team', ['worse']))];

  await expect(move.runImport({ isOffline: true })).rejects.toThrow('must be read once');
  expect((await move.runImport()).match(/\S+\.yaml was edited/g)).toEqual([
    expect.stringContaining('team-team/policy.yaml'),
  ]);
  expect(textOf(move, 'originals/eu/policies.yaml')).toMatch(/worse.*name: cost/s);
  await move.runImport({ isOffline: true });
});

it('the command translates anew from the folder alone, which has the settings and no Secret', async () => {
  const folder = temporaryFolder('update');
  const [file, out] = [join(folder, 'in.json'), join(folder, 'out')];
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' }, stringData: { key: 'hidden' } };
  const items = [policyOf('team'), settings('excludeGroups: ops'), secret];
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await runPostern(['import', file, '--warn', '--out', out]);
  const update = () => runPostern(['import', '--update', '--out', out]);

  expect(await update()).toMatchObject({ code: 0, out: `wrote ${join(out, 'team-team/binding.yaml')}\n` });
  const record = textOf({ out }, 'originals/import.lock');
  expect(record).not.toContain('hidden');

  for (const damaged of [
    '',
    record.slice(0, -9),
    record.replace('"format":2', '"format":3'),
    record.replace('team-team/', '../'),
  ]) {
    writeFileSync(join(out, 'originals/import.lock'), damaged);
    expect(await update()).toMatchObject({ code: 2, out: '', err: expect.stringContaining('import.lock') });
  }
});

it.each([1, 2])('a record of format %d gives back the policy, its exception and the settings', async (format) => {
  const out = temporaryFolder('frozen');
  cpSync(`test/scenarios/migration/record-format-${format}`, out, { recursive: true });
  reformat(out);

  expect(await runPostern(['import', '--update', '--out', out])).toMatchObject({ code: 0 });

  expect(textOf({ out }, 'team-team/binding.yaml')).toContain('[Deny]');
  for (const text of ['"ops"', '"agent"']) expect(textOf({ out }, 'team-team/policy.yaml')).toContain(text);
  expect(existsSync(join(out, 'team-team/policy.yaml.new'))).toBe(false);
});

it('an update writes nothing if another one has ended since it began', async () => {
  const move = createMove({ eu: [policyOf('team')] });
  await move.runImport({ warn: true });
  const opened = await openFolder(move.out, true);
  await move.runImport();
  const record = textOf(move, 'originals/import.lock');

  await expect(saveImport(opened, { files: new Map() }, [], opened.record, testIo())).rejects.toThrow('another import');
  expect(textOf(move, 'originals/import.lock')).toBe(record);
});
