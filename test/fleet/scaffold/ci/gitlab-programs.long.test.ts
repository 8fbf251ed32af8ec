/** On GitLab, a job installs the programs that the image of Node lacks. Functions of Bash stand in for the downloads. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { projectScript } from '#fleet/scaffold/ci/scripts.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const KUBECTL = '#!/bin/bash\n';

/** All that the image has, as far as the scripts call it. */
const IN_IMAGE = 'bash dirname tr printenv tee grep mktemp sha256sum chmod mkdir rm';

const STAND_INS = `
uname() { echo x86_64; }
curl() { echo "download \${*: -1}" >&2; printf %s "$DOWNLOAD" > "\${*: -2:1}"; }
apt-get() { [[ $1 == update ]] || { echo "install \${*: -1}"; echo '#!/bin/bash' > bin/aws; chmod +x bin/aws; }; }
node() { echo "$2 has:" $(for program in kubectl aws; do type -P $program > /dev/null && echo $program; done); }`;

function runJob(job, { kubeconfig, has = [], ...variables }) {
  const cwd = temporaryFolder('programs');
  const write = (path, text) => fs.writeFileSync(join(cwd, path), text, { mode: 0o755 });

  fs.cpSync('deploy/ci', join(cwd, 'postern/ci'), { recursive: true });
  write('postern/ci/project.sh', projectScript({ address: { scheme: 's3', account: '' }, defaultBranch: 'main' }));
  const checksum = createHash('sha256').update(KUBECTL).digest('hex');
  write('postern/ci/programs.sh', fs.readFileSync('deploy/ci/programs.sh', 'utf8').replace(/(?<=AMD64=)\w+/, checksum));

  fs.mkdirSync(join(cwd, 'bin'));
  for (const program of has) write(`bin/${program}`, KUBECTL);
  if (kubeconfig) write('kubeconfig', kubeconfig);

  const env = {
    PATH: process.env.PATH,
    TMPDIR: cwd,
    GITLAB_CI: 'true',
    CI_PIPELINE_SOURCE: 'schedule',
    CI_COMMIT_REF_PROTECTED: 'true',
    DOWNLOAD: KUBECTL,
    ...(kubeconfig && { KUBECONFIG: join(cwd, 'kubeconfig') }),
    ...variables,
  };
  const script = `ln -s $(type -P ${IN_IMAGE}) bin; PATH=$PWD/bin\n${STAND_INS}\nexec bash postern/ci/job.sh ${job} 2>&1`;
  const { status, stdout } = spawnSync('bash', ['--norc', '-ac', script], { cwd, env, encoding: 'utf8' });
  return [status, ...stdout.trim().split('\n')];
}

const DOWNLOAD = 'download https://dl.k8s.io/release/v1.34.3/bin/linux/amd64/kubectl';
const WITH_TOKEN = 'users: [{user: {token: a}}]';

it.each([
  ['doctor', {}, ['doctor has:']],
  ['doctor', { kubeconfig: WITH_TOKEN }, [DOWNLOAD, 'doctor has: kubectl']],
  ['plan', { kubeconfig: WITH_TOKEN }, [DOWNLOAD, 'sync has: kubectl']],
  ['test', { kubeconfig: WITH_TOKEN }, ['lint has:', 'test has:']],
  ['sync', { kubeconfig: 'exec:\n  command: aws\n' }, [DOWNLOAD, 'install awscli', 'sync has: kubectl aws']],
  ['sync', { kubeconfig: 'command: aws', has: ['kubectl', 'aws'] }, ['sync has: kubectl aws']],
  ['sync', { POSTERN_SIGNING_KEY_SECRET: 'key' }, ['install awscli', 'sync has: aws']],
])('the job %s with %j', (job, settings, lines) => {
  expect(runJob(job, settings)).toEqual([0, ...lines]);
});

it('a download with another checksum is not run, and the job goes on', () => {
  const printed = runJob('sync', { kubeconfig: WITH_TOKEN, DOWNLOAD: 'something else' });

  expect(printed.slice(-2)).toEqual([expect.stringContaining('kubectl could not be installed'), 'sync has:']);
});

it('the schedule of the manual leaves more than half of the 400 minutes of the free plan, except on Cloudflare', () => {
  const [, hours] = /Pipeline schedules \| `\d+ (\S+) \* \* \*`/.exec(fs.readFileSync('docs/deploy/gitlab.md', 'utf8'));
  const runsADay = hours === '*' ? 24 : hours.split(',').length;

  // `sync`, `doctor` and `rollup`; Cloudflare adds `alarm`. `doctor` posts warnings only in the hour from 08:00 UTC.
  expect(runsADay * 30 * 3).toBeLessThan(200);
  expect(hours.split(',')).toContain('8');
});
