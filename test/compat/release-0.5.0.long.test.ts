/** Store format 6: exceptions by value, help, a restored copy of `prod`, and `edge` on its way to a local copy. */

import fs from 'node:fs';
import { expect, it } from 'vitest';
import { textOf } from './kept-names.ts';
import { storeUploads } from './recorded-fleet.ts';
import { testRelease } from './recorded-release.ts';

const FIXTURE = 'test/compat/fixtures/0.5.0';
const DAY_SECONDS = 86_400;

function more({ postern, json, read, at, serve, verdict, expectRecorded, recorded }) {
  const restoreStore = () => {
    fs.rmSync(at('store'), { recursive: true });
    fs.cpSync(`${FIXTURE}/store`, at('store'), { recursive: true });
  };

  it('an upgrade of its project keeps the settings', async () => {
    const before = read('gitops/postern.yaml');

    expect(await postern('init --upgrade gitops')).toMatchObject({ code: 0 });
    expect(read('gitops/postern.yaml')).toBe(before);
  });

  it('the records of its local copy are reported', async () => {
    storeUploads({ at, read });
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

/** One request has failed three checks, and that release counted it three times. */
function correct(json) {
  const line = 'report -o json';
  json[line] = JSON.parse(JSON.stringify(json[line]).replaceAll('"Deny":3', '"Deny":1'));
}

await testRelease(
  '0.5.0',
  { 'host ports: listed': false, 'sysctls: listed': true },
  { keepsUrl: true, keepsOldMode: true, more, correct },
);
