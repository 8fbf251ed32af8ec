/** The wrangler that `postern init` gives to a project is newer than postern's own, and needs a newer Node. */
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { fileStore } from '#runtime/store/fs.ts';
import { startCloudflare } from '../../cluster/platforms/cloudflare-account.ts';
import { cachedFolder } from '../../hosts/cached-folder.ts';
import { condaPrograms } from '../../support/conda.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { runIn } from './packaged.ts';

// The same packages as for Lambda's runtime, so that both share one installation.
const programs = await condaPrograms('nodejs=24.16.0', 'libcurl=8.23.0');

/** Installs it once into the user's cache, and resolves to its script. */
async function installWrangler(version) {
  const folder = await cachedFolder(join(dirname(programs), `wrangler-${version}`), (prefix) =>
    promisify(execFile)('npm', ['install', '--ignore-scripts', '--prefix', prefix, `wrangler@${version}`], {
      cwd: prefix,
    }),
  );
  return join(folder, 'node_modules/wrangler/bin/wrangler.js');
}

it.skipIf(!programs)("a project's wrangler deploys both Workers, on Node 24", { timeout: 600_000 }, async () => {
  const project = temporaryFolder('wrangler');
  const account = await startCloudflare(
    fileStore(join(project, 'bucket')),
    await selfSigned(['127.0.0.1'], Date.now()),
  );
  onTestFinished(() => account.stop());
  account.hasAnalyticsEngine = true;

  await runPostern(['init', project, '--store', `r2://${'0123456789abcdef'.repeat(2)}/bundles`]);
  const { devDependencies } = JSON.parse(await readFile(join(project, 'package.json'), 'utf8'));
  const wrangler = [join(programs, 'node'), await installWrangler(devDependencies.wrangler)];
  const variables = {
    ...account.variables,
    NODE_OPTIONS: `--require ${resolve('test/support/loopback-only.cjs')}`,
    WRANGLER_HIDE_BANNER: 'true',
    WRANGLER_OUTPUT_FILE_PATH: join(project, 'output.jsonl'),
  };
  account.buckets.add('bundles');

  for (const config of ['wrangler.store.toml', 'wrangler.toml'])
    expect(await runIn(project, [...wrangler, 'deploy', '--config', config], variables)).not.toContain(
      'Unexpected fields',
    );

  expect(account.changes).toEqual(['worker postern-store', 'worker postern']);
  expect(account.workers.get('postern').bindings).toContainEqual(
    expect.objectContaining({ name: 'BUNDLES', service: 'postern-store' }),
  );
  // setup/cloudflare.sh reads the function's address from this file.
  expect(await readFile(variables.WRANGLER_OUTPUT_FILE_PATH, 'utf8')).toContain('"https://postern.acme.workers.dev"');
});
