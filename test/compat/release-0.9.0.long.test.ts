/**
 * What 0.9.0 added to store format 9: webhooks that split the requests by namespace, ten selectors of `Deny` bindings, the
 * cluster `next` with Kubernetes 1.38, native policies with their terms, and the Jobs of a CronJob in a roll-up.
 */
import fs from 'node:fs';
import { expect, it } from 'vitest';
import {
  afterInit,
  callsOf,
  completeProject,
  KEY,
  testAnswers,
  testLaterCommands,
  testLogLines,
} from './recorded-fleet.ts';
import { testRelease } from './recorded-release.ts';

const frozen = (name) => JSON.parse(fs.readFileSync(`test/compat/fixtures/0.9.0/${name}.json`, 'utf8'));
const { written, reviews } = frozen('reviews');

function addProjects(release) {
  afterInit(release);
  completeProject(release, 'rolled');
}

function more(release) {
  const { json, at, serve, verdict, expectRecorded } = release;

  testAnswers(release, [{ project: '.', time: written, calls: callsOf(reviews) }]);
  testLogLines(release);
  testLaterCommands(release);

  it('a sync takes the clusters as its own, and a rollback goes back to the revision without `isMask`', async () => {
    await serve(0);
    fs.renameSync(at('kept-key.pem'), at(KEY));

    expectRecorded('sync', await json('sync --kubernetes 1.38 --allow-stale --allow-deletion', [0]));
    expectRecorded('rollback', await json('rollback --to=1 --deployed', [0]));

    await serve(0);
    expect(await verdict('1.38: isMask')).toBe(true);
  });
}

await testRelease(
  '0.9.0',
  { '1.38: isMask': false },
  { keepsUrl: true, keepsOldMode: true, afterInit: addProjects, more },
);
