/** Store format 6: exceptions by value, help, a restored copy of `prod`, and `edge` on its way to a local copy. */

import fs from 'node:fs';
import { expect, it } from 'vitest';
import { expectNames, expectTerraform, textOf } from './kept-names.ts';
import { testRelease } from './recorded-release.ts';

const FIXTURE = 'test/compat/fixtures/0.5.0';
const DAY_SECONDS = 86_400;

function more({ postern, json, read, at, serve, send, verdict, expectRecorded, recorded }) {
  const restoreStore = () => {
    fs.rmSync(at('store'), { recursive: true });
    fs.cpSync(`${FIXTURE}/store`, at('store'), { recursive: true });
  };

  it('a new project has the same names, and an upgrade keeps the settings and the name', async () => {
    const before = read('gitops/postern.yaml');
    for (const line of ['init fresh --gitops --name staging --store s3://postern-bundles', 'init --upgrade gitops'])
      expect(await postern(line)).toMatchObject({ code: 0 });

    for (const [place, names] of Object.entries(recorded.init)) expectNames(at(`fresh/${place}`), names);
    expectNames(at('gitops/postern/argo-cd.yaml'), recorded.init['postern/argo-cd.yaml']);
    expect(read('gitops/postern.yaml')).toBe(before);
  });

  it('the manual, the schemas and the chart keep their names', () => {
    expectNames('docs', recorded.documented);
    for (const [file, fields] of Object.entries(recorded.schemas))
      expectNames(
        file,
        fields.map((field) => `"${field}"`),
      );
    expectNames(
      'deploy/chart/templates',
      recorded.chart.map((name) => `Values.${name}`),
    );
  });

  it('the Terraform module keeps its variables, outputs and resources, and requires no further variable', () => {
    expectTerraform(recorded, expectRecorded);
  });

  it('the requests of its senders and of its local copy get their answers', async () => {
    await serve(60 / DAY_SECONDS);
    for (const { path, method, headers, body, status } of JSON.parse(read('requests.json'))) {
      const sent = body && Buffer.from(body, 'base64');
      const reply = await send(path, method, headers, sent);
      const stored = fs.readFileSync(at(path.replace(/^\/v1\/store\/\w+/, 'store')));
      expect([reply.status, stored.equals(sent || reply.bytes)], path).toEqual([status, true]);
    }
    expectRecorded('report of edge', (await json('report --cluster edge', [0, 3], 60 / DAY_SECONDS)).policies);
  });

  it.each([
    ['copy', 'identity', 'probes/prod/copy', 300],
    ['lost-revision', 'store', 'probes/prod', 60],
    ['withdrawn-snapshot', 'facts', 'facts/prod', 60],
  ])('its document %s fails the condition %s', async (file, type, key, seconds) => {
    restoreStore();
    fs.copyFileSync(at(`later/${file}.gz`), at(`store/${key}.json.gz`));

    const { clusters } = await json('status', [1], seconds / DAY_SECONDS);

    const { unmet } = clusters.find(({ name }) => name === 'prod');
    expect(unmet).toContainEqual(expect.objectContaining({ type, state: 'failing' }));
  });

  it('its inventory gives the impact of a change', async () => {
    restoreStore();
    await serve(0);
    for (const name of ['probe-path', 'quiet']) {
      fs.copyFileSync(at(`proposed/${name}.yaml`), at('policies/proposed.yaml'));
      expectRecorded(`impact of ${name}`, (await json('sync --dry-run --impact --allow-stale', [3])).impact);
    }
    fs.rmSync(at('policies/proposed.yaml'));
  });

  it('a sync still waits for the local copy, and keeps the settings of the Pods', async () => {
    expectRecorded('sync', await json('sync --allow-stale --allow-deletion', [0]));

    const files = textOf(at('clusters/edge'));
    expect(recorded.manifests.filter((part) => !files.includes(part))).toEqual([]);
  });

  it.each([
    ['0.4.0', '0.4.0/gitops/.github/workflows/policies.yml'],
    ['0.5.0', '0.5.0/gitops/.github/workflows/policies-staging.yml'],
  ])('the plan of the workflow of %s passes for a removed cluster that still reports', async (_, workflow) => {
    const [plan] = /sync --dry-run[\w -]+\w/.exec(textOf(`test/compat/fixtures/${workflow}`));
    fs.renameSync(at('fleet/edge.yaml'), at('edge.yaml'));
    const { code, out, err } = await postern(plan);
    fs.renameSync(at('edge.yaml'), at('fleet/edge.yaml'));

    expect([0, 3], err + out).toContain(code);
    expect(out).toContain('so its folder stays');
  });

  it('a rollback brings back the shorter list of an exception', async () => {
    expectRecorded('rollback', await json('rollback --to=1 --deployed', [0]));
    await serve(0);
    expect(await verdict('capabilities: listed')).toBe(false);
  });

  it('a sync keeps the folder of a cluster that still reports, unless it has --allow-any-loss', async () => {
    fs.rmSync(at('fleet/edge.yaml'));
    const { code, out } = await postern('sync --allow-stale --republish');
    expect([code, out]).toEqual([0, expect.stringContaining('so its folder stays')]);

    expect((await json('sync --allow-stale --allow-any-loss', [0])).removed).toEqual(['edge']);
  });
}

await testRelease('0.5.0', { 'host ports: listed': false, 'sysctls: listed': true }, { keepsUrl: true, more });
