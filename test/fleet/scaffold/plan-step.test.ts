/** The step of the generated workflow that plans, with a stand-in for the command. */
import { spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { workflowText } from '#fleet/scaffold/workflow/workflow.ts';

const { run } = parse(workflowText({ address: { scheme: 's3' }, defaultBranch: 'main' }, [])).jobs.plan.steps.at(-1);

it.each([
  [
    'a whole plan',
    'echo "$@"',
    { status: 0, stdout: expect.stringMatching(/sync --dry-run --impact -o markdown.*\n$/) },
  ],
  [
    'an impact that is not fully known',
    'echo plan; return 3',
    { status: 0, stdout: expect.stringContaining('::warning::') },
  ],
  ['a store that does not answer', 'return 3', { status: 1 }],
  ['a cluster that fails', 'echo plan; return 1', { status: 1 }],
])('%s', async (_, command, expected) => {
  const folder = await mkdtemp(join(tmpdir(), 'postern-plan-step-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const env = { ...process.env, GITHUB_STEP_SUMMARY: join(folder, 'summary') };
  const args = ['--norc', '-eo', 'pipefail', '-c', `node() { ${command}; }\n${run}`];
  const { status, stdout } = spawnSync('bash', args, { env, encoding: 'utf8' });
  expect({ status, stdout }).toMatchObject(expected);
});
