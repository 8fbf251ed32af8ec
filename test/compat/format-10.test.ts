/** Format 10: a bundle that calls `images.newestAttestations`, and a channel that names it. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { assumedCluster, decideThroughPhases } from '#authoring/simulate';
import { loadEngine } from '#runtime/admission';
import { decodeBundle, encodeBundle, readChannel } from '#runtime/bundle';
import { createWorld } from '../fleet/operations/world.ts';
import { policy } from '../support/fixtures/manifests.ts';
import { attestorOf, compiledOf, reviewOf } from '../support/images/documents.ts';
import { guideScanPolicy, SCAN, scanOf } from '../support/images/scans.ts';
import { newKey } from '../support/images/signing.ts';

const attestor = attestorOf({ images: ['registry.test/*'], key: newKey().pem, transparencyLog: false }, 'scans');
const ALL_SCANS = policy('scans', "images.attestations('a', 'scans', 'scan') == []");

it.each([
  [[9, 0], true],
  [[0, 9], false],
])('a frozen bundle judges the last of the scans %j', async (findings, allowed) => {
  const { compiled } = await decodeBundle(
    readFileSync('test/compat/fixtures/format-10/newest-scan.json.gz'),
    undefined,
  );
  const image = 'registry.test/shop/api:1';
  const attestations = findings.map((critical, day) => ({
    attestor: 'scans',
    predicateType: SCAN,
    predicate: scanOf({ daysAgo: 2 - day, critical }).predicate,
  }));

  const { request } = JSON.parse(reviewOf([image]));
  const cluster = assumedCluster({ params: new Map(), images: [{ image, attestations }] });
  expect(await decideThroughPhases(loadEngine(compiled), request, cluster)).toMatchObject({ allowed });
});

it('only a bundle that calls the function has the format, which older functions refuse', async () => {
  const formatOf = async (policies) => {
    const { bytes } = await encodeBundle({ compiled: compiledOf([...policies, attestor]) });
    return JSON.parse(String(gunzipSync(bytes))).bundle;
  };
  expect([await formatOf(guideScanPolicy()), await formatOf(ALL_SCANS)]).toEqual([10, 3]);
});

it('a channel has the bundle format 10 as long as it has the call', async () => {
  const world = await createWorld();
  const formatAfter = async (policies) => {
    await world.publish([policies, attestor]);
    return (await readChannel(world.store, 'stable')).channel.bundleFormat;
  };

  expect([await formatAfter(guideScanPolicy()), await formatAfter(ALL_SCANS)]).toEqual([10, undefined]);
});
