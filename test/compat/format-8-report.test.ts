/** Format 8: a sender's report names the native policies of others, and the format that the function reads. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { DOCUMENT_FORMAT } from '#runtime/bundle';
import { senderReportIn } from '#runtime/report-schemas';
import { sendProbe } from '#sender';
import { createWorld } from '../fleet/operations/world.ts';
import { policy } from '../support/fixtures/manifests.ts';

it('the frozen report opens whole', () => {
  const frozen = JSON.parse(readFileSync('test/compat/fixtures/format-8/report.json', 'utf8'));

  expect(senderReportIn(frozen).proof).toMatchObject({
    foreign: { validating: [{ name: 'maps', hasWildcard: false }], mutating: [] },
    probed: { report: { format: 8 } },
  });
});

it("a sender's report has the format that the function reads", async () => {
  const world = await createWorld({ prod: { sender: true } });
  await world.sync([policy('maps')]);

  const { proof } = await sendProbe(world.fleet(), 'prod');
  expect(proof.probed.report.format).toBe(DOCUMENT_FORMAT);
});
