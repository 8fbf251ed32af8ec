/**
 * The store of 0.16.0. Its project sets no fail mode. `prod` is exported and has a suspension.
 * `next` is connected by hand, and its bundle has an exception with `objects` but no `namespaces`.
 */
import fs from 'node:fs';
import { afterInit, callsOf, testAnswers, testLogLines } from './recorded-fleet.ts';
import { testRelease } from './recorded-release.ts';

const { written, reviews } = JSON.parse(fs.readFileSync('test/compat/fixtures/0.16.0/reviews.json', 'utf8'));

function more(release) {
  testAnswers(release, [{ project: '.', time: written, calls: callsOf(reviews) }]);
  testLogLines(release);
}

const afterWrites = { suspended: false, compliant: true, 'excepted in every namespace': true };
await testRelease('0.16.0', afterWrites, { keepsUrl: true, afterInit, more });
