import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { withMoveWarnings } from '#apps/cli/migrate/move-warnings.ts';
import { createWorld } from '../../../fleet/operations/world.ts';
import { testIo } from '../../../support/fake-io.ts';
import { NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

it('an export says that it did not look at the old engine, unless its sync has failed', async () => {
  const folder = temporaryFolder('move');
  for (const name of ['originals', 'team']) mkdirSync(join(folder, name));
  const [imported] = policy('team', NOT_BAD, { annotations: { 'postern/original-engine': 'Kyverno' } });
  writeFileSync(join(folder, 'team/policy.yaml'), stringify(imported));

  const world = await createWorld({ prod: {}, broken: {} });
  world.project.policies = [folder];
  const clusters = [
    { name: 'prod', diagnostics: [] },
    { name: 'broken', diagnostics: [], failure: 'no connection' },
  ];

  const { report } = await withMoveWarnings({ clusters, out: 'clusters' }, world.fleet(), {}, testIo());

  expect(report.clusters.map(({ diagnostics }) => diagnostics.map(({ code }) => code))).toEqual([['old-engine'], []]);

  const inText = await withMoveWarnings({ clusters, out: 'clusters' }, world.fleet(), { isText: true }, testIo());
  expect(inText.report.clusters[0].diagnostics).toEqual([]);
  expect(inText.cutOver).toBe(
    'did not look for what is left in Kyverno: `postern doctor` does that where kubectl reaches the cluster\n',
  );
});
