/** A team's own manifest of a Namespace tells `namespaceObject` only what it has. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { object, policy } from '../../../support/fixtures/manifests.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const yaml = (objects) => objects.map((one) => JSON.stringify(one)).join('\n---\n');
const OWN = {
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name: 'shop', labels: { team: 'a' }, annotations: { owner: 'ann' } },
};
const LABELS = 'namespaceObject.metadata.labels';
const variables = [{ name: 'labels', expression: 'namespaceObject.metadata.?labels.orValue({})' }];

async function resultOf(expression, flags) {
  const file = join(temporaryFolder('known-part'), 'policy.yaml');
  await writeFile(file, yaml(policy('p', expression, { spec: { variables } })));
  const stdin = yaml([OWN, object('ConfigMap', 'a', 'shop')]);
  const { out } = await runPostern(['check', '-', '-f', file, '-o', 'json', ...flags], { stdin });
  return JSON.parse(out).at(-1).result;
}

it.each([
  [`${LABELS}.team == 'a'`, 'allowed'],
  [`${LABELS}.team == 'b'`, 'denied'],
  ["variables.labels['team'] == 'b'", 'denied'],
  [`'team' in ${LABELS} && namespaceObject.metadata.annotations.owner == 'ann'`, 'allowed'],
  ["namespaceObject.metadata.name == 'shop'", 'allowed'],
  [`${LABELS}.?env.orValue('') != 'prod'`, 'not checked'],
  [`${LABELS}.env == 'prod'`, 'not checked'],
  [`has(${LABELS}.env)`, 'not checked'],
  [`!('env' in ${LABELS})`, 'not checked'],
  ["!('env' in variables.labels)", 'not checked'],
  [`${LABELS}.all(key, key != 'env')`, 'not checked'],
  [`size(${LABELS}) == 2`, 'not checked'],
  ["!('frozen' in namespaceObject.metadata.annotations)", 'not checked'],
  ['!has(namespaceObject.metadata.deletionTimestamp)', 'not checked'],
  [`${LABELS}.?env.orValue('') != 'prod' || object.metadata.name == 'a'`, 'allowed'],
  ["!('env' in variables.labels) || object.metadata.name == 'a'", 'allowed'],
  [`${LABELS}.env == 'prod' && object.metadata.name == 'b'`, 'denied'],
])('%s is %s, also with --missing-facts', async (expression, result) => {
  expect([await resultOf(expression, []), await resultOf(expression, ['--missing-facts', 'skip'])]).toEqual([
    result,
    result,
  ]);
});
