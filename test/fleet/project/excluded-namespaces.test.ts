/** A list of excluded namespaces keeps those of the two default ones that would be excluded without it. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { loadProject } from '#fleet/project';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const BOTH = ['kube-system', 'kube-node-lease'];

it.each([
  [undefined, ['sandbox'], [...BOTH, 'sandbox']],
  [['tools'], undefined, [...BOTH, 'tools']],
  [['tools'], ['sandbox'], [...BOTH, 'sandbox']],
  [['kube-node-lease', 'tools'], ['sandbox'], ['kube-node-lease', 'sandbox']],
  [[], ['sandbox'], ['sandbox']],
  [undefined, [], []],
  [undefined, ['kube-node-lease'], ['kube-node-lease']],
  [undefined, ['kube-system', 'sandbox'], ['kube-system', 'sandbox']],
  [undefined, ['kube-*'], ['kube-*']],
  [undefined, ['*-lease'], ['kube-system', '*-lease']],
])('with %j for all clusters and %j for one, that one excludes %j', async (forAll, own, expected) => {
  const folder = temporaryFolder('excluded');
  const settings = { clusterDefaults: { excludedNamespaces: forAll }, clusters: { prod: { excludedNamespaces: own } } };
  writeFileSync(join(folder, 'postern.yaml'), JSON.stringify({ store: 'store', ...settings }));

  expect((await loadProject(folder)).clusters.prod.excludedNamespaces).toEqual(expected);
});
