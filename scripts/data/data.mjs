/**
 * `npm run data -- --kubernetes 1.37.3`: makes the facts of a Kubernetes version out of its Go modules. Needs Go and its module proxy.
 *
 * It writes `builtin-<version>.json` for the Go types with their defaults and for the merge schemas, and adds to the resources.
 * It then makes `builtin-shapes.json` from the newest types.
 * With `--libraries` it does without the module of the API server, and takes what only that has from the version before.
 * With `--servers` it records what real API servers accept instead, with `--vectors` what the oracle answers: test/cluster/record.
 * With `--custom-resources` it records what an API server hands to admission for seeded custom resources, with `--updates` for seeded updates.
 * With `--merge-keys v0.21.1` it writes how that version of kyaml, the library that Kyverno merges with, pairs the items of lists.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { nodePool } from '../../src/engine/merge/node-pool.ts';
import { modelConverter } from '../../src/engine/merge/openapi.ts';
import { closure } from '../../src/engine/merge/reachable-schema.ts';

const root = process.cwd();

const options = {
  kubernetes: { type: 'string' },
  libraries: { type: 'boolean' },
  servers: { type: 'boolean' },
  vectors: { type: 'string' },
  'custom-resources': { type: 'boolean' },
  updates: { type: 'boolean' },
  'merge-keys': { type: 'string' },
};
const { values, positionals } = parseArgs({ options, allowPositionals: true });
if (values.servers) {
  await (await import('../../test/cluster/record/index.ts')).recordServers(positionals);
  process.exit(0);
}
if (values['custom-resources']) {
  const { recordCustomResources } = await import('../../test/cluster/record/custom-resources.ts');
  console.log(`recorded ${await recordCustomResources(positionals[0])} custom resources`);
  process.exit(0);
}
if (values.updates) {
  const { recordUpdates } = await import('../../test/cluster/record/updates.ts');
  console.log(`recorded ${await recordUpdates(positionals[0])} updates`);
  process.exit(0);
}
if (values.vectors) {
  const { recordVectors } = await import('../../test/cluster/record/vectors.ts');
  console.log(`${await recordVectors(values.vectors, values.kubernetes)} rows have a new outcome`);
  process.exit(0);
}
if (values['merge-keys']) {
  await (await import('./merge-keys.ts')).writeMergeKeys(root, values['merge-keys']);
  process.exit(0);
}
const { kubernetes = '' } = values;
const [, minor, patch] = /^1\.(\d+)\.(\d+)$/.exec(kubernetes) ?? [];
if (minor === undefined) {
  console.error(
    'usage: npm run data -- --kubernetes 1.<minor>.<patch> [--libraries] | --servers [1.<minor>...] | --vectors <file> | --custom-resources | --updates | --merge-keys <version of kyaml>',
  );
  process.exit(2);
}

/** By minor version, for `--libraries`: the new lines `+genclient:method=…,subresource=` in k8s.io/api. */
const NEW_SUBRESOURCES = { 38: { 'v1 pods/dynamic': 'v1 Pod' } };

const folder = mkdtempSync(join(tmpdir(), 'postern-data-'));
try {
  copyFileSync(join(root, 'scripts/data/main.go'), join(folder, 'main.go'));
  await (values.libraries ? writeFromLibraries() : writeFromServer());
  await (await import('./go-shapes.ts')).writeShapes(root);
} finally {
  rmSync(folder, { recursive: true, force: true });
}

async function writeFromServer() {
  const source = prepareModule(`v${kubernetes}`, `v0.${minor}.${patch}`);
  const resources = readResources(join(source, 'api/discovery'));
  const kinds = [...new Set(resources.map(({ apiVersion, kind }) => `${apiVersion} ${kind}`))].sort();
  const {
    types,
    kinds: typeOf,
    informers,
  } = JSON.parse(
    go(['run', '-trimpath', '.'], {
      kinds: kinds.map((text) => text.split(' ')),
      resources: resources.map(({ group, version, resource }) => [group, version, resource]),
    }),
  );
  addResources(resourceTable(resources, informers));
  write('src/engine/kubernetes/types', { kinds: typeOf, subresources: subresourceTable(resources), types });
  write('src/engine/merge', await mergeSchema(join(source, 'api/openapi-spec/v3'), kinds));
}

