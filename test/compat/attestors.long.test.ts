/** A frozen bundle of format 3: the three shipped policies for images, with a key and an identity. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { assumedCluster, decideThroughPhases } from '#authoring/simulate';
import { loadEngine } from '#runtime/admission';
import { decodeBundle } from '#runtime/bundle';
import { reviewOf } from '../support/images/documents.ts';
import { PROVENANCE } from '../support/images/signing.ts';

it.each([
  [['image-signatures'], true],
  [[], false],
])('a stored bundle with attestors decides an image signed by %j', async (signedBy, allowed) => {
  const { compiled } = await decodeBundle(readFileSync('test/compat/fixtures/format-3/attestors.json.gz'), undefined);
  const image = 'registry.invalid/your-team/api:1';
  const images = [{ image, signedBy, attestations: [{ attestor: 'image-provenance', predicateType: PROVENANCE }] }];
  const { request } = JSON.parse(reviewOf([image]));
  expect(
    await decideThroughPhases(loadEngine(compiled), request, assumedCluster({ params: new Map(), images })),
  ).toMatchObject({
    allowed,
  });
});
