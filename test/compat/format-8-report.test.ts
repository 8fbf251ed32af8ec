/** Format 8: a sender's report names the native policies of others, and the format that the function reads. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { senderReportIn } from '#runtime/report-schemas';

it('the frozen report opens whole', () => {
  const frozen = JSON.parse(readFileSync('test/compat/fixtures/format-8/report.json', 'utf8'));

  expect(senderReportIn(frozen).proof).toMatchObject({
    foreign: { validating: [{ name: 'maps', hasWildcard: false }], mutating: [] },
    probed: { report: { format: 8 } },
  });
});