async function writeFromLibraries() {
  const { kindsIn, mergeSchemaOfClient, withEarlierDefaults } = await import('./from-libraries.ts');
  const earlier = (place) => JSON.parse(readFileSync(join(root, place, `builtin-1.${minor - 1}.json`), 'utf8'));
  const earlierTypes = earlier('src/engine/kubernetes/types');
  const client = prepareLibraries(`v0.${minor}.${patch}`);

  const kinds = kindsIn(earlierTypes).map(({ apiVersion, kind }) => [apiVersion, kind]);
  const found = JSON.parse(go(['run', '-trimpath', '.'], { kinds, resources: [], minor: Number(minor) }));
  const types = withEarlierDefaults(found, earlierTypes);
  const subresources = { ...earlierTypes.subresources, ...NEW_SUBRESOURCES[minor] };
  write('src/engine/kubernetes/types', { kinds: found.kinds, subresources, types });

  const newKinds = kindsIn(found).filter(
    ({ apiVersion, kind }) => earlierTypes.kinds[apiVersion]?.[kind] === undefined,
  );
  const schemaSource = readFileSync(join(client, 'applyconfigurations/internal/internal.go'), 'utf8');
  write('src/engine/merge', mergeSchemaOfClient(schemaSource, earlier('src/engine/merge'), newKinds));
}

/** A Go module that requires the libraries of this version; returns the folder of client-go. */
function prepareLibraries(version) {
  copyFileSync(join(root, 'scripts/data/libraries.go'), join(folder, 'libraries.go'));
  writeFileSync(join(folder, 'go.mod'), 'module data\n');
  const modules = ['client-go', 'apiextensions-apiserver', 'kube-aggregator'];
  go(['get', ...modules.map((name) => `k8s.io/${name}@${version}`)]);
  return go(['list', '-m', '-f', '{{.Dir}}', 'k8s.io/client-go']).trim();
}

/** A Go module that requires this Kubernetes; returns the folder of its source. */
function prepareModule(version, staging) {
  copyFileSync(join(root, 'scripts/data/server.go'), join(folder, 'server.go'));
  writeFileSync(join(folder, 'go.mod'), 'module data\n');
  const { Dir, GoMod } = JSON.parse(go(['mod', 'download', '-json', `k8s.io/kubernetes@${version}`]));
  const own = readFileSync(GoMod, 'utf8');
  // Kubernetes replaces these modules by folders of its own repository.
  const replaced = [...own.matchAll(/^\s(\S+) => \.\/staging/gm)].map(([, name]) => `\t${name} => ${name} ${staging}`);
  const language = /^go .*$/m.exec(own)?.[0];
  writeFileSync(
    join(folder, 'go.mod'),
    `module data\n\n${language}\n\nrequire k8s.io/kubernetes ${version}\n\nreplace (\n${replaced.join('\n')}\n)\n`,
  );
  go(['mod', 'tidy']);
  return Dir;
}

function go(args, input) {
  return execFileSync('go', args, {
    cwd: folder,
    env: { ...process.env, GOFLAGS: '-mod=mod', CGO_ENABLED: '0' },
    input: input && JSON.stringify(input),
    stdio: [input ? 'pipe' : 'ignore', 'pipe', 'inherit'],
    maxBuffer: 2 ** 28,
    encoding: 'utf8',
  });
}

/** All resources and subresources that the API server can serve. */
function readResources(documents) {
  const lists = readdirSync(documents)
    .filter((name) => /^apis?__.*v\d\w*\.json$/.test(name))
    .map((name) => JSON.parse(readFileSync(join(documents, name), 'utf8')));
  return lists.flatMap(({ groupVersion, resources }) => {
    const [group, version] = groupVersion.includes('/') ? groupVersion.split('/') : ['', groupVersion];
    return resources.map((row) => {
      const of = { group: row.group ?? group, version: row.version ?? version };
      return {
        group,
        version,
        resource: row.name,
        kind: row.kind,
        apiVersion: of.group === '' ? of.version : `${of.group}/${of.version}`,
        namespaced: row.namespaced,
      };
    });
  });
}

