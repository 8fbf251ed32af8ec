/** What people do between two imports: they turn Kyverno down, edit, move and format files, and change ConfigMaps. */
import { appendFileSync, cpSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { settings } from '../../importer/documents.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { createMove, exceptionFrom, forbidding, policyOf, READS_STAGES, reformat, stages, withSpec } from './world.ts';

const textOf = ({ out }, path) => readFileSync(join(out, path), 'utf8');
const edit = (move, path, from, to) => writeFileSync(join(move.out, path), textOf(move, path).replace(from, to));
const AGENT = { rule: 'team', name: 'agent' };
const AUDITED = withSpec(policyOf('team'), { validationFailureAction: 'Audit' });
const excluding = (excludeGroups) => ({
  ...settings(''),
  data: { excludeGroups, resourceFilters: '[*/*,kube-system,*][*/*,kube-node-lease,*]' },
});
const labelling = (name) => ({
  name,
  match: forbidding(name).match,
  mutate: { patchStrategicMerge: { metadata: { labels: { [name]: 'a' } } } },
});

async function stepIn(move, cluster) {
  await move.sync();
  return (await move.doctor(cluster)).warnings[0].message;
}

it.each([
  ['the lower action of its rule team', [AUDITED]],
  ['`admission: false`', [withSpec(policyOf('team'), { admission: false })]],
  ['`excludeGroups`: all', [policyOf('team'), excluding('ops,all')]],
])('an update names %s, and the original can still go', async (text, objects) => {
  const clusters = { eu: [policyOf('team'), excluding('ops')] };
  const move = createMove(clusters);
  await move.runImport();
  clusters.eu = Object.assign(clusters.eu, objects);

  const printed = await move.runImport();

  expect(printed).toContain(`${text} (in eu)`);
  expect(printed).not.toContain('wrote');
  expect(await stepIn(move, 'eu')).toMatch(/^delete /);
});

it('an original that is lower in one namespace and stricter in another stays', async () => {
  const enforcedIn = (name) =>
    withSpec(AUDITED, { validationFailureActionOverrides: [{ action: 'Enforce', namespaces: [name] }] });
  const clusters = { eu: [enforcedIn('shop')] };
  const move = createMove(clusters);
  await move.runImport();
  clusters.eu = [enforcedIn('blog')];

  expect(await move.runImport()).toContain('also where that change is stricter');

  expect(await stepIn(move, 'eu')).toMatch(/^keep /);
  expect(await move.denies('eu', AGENT)).toBe(true);
});

it.each([[['eu']], [['eu', 'us']]])('a rule that has no translation for a while goes on denying: %j', async (names) => {
  const clusters = Object.fromEntries(names.map((name) => [name, [policyOf('team'), exceptionFrom('team')]]));
  const move = createMove(clusters);
  await move.runImport();

  clusters.eu = [withSpec(AUDITED, { rules: [{ ...forbidding('team'), unknown: true }] })];
  const printed = await move.runImport();
  await move.sync();
  expect(await move.denies('eu', { rule: 'team' })).toBe(true);
  expect(printed).toContain('from-team may still exempt');
  expect(printed).toMatch(/rule team is now left out in eu.*team-team/);

  clusters.eu = [AUDITED];
  expect(await move.runImport({ warn: true })).not.toContain('now left out');
  await move.sync();
  expect(await move.denies('eu', AGENT)).toBe(true);
});

it('an audited rule that one cluster turns off is still updated in the others', async () => {
  const clusters = { eu: [AUDITED], us: [AUDITED] };
  const move = createMove(clusters);
  await move.runImport();
  Object.assign(clusters, { eu: [withSpec(AUDITED, { admission: false })], us: [policyOf('team')] });

  await move.runImport();
  await move.sync();

  expect(await move.denies('us', AGENT)).toBe(true);
});

it('a mutation keeps its saved original in a folder without a record', async () => {
  const clusters = { eu: [policyOf('add', labelling('team'))] };
  const move = createMove(clusters);
  await move.runImport();
  rmSync(join(move.out, 'originals/import.lock'));
  clusters.eu = [withSpec(clusters.eu[0], { admission: false })];

  await move.runImport();

  expect(textOf(move, 'originals/eu/policies.yaml')).not.toContain('admission: false');
});

it('a binding that was raised by hand keeps its saved original', async () => {
  const clusters = { eu: [policyOf('team')] };
  const move = createMove(clusters);
  await move.runImport({ warn: true });
  edit(move, 'team-team/binding.yaml', 'Warn', 'Deny');
  clusters.eu = [AUDITED];

  await move.runImport({ warn: true });

  expect(textOf(move, 'originals/eu/policies.yaml')).toContain('Enforce');
});

it.each([
  ['edited', (folder) => appendFileSync(join(folder, 'policy.yaml'), '# ours\n')],
  ['moved', (folder) => renameSync(folder, `${folder}-ours`)],
  ['removed', (folder) => rmSync(folder, { recursive: true })],
])('a policy that was %s gets no new version until that is undone', async (word, change) => {
  const clusters = { eu: [policyOf('team')], us: [policyOf('team')] };
  const move = createMove(clusters);
  await move.runImport();
  const [folder, backup] = [join(move.out, 'team-team'), temporaryFolder('backup')];
  cpSync(folder, backup, { recursive: true });
  change(folder);
  clusters.us.push(exceptionFrom('team'), policyOf('cost'));

  for (const isOffline of [false, true])
    expect(await move.runImport({ isOffline })).toMatch(new RegExp(`team-team.*${word}.* in us would now be`));
  expect([existsSync(`${folder}--2`), existsSync(join(move.out, 'cost-cost'))]).toEqual([false, true]);
  expect(textOf(move, 'steps/us.txt')).toContain('keep ClusterPolicy team');

  rmSync(`${folder}-ours`, { recursive: true, force: true });
  cpSync(backup, folder, { recursive: true });
  await move.runImport();
  await move.sync();
  expect([await move.denies('eu', AGENT), await move.denies('us', AGENT)]).toEqual([true, false]);
});

it('a cluster keeps its version if the binding that it would join was edited', async () => {
  const clusters = { eu: [policyOf('team')], us: [policyOf('team'), exceptionFrom('team')] };
  const move = createMove(clusters);
  await move.runImport();
  for (const file of ['team-team/binding.yaml', 'originals/us/policies.yaml']) edit(move, file, /$/, '# ours\n');
  clusters.us.pop();

  const printed = await move.runImport();
  await move.sync();

  expect(printed).toMatch(/from-team may still exempt.*team-team--2.*way back would restore PolicyException/s);
  expect(printed).not.toMatch(/no longer exempts|All clusters have the same/);
  expect(await move.denies('us', { rule: 'team' })).toBe(true);
});

it.each([
  [labelling, true],
  [forbidding, false],
])('a renamed rule gets a warning only if it mutates: %#', async (rule, isMutation) => {
  const clusters = { eu: [policyOf('add', rule('team'))] };
  const move = createMove(clusters);
  await move.runImport();
  clusters.eu = [policyOf('add', { ...rule('team'), name: 'owner' })];

  const printed = await move.runImport();

  expect(printed).toContain('the source no longer has them');
  expect(printed.includes('now runs twice')).toBe(isMutation);
});

it('an edited mutation is not written again under a new number', async () => {
  const clusters = { eu: [policyOf('add', labelling('team'))] };
  const move = createMove(clusters);
  await move.runImport();
  edit(move, 'add-team/policy.yaml', /$/, '# ours\n');
  clusters.eu = [policyOf('add', labelling('team'), labelling('tier'))];

  expect(await move.runImport()).toMatch(/would now be add-1-team.*check the order/);
  expect(existsSync(join(move.out, 'add-1-team'))).toBe(false);
});

it.each([false, true])(
  'a run that was killed before it wrote its record can be repeated: %#',
  async (isHalfRetired) => {
    const clusters = { eu: [policyOf('team')], us: [policyOf('team'), exceptionFrom('team')] };
    const move = createMove(clusters);
    await move.runImport();
    const record = textOf(move, 'originals/import.lock');
    clusters.us.pop();
    await move.runImport();
    writeFileSync(join(move.out, 'originals/import.lock'), record);
    const policy = join(move.out, 'team-team--2/policy.yaml');
    if (isHalfRetired) renameSync(`${policy}.old`, policy);

    expect(await move.runImport()).not.toMatch(/not updated|was edited/);
    expect(existsSync(policy)).toBe(false);
  },
);

it('a formatter is no edit for a record of format 1', async () => {
  const [out, file] = [temporaryFolder('frozen'), join(temporaryFolder('update'), 'team.json')];
  cpSync('test/scenarios/migration/record-format-1', out, { recursive: true });
  reformat(out);
  edit({ out }, 'team-team/binding.yaml', /$/, '# ours\n');
  writeFileSync(file, JSON.stringify(policyOf('team')));

  const result = await runPostern(['import', file, '--update', '--out', out]);

  expect(result.out.match(/\w+\.yaml was edited/g)).toEqual(['binding.yaml was edited']);
  expect(result.err).toContain('no longer exempts');
  for (const path of ['team-team/policy.yaml', 'originals/policies.yaml'])
    expect(textOf({ out }, path)).not.toContain('agent');
});

it('a ConfigMap without a copy is looked up, also after one is added', async () => {
  const copies = [];
  const move = createMove({ eu: [policyOf('stage', READS_STAGES)] }, {}, copies);
  await move.runImport();

  expect(await stepIn(move, 'eu')).toMatch(/^delete /);
  expect(textOf(move, 'stage-stage/policy.yaml')).toContain('resource.Find');

  copies.push(stages());
  expect(await move.runImport()).not.toContain('wrote');
});

it('a copied ConfigMap stays a param, and its original stays unless the cluster has the same', async () => {
  const [clusters, copies] = [{ eu: [policyOf('stage', READS_STAGES)] }, [stages()]];
  const move = createMove(clusters, {}, copies);
  await move.runImport();

  expect(await stepIn(move, 'eu')).toMatch(/^keep .*not checked .* ops\/stages/);
  clusters.eu[1] = stages('worse');
  expect(await stepIn(move, 'eu')).toMatch(/^keep .*ops\/stages differs/);
  clusters.eu[1] = stages();
  expect(await stepIn(move, 'eu')).toMatch(/^delete /);

  copies.pop();
  expect(await move.runImport()).toContain('the project has no copy');
  expect(textOf(move, 'stage-stage/policy.yaml')).toContain('paramKind');
});
