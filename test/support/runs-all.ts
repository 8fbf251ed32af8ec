/** With `POSTERN_TEST_ALL=1`, the tests that repeat a proof run too. CONTRIBUTING.md says what runs when. */
export const RUNS_ALL = Boolean(process.env['POSTERN_TEST_ALL']);
