/** How a probe words the API server's errors. A sender stores these words, and `status` prints them. */
import { expect, it } from 'vitest';
import { PROBE_WEBHOOK } from '#compiler/webhook';
import { probeCluster } from '#fleet/operations/observe/probe.ts';

it('does not blame a missing bundle for each 503, since the API server hides the cause', async () => {
  const text = `failed calling webhook "${PROBE_WEBHOOK}": the server is currently unable to handle the request`;
  const probed = await probeCluster({ dryRun: async () => ({ isAdmitted: false, text }) }, 'installed');

  expect(probed).toMatchObject({ kind: 'failed', code: 'unavailable' });
  expect(probed.reason).toMatch(/it is unavailable, for example .* \(503\)$/);
});
