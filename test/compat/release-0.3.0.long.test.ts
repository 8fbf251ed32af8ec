import fs from 'node:fs';
import { expect, it } from 'vitest';
import { testRelease } from './recorded-release.ts';

/** `null` takes back what `clusterDefaults` says, so this cluster must state the old mode itself. */
function afterInit({ at, read }) {
  fs.writeFileSync(at('fleet/dev.yaml'), read('fleet/dev.yaml').replace('"failClosed": null', '"failClosed": false'));
}

function more({ json, read, expectRecorded }) {
  it('a day later, the senders are silent', async () => {
    const { clusters } = await json('status', [1], 1);
    expectRecorded(
      'status, later',
      clusters.map(({ name, sender }) => ({ name, isSilent: sender?.isSilent ?? null })),
    );
  });

  // Without the old signing key, the clusters get new tokens.
  it('its files for GitOps can be written again, still filter, and can be suspended', async () => {
    const { clusters } = await json('sync --rotate', [0, 1]);
    expect(clusters.map(({ name }) => name).sort()).toEqual(['dev', 'edge', 'prod']);
    for (const { name } of clusters) {
      expect(read(`clusters/${name}/webhooks.yaml`)).toContain(`timeoutSeconds: ${name === 'edge' ? 3 : 20}`);
      expect(read(`.postern/clusters/${name}.yaml`)).toMatch(/postern-token.*POSTERN_TOKEN/s);
    }
    const isCalled = async (object) =>
      (await json(`webhooks explain -f clusters/edge/webhooks.yaml objects/${object}.yaml`, [0])).some(
        ({ phase, outcome }) => phase === 'validate' && outcome === 'called',
      );
    expect([await isCalled('compliant'), await isCalled('foreign')]).toEqual([false, true]);
    expectRecorded('suspend', await json('suspend edge', [0]));
  });
}

await testRelease(
  '0.3.0',
  { 'shadow decides nothing': false, violator: false, 'exception: one check': false, 'exception: patterns': true },
  { keepsUrl: true, keepsOldMode: true, afterInit, more },
);
