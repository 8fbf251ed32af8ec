/** Makes Node cheaper for the processes of the tests. As a global setup, it puts a `node` with these options first on the path. */

import { copyFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { rootCertificates } from 'node:tls';

/**
 * Most commands end within seconds, and spend a third of their CPU time on optimizing code that hardly runs again. With about twenty times
 * V8's default budget, only hot code is optimized. Later versions of Node lack that option. Without inlining, optimizing is cheaper.
 */
export const SHORT_LIVED = [
  '--no-turbo-inlining',
  ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=1500000'] : []),
];

/** That `node`, for a test that sets its own path. */
export const NODE = process.env['POSTERN_TEST_NODE'] ?? process.execPath;

export default async function setup() {
  const folder = await mkdtemp(join(tmpdir(), 'postern-node-'));
  const codeCache = join(folder, 'code-cache.cjs');
  await copyFile(new URL('code-cache.cjs', import.meta.url), codeCache);
  const options = [...SHORT_LIVED, '--min-semi-space-size=8', '--single-threaded-gc', `--require='${codeCache}'`];
  // osls caches its compiled schema in the home folder, and each test has a new one.
  const script = `#!/bin/sh\nexport SLS_SCHEMA_CACHE_BASE_DIR='${folder}'\nexec '${process.execPath}' ${options.join(' ')} "$@"\n`;
  process.env['POSTERN_TEST_NODE'] = join(folder, 'node');
  await writeFile(join(folder, 'node'), script, { mode: 0o755 });
  process.env['PATH'] = [folder, process.env['PATH']].join(delimiter);
  // With further certificate authorities, each start of Node takes twice as long. Only npm needs them, and it has a setting of its own.
  if (process.env['NODE_EXTRA_CA_CERTS']) {
    const extra = await readFile(process.env['NODE_EXTRA_CA_CERTS'], 'utf8');
    await writeFile(join(folder, 'authorities.pem'), [...rootCertificates, extra].join('\n'));
    process.env['npm_config_cafile'] ??= join(folder, 'authorities.pem');
    delete process.env['NODE_EXTRA_CA_CERTS'];
  }
  return () => rm(folder, { recursive: true });
}
