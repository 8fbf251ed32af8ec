import { expect, it } from 'vitest';
import { logLine } from '#runtime/serve';

const NOTE = " (allowed by exception 'legacy' until 2099-01-01T00:00:00Z)";

function loggedMessage(message: string): string {
  const decisions = [{ policy: 'p', action: 'Warn', message }] as const;
  const line = logLine(
    { event: 'review', cluster: 'prod', phase: 'validate', result: 'allowed', seconds: 0, decisions },
    0,
  );
  return JSON.parse(line).decisions[0].message;
}

it('cuts a text after 1,000 characters', () => {
  expect(loggedMessage('x'.repeat(1_001))).toBe(`${'x'.repeat(1_000)}…`);
});

it.each([
  ['fits only without it', 'x'.repeat(990), 'x'.repeat(990)],
  ['is too long', 'x'.repeat(2_000), `${'x'.repeat(1_000)}…`],
  ['was cut before', `${'x'.repeat(1_000)}…`, `${'x'.repeat(1_000)}…`],
])("keeps an exception's note on a message that %s", (_, message, expected) => {
  expect(loggedMessage(message + NOTE)).toBe(expected + NOTE);
});
