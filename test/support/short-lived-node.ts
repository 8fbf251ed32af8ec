/** Makes Node cheaper for the processes of the tests. As a global setup, it puts a `node` with these options first on the path. */

import { copyFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { rootCertificates } from 'node:tls';

/**
 * Most commands end within seconds, and spend a third of their CPU time on optimizing code that hardly runs again. With about twenty times
 * V8's default budget, only hot code is optimized. Later versions of Node lack that option. Without inlining, optimizing is cheaper.
 */
const SHORT_LIVED = [
  '--no-turbo-inlining',
  ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=1500000'] : []),
];

/** Node's flags for a process that runs tests: also fewer garbage collections, and none that waits for a core of another worker. */
export const TEST_PROCESS_FLAGS = ['--max-semi-space-size=64', '--single-threaded-gc', ...SHORT_LIVED];

/** Fewer garbage collections, and none that waits for another core. V8 accepts these after its start. */
const FEWER_COLLECTIONS = ['--semi-space-growth-factor=16', '--no-parallel-scavenge'];

/** Each `node` loads these files of this folder first. */
const PRELOADS = ['code-cache.cjs', 'late-v8-options.cjs'];

/** That `node`, for a test that sets its own path. */
export const NODE = process.env['POSTERN_TEST_NODE'] ?? process.execPath;

/**
 * Before its first TLS connection, Node parses all public certificate authorities, which takes as long as its start. With
 * `--use-openssl-ca` and without `SSL_CERT_FILE`, it reads one only when it needs it. npm keeps them, because it calls a registry.
 */
const WITHOUT_PUBLIC_AUTHORITIES = `case $1 in
  */np[mx] | */np[mx]-cli.js) ;;
  *) unset SSL_CERT_FILE; set -- --use-openssl-ca "$@" ;;
esac`;

/** The text of that `node`, for the folder that has its preloads. */
function scriptFor(folder: string): string {
  const preloads = PRELOADS.map((name) => `--require='${join(folder, name)}'`);

  return [
    '#!/bin/sh',
    // osls caches its compiled schema in the home folder, and each test has a new one.
    `export SLS_SCHEMA_CACHE_BASE_DIR='${folder}'`,
    `export POSTERN_TEST_V8_OPTIONS='${[...SHORT_LIVED, ...FEWER_COLLECTIONS].join(' ')}'`,
    WITHOUT_PUBLIC_AUTHORITIES,
    `exec '${process.execPath}' ${preloads.join(' ')} "$@"\n`,
  ].join('\n');
}

export default async function setup() {
  const folder = await mkdtemp(join(tmpdir(), 'postern-node-'));
  for (const name of PRELOADS) await copyFile(new URL(name, import.meta.url), join(folder, name));
  await writeFile(join(folder, 'node'), scriptFor(folder), { mode: 0o755 });

  process.env['POSTERN_TEST_NODE'] = join(folder, 'node');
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
