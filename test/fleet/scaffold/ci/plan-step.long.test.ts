/** The step of the generated workflow that plans, with a stand-in for the command. */
import { expect, it } from 'vitest';
import { runJob } from '../job.ts';

it.each([
  [
    'a whole plan',
    'echo "$@"',
    { status: 0, stdout: expect.stringMatching(/sync --dry-run --impact -o markdown.*\n$/) },
  ],
  [
    'an impact that is not fully known',
    'echo plan; return 3',
    { status: 0, stderr: expect.stringContaining('::warning::') },
  ],
  ['a store that does not answer', 'return 3', { status: 3 }],
  ['a cluster that fails', 'echo plan; return 1', { status: 1 }],
])('%s', (_, command, expected) => {
  expect(runJob('plan', { programs: `node() { ${command}; }` })).toMatchObject(expected);
});

it.each([
  ['allow-any-loss', true],
  ['other', false],
])('with the label %s, the plan allows any loss: %s', (name, isAllowed) => {
  const github = { event: { pull_request: { labels: [{ name }] } } };

  expect(runJob('plan', { github }).stdout.includes('--allow-any-loss')).toBe(isAllowed);
});
