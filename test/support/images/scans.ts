/** The policy for scans in docs/guides/images.md, and the scans that it reads. */
import { readFileSync } from 'node:fs';
import { parse, parseAllDocuments } from 'yaml';
import { policy } from '../fixtures/manifests.ts';
import { DAY_MS } from './signing.ts';

export const SCAN = 'https://example.com/scan';
const START = Date.now();

const GUIDE = readFileSync('docs/guides/images.md', 'utf8');

/** The policy for a scanner's own predicate. It needs an attestor named `scans`, as the next one does. */
export function guideScanPolicy() {
  const [text] = /^validations:\n.*?(?=^```)/ms.exec(GUIDE);
  return policy('scans', 'false', { resources: ['pods'], spec: parse(text) });
}

export function guideTrivyPolicy() {
  const [text] = /^apiVersion: admissionregistration.*?(?=^```)/ms.exec(GUIDE);
  return parseAllDocuments(text).map((document) => document.toJS());
}

/** The arguments of one of the recipe's commands, without the image. */
export function guideArguments(command) {
  return new RegExp(`^${command} (.*) "\\$IMAGE"$`, 'm').exec(GUIDE)[1].split(' ');
}

/** The options of `sign` for a scan that was filed when it was made. Its bundle has about `bytes`, and its time comes last. */
export function scanOf({ daysAgo, critical, bytes = 0 }) {
  const filedAt = START - daysAgo * DAY_MS;
  const predicate = { critical, findings: 'x'.repeat(bytes * 0.75), scannedAt: new Date(filedAt).toISOString() };
  return { type: SCAN, predicate, filedAt };
}
