/** What Git does with files that are not committed yet. Outside of a repository, or without Git, nothing is found. */
import { appendFile, mkdir, readFile } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve } from 'node:path';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { gitIn, repositoryOf } from './git.ts';
import { PROJECT_FILE, type Project, SECRETS } from './project.ts';

/** Those of the `files` that no commit of the project will have. None if Git ignores the whole project. */
export async function ignoredFiles({ folder }: Project, files: readonly string[], io: Io): Promise<readonly string[]> {
  const git = gitIn(folder, io);
  const listed = await git('ls-files', '-z', '--others', '--ignored', '--exclude-standard', '--directory');
  const ignored = listed.split('\0').filter(Boolean);
  if (ignored.includes(PROJECT_FILE) || ignored.includes('./')) return [];
  const hides = (entry: string, file: string): boolean => !relative(resolve(folder, entry), file).startsWith('..');
  return files.filter((file) => ignored.some((entry) => hides(entry, file)));
}

/** Whether `git add` would take a new file. */
export async function isAddable(file: string, io: Io): Promise<boolean> {
  return (await gitIn(dirname(file), io)('ls-files', '--others', '--exclude-standard', '--', resolve(file))) !== '';
}

/** Whether Git ignores a file, which need not exist. A tracked file is never ignored. */
async function isIgnored(file: string, io: Io): Promise<boolean> {
  return (await gitIn(dirname(file), io)('check-ignore', '--', basename(file))) !== '';
}

/**
 * Chooses the path for a file with secrets, from the working directory. It is in the first of these folders from which
 * Git would not take it: the working directory, the project's folder, and the project's folder of secrets.
 */
export async function privatePathFor(name: string, { folder }: Project, io: Io): Promise<string> {
  // A project that is in no repository yet will be in one. Its `.gitignore` covers only its own folder.
  const isBelowProject = (place: string): boolean => !/^(\.\.|$)/.test(relative(folder, place));
  for (const place of ['.', folder]) {
    const file = resolve(place, name);
    const isPrivate = repositoryOf(place) === undefined ? !isBelowProject(place) : await isIgnored(file, io);
    if (isPrivate) return relative('.', file);
  }

  const file = resolve(folder, SECRETS, name);
  await mkdir(dirname(file), { recursive: true });
  await keepOutOfGit(file, io);
  return relative('.', file);
}

/** The file that `postern reserve` writes into a function's folder. functions/reserve.ts imports it. */
export const RESERVE_FILE = 'reserve.local.mjs';

/**
 * Makes Git ignore a file, by a `.gitignore` beside it, also if its folder gets a repository only later. Throws
 * `InputError` if Git tracks the file.
 */
export async function keepOutOfGit(file: string, io: Io): Promise<void> {
  const [folder, name] = [dirname(file), basename(file)];
  if ((await gitIn(folder, io)('ls-files', '--', name)) !== '')
    throw new InputError(`${file} would hold secrets, but Git tracks it: run \`git rm --cached ${file}\``);

  const rules = join(folder, '.gitignore');
  const present = await readFile(rules, 'utf8').catch(() => undefined);
  if (present?.split(/\r?\n/).includes(`/${name}`) || (await isIgnored(file, io))) return;
  // A new file of rules ignores itself, so that it is no change to commit.
  await appendFile(rules, present === undefined ? `/.gitignore\n/${name}\n` : `\n/${name}\n`);
}
