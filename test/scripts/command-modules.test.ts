import { expect, it } from 'vitest';
import { assignModules } from '../../scripts/build/command-modules.ts';

const MAIN = 'src/apps/cli/main.ts';
const inPackage = (name) => `node_modules/${name}/index.js`;
const imports = (eager = [], lazy = []) => ({ eager, lazy });

const GRAPH = new Map([
  [MAIN, imports(['src/engine/errors.ts'], ['src/apps/cli/lint.ts', 'src/apps/cli/sync.ts'])],
  ['src/engine/errors.ts', imports()],
  ['src/engine/cel.ts', imports([inPackage('re2js')])],
  ['src/apps/cli/lint.ts', imports(['src/engine/cel.ts'])],
  ['src/apps/cli/sync.ts', imports(['src/apps/cli/flags.ts'])],
  ['src/apps/cli/flags.ts', imports(['src/fleet/operations/plan.ts'])],
  ['src/fleet/operations/plan.ts', imports([], ['src/runtime/s3.ts'])],
  ['src/runtime/s3.ts', imports([inPackage('@aws-sdk/client-s3')], [inPackage('@azure/identity')])],
  [inPackage('@aws-sdk/client-s3'), imports([inPackage('tslib')], [inPackage('@smithy/core')])],
  [inPackage('@azure/identity'), imports([inPackage('tslib')])],
]);

it.each([
  { what: 'what the entry point imports at once', file: 'src/engine/errors.ts', module: 'start' },
  { what: 'a source of the engine', file: 'src/engine/cel.ts', module: 'engine' },
  { what: 'a command that needs only the engine', file: 'src/apps/cli/lint.ts', module: 'authoring' },
  { what: 'a command that imports the fleet indirectly', file: 'src/apps/cli/sync.ts', module: 'fleet' },
  { what: 'a source that loads an SDK late', file: 'src/fleet/operations/plan.ts', module: 'fleet' },
  { what: 'a source that imports an SDK', file: 'src/runtime/s3.ts', module: 'aws' },
  { what: "an SDK's own dependency", file: inPackage('@smithy/core'), module: 'aws' },
  { what: 'a dependency of two SDKs', file: inPackage('tslib'), module: 'libraries' },
  { what: 'any other package', file: inPackage('re2js'), module: 'libraries' },
])('$what goes into $module', ({ file, module }) => {
  expect(assignModules(GRAPH, MAIN).get(file)).toBe(module);
});

it('a source in a new folder stops the build', () => {
  expect(() => assignModules(new Map([...GRAPH, ['src/new/file.ts', imports()]]), MAIN)).toThrow('src/new/file.ts');
});
