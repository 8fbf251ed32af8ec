/**
 * Builds the command: `postern.mjs`, and its modules in `command/`. docs/adr/0008-command-loader.md says why it has this
 * form. Rolldown bundles the modules, because esbuild cannot be told which file goes where.
 */
import { createHash } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join, relative, sep } from 'node:path';
import { type BuildOptions, build, type Metafile, transform } from 'esbuild';
import { build as bundle, type OutputChunk, type Plugin } from 'rolldown';
import { assignModules, type Imports, packageOf, START } from './command-modules.ts';

const MAIN = 'src/apps/cli/main.ts';
const FOLDER = 'command';

type CommandOptions = BuildOptions & Required<Pick<BuildOptions, 'absWorkingDir' | 'outfile' | 'define'>>;

/** Takes esbuild's options for `postern.mjs`, and writes all files. Resolves to their account in esbuild's form. */
export async function buildCommand(options: CommandOptions): Promise<{ readonly metafile: Metafile }> {
  const { absWorkingDir: root, outfile, define } = options;
  const { chunks, graph } = await bundleModules(root, define);

  await mkdir(join(dirname(outfile), FOLDER));
  const digests: Record<string, string> = {};
  for (const chunk of chunks.toSorted((a, b) => a.fileName.localeCompare(b.fileName, 'en'))) {
    const { code } = await transform(chunk.code, { minify: isMostlyLibraries(chunk), legalComments: 'none' });
    const digest = createHash('sha256').update(code).digest('hex');

    digests[chunk.fileName] = digest;
    await writeFile(join(dirname(outfile), chunk.fileName), `${code}// postern.mjs expects this line: ${digest}\n`);
  }

  await build({
    ...options,
    banner: { js: `#!/usr/bin/env node\nconst COMMAND_MODULES = ${JSON.stringify(digests, null, 2)};` },
  });
  return { metafile: metafileOf(root, chunks, graph) };
}

async function bundleModules(
  root: string,
  define: Readonly<Record<string, string>>,
): Promise<{ readonly chunks: readonly OutputChunk[]; readonly graph: ReadonlyMap<string, Imports> }> {
  const graph = new Map<string, Imports>();
  let modules: ReadonlyMap<string, string> = new Map();

  const planner: Plugin = {
    name: 'command-modules',
    // `debug` takes this package if it happens to be installed. Only our tools install it, so no audit would see it.
    resolveId: { filter: { id: /^supports-color$/ }, handler: () => '\0supports-color' },
    load: { filter: { id: /^\0supports-color$/ }, handler: () => 'module.exports = undefined;' },

    buildEnd() {
      for (const id of [...this.getModuleIds()].filter(isFile)) {
        const { importedIds = [], dynamicallyImportedIds = [] } = this.getModuleInfo(id) ?? {};
        const pathsOf = (ids: readonly string[]): string[] => ids.filter(isFile).map((other) => pathOf(root, other));
        graph.set(pathOf(root, id), { eager: pathsOf(importedIds), lazy: pathsOf(dynamicallyImportedIds) });
      }
      modules = assignModules(graph, MAIN);
    },
  };

  const { output } = await bundle({
    cwd: root,
    input: { [START]: MAIN },
    platform: 'node',
    resolve: { mainFields: ['module', 'main'] },
    transform: { target: 'node20', define },
    preserveEntrySignatures: 'allow-extension',
    plugins: [planner],
    write: false,
    output: {
      entryFileNames: `${FOLDER}/[name].mjs`,
      chunkFileNames: `${FOLDER}/[name].mjs`,
      minifyInternalExports: false,
      codeSplitting: {
        includeDependenciesRecursively: false,
        groups: [{ debugName: FOLDER, name: (id) => modules.get(pathOf(root, id)) ?? START }],
      },
    },
  });
  return { chunks: output.filter((file) => file.type === 'chunk'), graph };
}

/** Node's own modules and the bundler's helpers have ids that are not file paths. */
function isFile(id: string): boolean {
  return /^(\/|[A-Za-z]:)/.test(id);
}

function pathOf(root: string, id: string): string {
  return relative(root, id).replaceAll(sep, '/');
}

/** Libraries are minified, to load faster. Our own code keeps its names and lines, for diffs and stack traces. */
function isMostlyLibraries({ modules }: OutputChunk): boolean {
  const bytes = { own: 0, libraries: 0 };
  for (const [id, { renderedLength }] of Object.entries(modules))
    bytes[packageOf(id.replaceAll(sep, '/')) ? 'libraries' : 'own'] += renderedLength;

  return bytes.libraries > 9 * bytes.own;
}

/** Lists what is inside as esbuild does for the other products. The notices and the SBOM are made from that. */
function metafileOf(root: string, chunks: readonly OutputChunk[], graph: ReadonlyMap<string, Imports>): Metafile {
  const metafile: Metafile = { inputs: {}, outputs: {} };

  for (const [path, { eager, lazy }] of graph) {
    const imports = [
      ...eager.map((imported) => ({ path: imported, kind: 'import-statement' as const })),
      ...lazy.map((imported) => ({ path: imported, kind: 'dynamic-import' as const })),
    ];
    metafile.inputs[path] = { bytes: 0, imports };
  }

  for (const { fileName, code, modules, imports, exports } of chunks) {
    const files = Object.entries(modules).filter(([id]) => isFile(id));
    metafile.outputs[`dist/${fileName}`] = {
      bytes: code.length,
      inputs: Object.fromEntries(files.map(([id, file]) => [pathOf(root, id), { bytesInOutput: file.renderedLength }])),
      imports: imports.map((path) => ({ path, kind: 'import-statement' })),
      exports,
    };
  }
  return metafile;
}
