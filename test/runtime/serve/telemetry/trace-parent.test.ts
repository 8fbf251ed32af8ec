import { expect, it } from 'vitest';
import { parseTraceParent } from '#runtime/serve/telemetry/trace-parent.ts';

const [traceId, spanId] = ['4bf92f3577b34da6a3ce929d0e0e4736', '00f067aa0ba902b7'];
const IDS = `${traceId}-${spanId}`;

it.each([
  { kind: 'a sampled trace', header: `00-${IDS}-01`, traceFlags: 1 },
  { kind: 'another trace', header: `00-${IDS}-00`, traceFlags: 0 },
  { kind: 'a later version', header: `01-${IDS}-11-further`, traceFlags: 17 },
])('the ids of $kind are taken', ({ header, traceFlags }) => {
  expect(parseTraceParent(header)).toEqual({ traceId, spanId, traceFlags });
});

it.each([
  { fault: 'no header', header: null },
  { fault: "a user's text", header: '00-some-text-01' },
  { fault: 'text before it', header: `x00-${IDS}-01` },
  { fault: 'text after it', header: `00-${IDS}-01-text` },
  { fault: 'two headers', header: `00-${IDS}-01, 00-${IDS}-01` },
  { fault: 'upper case', header: `00-${IDS.toUpperCase()}-01` },
  { fault: 'a trace of zeros', header: `00-${'0'.repeat(32)}-${spanId}-01` },
  { fault: 'a span of zeros', header: `00-${traceId}-${'0'.repeat(16)}-01` },
  { fault: 'the version ff', header: `ff-${IDS}-01` },
])('nothing is taken from $fault', ({ header }) => {
  expect(parseTraceParent(header)).toBeUndefined();
});
