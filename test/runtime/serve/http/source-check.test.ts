import { expect, it } from 'vitest';
import { digestOf, toBytes } from '#runtime/bundle';
import { createSourceCheck } from '#runtime/serve/http/source-check.ts';

const SOURCES = { ranges: ['203.0.113.0/24'], probeToken: await digestOf(toBytes('secret')) };
const ELSEWHERE = '198.51.100.1';

it.each([
  { name: 'anywhere, without ranges', source: ELSEWHERE, sources: null, mayCall: true },
  { name: 'a range', source: '203.0.113.7', mayCall: true },
  { name: 'elsewhere', source: ELSEWHERE, mayCall: false },
  { name: 'an unknown address', source: '', mayCall: false },
  { name: 'a command with the token for probes', source: ELSEWHERE, isProbe: true, token: 'secret', mayCall: true },
  { name: 'elsewhere, as a probe without it', source: ELSEWHERE, isProbe: true, mayCall: false },
  { name: 'elsewhere, as a probe with another', source: ELSEWHERE, isProbe: true, token: 'guess', mayCall: false },
  { name: 'elsewhere, as a review with it', source: ELSEWHERE, token: 'secret', mayCall: false },
])('a call from $name is let in: $mayCall', async ({ source, sources = SOURCES, isProbe = false, token, mayCall }) => {
  const logs = [];
  const check = createSourceCheck(Date.now, (record) => logs.push(record));
  const request = { headers: new Headers(token && { authorization: `Bearer ${token}` }) };

  expect(await check({ cluster: 'prod', source, request }, sources, isProbe)).toBe(mayCall);
  expect(logs).toEqual(mayCall ? [] : [{ event: 'rejected-source', cluster: 'prod', count: 1, address: source }]);
});
