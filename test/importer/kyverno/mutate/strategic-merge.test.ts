/** What a merge does to the lists of a custom resource. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { clusterPolicy } from '../../documents.ts';

const ROLLOUT = {
  apiVersion: 'argoproj.io/v1alpha1',
  kind: 'Rollout',
  metadata: { name: 'web', namespace: 'shop' },
  spec: { template: { spec: { containers: [{ name: 'web', image: 'web:1', env: [{ name: 'OWN', value: 'a' }] }] } } },
};

async function importMerge(kinds, selector) {
  const containers = `[{${selector}, env: [{name: REGION, value: north}]}]`;
  const original = clusterPolicy(`match: {any: [{resources: {kinds: [${kinds}]}}]},
    mutate: {patchStrategicMerge: {spec: {template: {spec: {containers: ${containers}}}}}}`);
  const folder = join(temporaryFolder('merge'), 'policies');

  const imported = await runPostern(['import', '-', '--out', folder], { stdin: JSON.stringify(original) });
  const { out } = await runPostern(['check', '-f', folder, '-', '-o', 'yaml'], { stdin: JSON.stringify(ROLLOUT) });
  return {
    variables: parse(out).spec.template.spec.containers[0].env.map(({ name }) => name),
    saysReplaced: /replaces `containers`/.test((imported.out + imported.err).replace(/\s+/g, ' ')),
  };
}

it.each([
  [
    'an anchor keeps the items of nested lists',
    'Deployment, argoproj.io/v1alpha1/Rollout',
    '(name): "*"',
    ['REGION', 'OWN'],
    false,
  ],
  [
    'without one, the report says that the list is replaced',
    'Deployment, argoproj.io/v1alpha1/Rollout',
    'name: web',
    ['REGION'],
    true,
  ],
  ['so it does for a custom kind alone', 'argoproj.io/v1alpha1/Rollout', 'name: web', ['REGION'], true],
  ['but not for a built-in kind alone', 'Deployment', 'name: web', ['OWN'], false],
])('%s', async (_, kinds, selector, variables, saysReplaced) => {
  expect(await importMerge(kinds, selector)).toEqual({ variables, saysReplaced });
});
