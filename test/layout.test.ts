/** A test can be found from its source. CONTRIBUTING.md has the rule, under "Where a test goes". */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { posix, sep } from 'node:path';
import { expect, it } from 'vitest';

/** These folders of `test/` hold a kind of test, and mirror no folder of sources. */
const KINDS = [
  'chaos',
  'cluster',
  'compat',
  'conformance',
  'dist',
  'e2e',
  'examples',
  'fuzz',
  'hosts',
  'policies',
  'scenarios',
  'stress',
];

const TESTS = readdirSync('test', { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.test.ts'))
  .map((name) => name.replaceAll(sep, '/'));

const topFolderOf = (file: string): string => file.split('/')[0];

/** `runtime/store/s3.test.ts` mirrors `src/runtime/store`, and `scripts/mutate/report.test.ts` mirrors `scripts/mutate`. */
function mirroredFolderOf(file: string): string {
  const folder = posix.dirname(file);
  return topFolderOf(file) === 'scripts' ? folder : posix.join('src', folder);
}

it('each folder of tests mirrors a folder of sources, or holds a kind of test', () => {
  const mirroring = TESTS.filter((file) => !KINDS.includes(topFolderOf(file)));

  expect(mirroring).toContain('runtime/serve/http/token.test.ts');
  expect(mirroring.filter((file) => !existsSync(mirroredFolderOf(file)))).toEqual([]);
});

it('CONTRIBUTING.md lists each kind of test', () => {
  const text = readFileSync('CONTRIBUTING.md', 'utf8');

  expect(KINDS.filter((kind) => !text.includes(`\`test/${kind}\``))).toEqual([]);
});

it('the frozen projects are named by version or store format', () => {
  const folders = readdirSync('test/compat/fixtures', { withFileTypes: true }).filter((entry) => entry.isDirectory());
  const names = folders.map(({ name }) => name);

  expect(names.filter((name) => !/^(\d+\.\d+\.\d+|format-\d+(-[a-z]+)?)$/.test(name))).toEqual([]);
});
