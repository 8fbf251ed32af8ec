/** Builds the pages of `src/apps/console/` into static files that any host can serve. */
import { copyFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';
import { importSource, root } from '../bundle-module.mjs';
import { examples } from './console-examples.mjs';

const source = join(root, 'src/apps/console/page');

/** Modules that the page loads only when it needs them (src/apps/console/late.ts), with the names that others import of them. */
const LATE = [
  [/^re2js$/, ['RE2JS', 'RE2JSSyntaxException']],
  [/\/builtin-1\.3[78]\.json$/, ['default']],
  [/\/builtin-shapes\.json$/, ['default']],
  [/^\.\/builtin-1\.36\.json$/, ['default'], /src\/engine\/merge\//],
  [/^\.\/attestors\/attestors\.ts$/, ['compileAttestors']],
  [/\/exceptions\/exceptions\.ts$/, ['compileExceptions'], /src\/compiler\/compile\/compile-policies/],
  [/^\.\/apply-exceptions\.ts$/, ['applyExceptions']],
  [/^\.\/find-exception\.ts$/, ['findException']],
  [/^\.\/old-absence\.ts$/, ['isMeantToDeny']],
  [/\/impossible-exception-names\.ts$/, ['ofException']],
  [/^\.\/lookups\/lookups\.ts$/, ['compileLookups']],
  [/^\.\/lookups\/facts-read\.ts$/, ['factsReadBy']],
  [/\/configuration-warnings\.ts$/, ['configurationWarnings']],
  [/\/cluster-warnings\.ts$/, ['clusterWarnings', 'fieldWarnings']],
  [/^\.\/fields\/paths\.ts$/, ['formatFieldPath']],
  [/\/url-parse\.ts$/, ['escapedPart', 'parseRequestUri', 'parseUrl', 'queryValues', 'splitHostAndPort', 'urlText']],
  [/\/semver-version\.ts$/, ['compareVersions', 'parseLooseVersion', 'parseVersion', 'versionText']],
  [/^\.\/apply-patch\.ts$/, ['applyPatch']],
  [/^\.\/value-index\.ts$/, ['objectsWhere'], /facts\/snapshot/],
  [/^\.\/patches\/patch-warnings\.ts$/, ['findPatchWarnings']],
  [/\/string-includes\.ts$/, ['findStringIncludes']],
  [
    /\/queries\.ts$/,
    ['findComparison', 'queryExpressions', 'readPath'],
    /compile\/index|cross-document|type-warn|mutated-kinds/,
  ],
  [/\/rbac\.ts$/, ['decideByRbac', 'readRbac', 'rbacWithChanges', 'RBAC_RESOURCES']],
  [/^\.\/custom-resource\.ts$/, ['definedVersion', 'preparedCustom', 'takeInCustom', 'takeInUndefined']],
  [/^\.\/service-updates\.ts$/, ['withAllocatedValues', 'withoutStaleServiceFields']],
  [/^\.\/rule-corrections\.ts$/, ['groupCorrection', 'unknownResource']],
  [/^\.\/repeated-object\.ts$/, ['repeatedObjectError']],
  [/\/go-sort\.ts$/, ['sortedIndices']],
  [/\/diff-lines\.ts$/, ['diffLines']],
  [/\/explain\.ts$/, ['explain', 'explainAll'], /src\/compiler\/compile\//],
];

const lateModules = {
  name: 'late-modules',
  setup({ onResolve, onLoad, resolve }) {
    for (const [filter, names, importer = /.*/] of LATE) {
      onResolve({ filter }, async ({ path, namespace, pluginData, ...options }) => {
        if (namespace === 'late' || pluginData === 'real' || !importer.test(options.importer)) return undefined;
        const found = await resolve(path, { ...options, pluginData: 'real' });
        return { path: found.path, namespace: 'late', pluginData: names };
      });
    }
    onLoad({ filter: /.*/, namespace: 'late' }, ({ path, pluginData: names }) => {
      const module = JSON.stringify(path);
      const members = names.map((name) => {
        const value = `late(async () => (await import(${module})).${name})`;
        return name === 'default' ? `export default ${value};` : `export const ${name} = ${value};`;
      });
      const late = JSON.stringify(join(root, 'src/apps/console/late.ts'));
      return { contents: [`import { late } from ${late};`, ...members].join('\n'), resolveDir: root };
    });
  },
};

/** Builds into a folder. Returns esbuild's account of what is inside. */
export async function buildConsole(outdir) {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: {
      'playground-page': join(source, 'playground.tsx'),
      'console-page': join(source, 'console.tsx'),
      engine: 'src/apps/console/engine.ts',
      playground: join(source, 'playground.css'),
      console: join(source, 'console.css'),
    },
    outdir,
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'browser',
    target: ['es2023', 'chrome123', 'firefox121', 'safari17.5'],
    minify: true,
    metafile: true,
    legalComments: 'none',
    logLevel: 'warning',
    plugins: [lateModules],
  });
  for (const name of ['index.html', 'console.html', 'icon.svg']) await copyFile(join(source, name), join(outdir, name));
  const { SHIPPED_NAMES } = await importSource('src/authoring/catalog/shipped-names.ts');
  await writeFile(join(outdir, 'examples.json'), JSON.stringify(await examples(root, SHIPPED_NAMES)));
  return metafile;
}
