/** The workflow and the Git hook of `postern init`: docs/guides/ci.md shows them, and their commands work in a fresh clone. */
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, beforeEach, expect, it } from 'vitest';
import { parse } from 'yaml';
import { HOOK_TEXT } from '#fleet/scaffold/ci/scripts.ts';
import { runPostern } from '../support/run-postern.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

let folder = '';
let clone = '';

interface Step {
  readonly run?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** Runs a line as GitHub does; what it prints, and its exit code. */
function sh(
  line: string,
  cwd: string,
  env: NodeJS.ProcessEnv = {},
): Promise<{ readonly code: number; readonly out: string }> {
  const identity = {
    GIT_AUTHOR_NAME: 'a',
    GIT_AUTHOR_EMAIL: 'a@example.com',
    GIT_COMMITTER_NAME: 'a',
    GIT_COMMITTER_EMAIL: 'a@example.com',
  };
  return new Promise((resolve) => {
    execFile(
      'bash',
      ['-eo', 'pipefail', '-c', line],
      { cwd, env: { ...process.env, ...identity, ...env } },
      (error, out, err) =>
        resolve({ code: typeof error?.code === 'number' ? error.code : error ? -1 : 0, out: out + err }),
    );
  });
}

beforeAll(async () => {
  folder = temporaryFolder('ci');
  const project = join(folder, 'fleet');
  await runPostern(['init', project, '--store', 's3://bundles']);
  await sh('git init -q -b main && git add -A && git commit -qm first', project);
});
beforeEach(async () => {
  clone = await mkdtemp(join(folder, 'clone-'));
  await sh(`git clone -q fleet ${clone}`, folder);
});

it('docs/guides/ci.md shows what `postern init` writes', async () => {
  const page = await readFile(fileURLToPath(new URL('../../docs/guides/ci.md', import.meta.url)), 'utf8');
  expect(page).toContain(`\`\`\`sh\n${HOOK_TEXT}\`\`\`\n`);
});

it('the checks of the workflow work in a fresh clone, and only merges get the signing key', async () => {
  const text = await readFile(join(clone, '.github/workflows/policies.yml'), 'utf8');
  const { jobs } = parse(text) as { readonly jobs: Readonly<Record<string, { readonly steps: readonly Step[] }>> };
  const commands = jobs.test.steps.flatMap(({ run }) => run ?? []);
  expect(commands).toHaveLength(2);
  for (const run of commands) expect(await sh(run, clone)).toMatchObject({ code: 0 });
  expect(JSON.stringify([jobs.plan, jobs.doctor])).not.toMatch(/SIGNING_KEY|WRITE_ROLE|production/);
});

it('the hook refuses a commit with a mistake in a policy', async () => {
  await sh('git config core.hooksPath .githooks', clone);
  expect(await sh('git commit -q --allow-empty -m fine', clone)).toMatchObject({ code: 0 });
  await sh("sed -i.bak 's/object.spec/objct.spec/' policies/latest-tag/policy.yaml", clone);
  const { code, out } = await sh('git commit -qam wrong', clone);
  expect(code).toBe(1);
  expect(out).toContain('objct');
});

it('the step of docs/guides/ci.md that compares with the target branch writes a table', async () => {
  const page = await readFile(fileURLToPath(new URL('../../docs/guides/ci.md', import.meta.url)), 'utf8');
  const [, block = ''] = /```yaml\n(- if: [\s\S]*?)```/.exec(page) ?? [];
  const [{ run = '' } = {}] = parse(block) as readonly Step[];
  await sh(
    "mkdir deploy && sed -i.bak 's/images should/an image should/; s/:latest/:new/' policies/latest-tag/policy.yaml",
    clone,
  );
  await writeFile(
    join(clone, 'deploy/pod.yaml'),
    'apiVersion: v1\nkind: Pod\nmetadata: {name: web}\nspec: {containers: [{name: app, image: "app:latest"}]}\n',
  );
  const summary = join(folder, 'summary.md');
  const result = await sh(run, clone, { GITHUB_BASE_REF: 'main', GITHUB_STEP_SUMMARY: summary });
  expect(result).toMatchObject({ code: 0 });
  expect(await readFile(summary, 'utf8')).toMatch(/^\*\*1 of 1 object changes\*\*\n\n\| object \| before \| after \|/);
});
