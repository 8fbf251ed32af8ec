/**
 * Each command, flag and result of the library of 0.16.0. Its project sets no fail mode. `prod` is exported and has a
 * suspension. `next` is connected by hand, and its bundle has an exception with `objects` but no `namespaces`.
 */
import fs from 'node:fs';
import { testNames } from './kept-names.ts';
import { afterInit, callsOf, testAnswers, testLogLines } from './recorded-fleet.ts';
import { testRelease } from './recorded-release.ts';

const { written, reviews } = JSON.parse(fs.readFileSync('test/compat/fixtures/0.16.0/reviews.json', 'utf8'));

function more(release) {
  testAnswers(release, [{ project: '.', time: written, calls: callsOf(reviews) }]);
  testLogLines(release);
  testNames(release);
}

/** No sync can close this export, so an outage refuses nothing there. That release judged it as closed. */
function correct(_, commands) {
  commands.find(([line]) => line.endsWith('--outage'))[1] = 0;
}

const afterWrites = { suspended: false, compliant: true, 'excepted in every namespace': true };
await testRelease('0.16.0', afterWrites, { keepsUrl: true, afterInit, more, correct });
