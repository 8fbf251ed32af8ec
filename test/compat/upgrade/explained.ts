/** Which entry of the changelog explains a difference. */
import { readFileSync } from 'node:fs';
import { VERSION } from './release.ts';

/** Each is `[differences, words of their entry]`. */
const EXPLANATIONS = [
  [/^policies[\w-]*\.yml: jobs\.test\.if: .* -> .* && !inputs\.no-publish"$/, '`no-publish` only updates'],
  [/^policies\.yml: [\w-]*postern-(?:test|deploy)\.rules\[.*_ACTION == \\"sync\\"/, '`no-publish` only updates'],
  [/^wrangler\.toml: \[\[rules\]\] globs = \["reserve(?:\.local)?\.mjs"\]/, '`reserve.local.mjs`'],
  [/^exit code of lint with an error in a policy: 0 -> 1$/, 'not valid YAML is an error'],
  // From 0.13.0.
  [/^policies[\w-]*\.yml: on\.workflow_dispatch\.inputs\.action\.options\["resign"\]: none/, 'the action `resign`'],
  [
    /^git(?:hub|lab)\.yaml: (?:Parameters\.SigningKeyArn|Conditions\.HasSigningKey|Resources\.Signing)\..*: none -> /,
    'the optional parameter `SigningKeyArn`',
  ],
  [/^(?:variables\.tf: variable "signing_key_arn"|main\.tf: locals \{ SigningKeyArn )/, '`signing_key_arn`'],
  [
    /^policies\.yaml\.tftpl: (?:signing:|- "kms:(?:Sign|GetPublicKey)"|Resource: "\$\{SigningKeyArn\}"): none/,
    '`signing_key_arn`',
  ],
  [
    /^roles\.tf: resource "aws_iam_policy" "this" \{ (?:.*local\.policies\.(?:rights\[each\.key\]|signing).*|Statement = concat\(|[})]+): /,
    '`signing_key_arn`',
  ],

  // From 0.12.0.
  [/^wrangler\.toml: \[observability\.traces\] (?:\S+|enabled = false): none -> written$/, '`[observability.traces]`'],

  // From 0.11.0.
  [/^policies[\w-]*\.yml: on\.workflow_dispatch\.inputs\.allow-failing\.type: none/, 'the input `allow-failing`'],

  // From 0.8.0.
  [/^policies[\w-]*\.yml: run-name: none -> /, '`run-name`'],

  // From 0.7.0.
  [
    /^policies\.yml: on\.workflow_dispatch\.inputs\.(?:action\.options\["\w+-policy"\]|for\.type|policy\.type): none/,
    '`suspend-policy`',
  ],
  [/^policies\.yml: concurrency\.group: .* -> .*endsWith\(inputs\.action, '-policy'\)/, '`suspend-policy`'],
  [/^policies\.yml: [\w-]*postern-policy\..*: none -> /, '`postern-policy`'],
  [
    /^policies\.yml: [\w-]*postern-sync\.rules\[.*_ACTION(?: !~ \S+-policy\)\$\/)?","when":"always"\}\]/,
    '`postern-policy`',
  ],

  // From 0.6.0.
  [/^file \.pre-commit-hooks\.yaml: none -> present$/, '`.pre-commit-hooks.yaml`'],
  [/ClusterRole\/postern-probe: rules.*"validatingadmissionpolicies".*"verbs":\["list"\]/, 'may now list Mutating'],
  [/Deployment\/postern-facts: .*tolerations.*"tolerationSeconds":5\}\]: none -> listed$/, 'two tolerations'],
  [/Deployment\/postern-facts: .*emptyDir\.medium: none -> "Memory"$/, '`emptyDir` is in memory'],

  // From 0.5.0.
  [/^verdict .*: warned -> denied, named by lint$/, 'excuses only what its values cause'],
  [
    /^exit code of (?:test|clusters) with an error in the file of a cluster: 2 -> 0$/,
    '`test` and `clusters` exit with 0',
  ],
  [/^exit code of sync .* with an error in the file of a cluster: 2 -> 1$/, '`sync` exits with 1'],
  [/^serverless\.yml: provider\.memorySize: 512 -> 1024$/, '1,024 MB'],
  [
    /^(?:serverless\.yml: custom\.violations:|wrangler\.toml: \[vars\] POSTERN_VIOLATIONS =)/,
    '`POSTERN_VIOLATIONS` on',
  ],
  [/^policies\.yml: jobs\.doctor\.permissions\.actions: none -> "write"$/, '`actions: write`'],
  [/^policies\.yml: jobs\.doctor\.gets\["secrets\.\w+_NOTIFY_URL"\]: none/, '`POSTERN_NOTIFY_URL`'],
  [/^policies\.yml: on\.workflow_dispatch\.inputs\.take-over\.type: none/, 'the input `take-over`'],
  [/^policies\.yml: jobs\.alarm\.uses\["actions\/checkout@/, '`alarm` checks out'],
];

/** The notes of each release after the judging one. */
const [NOTES] = readFileSync('CHANGELOG.md', 'utf8').split(`\n## ${VERSION} `);

export function unexplained(differences) {
  return differences.filter(
    (difference) => !EXPLANATIONS.some(([pattern, words]) => pattern.test(difference) && NOTES.includes(words)),
  );
}
