/** The pipeline for GitLab, beside a job of the team. Each test goes on from the one before. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { runPostern } from '../../support/run-postern.ts';
import { startS3Double } from '../../support/s3-double.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { runnerPath, startGitLab, TOKEN } from '../production/gitlab.ts';
import { bash, mustBash } from '../production/shell.ts';

const PATH = await runnerPath();
const OWN_PIPELINE = `stages: [build]
default: {before_script: [exit 1]}
shop: {stage: build, script: [make], rules: [{if: $CI_COMMIT_TAG}]}
`;
const MERGE_REQUEST = {
  CI_PIPELINE_SOURCE: 'merge_request_event',
  CI_COMMIT_BRANCH: '',
  CI_COMMIT_REF_PROTECTED: 'false',
  CI_MERGE_REQUEST_PROJECT_ID: '7',
  CI_MERGE_REQUEST_SOURCE_PROJECT_ID: '7',
};

let [folder, s3, gitlab, printed] = [];
const at = (path) => join(folder, path);
const machine = () => ({ PATH: `${at('bin')}:${PATH}`, HOME: folder, TMPDIR: folder, NO_COLOR: '1' });
const run = (script) => mustBash(script, at('clone'), machine());
const push = (branch = 'main') =>
  run(`git add --all; git commit -qm change; git push -q ../team/fleet.git HEAD:refs/heads/${branch}`);
const webhooks = () => run('git -C ../team/fleet.git show postern-manifests:postern-clusters/prod/webhooks.yaml');

const secrets = () => ({ POSTERN_SIGNING_KEY: at('signing-key.pem'), POSTERN_GITLAB_TOKEN: TOKEN });
const variablesOfMerge = () => ({
  CI_PIPELINE_SOURCE: 'push',
  CI_COMMIT_BRANCH: 'main',
  CI_DEFAULT_BRANCH: 'main',
  CI_COMMIT_REF_PROTECTED: 'true',
  CI_SERVER_URL: gitlab.url,
  CI_API_V4_URL: `${gitlab.url}/api/v4`,
  CI_PROJECT_PATH: 'team/fleet',
  CI_PROJECT_ID: '7',
  GITLAB_CI: 'true',
  POSTERN_ID_TOKEN: 'of-the-job',
  POSTERN_AWS_REGION: s3.region,
  POSTERN_AWS_READ_ROLE: 'read',
  POSTERN_AWS_WRITE_ROLE: 'write',
  POSTERN_S3_PATH_STYLE: 'true',
  AWS_ENDPOINT_URL: gitlab.url,
  AWS_ENDPOINT_URL_S3: s3.endpoint,
  AWS_EC2_METADATA_DISABLED: 'true',
});

/** Runs the pipeline, and expects these jobs with these results. Only the environment's jobs get the secrets. */
async function pipeline(variables, expected) {
  const scoped = Object.entries(secrets()).map(([name, value]) => [
    name,
    { type: 'variable', values: { postern: value } },
  ]);
  await writeFile(at('variables.yml'), JSON.stringify(Object.fromEntries(scoped)));
  const flags = Object.entries({ ...variablesOfMerge(), ...variables }).map((pair) => `--variable '${pair.join('=')}'`);
  gitlab.signIns.length = 0;

  const command =
    'gitlab-ci-local --force-shell-executor --shell-isolation --no-evaluate-rule-changes --variables-file ../variables.yml';
  const { out } = await bash(`${command} ${flags.join(' ')}`, at('clone'), machine());

  const results = [...out.matchAll(/^ (PASS|FAIL) +(?:postern-)?(\w+)/gm)].map(([, result, job]) => [job, result]);
  expect(Object.fromEntries(results), out).toEqual(expected);
  return out;
}

/** Runs only the script of one job, with the secrets. That saves the seconds in which the runner starts. */
async function job(name, variables) {
  const { script } = parse(await readFile(at('clone/.gitlab/policies.yml'), 'utf8'))[`postern-${name}`];
  const env = { ...machine(), ...variablesOfMerge(), ...secrets(), ...variables };
  const result = await bash(script.join('\n'), at('clone/admission'), env);

  await run('git reset -q --hard; git clean -qfd');
  return result;
}
const failsWith = (text) => ({ code: 1, out: expect.stringContaining(text) });

