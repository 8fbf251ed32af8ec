/**
 * The store of 0.15.0. The document of `prod` has a suspension, a narrowing and a pattern of namespaces
 * inside `connection`, and the channel `edge` has a bundle for Kubernetes 1.38.
 */
import fs from 'node:fs';
import { afterInit, callsOf, testAnswers, testLogLines } from './recorded-fleet.ts';
import { testRelease } from './recorded-release.ts';

const { written, reviews } = JSON.parse(fs.readFileSync('test/compat/fixtures/0.15.0/reviews.json', 'utf8'));

function more(release) {
  testAnswers(release, [{ project: '.', time: written, calls: callsOf(reviews) }]);
  testLogLines(release);
}

await testRelease('0.15.0', { suspended: false, compliant: true }, { keepsUrl: true, afterInit, more });
