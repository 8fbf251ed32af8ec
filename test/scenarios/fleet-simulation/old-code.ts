/** The code of the last release, from Git, for use in this process. */
import { execFileSync, spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { build } from 'esbuild';
import { missing } from '../../support/missing.ts';
import { LAST_RELEASE } from '../../support/releases.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const EXPORTS = "export * from '#runtime/bundle'; export { createApp, createDecider } from '#runtime/serve';";

/** What the module `contents` exports with the sources of a release. `undefined` in a clone without history. */
async function exportsAt(commit: string, contents: string) {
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

/** Its readers of the store, and its function. */
export const OLD_CODE = await exportsAt(LAST_RELEASE.commit, EXPORTS);

export const hasOldCode = Boolean(OLD_CODE);
