/** Which entry of the changelog explains a difference. */
import { readFileSync } from 'node:fs';
import { VERSION } from './release.ts';

/** Each is `[differences, words of their entry]`. */
const EXPLANATIONS = [
  [/^policies[\w-]*\.yml: jobs\.test\.if: .* -> .* && !inputs\.no-publish"$/, '`no-publish` only updates'],
  [/^policies\.yml: [\w-]*postern-(?:test|deploy)\.rules\[.*_ACTION == \\"sync\\"/, '`no-publish` only updates'],
  [/^wrangler\.toml: \[\[rules\]\] globs = \["reserve(?:\.local)?\.mjs"\]/, '`reserve.local.mjs`'],
  [/^exit code of lint with an error in a policy: 0 -> 1$/, 'not valid YAML is an error'],
  [
    /^facts-sender\.yaml: Resources\.Sender\.Properties\.PolicyDocument\.Statement\[.*s3:PutObject/,
    'a right that the sender does not need',
  ],
  [/Deployment\/postern-facts: .*annotations\.postern\/settings: .* -> none$/, 'writes to the bucket itself restarts'],
  [/ NetworkPolicy\/postern-facts: .*: none -> /, 'gets a NetworkPolicy'],
];

/** The notes of each release after the judging one. */
const [NOTES] = readFileSync('CHANGELOG.md', 'utf8').split(`\n## ${VERSION} `);

export function unexplained(differences) {
  return differences.filter(
    (difference) => !EXPLANATIONS.some(([pattern, words]) => pattern.test(difference) && NOTES.includes(words)),
  );
}
