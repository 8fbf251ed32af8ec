/**
 * Each command, flag and result of the library of 0.17.0. `prod` is exported, and has a suspension. Its mutations with
 * `Fail` and with `Ignore` share their webhooks. `next` is connected by hand, and has separate ones.
 */
import fs from 'node:fs';
import { testNames } from './kept-names.ts';
import { afterInit, callsOf, testAnswers, testLogLines } from './recorded-fleet.ts';
import { testRelease } from './recorded-release.ts';

const { written, reviews } = JSON.parse(fs.readFileSync('test/compat/fixtures/0.17.0/reviews.json', 'utf8'));

function more(release) {
  testAnswers(release, [{ project: '.', time: written, calls: callsOf(reviews) }]);
  testLogLines(release);
  testNames(release);
}

/** The recorded function happened to wait for its store, which a replay does only on a busy machine. */
function correct(json) {
  json['/metrics'].postern_review_wait_seconds_total = {};
  delete json['log of a patch'].waited;
}

const afterWrites = { suspended: false, compliant: true, 'excepted in every namespace': true };
await testRelease('0.17.0', afterWrites, { keepsUrl: true, afterInit, correct, more });