describe.skipIf(!PATH)('a project on GitLab', { shuffle: false }, () => {
  beforeAll(async () => {
    folder = temporaryFolder('gitlab');
    s3 = await startS3Double();
    gitlab = await startGitLab(folder, s3.credentials);

    await Promise.all([mkdir(at('clone')), mkdir(at('bin'))]);

    await writeFile(at('bin/npm'), '#!/bin/sh\necho "Lambda is down; key: [$POSTERN_SIGNING_KEY]"; exit 1\n', {
      mode: 0o755,
    });
    await writeFile(
      at('.gitconfig'),
      '[user]\nname = a\nemail = a@example.com\n[core]\ncompression = 0\n[credential]\nhelper = store\n',
    );
    await writeFile(at('clone/.gitlab-ci.yml'), OWN_PIPELINE);
    await run(
      `git init -q --bare ../team/fleet.git; git init -qb main; git remote add origin ${gitlab.url}/team/fleet.git`,
    );

    const { out } = await runPostern(['init', at('clone/admission'), '--gitops', `--store=s3://${s3.bucket}`], {
      env: { PATH },
    });
    printed = out;
  });
  afterAll(async () => {
    await Promise.all([gitlab?.stop(), s3?.close()]);
  });

  it("`init` leaves the team's pipeline as it is, and names the line to add", async () => {
    expect(await run('cat .gitlab-ci.yml')).toBe(OWN_PIPELINE);

    const [, line] = /add `(.*)` to `include`/.exec(printed);
    await writeFile(at('clone/.gitlab-ci.yml'), `${OWN_PIPELINE}include:\n${line}\n`);
    // Behind a Service, a sync needs no function that answers.
    await writeFile(
      at('clone/admission/fleet/prod.yaml'),
      '{kubernetes: "1.34", service: postern/postern, sender: false}',
    );
    await run('mv admission/.postern/signing-key.pem ..');
    await push();
  });

  it('a merge request gets a plan with the role that reads', async () => {
    expect(await pipeline(MERGE_REQUEST, { test: 'PASS', plan: 'PASS' })).toContain('postern sync: plan');
    expect(new Set(gitlab.signIns)).toEqual(new Set(['read of-the-job']));
  });

  it('a merge syncs although the deployment fails, and pushes with a token that Git does not keep', async () => {
    const out = await pipeline({}, { test: 'PASS', deploy: 'FAIL', sync: 'PASS' });

    // The deployment runs code from npm, so it must not have the signing key.
    expect(out).toContain('key: []');
    expect(new Set(gitlab.signIns)).toEqual(new Set(['write of-the-job']));
    expect(await webhooks()).toContain('ValidatingWebhookConfiguration');
    expect(await run('ls -A ~')).not.toContain('.git-credentials');
  });

  it('one policy is suspended by a job outside the resource group of the sync', async () => {
    const inputs = {
      POSTERN_ACTION: 'suspend-policy',
      POSTERN_TARGET: 'prod',
      POSTERN_POLICY: 'latest-tag',
    };
    const out = await pipeline({ CI_PIPELINE_SOURCE: 'web', ...inputs }, { policy: 'PASS' });

    expect(out).toContain('prod: latest-tag is suspended until');
    expect(parse(await run('cat .gitlab/policies.yml'))['postern-policy']).not.toHaveProperty('resource_group');
  });

  it('a suspension needs no cloud, and outlasts the hourly run', async () => {
    const enforcing = await webhooks();
    await pipeline({ CI_PIPELINE_SOURCE: 'web', POSTERN_ACTION: 'suspend', POSTERN_TARGET: 'prod' }, { sync: 'PASS' });
    const suspended = await webhooks();
    expect(suspended).not.toBe(enforcing);
    expect(gitlab.signIns).toEqual([]);

    await pipeline({ CI_PIPELINE_SOURCE: 'schedule' }, { sync: 'PASS', doctor: 'FAIL', rollup: 'PASS' });
    expect(await webhooks()).toBe(suspended);
  });

  it('an action on another branch starts no job', async () => {
    const out = await pipeline({ CI_PIPELINE_SOURCE: 'web', POSTERN_ACTION: 'sync', CI_COMMIT_BRANCH: 'other' }, {});
    expect(out).toContain('pipeline finished');
  });

  it.each([
    ['sync', { CI_COMMIT_REF_PROTECTED: 'false' }, 'Protect the default branch'],
    ['deploy', { CI_COMMIT_REF_PROTECTED: 'false' }, 'Protect the default branch'],
    ['test', { CI_COMMIT_REF_PROTECTED: 'false' }, 'Every branch can read'],
    ['sync', { POSTERN_ACTION: 'finish', POSTERN_GITLAB_TOKEN: '' }, 'lacks POSTERN_GITLAB_TOKEN'],
  ])('the job %s with %j says "%s"', async (name, variables, message) => {
    expect(await job(name, variables)).toEqual(failsWith(message));
  });

  it('a shadow takes a merge request only if another person has approved it after the last push', async () => {
    await run('sed -i s/postern.enforce/proposed/ admission/policies/privileged-containers/enforced.yaml');
    await push('proposed');
    const commit = (await run('git rev-parse HEAD')).trim();
    await run('git reset -q --hard HEAD~');
    gitlab.api['merge_requests/12'] = { author: { id: 1 } };
    gitlab.api['merge_requests/12/versions'] = [{ head_commit_sha: commit, created_at: '2026-01-02T00:00:00Z' }];
    const shadow = (id, approved_at) => {
      gitlab.api['merge_requests/12/approvals'] = { approved_by: [{ user: { id }, approved_at }] };
      return job('sync', { POSTERN_ACTION: 'shadow', POSTERN_PULL_REQUEST: '12' });
    };

    for (const approval of [[1, '2026-01-03'], [2, '2026-01-01'], [2]])
      expect(await shadow(...approval)).toEqual(failsWith('Nobody has approved'));
    expect(await shadow(2, '2026-01-03')).toEqual({
      code: 0,
      out: expect.stringContaining('privileged-containers-enforced'),
    });
  });

  it('after a failed lint, nothing is synced', async () => {
    await run('sed -i s/object.spec/objct.spec/ admission/policies/latest-tag/policy.yaml');
    await push();

    // Without the token, a job that went on would fail for another reason.
    expect(await job('sync', { POSTERN_GITLAB_TOKEN: '' })).toEqual(failsWith('objct'));
  });

  it.each(['deploy', 'sync'])('the job %s of an older commit stops', async (name) => {
    await run('git checkout -q main~');

    expect(await job(name)).toEqual(failsWith('has newer commits'));
  });
});
