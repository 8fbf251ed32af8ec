/**
 * The file `postern.mjs`. It checks that the folder `command/` beside it is whole and of the same build, and then runs
 * the command. Most modules are loaded only when they are needed, so a missing one would otherwise fail a sync halfway.
 *
 * This file is built alone, and may import only Node's modules.
 */
import { closeSync, existsSync, fstatSync, openSync, readSync, realpathSync } from 'node:fs';
import { fileURLToPath, pathToFileURL } from 'node:url';

/** The digest in the last line of each module, by the module's path. `scripts/build/command.ts` fills this in. */
declare const COMMAND_MODULES: Readonly<Record<string, string>>;

/** Enough for a module's last line, also with the line ends of Windows. */
const TAIL_BYTES = 120;

// npm installs the command as a link, which Node does not resolve under `--preserve-symlinks-main`.
const built = new URL('./', pathToFileURL(realpathSync(fileURLToPath(import.meta.url))));

/** Says what is wrong with a module, or returns `undefined`. It reads only the end, to keep the start fast. */
function faultOf(path: string, digest: string): string | undefined {
  const url = new URL(path, built);
  if (!existsSync(url)) return `${path} is missing`;

  const file = openSync(url, 'r');
  const tail = Buffer.alloc(TAIL_BYTES);
  readSync(file, tail, 0, TAIL_BYTES, Math.max(0, fstatSync(file).size - TAIL_BYTES));
  closeSync(file);

  return tail.includes(digest) ? undefined : `${path} is cut short, or of another release`;
}

function explain([first, ...others]: readonly string[]): string {
  const more = others.length > 0 ? ` (and ${others.length} more)` : '';
  const isInProject = existsSync(new URL('../postern.yaml', built)) && built.pathname.endsWith('/postern/');
  const fix = isInProject
    ? 'Restore the folder postern/ from Git, or run `postern init --upgrade` with the installed package'
    : 'Reinstall postern';

  return `error: the command in ${fileURLToPath(built)} is incomplete: ${first}${more}. ${fix}\n`;
}

const faults = Object.entries(COMMAND_MODULES).flatMap(([path, digest]) => faultOf(path, digest) ?? []);

if (faults.length > 0) {
  process.stderr.write(explain(faults));
  process.exitCode = 2;
} else {
  const { main }: typeof import('./main.ts') = await import(new URL('command/start.mjs', built).href);
  await main(built);
}
