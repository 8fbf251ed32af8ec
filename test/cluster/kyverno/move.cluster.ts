/**
 * Two clusters move, and one goes back, by the commands that postern prints. No Kyverno runs here: its policies are only
 * stored. leave-kyverno.cluster.ts has the real one.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { clusterPolicy, NEEDS_TEAM } from '../../importer/documents.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { listOf, openProject } from '../harness/project.ts';
import { allowReadingOriginals, installKyvernoKinds } from './kinds.ts';
import { printedCommands } from './printed-commands.ts';

const clusters = {};
beforeAll(async () => {
  for (const name of ['dev', 'prod']) clusters[name] = await borrowCluster();
});
afterAll(() => Promise.all(Object.values(clusters).map((cluster) => cluster.stop())));

const rule = (name, fields) => ({ ...clusterPolicy(fields).spec.rules[0], name });
const policy = (name, action, ...rules) => ({
  ...clusterPolicy(NEEDS_TEAM),
  metadata: { name },
  spec: { validationFailureAction: action, rules },
});
const TEAM = rule('team', NEEDS_TEAM);
const QUOTA = rule('quota', 'generate: {kind: ConfigMap, name: a, data: {a: b}}');
const SIDECAR = rule(
  'sidecar',
  'mutate: {patchesJson6902: "- {op: add, path: /spec/containers/-, value: {name: s, image: s}}"}',
);
const ORIGINALS = {
  dev: [policy('platform', 'Audit', TEAM, QUOTA)],
  prod: [policy('platform', 'Enforce', TEAM, QUOTA), policy('shipper', 'Audit', SIDECAR)],
};

it('two clusters move by the printed steps, and get their originals back', { timeout: 600_000 }, async () => {
  for (const [name, cluster] of Object.entries(clusters)) {
    await installKyvernoKinds(cluster);
    await cluster.kubectl(['apply', '-f', '-'], listOf(ORIGINALS[name]));
  }
  await allowReadingOriginals(clusters.prod);
  const { run, declare } = await openProject(clusters);
  const originals = async () => JSON.parse(await clusters.prod.kubectl(['get', 'clusterpolicies', '-o=json'])).items;
  const createPod = (name) => clusters[name].kubectl(['run', 'web', '--image=a:1', '--dry-run=server']);

  // A cluster that cannot be read stops the import.
  await declare({ dev: {}, prod: {}, gone: {} });
  expect(await run('rm -r policies; postern import --all --out policies/imported', 2)).toMatch(
    /nothing was written.*gone: /,
  );
  await run('test ! -e policies');

  await declare({ dev: { failClosed: true }, prod: { failClosed: true } });
  const report = await run('postern import --all --out policies/imported', 1);
  expect(report).toMatch(/shipper-sidecar +mutates +prod\n +shipper-sidecar +absent +dev; a later cluster\n/);
  expect(await run('cat policies/imported/steps/prod.txt')).toContain(
    'kubectl --context prod apply -f policies/imported/stays-in-kyverno/prod/clusterpolicy_platform.yaml',
  );

  const compared = JSON.parse(await run('postern check --all --compare -o json 2> /dev/null', 3));
  expect(compared.clusters.map(({ cluster, rules }) => [cluster, rules[0].causes[0].cause])).toEqual([
    ['dev', "Kyverno's reports have no result for it"],
    ['prod', "Kyverno's reports have no result for it"],
  ]);

  // Only in prod does the account have the right to look.
  const synced = await run('postern sync');
  expect(synced).toMatch(/dev: did not look for what is left in Kyverno: that needs the right/);
  expect(synced).toMatch(
    /prod: postern and Kyverno both run the mutation of ClusterPolicy shipper.*\n.*prod: replace /,
  );
  await createPod('dev');
  await expect(createPod('prod')).rejects.toThrow('no team');

  await run('postern suspend prod --policy platform-team--2 --for 1h');
  expect(await run('postern doctor prod')).toContain("the rule team must stay: postern's policy is suspended");

  await run(printedCommands(synced).cutOver);
  expect((await originals()).map(({ spec }) => spec.rules)).toEqual([[QUOTA]]);

  const { findings } = JSON.parse(await run('postern doctor prod -o json')).clusters[0];
  expect(findings.at(-1)).toEqual({
    check: 'old engine',
    result: 'ok',
    message: expect.stringContaining('(generate)'),
  });

  await run('kubectl --context prod apply -f policies/imported/originals/prod');
  expect((await originals()).map(({ spec }) => spec)).toEqual(ORIGINALS.prod.map(({ spec }) => spec));
});
