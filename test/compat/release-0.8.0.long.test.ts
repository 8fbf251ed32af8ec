/**
 * Store format 9: suspensions of policies that hold or have ended, `mutateFirst` with ranges of names, records by workload,
 * and a roll-up. In `later`, a source of params is old, and a third revision reads more than its last state has.
 */
import fs from 'node:fs';
import { it } from 'vitest';
import {
  afterInit,
  callsOf,
  completeProject,
  KEY,
  testAnswers,
  testLaterCommands,
  testLogLines,
  testProjectUpgrades,
} from './recorded-fleet.ts';
import { testRelease } from './recorded-release.ts';

const frozen = (name) => JSON.parse(fs.readFileSync(`test/compat/fixtures/0.8.0/${name}.json`, 'utf8'));
const { written, later, reviews } = frozen('reviews');

const STATES = [
  { project: '.', time: written, calls: callsOf(reviews.filter(({ isLater }) => !isLater)) },
  { project: 'later', time: later, calls: callsOf(reviews.filter(({ isLater }) => isLater)) },
];

function addProjects(release) {
  afterInit(release);
  for (const project of ['later', 'rolled']) completeProject(release, project);
}

function more(release) {
  const { json, at, serve, expectRecorded } = release;

  testAnswers(release, STATES);
  testLogLines(release);
  testLaterCommands(release);
  testProjectUpgrades(release);

  it('a sync takes the clusters as its own, and a suspension of that release can be rolled back over and ended', async () => {
    await serve(0);
    fs.renameSync(at('kept-key.pem'), at(KEY));

    expectRecorded('sync', await json('sync --allow-stale --allow-deletion', [0]));
    expectRecorded('rollback', await json('rollback --to=1 --deployed', [0]));
    expectRecorded('resume', await json('suspend prod --policy latest-tag --resume', [0]));
  });
}

await testRelease(
  '0.8.0',
  { 'suspended: it was resumed': false, 'changes: a new label': false },
  { keepsUrl: true, keepsOldMode: true, afterInit: addProjects, more },
);
