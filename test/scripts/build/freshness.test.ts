import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { isFresh, removeStaleBuild, STAMP, START_STAMP, sourceDigest } from '../../../scripts/build/freshness.ts';
import { projectWith, writeFiles } from '../project.ts';

it.each([
  { after: 'no change', change: () => {}, isFresh: true, isKept: true },
  { after: 'an edit', change: (root) => writeFiles(root, { 'src/a/b': 'edited' }), isFresh: false, isKept: false },
  { after: 'a removal', change: (root) => rmSync(join(root, 'policies/e')), isFresh: false, isKept: false },
  { after: 'a partial or running build', change: (root) => rmSync(join(root, STAMP)), isFresh: false, isKept: true },
])('no test meets a dist of other sources after $after', (row) => {
  const root = projectWith({ 'src/a/b': '', 'functions/c': '', 'scripts/d': '', 'policies/e': '' });
  writeFiles(root, { [START_STAMP]: sourceDigest(root), [STAMP]: sourceDigest(root) });

  row.change(root);
  expect(isFresh(root)).toBe(row.isFresh);

  removeStaleBuild(root);
  expect(existsSync(join(root, 'dist'))).toBe(row.isKept);
});
