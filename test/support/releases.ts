/** The releases that tests upgrade from. docs/maintainers/releasing.md says when to add one. */

/** The newest first. `version` also names the release's frozen project in test/compat/fixtures. */
export const RELEASES = [
  { version: '0.17.0', commit: '4f6bbb35' },
  { version: '0.16.0', commit: '82c5a2bf' },
  { version: '0.15.0', commit: 'ec6f2ab5' },
  { version: '0.14.0', commit: '7a9a5466' },
  { version: '0.13.0', commit: 'c451c5c5' },
  { version: '0.12.0', commit: '0afd114a' },
  { version: '0.11.0', commit: 'f68f4b52' },
  { version: '0.10.0', commit: '614e45ff' },
  { version: '0.9.0', commit: '8c45964f' },
  { version: '0.8.0', commit: '5e4c9489' },
  { version: '0.7.0', commit: 'a6540b5' },
  { version: '0.6.0', commit: '1cfc54b' },
  { version: '0.5.0', commit: 'cac01ea' },
];

/** The release before this tree. Each run of `.ci/run` upgrades from it, and goes back to it. */
export const [LAST_RELEASE] = RELEASES;
