/**
 * Store format 8: `prod` is a joined cluster with `reports`, exceptions from mutations, and a snapshot that is a base with
 * changes. In the later uploads of its sender, one source is old and another is incomplete.
 */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { expectNames } from './kept-names.ts';
import {
  afterInit,
  callsOf,
  DAY_MS,
  HEADERS,
  KEY,
  storeUploads,
  testAnswers,
  testLogLines,
  testProjectUpgrades,
} from './recorded-fleet.ts';
import { kept, testRelease } from './recorded-release.ts';

const frozen = (name) => JSON.parse(fs.readFileSync(`test/compat/fixtures/0.7.0/${name}.json`, 'utf8'));
const { written, later, reviews } = frozen('reviews');

const EARLY = callsOf(reviews.filter(({ isLater }) => !isLater));
const STATES = [
  { project: '.', time: written, calls: EARLY },
  { project: 'later', time: later, calls: callsOf(reviews.filter(({ isLater }) => isLater)) },
];
const daysUntil = (time) => (Date.parse(time) - Date.parse(written)) / DAY_MS;

/** Two more projects: `later` has the later uploads, and `rolled` has only the roll-up of the records. */
function addProjects(release) {
  const { at } = release;
  afterInit(release);

  for (const name of ['postern.yaml', '.postern', 'store', 'fleet', 'policies', 'postern-clusters']) {
    fs.cpSync(at(name), at(`later/${name}`), { recursive: true });
    fs.cpSync(at(name), at(`rolled/${name}`), { recursive: true, filter: (path) => !path.endsWith('violations') });
  }
  storeUploads(release, 'later');
}

function more(release) {
  const { json, node, environment, read, at, serve, send, expectRecorded } = release;
  const call = ({ route, body }) => send(`${route}?timeout=30s`, 'POST', HEADERS, body);
  const firstCall = (name) => EARLY.find((sent) => sent.name === name);
  const patchOf = async (name) => atob(JSON.parse((await call(firstCall(name))).body).response.patch ?? '');
  const withPrograms = () => ({ ...environment(), PATH: process.env.PATH });

  it('twenty days later, only the exception with its own end has ended', async () => {
    expect(await patchOf('mutations: a pattern with its own end')).toContain('gpu');
    expect(await patchOf('mutations: a Pod of the excepted Deployment')).not.toContain('gpu');
  });

  testAnswers(release, STATES);
  testLogLines(release);

  it.each([
    ['status -C later', [1], daysUntil(later)],
    ['report -C rolled', [0, 3], 3],
    ['why deploy/web -n shop -C rolled', [0], 3],
  ])('%s', async (line, codes, days) => {
    expect(await json(line, codes, days)).toEqual(kept(release.recorded.json[`${line} -o json`]));
  });

  it('a finding keeps the fields and the ID that it has in the cluster', async () => {
    const [{ timestamp: _, message: __, ...finding }] = frozen('reports').items[0].results;
    const { out } = await release.postern('check manifests/bad.yaml --cluster prod -o openreports');

    expect(JSON.parse(out).items.flatMap(({ results }) => results)).toContainEqual(kept(finding));
  });

  it('`add --update` reads the record of a copy, and keeps its edit and Deny', async () => {
    const { out } = await node([resolve('dist/postern.mjs'), 'add', '--update', '--to', 'copies'], withPrograms());
    const single = read('manifests/good.yaml').split('---')[1].replace('"selector"', '"replicas":1,"selector"');
    fs.writeFileSync(at('two.yaml'), `${single}---${single.replace('shop', 'blog')}`);

    expect(out).toMatch(/is up to date|is updated/);
    expect(await json('check two.yaml -f copies', [1])).toMatchObject([{ result: 'denied' }, { result: 'allowed' }]);
  });

  testProjectUpgrades(release);

  it("the hook of an upgraded project reads that project's cluster-objects", () => {
    for (const file of ['fleet/prod.yaml', 'policies/own.yaml', 'policies/crd.yaml'])
      fs.cpSync(at(file), at(`projects/github/${file}`));
    fs.cpSync(at('cluster-objects'), at('projects/github/cluster-objects/prod'), { recursive: true });
    const [{ entry }] = parse(read('projects/github/.pre-commit-hooks.yaml'));

    const args = [`projects/github/${entry}`, '--cluster', 'prod', 'manifests/needs-facts.yaml'];
    const { status, stdout } = spawnSync('bash', args, { cwd: at('.'), env: withPrograms(), encoding: 'utf8' });
    expect([status, stdout]).toEqual([1, expect.stringContaining('frozen objects')]);
  });

  it('a sync takes the cluster as its own, and its sender keeps the right to the reports', async () => {
    await serve(0);
    fs.renameSync(at('kept-key.pem'), at(KEY));

    expectRecorded('sync', await json('sync --allow-stale --allow-deletion', [0]));
    expectNames(at('postern-clusters/prod'), ['POSTERN_TOKEN', 'postern-reports', 'postern-audit', 'openreports.io']);
  });

  it('a rollback goes back to the revision without the list of exceptions', async () => {
    expectRecorded('rollback', await json('rollback --to=1 --deployed', [0]));
    await serve(0);

    expect(await patchOf('mutations: together with a validation')).toContain('128Mi');
    expect(await patchOf('mutations: a Pod of the excepted Deployment')).not.toContain('gpu');
  });

  it('`suspend` keeps its report', async () => expectRecorded('suspend', await json('suspend prod', [0])));
}

await testRelease(
  '0.7.0',
  { 'base: a label': false, 'changes: a new object': false },
  { keepsUrl: true, keepsOldMode: true, afterInit: addProjects, more },
);
