import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';

const dist = fileURLToPath(new URL('../../dist/', import.meta.url));

/** The modules in a product, as paths from the project's root. */
function modulesOf(product: string): readonly string[] {
  const { outputs } = JSON.parse(readFileSync(`${dist}meta/${product}.json`, 'utf8')) as {
    outputs: Record<string, { inputs: Record<string, { bytesInOutput: number }> }>;
  };
  return Object.values(outputs).flatMap(({ inputs }) =>
    Object.entries(inputs).flatMap(([path, { bytesInOutput }]) => (bytesInOutput > 0 ? [path] : [])),
  );
}

/** Modules that only authors need. Functions must not contain them. */
const AUTHOR_TIME = [
  /^src\/engine\/cel\/(syntax\/|check\/|index\.ts$)/,
  /^src\/(compiler|cluster-client|snapshots|authoring|importer|fleet|apps)\//,
  /^src\/engine\/merge\/(schemas|.*\.json$)/,
  /^node_modules\/yaml\//,
];

describe('the worker', () => {
  it('has less than 250 kB of gzip, as wrangler counts', () => {
    const size = gzipSync(readFileSync(`${dist}worker/index.mjs`)).length;
    console.log(`worker: ${(size / 1000).toFixed(1)} kB gzip`);
    expect(size).toBeLessThan(250_000);
  });

  it('imports only its reserve, and the verifier on demand: no Node module, no package', () => {
    const { outputs } = JSON.parse(readFileSync(`${dist}meta/worker.json`, 'utf8')) as {
      outputs: Record<string, { imports: { kind: string; path: string }[] }>;
    };
    expect(
      Object.values(outputs)
        .flatMap(({ imports }) => imports.map(({ kind, path }) => `${kind} ${path}`))
        .sort(),
    ).toEqual(['dynamic-import ./reserve.local.mjs', 'dynamic-import ./sigstore.mjs']);
  });

  it('never turns text into code, which Workers refuse', () => {
    // `eval(a,b){` is a method of that name
    const found = /(?<![.\w])eval\([^()]*\)(?!\{)|new Function\b|(?<![.\w])Function\(/.exec(
      readFileSync(`${dist}worker/index.mjs`, 'utf8'),
    );
    expect(found?.[0]).toBeUndefined();
  });
});

describe.each(['worker', 'lambda', 'node', 'node-thread'])('%s', (product) => {
  it('holds the policy engine, and no parser, checker or YAML library', () => {
    const modules = modulesOf(product);
    expect(modules.includes('src/engine/policy/admit.ts')).toBe(true);
    expect(modules.filter((path) => AUTHOR_TIME.some((pattern) => pattern.test(path)))).toEqual([]);
  });
});

// esbuild wraps all that such a module imports in functions, which V8 parses twice at a cold start.
it.each(['worker', 'lambda'])('a module that the %s loads late imports none of our other modules', (product) => {
  const { inputs } = JSON.parse(readFileSync(`${dist}meta/${product}.json`, 'utf8'));
  const ownImportsOf = (module) => inputs[module].imports.filter(({ path }) => path.startsWith('src/'));

  const late = Object.keys(inputs)
    .flatMap(ownImportsOf)
    .filter(({ kind }) => kind === 'dynamic-import');
  expect(late).not.toEqual([]);
  expect(late.flatMap(({ path }) => ownImportsOf(path))).toEqual([]);
});

it('the notices and the SBOM name every bundled package', () => {
  const products = ['worker', 'lambda', 'node', 'postern', 'library', 'console'];
  const bundled = new Set(
    products.flatMap(modulesOf).flatMap((path) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? []),
  );
  const { components } = JSON.parse(readFileSync(`${dist}sbom.cdx.json`, 'utf8'));
  const notices = readFileSync(`${dist}THIRD_PARTY_NOTICES.txt`, 'utf8');
  expect(components.map(({ name }) => name)).toEqual(expect.arrayContaining(['hono', ...bundled]));
  expect(components.filter(({ name, version }) => !notices.includes(`\n${name} ${version}\n`))).toEqual([]);
  expect(notices).toMatch(/Licence: MPL-2.0\nSource: https:\S+jmespath\s+Mozilla Public License/);
});

describe('package.json', () => {
  const readJson = (path) => JSON.parse(readFileSync(`${dist}${path}`, 'utf8'));
  const metafiles = readdirSync(`${dist}meta`).filter((name) => name.endsWith('.json'));
  const inputs = metafiles.flatMap((name) => Object.entries(readJson(`meta/${name}`).inputs));
  const packageFolders = (paths) =>
    paths.flatMap((path) => /^node_modules\/(.*node_modules\/)?(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []);

  it('has as its dependencies exactly the libraries that the built sources import', () => {
    const sources = inputs.filter(([path]) => /^(src|functions)\//.test(path));
    const imported = packageFolders(sources.flatMap(([, { imports }]) => imports.map(({ path }) => path)));

    const declared = Object.keys(readJson('../package.json').dependencies).map((name) => `node_modules/${name}`);
    expect(new Set(declared)).toEqual(new Set(imported));
  });

  it('leads `npm audit --omit=dev` to each bundled package', () => {
    const { packages } = readJson('../package-lock.json');

    const bundled = packageFolders(inputs.map(([path]) => path));
    expect(bundled.filter((folder) => packages[folder].dev)).toEqual([]);
  });
});

it('the patterns above match author-time modules: the command has them', () => {
  const modules = modulesOf('postern');
  for (const path of [
    'src/engine/cel/syntax/parser.ts',
    'src/engine/cel/check/checker.ts',
    'src/compiler/manifest/load-manifests.ts',
    'src/compiler/compile/compile-policies.ts',
  ]) {
    expect(modules).toContain(path);
    expect(
      AUTHOR_TIME.some((pattern) => pattern.test(path)),
      path,
    ).toBe(true);
  }
});
