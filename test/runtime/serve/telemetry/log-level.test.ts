import { expect, it, vi } from 'vitest';
import { readSettings } from '#runtime/settings';

const RECORDS = {
  plain: { result: 'allowed' },
  warned: { result: 'allowed', warnings: 1 },
  audited: { result: 'allowed', decisions: [{ action: 'Audit' }] },
  waiting: { result: 'allowed', waited: { store: 0.499 } },
  slow: { result: 'allowed', waited: { store: 0.25, registry: 0.25 } },
  denied: { result: 'denied' },
  undecided: { result: 'unavailable' },
  check: { event: 'check' },
};

function logged(variables) {
  const written = [];
  const { log } = readSettings(variables, (record) => written.push(record));
  for (const [name, record] of Object.entries(RECORDS)) log({ event: 'review', name, ...record });
  return written.map(({ name, sampled = '' }) => `${name}${sampled}`).join(' ');
}

it.each([
  ['', 'plain warned audited waiting slow denied undecided check'],
  ['warn', 'warned audited slow denied undecided check'],
  ['ERROR', 'undecided check'],
])('the level %j logs: %s', (level, names) => {
  expect(logged({ POSTERN_LOG_LEVEL: level })).toBe(names);
});

it('a sample of the rest says its share', () => {
  const random = vi.spyOn(Math, 'random').mockReturnValue(0.11).mockReturnValueOnce(0.09);
  expect(logged({ POSTERN_LOG_LEVEL: 'error', POSTERN_LOG_SAMPLE: '0.1' })).toBe('plain0.1 undecided check');
  random.mockRestore();
});

it.each([
  ['POSTERN_LOG_LEVEL', 'loud'],
  ['POSTERN_LOG_SAMPLE', '10'],
  ['POSTERN_LOG_SAMPLE', '1%'],
])('%s=%s stops the start', (name, value) => {
  expect(() => readSettings({ [name]: value })).toThrow(`${name} must be`);
});
