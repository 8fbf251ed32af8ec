/**
 * Each command, flag and result of the library of 0.15.0. The document of `prod` has a suspension, a narrowing and a
 * pattern of namespaces inside `connection`, and the channel `edge` has a bundle for Kubernetes 1.38.
 */
import fs from 'node:fs';
import { testNames } from './kept-names.ts';
import { afterInit, callsOf, testAnswers, testLogLines } from './recorded-fleet.ts';
import { testRelease } from './recorded-release.ts';

const { written, reviews } = JSON.parse(fs.readFileSync('test/compat/fixtures/0.15.0/reviews.json', 'utf8'));

function more(release) {
  testAnswers(release, [{ project: '.', time: written, calls: callsOf(reviews) }]);
  testLogLines(release);
  testNames(release);
}

/** That release denied an object by guessing a param and the labels of its namespace. */
function correct(json) {
  const guessed = json['check manifests --cluster next -o json']['<some>'].at(-1);
  guessed.result = 'not checked';
  guessed.findings = ['reserved-names', 'team'].map((policy) => ({ policy, action: 'NotChecked', couldDeny: true }));
}

await testRelease('0.15.0', { suspended: false, compliant: true }, { keepsUrl: true, afterInit, more, correct });
