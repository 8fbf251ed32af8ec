/** The release that judges an upgrade, and how to run a command of that release or of this tree. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { oldRelease } from '../../cluster/harness/old-release.ts';
import { NODE } from '../../support/short-lived-node.ts';

const COMMITS = { '0.8.0': '5e4c9489', '0.7.0': 'a6540b5', '0.6.0': '1cfc54b', '0.5.0': 'cac01ea' };

/** From the newest to the oldest. The first is that of this tree. */
const VERSIONS = readFileSync('CHANGELOG.md', 'utf8').match(/(?<=^## )\S+/gm);

/** The last release. `npm run release:check` sets the variable to 2, for the release before that. */
export const VERSION = VERSIONS[Number(process.env.POSTERN_TEST_RELEASES_BACK ?? 1)];
if (!(VERSION in COMMITS)) throw new Error(`add the commit of ${VERSION} to test/compat/upgrade/release.ts`);

/** The paths of the two commands. `OLD` is `undefined` in a clone without history. */
export const OLD = await oldRelease(COMMITS[VERSION]);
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
    execFile(NODE, [command, ...line.split(' ')], { cwd, env, maxBuffer: 2 ** 26 }, (error, out, err) =>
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
