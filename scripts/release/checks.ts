/** The checks of docs/maintainers/releasing.md. Each returns what the maintainer must still do. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

interface Package {
  readonly version: string;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly devDependencies: Readonly<Record<string, string>>;
}

/** The files that repeat the version of package.json, and where they have it. */
const COPIES: Readonly<Record<string, RegExp>> = {
  'package-lock.json': /(?<="name": "postern",\s+"version": ")[^"]+/g,
  'deploy/chart/Chart.yaml': /(?<=^version: )\S+/gm,
};
const EXACT_VERSION = /^\d+\.\d+\.\d+(-[\w.]+)?$/;

const textOf = (root: string, file: string): string => readFileSync(join(root, file), 'utf8');
const packageOf = (root: string): Package => JSON.parse(textOf(root, 'package.json')) as Package;

/** These hold for every commit, not only for a release. */
export function versionProblems(root: string): readonly string[] {
  const { version, dependencies, devDependencies } = packageOf(root);
  const stale = Object.entries(COPIES).filter(
    ([file, pattern]) =>
      textOf(root, file)
        .match(pattern)
        ?.every((found) => found === version) !== true,
  );
  const ranges = Object.entries({ ...dependencies, ...devDependencies }).filter(
    ([, wanted]) => !EXACT_VERSION.test(wanted),
  );
  return [
    ...stale.map(([file]) => `${file}: write the version ${version}`),
    ...ranges.map(([name, wanted]) => `package.json: give ${name} an exact version, not ${wanted}`),
  ];
}

/** `format` is the newest store format of the sources. `tag` is the tag that is being released, if it exists already. */
export function releaseProblems(root: string, format: number, tag?: string): readonly string[] {
  const { version } = packageOf(root);
  return [...versionProblems(root), ...notesProblems(root, version, format), ...gitProblems(root, version, tag)];
}

function notesProblems(root: string, version: string, format: number): readonly string[] {
  const problems: string[] = [];
  const changelog = textOf(root, 'CHANGELOG.md');
  const [, newest, statedFormat] = /^## (?:(\S+) - \d{4}-\d\d-\d\d\n\nStore format (\d+)\.)?/m.exec(changelog) ?? [];
  if (newest !== version || statedFormat !== String(format))
    problems.push(`CHANGELOG.md: begin with the section "${version} - <date>" and the line "Store format ${format}."`);

  const fixture = `test/compat/fixtures/format-${format}`;
  if (!existsSync(join(root, fixture))) problems.push(`${fixture}: freeze an example of the new store format`);
  return problems;
}

function gitProblems(root: string, version: string, tag: string | undefined): readonly string[] {
  const git = (...args: readonly string[]): string => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim();
  const problems: string[] = [];
  const wanted = `v${version}`;
  if (git('status', '--porcelain') !== '') problems.push('commit or remove the changes in the working tree');
  if (tag !== undefined && tag !== wanted) problems.push(`the tag must be ${wanted}, not ${tag}`);
  if (git('tag', '--list', wanted) !== git('tag', '--list', wanted, '--points-at', 'HEAD'))
    problems.push(`${wanted} is the tag of another commit: choose a new version`);
  return problems;
}
