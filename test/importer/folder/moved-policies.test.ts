/** An update finds an imported policy that was moved within the project. */
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readManifests } from '#authoring/files';
import { openFolder, runImport } from '#importer';
import { exceptionFrom, forbidding, policyOf } from '../../scenarios/migration/world.ts';
import { testIo } from '../../support/fake-io.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const TEAM = policyOf('team');
const OTHERS = [policyOf('cost'), exceptionFrom('cost')];

/** Imports `before`, changes the policy's folder, and resolves to what the update to `after` prints. */
async function updateAfter(change, before, after) {
  const [root, source] = [temporaryFolder('moved'), join(temporaryFolder('source'), 'kyverno.yaml')];
  async function run(objects, projectFiles) {
    const io = testIo();
    writeFileSync(source, objects.map((object) => JSON.stringify(object)).join('\n---\n'));
    const folder = await openFolder(join(root, 'imported'), true);
    await runImport({ paths: [source], folder, targets: [{ failClosed: true }], params: [], projectFiles }, io);
    return io.errors().replaceAll(`${root}/`, '').replace(/\s+/g, ' ');
  }

  await run(before, []);
  change(join(root, 'imported/team-team'), join(root, 'ours'));
  return run(after, await readManifests([root], testIo()).catch(() => []));
}

it('a moved policy is named, and stands in for its original', async () => {
  const printed = await updateAfter(renameSync, [TEAM, ...OTHERS], [TEAM, ...OTHERS]);

  expect(printed).toContain('imported/team-team was moved to ours/policy.yaml');
  expect(printed).toContain('delete ClusterPolicy team');
  expect(printed).not.toContain('differs');
});

it.each([
  ['a revoked exception', [TEAM, exceptionFrom('team')], [TEAM], /the end of the PolicyException \S*from-team/],
  [
    'a revoked exception that ends',
    [TEAM, exceptionFrom('team', { 'cleanup.kyverno.io/ttl': '2099-01-01' })],
    [TEAM],
    /the end of the PolicyException shop\/from-team/,
  ],
  ['a new exception', [TEAM], [TEAM, exceptionFrom('team')], /the new PolicyException \S*from-team/],
  ['a changed rule', [TEAM], [policyOf('team', forbidding('team', ['worse']))], /in `validations` of the Validating/],
])('a moved policy that has missed %s is told so', async (_, before, after, missed) => {
  const printed = await updateAfter(renameSync, before, after);

  expect(printed).toMatch(missed);
  expect(printed).toContain('keep ClusterPolicy team');
  expect(printed).not.toMatch(/does not enforce|\.new/);
});

it('a removed policy is not enforced', async () => {
  const printed = await updateAfter((folder) => rmSync(folder, { recursive: true }), [TEAM], [TEAM]);

  expect(printed).toContain('postern does not enforce it');
  expect(printed).not.toContain('was moved to');
});

it('another policy is not taken for one that was removed', async () => {
  function removeAndMoveOther(folder, target) {
    rmSync(folder, { recursive: true });
    renameSync(folder.replace('team-team', 'cost-cost'), target);
  }

  const printed = await updateAfter(removeAndMoveOther, [TEAM, ...OTHERS], [TEAM, ...OTHERS]);

  expect(printed.match(/\S+ was moved to/g)).toEqual(['imported/cost-cost was moved to']);
});
