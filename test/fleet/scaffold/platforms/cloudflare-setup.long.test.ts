/** deploy/setup/cloudflare.sh, with stand-ins for wrangler, Cloudflare's API and GitHub. `production.cluster.ts` runs the script for AWS. */
import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { loadProject } from '#fleet/project';
import { createGitHub } from '../../../cluster/production/github.ts';
import { bash } from '../../../cluster/production/shell.ts';
import { byCommand, startStandIns } from '../../../cluster/production/stand-ins.ts';
import { condaPrograms } from '../../../support/conda.ts';
import { imageOf } from '../../../support/released-package.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const jq = await condaPrograms('jq=1.8.2');
const it = test.skipIf(!jq);
const GROUPS = [
  'Workers R2 Storage Bucket Item Read',
  'Workers R2 Storage Bucket Item Write',
  'Workers R2 Storage Read',
  'Workers Scripts Write',
  'Account Analytics Read',
  'Account Settings Read',
  'Zone Read',
  'Workers Routes Read',
].map((name) => ({ name, id: name }));

async function newProject() {
  const folder = temporaryFolder('setup');
  const project = join(folder, 'fleet');
  await runPostern(['init', project, '--gitops', '--store', 'r2://abc.eu/bundles']);
  const github = await createGitHub(folder);
  const cloud = { made: [], tokens: [], images: [], failing: undefined };
  const make = ({ args }) => void cloud.made.push(args.slice(1).join(' '));
  const wrangler = byCommand({
    'wrangler r2 bucket info': () => {
      if (cloud.made.length === 0) throw new Error('no such bucket');
    },
    'wrangler r2 bucket lifecycle list': () => cloud.made.join(),
    'wrangler r2 bucket': make,
    'wrangler deployments status': () => {
      if (!cloud.bound) throw new Error('This Worker does not exist on your account. [code: 10007]');
      return '{"versions":[{"version_id":"v1"}]}';
    },
    'wrangler versions view v1': () =>
      JSON.stringify({ resources: { bindings: [{ type: 'r2_bucket', bucket_name: cloud.bound }] } }),
    'wrangler deploy --config': () => {
      cloud.bound = 'bundles';
    },
    'wrangler deploy': ({ env }) =>
      writeFile(
        env.WRANGLER_OUTPUT_FILE_PATH,
        '{"type":"wrangler-session"}\n{"type":"deploy","targets":["https://postern.test"]}\n',
      ),
  });
  const stop = await startStandIns(join(folder, 'bin'), jq, {
    npx: wrangler,
    npm: () => '',
    docker: ({ flag }) => void cloud.images.push(flag('--tag')),
    gh(call) {
      if (cloud.failing && call.args.join(' ').includes(cloud.failing)) throw new Error('HTTP 502');
      return call.args[1] === 'create'
        ? bash(`git remote add origin ${github.url}`, call.cwd, call.env).then(() => '')
        : github.gh(call);
    },
    curl({ flag }) {
      if (!flag('--data')) return JSON.stringify({ result: GROUPS });
      const count = cloud.tokens.push(JSON.parse(flag('--data')));
      return JSON.stringify({ result: { id: `id-${count}`, value: `value-${count}` } });
    },
  });
  onTestFinished(async () => {
    stop();
  });
  const env = { HOME: folder, PATH: `${join(folder, 'bin')}:${jq}:${process.env.PATH}` };
  // Each stand-in reads its input to the end, so the token is the answer of `read` itself.
  const setUp = (image) =>
    bash(
      `read() { if [ "$1" = -rsp ]; then token=pasted; else builtin read "$@"; fi; }; export -f read; bash postern/setup/cloudflare.sh ${image}`,
      project,
      env,
    );
  return { project, github, cloud, setUp };
}

it('it makes everything once, and gives jobs of other branches only the right to read', {
  timeout: 120_000,
}, async () => {
  const { project, github, cloud, setUp } = await newProject();
  const key = (await readFile(join(project, '.postern/signing-key.pem'), 'utf8')).trim();
  await writeFile(join(project, 'postern/image.txt'), imageOf(1));
  expect(await setUp('')).toMatchObject({ code: 0 });
  expect(await loadProject(project)).not.toHaveProperty('image');
  await writeFile(join(project, '.postern/signing-key.pem'), 'an older key');
  expect(await setUp('registry.test/postern:2')).toMatchObject({ code: 0 });

  expect(await loadProject(project)).toMatchObject({ url: 'https://postern.test', image: 'registry.test/postern:2' });
  expect(cloud.images).toEqual(['registry.test/postern:2']);
  expect(cloud.made).toEqual([
    'r2 bucket create bundles --jurisdiction eu',
    'r2 bucket lifecycle add bundles old-violations violations/ --expire-days 30 --force --jurisdiction eu',
  ]);
  expect(cloud.tokens.map(({ policies }) => policies[0])).toEqual(
    ['Read', 'Write'].map((right) => ({
      effect: 'allow',
      resources: { 'com.cloudflare.edge.r2.bucket.abc_eu_bundles': '*' },
      permission_groups: [{ id: `Workers R2 Storage Bucket Item ${right}` }],
    })),
  );
  expect(cloud.tokens.map(({ policies }) => policies[2]?.permission_groups)).toEqual([
    undefined,
    [{ id: 'Zone Read' }, { id: 'Workers Routes Read' }],
  ]);
  const ofToken = (count) => ({
    POSTERN_STORE_ACCESS_KEY_ID: `id-${count}`,
    POSTERN_STORE_SECRET_ACCESS_KEY: createHash('sha256').update(`value-${count}`).digest('hex'),
    POSTERN_CLOUDFLARE_API_TOKEN: `value-${count}`,
  });
  expect(github.secrets).toEqual({
    '': ofToken(1),
    postern: { ...ofToken(2), POSTERN_SIGNING_KEY: key, POSTERN_DEPLOY_KEY: expect.stringContaining('PRIVATE KEY') },
  });
  const workflow = await readFile(join(project, '.github/workflows/policies.yml'), 'utf8');
  expect(new Set(workflow.match(/(?<=secrets\.)\w+/g))).toEqual(
    new Set([...Object.keys(github.secrets.postern), 'POSTERN_APP_KEY', 'POSTERN_NOTIFY_URL']),
  );
  expect(() => github.secretsFor('postern', 'refs/heads/other')).toThrow('may not use');
});

it.each(['deployment-branch-policies', 'secret list'])('no secret is stored after `%s` has failed', async (failing) => {
  const { github, cloud, setUp } = await newProject();
  github.settings.environments.postern = [];
  github.secrets.postern = {};
  cloud.failing = failing;
  expect(await setUp('registry.test/postern:1')).toMatchObject({ code: 1, out: expect.stringContaining('HTTP 502') });
  expect(github.secrets).toEqual({ '': {}, postern: {} });
});

it('the Workers of another project are not replaced', async () => {
  const { github, cloud, setUp } = await newProject();
  cloud.bound = 'other';
  expect(await setUp('a:1')).toMatchObject({ code: 2, out: expect.stringContaining('serves the bucket "other"') });
  expect([cloud.bound, cloud.made, github.secrets]).toEqual(['other', [], { '': {} }]);
});

it.each(['', 'postern', "'a:1 b'"])('the image `%s` is refused before anything is made', async (image) => {
  const { github, setUp } = await newProject();
  expect(await setUp(image)).toMatchObject({ code: 2, out: expect.stringContaining('usage:') });
  expect(github.secrets).toEqual({ '': {} });
});
