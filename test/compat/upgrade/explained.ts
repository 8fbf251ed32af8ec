/** Which entry of the changelog explains a difference. */
import { readFileSync } from 'node:fs';
import { VERSION } from './release.ts';

/** Each is `[differences, words of their entry]`. */
const EXPLANATIONS = [[/inputs\.allow-deletion\.type: none -> /, 'takes the inputs `republish` and `allow-deletion`']];

/** The notes of each release after the judging one. */
const [NOTES] = readFileSync('CHANGELOG.md', 'utf8').split(`\n## ${VERSION} `);

export function unexplained(differences) {
  return differences.filter(
    (difference) => !EXPLANATIONS.some(([pattern, words]) => pattern.test(difference) && NOTES.includes(words)),
  );
}
