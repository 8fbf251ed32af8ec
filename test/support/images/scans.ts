/** The policy for scans in docs/guides/images.md, and the scans that it reads. */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { policy } from '../fixtures/manifests.ts';
import { DAY_MS } from './signing.ts';

export const SCAN = 'https://example.com/scan';
const START = Date.now();

/** It needs an attestor named `scans`. */
export function guideScanPolicy() {
  const [text] = /^variables:\n.*?(?=^```)/ms.exec(readFileSync('docs/guides/images.md', 'utf8'));
  return policy('scans', 'false', { resources: ['pods'], spec: parse(text) });
}

/** The options of `sign` for a scan that was filed when it was made. Its bundle has about `bytes`, and its time comes last. */
export function scanOf({ daysAgo, critical, bytes = 0 }) {
  const filedAt = START - daysAgo * DAY_MS;
  const predicate = { critical, findings: 'x'.repeat(bytes * 0.75), scannedAt: new Date(filedAt).toISOString() };
  return { type: SCAN, predicate, filedAt };
}
