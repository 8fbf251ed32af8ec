/** The release that judges an upgrade, and how to run a command of that release or of this tree. */
import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { oldRelease } from '../../cluster/harness/old-release.ts';
import { LAST_RELEASE } from '../../support/releases.ts';

export const VERSION = LAST_RELEASE.version;

/** The paths of the two commands. `OLD` is `undefined` in a clone without history. */
export const OLD = await oldRelease(LAST_RELEASE.commit);
export const NEW = resolve('dist/postern.mjs');

export const SEED = Number(process.env.POSTERN_TEST_SEED ?? 1);

const CLOUDS = {
  AWS_REGION: 'eu-west-1',
  AWS_EC2_METADATA_DISABLED: 'true',
  METADATA_SERVER_DETECTION: 'none',
  CLOUDSDK_CORE_PROJECT: 'shop',
  CLOUDSDK_RUN_REGION: 'europe-west1',
};

export function run(command, line, cwd, variables = {}) {
  const env = { PATH: process.env.PATH, HOME: cwd, ...CLOUDS, ...variables };
  return new Promise((done) => {
    execFile('node', [command, ...line.split(' ')], { cwd, env, maxBuffer: 2 ** 26 }, (error, out, err) =>
      done({ code: error?.code ?? 0, out, err }),
    );
  });
}

/** Rejects unless the command exits with 0. */
export async function must(command, line, cwd, variables) {
  const result = await run(command, line, cwd, variables);
  if (result.code !== 0) throw new Error(`postern ${line}: exit code ${result.code}\n${result.err}${result.out}`);
  return result;
}
