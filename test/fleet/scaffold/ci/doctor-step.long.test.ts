/** GitHub's hourly job, with a stand-in for the command. */
import { expect, it } from 'vitest';
import { runJob } from '../job.ts';

it.each([
  ['nothing is due', ':', ':', { status: 0, startsRun: false }],
  ['a refresh is due', ':', 'echo plan', { status: 0, startsRun: true }],
  ['a refresh is due while the doctor fails', 'return 1', 'echo plan', { status: 1, startsRun: true }],
  ['the plan fails for one cluster', ':', 'echo plan; return 1', { status: 1, startsRun: true }],
  ['the store does not answer', 'return 3', 'return 3', { status: 3, startsRun: false }],
])('if %s, the job starts a run only for a plan, and keeps the exit code', (_, doctor, refresh, expected) => {
  const programs = `gh() { echo "$*"; }; node() { if [[ $2 == doctor ]]; then ${doctor}; else ${refresh}; fi; }`;

  const { status, lines } = runJob('doctor', { programs });

  expect({ status, startsRun: lines.includes('workflow run policies.yml --ref main -f action=finish') }).toEqual(
    expected,
  );
});

it('the doctor notifies the address in the secret', () => {
  const [programs, secrets] = ['node() { echo "$2 $3 $POSTERN_NOTIFY_URL"; }', { POSTERN_NOTIFY_URL: 'chat' }];

  expect(runJob('doctor', { programs, secrets }).lines).toContain('doctor --notify chat');
});

const RENEWAL = 'would renew the URLs of prod';

it.each([
  ['no rule', 'echo 0', RENEWAL, true, /^$/],
  ['required reviewers', 'echo 1', RENEWAL, false, /^::notice::.*not renewed: .* needs an approval/],
  ['rules that cannot be read', 'return 1', RENEWAL, false, /^::warning::.*not renewed: .* cannot read/],
  ['required reviewers', 'echo 1', 'plan for 1 cluster', true, /^$/],
])('in an environment with %s, a renewal never waits in the queue (%s, %s)', (_, rules, plan, startsRun, note) => {
  const gh = `gh() { if [[ $2 == repos/acme/fleet/environments/* ]]; then ${rules}; else echo "$*"; fi; }`;
  const programs = `GITHUB_REPOSITORY=acme/fleet; ${gh}; node() { [[ $3 != --refresh ]] || echo '${plan}'; }`;

  const { status, lines, stderr } = runJob('doctor', { programs });
  expect([status, lines.includes('workflow run policies.yml --ref main -f action=finish')]).toEqual([0, startsRun]);
  expect(stderr).toMatch(note);
});
