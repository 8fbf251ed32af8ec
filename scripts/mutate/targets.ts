/** Finds the lines to mutate: those of some files and folders, or those that differ from a commit. */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';

/** A range of lines, counted from 1, with both ends. `file` is a path from the project's root, with forward slashes. */
export interface Lines {
  readonly file: string;
  readonly from: number;
  readonly to: number;
}

/** The arguments are wrong, and the message says how. */
export class UsageError extends Error {}

/** The files at or below `path`, by their paths from the root. Throws `UsageError` if there is no such path. */
export function filesBelow(root: string, path: string): string[] {
  const absolute = resolve(root, path);
  const stats = statSync(absolute, { throwIfNoEntry: false });
  if (!stats) throw new UsageError(`${path} does not exist. Give paths from the project's root.`);

  const names = stats.isDirectory() ? readdirSync(absolute, { recursive: true, encoding: 'utf8' }) : [''];
  return names.map((name) => relative(root, join(absolute, name)).replaceAll(sep, '/')).sort();
}

/** The lines that arguments such as `src/runtime`, `src/a.ts`, `src/a.ts:40` and `src/a.ts:40-52` name. */
export function linesOfPaths(root: string, paths: readonly string[]): Lines[] {
  return paths.flatMap((argument) => {
    const [, path = '', from, to = from] = /^(.*?)(?::(\d+)(?:-(\d+))?)?$/.exec(argument) ?? [];
    const sources = filesBelow(root, path).filter((file) => /^src\/.*(?<!\.d)\.ts$/.test(file));
    if (sources.length === 0) throw new UsageError(`${path} is not a TypeScript file of src/, and has none.`);

    return sources.map((file) => ({
      file,
      from: Number(from ?? 1),
      to: Number(to ?? readFileSync(join(root, file), 'utf8').split('\n').length),
    }));
  });
}

/** The part of `lines` that differs from a commit. A file that Git does not know yet differs as a whole. */
export function changedLines(root: string, commit: string, lines: readonly Lines[]): Lines[] {
  const untracked = new Set(git(root, 'ls-files', '--others', '--exclude-standard', '-z', 'src').split('\0'));
  const diffFlags = ['--unified=0', '--no-color', '--no-ext-diff', '--no-prefix', '--find-renames'];
  const added = addedLines(git(root, 'diff', ...diffFlags, '--end-of-options', commit, '--', 'src'));

  return lines.flatMap((range) => {
    if (untracked.has(range.file)) return [range];

    return added
      .filter(({ file }) => file === range.file)
      .map(({ file, from, to }) => ({ file, from: Math.max(from, range.from), to: Math.min(to, range.to) }))
      .filter(({ from, to }) => from <= to);
  });
}

/** Reads the new side of each hunk of a diff. For example, `@@ -7,0 +8,3 @@` adds the lines 8 to 10. */
function addedLines(diff: string): Lines[] {
  const added: Lines[] = [];
  let file = '';

  for (const [, header, start, length = '1'] of diff.matchAll(/^(?:\+\+\+ (.+)|@@ \S+ \+(\d+)(?:,(\d+))? @@)/gm)) {
    if (header) file = header;
    else added.push({ file, from: Number(start), to: Number(start) + Number(length) - 1 });
  }
  return added;
}

function git(root: string, ...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: Infinity });
  if (status !== 0) throw new UsageError(`--since needs Git and a commit of this clone. ${stderr?.trim() ?? ''}`);
  return stdout;
}
