/**
 * Which files a command may quote while it has credentials. A `tests.yaml` can come from a pull request and name any
 * path, such as /proc/self/environ or the signing key in `.postern`, and the log of a workflow has many readers.
 */
import { realpathSync } from 'node:fs';
import { isAbsolute, relative, sep } from 'node:path';
import { spanToFilePosition } from '#authoring/output';
import type { Diagnostic } from '#engine/diagnostics';
import { MANIFESTS_IN_ANY_CASE } from './find-files.ts';

export const NOT_QUOTED = 'the details are left out, because they could quote a file from outside the project';
export const SEE_DETAILS = 'run `postern lint` and `postern test` on your machine to see them';

/** The `roots` themselves, and the YAML and JSON files below them that are not hidden. A link counts as its target. */
export function quotableIn(roots: readonly string[]): (path: string) => boolean {
  const realRoots = roots.flatMap((root) => realPathOf(root) ?? []);
  return (path) => {
    const real = realPathOf(path);
    if (real === undefined) return roots.includes(path);
    return realRoots.some((root) => real === root || isManifestBelow(root, real));
  };
}

function realPathOf(path: string): string | undefined {
  try {
    return realpathSync(path);
  } catch {
    return undefined;
  }
}

function isManifestBelow(root: string, path: string): boolean {
  const steps = relative(root, path);
  // `..` begins with a dot too. On Windows, the way to another drive is an absolute path.
  return (
    !isAbsolute(steps) && !steps.split(sep).some((step) => step.startsWith('.')) && MANIFESTS_IN_ANY_CASE.test(path)
  );
}

/** Reduces a diagnostic to the path, the line and the name of the rule. */
export function withoutQuotes({ severity, code, span }: Diagnostic): Diagnostic {
  const place = span && spanToFilePosition(span);
  const where = place ? ` in ${place.file}:${place.line}` : '';
  return { severity, code, message: `${code}${where}; ${NOT_QUOTED}`, help: SEE_DETAILS };
}
