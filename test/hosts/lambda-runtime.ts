/**
 * What Lambda's `nodejs24.x` consists of: Node 24 and AWS's runtime client. Both are installed once into the user's
 * cache.
 */
import { execFile } from 'node:child_process';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { condaPrograms } from '../support/conda.ts';
import { onPath } from '../support/missing.ts';
import { timedBuild } from '../support/times.ts';
import { cachedFolder } from './cached-folder.ts';

const CLIENT = 'aws-lambda-ric@4.0.2';

/**
 * The package's own install script builds curl, with autotools and CMake. This compiles only the client's native part.
 */
const BUILD = `
for package in ${CLIENT} node-addon-api@8.3.1; do
  mkdir "\${package%@*}"
  tar -xzf "$(npm pack --silent "$package")" --strip-components=1 -C "\${package%@*}"
done
cd aws-lambda-ric/deps
tar -xf aws-lambda-cpp.tar.xz --warning=no-unknown-keyword
sed 's/@PROJECT_VERSION[A-Z_]*@/0/' src/version.cpp.in > src/version.cpp
g++ -std=c++20 -shared -fPIC -DAWS_LAMBDA_LOG=0 -o ../rapid-client.node \\
  ../src/native/rapid-client.cc src/{runtime,logging,version}.cpp \\
  -Iinclude -I../../node-addon-api -I"$1/include/node" -I"$1/include" "$1/lib/libcurl.so" -Wl,-rpath,"$1/lib"`;

/** The paths of `node` and of the client's module. `undefined` if a program is missing: the caller skips its tests. */
export async function lambdaRuntime(): Promise<{ node: string; client: string } | undefined> {
  const programs = onPath('g++') && onPath('setpriv') && (await condaPrograms('nodejs=24.16.0', 'libcurl=8.23.0'));
  if (!programs) return undefined;

  const prefix = dirname(programs);
  const folder = await cachedFolder(join(prefix, CLIENT), (cwd) =>
    timedBuild(CLIENT, () => promisify(execFile)('bash', ['-ec', BUILD, 'build', prefix], { cwd })),
  );
  return { node: join(programs, 'node'), client: join(folder, 'aws-lambda-ric/index.mjs') };
}

/** These rows of a table of tests, or none if the runtime is missing. */
export async function ifLambdaRuns<Row>(...rows: Row[]): Promise<Row[]> {
  return (await lambdaRuntime()) ? rows : [];
}
