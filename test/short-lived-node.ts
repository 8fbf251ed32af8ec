/** Makes Node cheaper for the processes of the tests. As a global setup, it puts a `node` with these options first on the path. */

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { rootCertificates } from 'node:tls';

/**
 * Most commands end within seconds, and spend a third of their CPU time on optimizing code that hardly runs again. With about twenty times
 * V8's default budget, only hot code is optimized. Later versions of Node lack the option.
 */
export const SHORT_LIVED = process.versions.node.startsWith('20.') ? ['--interrupt-budget=1500000'] : [];

export default async function setup() {
  const folder = await mkdtemp(join(tmpdir(), 'postern-node-'));
  const script = `#!/bin/sh\nexec '${process.execPath}' ${SHORT_LIVED.join(' ')} "$@"\n`;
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
