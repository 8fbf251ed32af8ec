/** The tests know which release is the last one. */
import { existsSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { RELEASES } from './support/releases.ts';

const [ours, ...earlier] = readFileSync('CHANGELOG.md', 'utf8').match(/(?<=^## )\S+/gm);

it('the changelog begins with the version of this tree', () => {
  expect(ours).toBe(JSON.parse(readFileSync('package.json', 'utf8')).version);
});

it('test/support/releases.ts begins with the release before ours, and skips none', () => {
  expect(RELEASES.slice(0, earlier.length).map(({ version }) => version)).toEqual(earlier);
});

it.each(RELEASES)('$version has a frozen project, and a test that replays it', ({ version }) => {
  expect(existsSync(`test/compat/fixtures/${version}/recorded.json`)).toBe(true);
  expect(readFileSync(`test/compat/release-${version}.long.test.ts`, 'utf8')).toMatch(
    new RegExp(`testRelease\\(\\s*'${version}'`),
  );
});
