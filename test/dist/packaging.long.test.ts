import { execFile } from 'node:child_process';
import { cp, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, it } from 'vitest';
import { RESERVE_FILE } from '#fleet/project';
import { prefixesFor } from '#runtime/bundle';
import { NODE } from '../support/short-lived-node.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const run = promisify(execFile);
let folder = '';
beforeAll(async () => {
  folder = temporaryFolder('package');
});

/** Without proxies or credentials, and at home in a folder of its own: nothing may depend on the network or the user. */
const env = () => ({ PATH: process.env['PATH'], HOME: folder, CI: '1', WRANGLER_SEND_METRICS: 'false', NO_COLOR: '1' });

interface Statement {
  readonly Effect: string;
  readonly Action: string | readonly string[];
  readonly Resource: unknown;
}

/** The statements of a role's policies. */
function statementsOf(role: Record<string, unknown> = {}): readonly Statement[] {
  const { Policies = [] } = role as { Policies?: { PolicyDocument: { Statement: Statement[] } }[] };
  return Policies.flatMap(({ PolicyDocument }) => PolicyDocument.Statement);
}

describe('packaging, offline', () => {
  it.each([
    ['wrangler.toml', 'AdmissionReview', ['index.mjs', 'sigstore.mjs']],
    ['wrangler.store.toml', 'violations/', ['index.mjs']],
  ])(
    'wrangler deploy --dry-run accepts %s',
    async (config, content, modules) => {
      const wrangler = join(root, 'node_modules/wrangler/bin/wrangler.js');
      const out = join(folder, config);
      const { stdout } = await run(NODE, [wrangler, 'deploy', '--dry-run', '--config', config, '--outdir', out], {
        cwd: root,
        env: env(),
      });
      expect(stdout).toMatch(/env\.BUNDLES/);
      expect(stdout).toMatch(/--dry-run: exiting now/);
      expect(await readFile(join(out, 'index.mjs'), 'utf8')).toContain(content);
      expect((await readdir(out)).filter((name) => name.endsWith('.mjs'))).toEqual(modules);
    },
    60_000,
  );

  it('wrangler uploads a reserve with the Worker', async () => {
    const project = temporaryFolder('with-reserve');
    await cp(join(root, 'dist/worker'), join(project, 'dist/worker'), { recursive: true });
    await writeFile(join(project, 'dist/worker', RESERVE_FILE), 'export default {};');
    const settings = await readFile(join(root, 'wrangler.toml'), 'utf8');
    await writeFile(join(project, 'wrangler.toml'), settings.replace(/^\[build\]\n.*\n/m, ''));

    const wrangler = join(root, 'node_modules/wrangler/bin/wrangler.js');
    await run(NODE, [wrangler, 'deploy', '--dry-run', '--outdir', 'out'], { cwd: project, env: env() });

    expect(await readdir(join(project, 'out'))).toContain(RESERVE_FILE);
  }, 60_000);

  it.each(['false', 'true'])(
    'osls package accepts serverless.yml with POSTERN_VIOLATIONS=%s, and the role writes only what clusters send',
    async (POSTERN_VIOLATIONS) => {
      const osls = join(root, 'node_modules/osls/bin/serverless.js');
      await run(NODE, [osls, 'package', '--package', join(folder, 'lambda')], {
        cwd: root,
        env: { ...env(), AWS_REGION: 'eu-west-1', ...(POSTERN_VIOLATIONS === 'false' ? { POSTERN_VIOLATIONS } : {}) },
      });
      const template = JSON.parse(
        await readFile(join(folder, 'lambda/cloudformation-template-update-stack.json'), 'utf8'),
      ) as {
        Resources: Record<string, { Type: string; Properties: Record<string, unknown> }>;
      };
      const ofType = (type: string) => Object.values(template.Resources).filter((resource) => resource.Type === type);
      expect(ofType('AWS::Lambda::Function')).toHaveLength(1);
      expect(ofType('AWS::Lambda::Function')[0]?.Properties).toMatchObject({
        Handler: 'dist/lambda/index.handler',
        Architectures: ['arm64'],
      });
      expect(ofType('AWS::Lambda::Url')).toHaveLength(1);
      expect(ofType('AWS::Lambda::Function')[0]?.Properties).toMatchObject({
        Environment: { Variables: { POSTERN_VIOLATIONS } },
      });
      const [role] = ofType('AWS::IAM::Role');
      const statements = statementsOf(role?.Properties).filter(({ Action }) => JSON.stringify(Action).includes('s3:'));
      expect(statements.filter(({ Effect }) => Effect === 'Allow').flatMap(({ Action }) => Action)).toEqual([
        's3:GetObject',
        's3:ListBucket',
        's3:PutObject',
      ]);
      const writing = statements.filter(({ Action }) => [Action].flat().includes('s3:PutObject'));
      expect(writing.flatMap(({ Resource }) => Resource)).toEqual(
        prefixesFor('create').map((prefix) => `arn:aws:s3:::postern-bundles/${prefix}*`),
      );
    },
    120_000,
  );
});
