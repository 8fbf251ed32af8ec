/** The sources of the last release, from Git, for use in this process. */
import { execFileSync, spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { build } from 'esbuild';
import { missing } from './missing.ts';
import { LAST_RELEASE } from './releases.ts';
import { temporaryFolder } from './temporary-folder.ts';

/**
 * What the module `contents` exports with these `folders` of the last release's sources. `undefined` in a clone without
 * history.
 */
export async function exportsOfLastRelease(contents: string, folders: readonly string[]) {
  const { commit } = LAST_RELEASE;
  if (spawnSync('git', ['cat-file', '-e', commit]).status !== 0)
    return missing(`the commit ${commit}: fetch the whole history`);

  const folder = temporaryFolder('old-code');
  execFileSync('sh', ['-c', `git archive ${commit} package.json ${folders.join(' ')} | tar -xC "$0"`, folder]);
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
