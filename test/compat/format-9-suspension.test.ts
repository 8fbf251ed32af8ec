/** Format 9: a cluster's document with suspensions. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { decodeCluster, isInEffect } from '#runtime/bundle';

const frozen = new Uint8Array(readFileSync('test/compat/fixtures/format-9/suspended-cluster.json'));

it('a frozen document has a suspension that was ended, and one that holds', () => {
  const { suspensions } = decodeCluster(frozen);
  const now = Date.parse('2027-01-01T00:30:00Z');

  expect(suspensions.map((suspension) => [suspension.policy, isInEffect(suspension, now)])).toEqual([
    ['guard', false],
    ['strict', true],
  ]);
});
