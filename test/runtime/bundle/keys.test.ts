import { expect, it } from 'vitest';
import * as keys from '#runtime/bundle/keys.ts';

// Each release reads and writes the same store, so no key may change.
it.each([
  { make: () => keys.bundleKey('sha256-a'), key: 'bundles/sha256-a.json.gz', isUnsigned: true },
  { make: () => keys.routingKey('r'), key: 'routings/r.json.gz', isUnsigned: true },
  { make: () => keys.HEAD_KEY, key: 'head.json', isUnsigned: true },
  { make: () => keys.violationsKey('a', 0, 'b'), key: 'violations/a/1970-01-01t00/b.ndjson.gz', isUnsigned: true },
  { make: () => keys.channelKey('a'), key: 'channels/a.json', isUnsigned: false },
  { make: () => keys.revisionKey('a', 2), key: 'channels/a/2.json', isUnsigned: false },
  { make: () => keys.clusterKey('a'), key: 'clusters/a.json', isUnsigned: false },
  { make: () => keys.retiredKey('a', 'r'), key: 'retired/a/r.json', isUnsigned: false },
  { make: () => keys.factsKey('a'), key: 'facts/a.json.gz', isUnsigned: false },
  { make: () => keys.factsBaseKey('a', 1), key: 'facts/a/base-1.json.gz', isUnsigned: false },
  { make: () => keys.probeKey('a'), key: 'probes/a.json.gz', isUnsigned: false },
  { make: () => keys.copyNoticeKey('a'), key: 'probes/a/copy.json.gz', isUnsigned: false },
  { make: () => keys.waitKey('sha256-abcdef'), key: 'probes/waits/def', isUnsigned: false },
  { make: () => keys.auditKey('a'), key: 'audits/a.json.gz', isUnsigned: false },
  { make: () => keys.inventoryKey('a'), key: 'inventories/a.json.gz', isUnsigned: false },
])('$key is where it has always been, and is read without a signature: $isUnsigned', ({ make, key, isUnsigned }) => {
  expect(make()).toBe(key);
  expect(keys.isUnsigned(key)).toBe(isUnsigned);
});
