/** The examples of docs/guides/audit.md, and the claim behind them: after the sync, real API servers refuse exactly what the plan named. */

import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { deployment } from '../../authoring/check/stored.ts';
import { readPage } from '../../support/documentation.ts';
import { namespace, object, policy } from '../../support/fixtures/manifests.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { listOf, openProject } from '../harness/project.ts';

const pod = (place, name, image) => ({ ...object('Pod', name, place), spec: { containers: [{ name: 'app', image }] } });
const TEAMS = [namespace('shop', { team: 'checkout' }), namespace('blog', { team: 'content' })];
const SHARED = [
  deployment('shop', 'web', 'nginx:latest'),
  deployment('shop', 'cart'),
  pod('kube-system', 'dns', 'dns'),
];
/** More than the first page, with violators on both. */
const MAPS = Array.from({ length: 30 }, (_, at) =>
  object('ConfigMap', `map-${10 + at}`, 'shop', { data: { size: `${at}` } }),
);
const STORED = {
  dev: SHARED,
  prod: [...SHARED, pod('blog', 'debug', 'busybox'), pod('blog', 'fine', 'app:1'), ...MAPS],
};

const clusters = {};
beforeAll(async () => {
  const start = async ([name, objects]) => {
    clusters[name] = await borrowCluster();
    await clusters[name].kubectl(['create', '-f', '-'], listOf([TEAMS, objects]));
  };
  await Promise.all(Object.entries(STORED).map(start));
});
afterAll(() => Promise.all(Object.values(clusters).map((one) => one.stop())));

/** Sends each object again, and for a Deployment its Pod. Admission comes before the test for an existing name. */
async function refused() {
  const found = [];
  for (const [name, objects] of Object.entries(STORED)) {
    const sent = objects.map(({ kind, metadata, spec, ...rest }) =>
      kind === 'Deployment'
        ? { ...object('Pod'), metadata, spec: spec.template.spec }
        : { kind, metadata, spec, ...rest },
    );
    const said = await clusters[name].kubectl(['create', '--dry-run=server', '-f', '-'], listOf(sent)).catch(String);
    const denials = said.split('\n').filter((line) => /denied (the )?request/.test(line));
    found.push(
      ...denials.map((line) => `${name} ${/"(?!STDIN)([\w-]+)" is (?:invalid|forbidden)/.exec(line)?.[1] ?? line}`),
    );
  }
  return found.sort();
}

it('the guide works word for word, and the API servers refuse exactly what a plan names', async () => {
  const { run, write, declare } = await openProject(clusters);
  const page = readPage('docs/guides/audit.md');
  await declare(parse(/^```yaml\n(.*?)^```/ms.exec(page)[1]).clusters);
  await run('postern sync');
  let printed = '';
  for (const [, language, block] of page.matchAll(/^```(sh|text)\n(.*?)^```/gms)) {
    if (language === 'sh') printed = await run(block);
    else expect(printed).toContain(block);
  }
  await run('grep \'owner="checkout".*result="denied"} 1\' postern.prom');

  const before = await refused();
  expect(before).toEqual(['dev web', 'prod web']);
  const sizes = policy('sizes', "!(object.?data.?size.orValue('') in ['3', '28'])");
  await write('policies/sizes.json', listOf(sizes));
  // The plan has only the printed roles. These are from before this policy, so it must say what it cannot see.
  expect(await run('postern sync --dry-run --impact', 3)).toMatch(
    /not checked in dev, prod: configmaps: listing is forbidden/,
  );
  await run('rm ../roles-plan');
  const { impact } = JSON.parse(await run('postern sync --dry-run --impact -o json 2> /dev/null'));
  const named = impact.workloads.flatMap((row) => row.clusters.map((cluster) => `${cluster} ${row.name}`));
  expect(named.sort()).toEqual(['prod debug', 'prod map-13', 'prod map-38']);
  await run('postern sync');
  expect(await refused()).toEqual([...before, ...named].sort());
});

it('an inventory gives the impact, the findings and the drafts that access gives', async () => {
  const cluster = await borrowCluster();
  onTestFinished(cluster.stop);
  const agent = { ...deployment('shop', 'agent'), kind: 'DaemonSet' };
  Object.assign(agent.spec.template.spec, {
    hostNetwork: true,
    volumes: [{ name: 'a', hostPath: { path: '/var/log' } }],
  });
  Object.assign(agent.spec.template.spec.containers[0], { env: [{ name: 'A', value: 'hunter2' }], args: ['hunter2'] });
  const db = { ...deployment('blog', 'db', 'db:latest'), kind: 'StatefulSet' };
  const { template } = deployment('blog', 'backup').spec;
  const jobTemplate = { spec: { template: { spec: { ...template.spec, restartPolicy: 'Never', hostPID: true } } } };
  const backup = {
    ...object('CronJob', 'backup', 'blog'),
    apiVersion: 'batch/v1',
    spec: { schedule: '@daily', jobTemplate },
  };
  // `apply` copies each object into an annotation.
  await cluster.kubectl(['apply', '-f', '-'], listOf([TEAMS, STORED.prod, agent, db, backup]));
  const { run, declare } = await openProject({ prod: cluster });
  await declare({ prod: { inventory: true } });
  await run('postern sync && postern facts push prod');
  expect(await run('tail -n +2 $(find . -path "*/inventories/prod.json.gz") | gunzip')).not.toContain('hunter2');

  await run('postern add pod-security-baseline resource-limits --deny && postern add security-context-defaults');
  const answers = async (planned) => ({
    impact: JSON.parse(await run('postern sync --dry-run --impact -o json 2> /dev/null', planned)).impact,
    findings: await run('postern check --all 2> /dev/null', 1),
    drafts: await run('postern check --all --draft-exceptions 2099-03-31 2> /dev/null'),
  });
  const direct = await answers(0);
  await declare({ prod: { inventory: true, context: 'unreachable' } });
  // The rest of the plan fails, because this project applies its webhooks itself.
  const stored = await answers(1);
  expect([direct, stored].map(({ impact }) => impact.clusters[0].source)).toEqual(['cluster', 'inventory']);
  expect(direct.impact.workloads.filter(({ effect }) => effect === 'denies')).toHaveLength(7);
  expect(stored.impact.complete).toBe(true);
  expect(direct.drafts).toContain('/var/log');
  expect(stored).toEqual({ ...direct, impact: { ...direct.impact, clusters: expect.anything() } });
});
