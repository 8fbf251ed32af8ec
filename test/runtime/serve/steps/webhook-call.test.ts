import { expect, it } from 'vitest';
import { parseCaller } from '#engine/webhook';
import { isProbe } from '#runtime/serve/steps/webhook-call.ts';

it.each([
  { entry: 'routing-abc.probe', skipsPolicies: true },
  { entry: 'routing-abc.fail', skipsPolicies: false },
  { entry: 'probe', skipsPolicies: false },
])('a call of $entry is a probe, which no policy decides: $skipsPolicies', ({ entry, skipsPolicies }) => {
  expect(isProbe(parseCaller(entry))).toBe(skipsPolicies);
});
