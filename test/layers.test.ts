/** What may import what. test/dist/artefacts.long.test.ts checks what ends up in the functions. */
import { readdirSync, readFileSync } from 'node:fs';
import { posix, sep } from 'node:path';
import { expect, test } from 'vitest';

/** A part imports only itself and the parts before it. */
const PARTS = [
  'engine',
  'compiler',
  'runtime',
  'cluster-client',
  'snapshots',
  'authoring',
  'importer',
  'fleet',
  'sender',
  'apps',
];

/** In fleet/operations, a folder or a file of the root imports only those before it. */
const OPERATIONS = [
  ...[
    'without.ts',
    'retry.ts',
    'signals.ts',
    'tokens.ts',
    'bundles',
    'fleet.ts',
    'documents',
    'hints.ts',
    'older-formats',
    'rollout',
  ],
  ...['facts', 'objects', 'observe', 'audit', 'pods', 'installation', 'gitops', 'certificates', 'publish'],
  'for-sender.ts',
  'target',
  ...['render', 'diff', 'state', 'plan', 'deliver', 'sync', 'join', 'keys', 'health', 'roles', 'index.ts'],
];

/** Files, what they must not import, and why. */
const FORBIDDEN = [
  [/^src\/engine\//, /^(?!#|\.|re2js$|valibot$)/, 'the engine is pure'],
  [/^src\/compiler\//, /^node:/, 'the compiler is pure'],
  [/^src\/engine\/cel\//, /^#(?!engine\/values)/, 'CEL knows nothing of Kubernetes'],
  [/^src\/engine\/(?!policy|webhook)/, /^#engine\/(policy|webhook)/, 'only the top of the engine knows policies'],
  [/^(src\/(engine|runtime)|functions)\//, /^(#compiler|#engine\/cel$|(js-)?yaml$)/, 'the function has no parser'],
  [
    /^src\/runtime\/(?!serve\/node\/|http-client\/|logins\/|settings\/|store\/(rest\/|(fs|aws-client|s3|s3-errors|s3-renewal)\.ts))/,
    /^(node:|@aws-sdk)/,
    'the Worker has no Node',
  ],
  [
    /^src\/fleet\/operations\/(render|diff)\//,
    /^node:(?!path$)|\/documents\/(clusters|lease)\.ts$/,
    'render and diff are pure',
  ],
  [
    /^src\/sender\//,
    /^#fleet\/(?!project$|operations\/for-sender\.ts$)/,
    'the sender has one door into the operations',
  ],
  [/^src\/apps\/cli\//, /^(?!#|\.|node:)/, 'commands are thin'],
];

const folderOf = (path) =>
  /^src\/(cluster-client|snapshots|importer|sender|[^/]+\/[^/]+)/.exec(path)?.[0] ?? 'functions';

/** Why `file` must not import `specifier`, or `undefined`. */
function objection(file, specifier) {
  const part = file.startsWith('src/') ? file.split('/')[1] : 'runtime';
  if (specifier.startsWith('#') && PARTS.indexOf(specifier.slice(1).split('/')[0]) > PARTS.indexOf(part))
    return 'it is a later part';
  const isPath = specifier.startsWith('.') && !specifier.endsWith('/package.json');
  if (isPath && folderOf(posix.join(posix.dirname(file), specifier)) !== folderOf(file))
    return 'folders meet through # imports';
  const [from, to] = [file, posix.join(posix.dirname(file), specifier)].map(
    (path) => /^src\/fleet\/operations\/([^/]+)/.exec(path)?.[1],
  );
  if (isPath && from && !(OPERATIONS.includes(to) && OPERATIONS.indexOf(to) <= OPERATIONS.indexOf(from)))
    return 'it comes later in fleet/operations';
  return FORBIDDEN.find(([files, imports]) => files.test(file) && imports.test(specifier))?.[2];
}

test('src has these parts and no other', () => {
  expect(readdirSync('src').filter((name) => !name.endsWith('.json'))).toEqual(PARTS.toSorted());
});

test('every import keeps the rules', () => {
  const files = ['src', 'functions']
    .flatMap((top) => readdirSync(top, { recursive: true }).map((name) => `${top}/${name.replaceAll(sep, '/')}`))
    .filter((name) => /\.tsx?$/.test(name));
  expect(files.length).toBeGreaterThan(200);
  const wrong = files.flatMap((file) =>
    [...readFileSync(file, 'utf8').matchAll(/(?:^(?:import|export|\}) .*?from |\bimport\()'([^']+)'/gm)]
      .map(([, specifier]) => [file, specifier, objection(file, specifier)])
      .filter(([, , why]) => why),
  );
  expect(wrong).toEqual([]);
});

/** The deliveries, their targets, the one reader of a record's traces, and the hints. */
const KNOWS_THE_WAY = /^(deliver\/|target\/|documents\/last-delivery\.ts|hints\.ts)/;
const ASKS_FOR_THE_WAY =
  /delivery\??\.kind|kind [!=]== '(apply|export|by-hand)'|hasAccess\(|isWithoutCluster\(|record\.out\b/;

test('few operations ask for the way of delivery, where they could read its row in fleet/project/ways.ts', () => {
  const asking = readdirSync('src/fleet/operations', { recursive: true })
    .map((name) => name.replaceAll(sep, '/'))
    .filter((name) => name.endsWith('.ts') && !KNOWS_THE_WAY.test(name))
    .flatMap((name) => readFileSync(`src/fleet/operations/${name}`, 'utf8').split('\n'))
    .filter((line) => ASKS_FOR_THE_WAY.test(line));

  expect(asking.length, asking.join('\n')).toBeLessThanOrEqual(15);
});

test.each([
  ['src/engine/cel/runtime.ts', '#engine/kubernetes', false],
  ['src/engine/merge/index.ts', '#engine/policy', false],
  ['src/engine/policy/admit.ts', '#engine/cel', false],
  ['src/engine/policy/admit.ts', 'hono', false],
  ['src/engine/policy/admit.ts', '../cel/runtime.ts', false],
  ['src/engine/policy/admit.ts', './outcome.ts', true],
  ['src/compiler/compile/index.ts', '#engine/cel', true],
  ['src/compiler/compile/index.ts', 'node:fs', false],
  ['src/runtime/serve/app.ts', 'node:fs', false],
  ['src/runtime/serve/app.ts', '#compiler/webhook', false],
  ['src/authoring/check/index.ts', '#fleet/project', false],
  ['src/fleet/operations/plan/plan.ts', '../render/render.ts', true],
  ['src/fleet/operations/render/render.ts', '../plan/plan.ts', false],
  ['src/fleet/operations/render/render.ts', 'node:fs', false],
  ['src/fleet/operations/sync/sync.ts', '../unlisted/file.ts', false],
  ['src/fleet/operations/sync/sync.ts', '#sender', false],
  ['src/sender/run.ts', '#fleet/operations/fleet.ts', false],
  ['src/sender/run.ts', '#fleet/operations/for-sender.ts', true],
  ['src/apps/cli/main.ts', 'yaml', false],
  ['functions/node.ts', '#authoring/files', false],
])('%s may import %s: %s', (file, specifier, allowed) => {
  expect(objection(file, specifier) === undefined).toBe(allowed);
});

// Vite takes the dot of `#*.ts` for any character, so it would look for `#snapshots` in `src/snapsh.ts`.
test('each folder whose name ends with `ts` has its own entry in `imports`, which coverage needs', () => {
  const { imports } = JSON.parse(readFileSync('package.json', 'utf8'));
  const indexes = readdirSync('src', { recursive: true }).filter((name) => name.endsWith(`ts${sep}index.ts`));
  const specifiers = indexes.map((name) => `#${posix.dirname(name.replaceAll(sep, '/'))}`);

  expect(Object.keys(imports)).toEqual(expect.arrayContaining(specifiers));
});