/** apiVersion → resource → kind. `*`: it is not namespaced. `!`: the API server has no informer for it. */
function resourceTable(resources, informers) {
  const table = {};
  for (const { group, version, apiVersion, resource, kind, namespaced } of resources) {
    if (!/^v\d+$/.test(version) || resource.includes('/')) continue;
    const isSame = (other) => other.Group === group && other.Version === version && other.Resource === resource;
    const marks = `${namespaced ? '' : '*'}${informers.some(isSame) ? '' : '!'}`;
    table[apiVersion] = { ...table[apiVersion], [resource]: `${kind}${marks}` };
  }
  return table;
}

/** `<apiVersion> <resource>/<subresource>` → `<apiVersion> <kind>` of the objects that it takes. */
function subresourceTable(resources) {
  const rows = resources.filter(({ resource }) => resource.includes('/'));
  return Object.fromEntries(
    rows.map(({ group, version, resource, apiVersion, kind }) => [
      `${group === '' ? version : `${group}/${version}`} ${resource}`,
      `${apiVersion} ${kind}`,
    ]),
  );
}

/** The merge schema of all kinds in the OpenAPI documents. */
async function mergeSchema(documents, kinds) {
  const models = new Map();
  /** The kinds of a document are those of its own group and version. */
  const roots = [];
  for (const name of readdirSync(documents)) {
    const { components } = JSON.parse(readFileSync(join(documents, name), 'utf8'));
    const [, apiVersion] = /^apis?__(.*)_openapi\.json$/.exec(name) ?? [];
    for (const [id, model] of Object.entries(components?.schemas ?? {})) {
      models.set(id, direct(model));
      for (const { group, version, kind } of model['x-kubernetes-group-version-kind'] ?? []) {
        if (apiVersion === (group === '' ? version : `${group}__${version}`)) roots.push({ id, group, version, kind });
      }
    }
  }
  const pool = nodePool();
  const errors = [];
  const nodes = new Map();
  const named = (name) => {
    if (nodes.has(name) || !models.has(name)) return nodes.get(name);
    const index = pool.reserve();
    nodes.set(name, index);
    pool.fill(index, convert(models.get(name)));
    return index;
  };
  const convert = modelConverter(pool, named, errors);
  // The API server has nodes of its own for these two (kube-openapi schemaconv/openapi.go).
  const anything = pool.reserve();
  pool.fill(anything, { u: 'u', l: anything, m: {}, e: anything, a: 1 });
  nodes.set('io.k8s.apimachinery.pkg.runtime.RawExtension', anything);
  nodes.set('io.k8s.apimachinery.pkg.api.resource.Quantity', pool.add('u'));
  const found = {};
  for (const { id, group, version, kind } of roots) {
    const apiVersion = group === '' ? version : `${group}/${version}`;
    if (kinds.includes(`${apiVersion} ${kind}`)) found[apiVersion] = { ...found[apiVersion], [kind]: named(id) };
  }
  if (errors.length > 0) throw new Error(errors.join('\n'));
  return closure([{ types: pool.types, kinds: found }]);
}

/** A reference with a default is wrapped as `allOf` with one member. */
function direct(model) {
  if (Array.isArray(model)) return model.map(direct);
  if (typeof model !== 'object' || model === null) return model;
  const { allOf, ...rest } = Object.fromEntries(Object.entries(model).map(([name, value]) => [name, direct(value)]));
  return allOf?.length === 1 ? { ...allOf[0], ...rest } : { ...rest, ...(allOf ? { allOf } : {}) };
}

/** The stable resources of all versions are in one table: none has ever been taken away. */
function addResources(table) {
  const file = 'src/engine/kubernetes/builtin-resources.json';
  const known = existsSync(join(root, file)) ? JSON.parse(readFileSync(join(root, file), 'utf8')) : {};
  for (const [apiVersion, resources] of Object.entries(table))
    known[apiVersion] = { ...known[apiVersion], ...resources };
  writeFileSync(join(root, file), `${JSON.stringify(known, null, 2)}\n`);
  console.log(file);
}

/** One type a line, so that a change between versions can be read. */
function write(place, { types, ...rest }) {
  const head = Object.entries(rest).map(([name, value]) => `${JSON.stringify(name)}: ${JSON.stringify(value)}`);
  const lines = types ? [`"types": [\n${types.map((type) => JSON.stringify(type)).join(',\n')}\n]`] : [];
  const file = join(place, `builtin-1.${minor}.json`);
  writeFileSync(join(root, file), `{\n${[...head, ...lines].join(',\n')}\n}\n`);
  console.log(file);
}
