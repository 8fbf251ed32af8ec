/**
 * Bundles `src/` once for all test files. Vite would transform each module again for each project and evaluate it again for each isolated
 * file, and its modules reach each other through getters, which slows the compiler and the engine down. Tests import `#engine/cel` as usual.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import type { Plugin } from 'vite';
import { sourceDigest } from '../../scripts/build/freshness.ts';

const IMPORTERS = ['test', 'functions', 'scripts'];

/** As the field `imports` of package.json has it. */
const sourceOf = (specifier: string): string =>
  `src/${specifier.slice(1)}${specifier.endsWith('.ts') ? '' : '/index.ts'}`;

/** With these arguments vitest needs the sources themselves: to measure them, or to see which tests an edit concerns. */
const NEEDS_SOURCES = ['--coverage', 'watch', '--watch', '-w'];

/**
 * Returns the plugin that resolves imports to the bundle, which it writes to `folder`. That must be below a
 * `node_modules`, because vitest leaves such files to Node. `POSTERN_TEST_SOURCES=1` gives stack traces with the lines of `src/`.
 */
export async function bundledSources(root: string, folder = 'node_modules/.cache/postern-sources'): Promise<Plugin[]> {
  if (NEEDS_SOURCES.some((argument) => process.argv.includes(argument)) || process.env['POSTERN_TEST_SOURCES'])
    return [];
  const entryPoints = importedSources(root);
  const outdir = join(root, folder);
  // The stamp is written last, so a killed build is made again.
  const stamp = join(
    outdir,
    createHash('sha256')
      .update(`${sourceDigest(root)}${entryPoints}`)
      .digest('hex'),
  );
  if (!existsSync(stamp)) {
    rmSync(outdir, { recursive: true, force: true });
    await build({
      absWorkingDir: root,
      entryPoints,
      outdir,
      outbase: '.',
      outExtension: { '.js': '.mjs' },
      bundle: true,
      splitting: true,
      format: 'esm',
      platform: 'node',
      packages: 'external',
    });
    writeFileSync(stamp, '');
  }
  const resolveId = (specifier: string): string | undefined =>
    entryPoints.includes(sourceOf(specifier)) ? join(outdir, sourceOf(specifier).replace(/\.ts$/, '.mjs')) : undefined;
  return [{ name: 'bundled-sources', enforce: 'pre', resolveId }];
}

function importedSources(root: string): string[] {
  const specifiers = IMPORTERS.flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts'))
      .flatMap((name) => readFileSync(join(root, folder, name), 'utf8').match(/(?<=')#[\w/.-]+(?=')/g) ?? []),
  );
  return [...new Set(specifiers.map(sourceOf))].filter((file) => existsSync(join(root, file))).sort();
}
