/** Glob patterns of paths: `*` and `?` within a name, `**` for any folders, `{a,b}` for alternatives. */
import { sep } from 'node:path';
import picomatch from 'picomatch';
import { InputError } from '#engine/diagnostics';

export function isGlob(path: string): boolean {
  return /[*?{[]/.test(path);
}

/** The folder below which all files are that a pattern can match. */
export function folderOf(glob: string): string {
  return picomatch.scan(glob, { nonegate: true }).base || '.';
}

/** Matches a whole path. Throws `InputError` for an invalid pattern. */
export function pathMatcher(glob: string): (path: string) => boolean {
  try {
    const matches = picomatch(normal(glob), { dot: true, nonegate: true, strictBrackets: true, debug: true });
    return (path) => matches(normal(path));
  } catch (error) {
    throw new InputError(`\`${glob}\` is not a valid pattern: ${error instanceof Error ? error.message : error}`, {
      cause: error,
    });
  }
}

/** Matches paths that have the pattern anywhere, in whole names: `vendor`, `*.tmp.yaml`, `charts/{a,b}`. Throws `InputError`. */
export function partMatcher(glob: string): (path: string) => boolean {
  const matches = glob === '' ? () => false : pathMatcher(glob);
  return (path) => {
    const names = normal(path).split('/');
    return names.some((_, first) => names.some((_, last) => matches(names.slice(first, last + 1).join('/'))));
  };
}

function normal(path: string): string {
  return path.replaceAll(sep, '/').replace(/^(?:\.\/)+(?=.)|(?<=.)\/$/g, '');
}
