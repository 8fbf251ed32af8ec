/** `postern report --policy --since`: what has this policy patched since then? */
import { expect, it } from 'vitest';
import { mutation } from '../../../support/fixtures/manifests.ts';
import { podOf, recordingProject } from '../recording-project.ts';

const versions = (value) => ['mirror', 'other'].map((name) => mutation(name, `'${value}'`, { resources: ['pods'] }));

/** Patches `early` at 09:01, and `web` at 09:02 under revision 1, and at 09:03 and 09:04 under revision 2. */
async function story() {
  const project = await recordingProject(versions('a'));
  const create = (name, cluster = 'prod') =>
    project.send(podOf('ReplicaSet', `${name}-5d8f7c9b6d`), { phase: 'mutate', cluster });

  await create('early');
  await create('web');
  await project.publish(versions('b'));
  await create('web');
  await create('web', 'dev');
  return (...flags) => project.run('report', '--policy', 'mirror', ...flags);
}

it('lists the workloads of one policy with their clusters and revisions, and says what can be missing', async () => {
  const { out } = await (await story())('--since', '2027-01-08T09:01:30Z');

  expect(out).toMatch(/^2027-01-08 09:01:30 to 2027-01-08 \(UTC\)/);
  expect(out).toContain(`
WORKLOAD        NAMESPACE  MUTATION  PATCHED  REVISIONS  CLUSTERS
Deployment/web  shop       mirror    2        1, 2       prod
Deployment/web  shop       mirror    1        2          dev

The list of patched workloads can be incomplete.`);
});

it.each([
  ['90s', ['dev web 2', 'prod web 2']],
  ['2027-01-08 09:02', ['dev web 2', 'prod web 1,2']],
  ['2027-01-08T10:04:00+01:00', ['dev web 2']],
  ['2027-01-08', ['dev web 2', 'prod early 1', 'prod web 1,2']],
])('--since %s has %j, in JSON and in CSV', async (since, expected) => {
  const report = await story();
  const { workloads } = JSON.parse((await report('--since', since, '-o', 'json')).out).patches;
  const [head, ...lines] = (await report('--since', since, '-o', 'csv')).out
    .trimEnd()
    .split('\n')
    .map((line) => line.split(','));
  const rows = lines.map((cells) => Object.fromEntries(head.map((name, column) => [name, cells[column]])));

  const texts = (all) =>
    all
      .map(
        ({ cluster, workload, revisions }) =>
          `${cluster} ${workload.split('/')[1]} ${String(revisions).replace(' ', ',')}`,
      )
      .sort();
  expect([texts(workloads), texts(rows)]).toEqual([expected, expected]);
});

it.each([
  [['--policy', 'miror'], 0, 'no channel or record has the policy `miror`'],
  [['--since', '2027-01-08T10:00Z'], 2, 'is in the future: it is 09:04:00 UTC now'],
  [['--since', '2027-01-08T25:00Z'], 2, '--since must be a time like'],
  [['--prune', '1d'], 2, 'give only one of --prune and --policy'],
])('%j exits with %i, and says %s', async (flags, code, text) => {
  expect(await (await story())(...flags)).toMatchObject({ code, err: expect.stringContaining(text) });
});
