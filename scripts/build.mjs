/**
 * Builds everything that is shipped into `dist/`: the functions, the libraries, the command and the pages. `meta/` has
 * esbuild's account of what is inside. `--only-worker` builds just the two Workers, for the tests that need no more.
 */
import { chmod, copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { buildConsole } from './build/console.mjs';
import { importSource, root } from './bundle-module.mjs';

const { lazySdkExtras, nodeZlib, requiredBuiltins, SDK_EXTRAS_SOURCE } = await importSource('scripts/build/lambda.ts');

// npm skips the native part of Rolldown on these versions of Node, and Rolldown's own error blames npm.
if (/^(21\.|22\.(\d|1[01])\.)/.test(process.versions.node))
  throw new Error(`postern cannot be built on Node ${process.versions.node}: use Node 20.19, or 22.12 or later`);

/** The file that `postern reserve` writes beside a function. */
const RESERVE = './reserve.local.mjs';

/** Leaves these modules, which our source loads with `import()`, to files of their own in `folder`. */
function lazyModules(names, folder) {
  const filter = new RegExp(`^(?:\\.|#runtime/logins)/(${names.join('|')})\\.ts$`);
  return {
    name: 'lazy-modules',
    setup: ({ onResolve }) =>
      onResolve({ filter }, ({ path }) => ({ path: path.replace(filter, `${folder}/$1.mjs`), external: true })),
  };
}

const LOGINS = ['ecr', 'google-login', 'azure-login'];
/** A start neither parses nor needs these files. */
const lazyFiles = lazyModules(['sigstore', 'otlp-exporter', ...LOGINS], '.');
/** The library takes the clouds' login libraries from the Node server's folder, when it needs one. */
const lazyLogins = lazyModules(LOGINS, '../node');
/** workerd has Node's modules only with `nodejs_compat`. Without it this file fails when it runs, and not when it is uploaded. */
const sigstore = {
  entry: 'src/runtime/images/sigstore.ts',
  platform: 'node',
  target: 'es2022',
  minify: true,
  banner: { js: 'const require = (name) => process.getBuiltinModule(name);' },
};

const node = {
  platform: 'node',
  target: 'node20',
  mainFields: ['module', 'main'],
  // `debug` takes this package if it happens to be installed. Only our tools install it, so no audit would see it.
  alias: { 'supports-color': 'data:text/javascript,' },
  // A user's bundler can turn the library into CommonJS, which has no `import.meta.url`. Any path finds Node's modules.
  banner: {
    js: "import { createRequire as posternRequire } from 'node:module';\nconst require = posternRequire(import.meta.url ?? process.execPath);",
  },
};
/** fflate's build for Node imports `createRequire`, which clashes with the usual banner of a user's ES module bundle. */
const libraryAlias = { ...node.alias, fflate: 'fflate/browser' };
const worker = {
  platform: 'neutral',
  target: 'es2022',
  mainFields: ['module', 'main'],
  conditions: ['workerd', 'worker', 'import'],
  minify: true,
  external: ['cloudflare:workers', RESERVE],
};

const products = [
  { entry: 'functions/worker.ts', file: 'worker/index.mjs', ...worker, plugins: [lazyFiles] },
  { file: 'worker/sigstore.mjs', ...sigstore },
  { entry: 'functions/worker-store.ts', file: 'worker-store/index.mjs', ...worker, external: ['cloudflare:workers'] },
  {
    entry: 'functions/lambda.ts',
    file: 'lambda/index.mjs',
    ...node,
    external: [RESERVE],
    minify: true,
    plugins: [lazyFiles, lazySdkExtras, nodeZlib, requiredBuiltins],
  },
  { stdin: { contents: SDK_EXTRAS_SOURCE, resolveDir: root }, file: 'lambda/sdk-extras.mjs', ...node, minify: true },
  { file: 'lambda/sigstore.mjs', ...sigstore },
  { entry: 'src/runtime/logins/ecr.ts', file: 'lambda/ecr.mjs', ...node, minify: true, plugins: [lazySdkExtras] },
  { entry: 'functions/node.ts', file: 'node/index.mjs', ...node, external: [RESERVE], plugins: [lazyFiles] },
  { file: 'node/sigstore.mjs', ...sigstore },
  { entry: 'src/runtime/logins/ecr.ts', file: 'node/ecr.mjs', ...node, minify: true },
  { entry: 'src/runtime/logins/google-login.ts', file: 'node/google-login.mjs', ...node, minify: true },
  { entry: 'src/runtime/logins/azure-login.ts', file: 'node/azure-login.mjs', ...node, minify: true },
  { entry: 'src/runtime/settings/otlp-exporter.ts', file: 'node/otlp-exporter.mjs', ...node, minify: true },
  { entry: 'src/runtime/serve/node/thread.ts', file: 'node/thread.mjs', ...node, plugins: [lazyFiles] },
  { entry: 'src/apps/api/index.ts', file: 'library/index.mjs', ...node, alias: libraryAlias, plugins: [lazyLogins] },
  { entry: 'src/apps/api/worker.ts', file: 'library/worker.mjs', ...worker, external: [], plugins: [lazyFiles] },
  { file: 'library/sigstore.mjs', ...sigstore },
  { entry: 'src/apps/cli/entry.ts', file: 'postern.mjs', ...node, make: makeCommand },
];

const { removeStaleBuild, STAMP, START_STAMP, sourceDigest } = await importSource('scripts/build/freshness.ts');
const digest = sourceDigest(root);
const release = (await importSource('scripts/build/release.ts')).releaseOf(root);
const dist = join(root, 'dist');
const onlyWorker = process.argv.includes('--only-worker');
const chosen = products.filter(({ file }) => !onlyWorker || file.startsWith('worker'));

if (onlyWorker) removeStaleBuild(root);
else await rm(dist, { recursive: true, force: true });
await mkdir(join(dist, 'meta'), { recursive: true });
await writeFile(join(root, START_STAMP), digest);

for (const { entry, file, make = build, ...options } of chosen) {
  const outfile = join(dist, file);
  const { metafile } = await make({
    absWorkingDir: root,
    entryPoints: entry && [entry],
    outfile,
    bundle: true,
    format: 'esm',
    metafile: true,
    legalComments: 'none',
    logLevel: 'warning',
    define: {
      BUILT_RELEASE: JSON.stringify(release),
      // Node 20 is supported. The AWS SDK's warning about it is for postern's developers, not for its users.
      'process.env.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED': '"true"',
    },
    ...options,
  });
  await writeFile(
    join(dist, 'meta', `${file.replace('/index', '').replace('/', '-').replace('.mjs', '')}.json`),
    JSON.stringify(metafile),
  );
  const bytes = await readFile(outfile);
  console.log(
    `dist/${file}  ${kilobytes(bytes.length)} kB, ${kilobytes(gzipSync(bytes, { level: 9 }).length)} kB gzip`,
  );
}

if (!onlyWorker) {
  await writeFile(join(dist, 'meta/console.json'), JSON.stringify(await buildConsole(join(dist, 'console'))));

  await copyFile(join(root, 'src/apps/api/api.d.ts'), join(dist, 'library/index.d.mts'));
  await chmod(join(dist, 'postern.mjs'), 0o755);
  (await importSource('scripts/build/notices.ts')).writeNotices(root);
  await writeFile(join(root, STAMP), digest);
}

async function makeCommand(options) {
  return (await importSource('scripts/build/command.ts')).buildCommand(options);
}

function kilobytes(size) {
  return (size / 1000).toFixed(1);
}
