/** A global setup: removes a stale `dist/`, and builds what the chosen test files need. In watch mode, it does so before each run. */
import { execFileSync } from 'node:child_process';
import { posix } from 'node:path';
import type { TestProject } from 'vitest/node';
import { isFresh, removeStaleBuild } from '../../scripts/build/freshness.ts';
import { neededBuild } from '../suites.ts';

export default function setup(project: TestProject): void {
  const { root } = project.config;

  buildFor(root, project.vitest.state.getPaths());
  project.onTestsRerun((files) =>
    buildFor(
      root,
      files.map(({ moduleId }) => moduleId),
    ),
  );
}

/** Vitest's paths are absolute, and have forward slashes on each system. */
function buildFor(root: string, paths: readonly string[]): void {
  removeStaleBuild(root);

  const build = neededBuild(paths.map((path) => posix.relative(root, path)));
  if (build === 'nothing' || isFresh(root)) return;

  const flags = build === 'workers' ? ['--only-worker'] : [];
  execFileSync(process.execPath, ['scripts/build.mjs', ...flags], { cwd: root, stdio: 'inherit' });
}
