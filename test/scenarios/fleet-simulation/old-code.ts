/** The code of earlier releases, from Git, for use in this process. */
import { execFileSync, spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { build } from 'esbuild';
import { missing } from '../../support/missing.ts';
import { commitOf, LAST_RELEASE } from '../../support/releases.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const READER = "export * from '#runtime/bundle';";
const FUNCTION = "export { createApp, createDecider } from '#runtime/serve';";

/** What the module `contents` exports with the sources of a release. `undefined` in a clone without history. */
async function exportsAt(version: string, contents: string) {
  const commit = commitOf(version);
  if (spawnSync('git', ['cat-file', '-e', commit]).status !== 0)
    return missing(`the commit ${commit}: fetch the whole history`);

  const folder = temporaryFolder('old-code');
  execFileSync('sh', ['-c', `git archive ${commit} package.json src/engine src/runtime | tar -xC "$0"`, folder]);
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: folder },
    nodePaths: [resolve('node_modules')],
    // It is loaded only for a policy that verifies images.
    external: ['*/sigstore.ts'],
    bundle: true,
    write: false,
    globalName: 'release',
  });
  rmSync(folder, { recursive: true });
  return new Function(`${outputFiles[0].text}; return release`)();
}

/** By version. Each has the readers of the store, and the last release also has the function. */
export const OLD_CODE = {
  '0.6.0': await exportsAt('0.6.0', READER),
  '0.7.0': await exportsAt('0.7.0', READER),
  [LAST_RELEASE.version]: await exportsAt(LAST_RELEASE.version, READER + FUNCTION),
};

export const hasOldCode = Object.values(OLD_CODE).every(Boolean);
