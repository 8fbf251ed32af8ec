/** `check --context` in a cluster where one looked-up object nests too deeply. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { MAX_NESTING } from '#engine/values';
import { namespace, object, policy } from '../../../support/fixtures/manifests.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { fakeKubectl } from '../fake-kubectl.ts';

const READS_SPECS = "resource.List('v1', 'services', request.namespace).items.all(one, one.spec != {})";
const DEEP = JSON.parse(`${'{"a":'.repeat(MAX_NESTING + 1)}1${'}'.repeat(MAX_NESTING + 1)}`);

it.each([
  ['shop', 0],
  ['blog', 3],
])('an object in the namespace %s gives the exit code %d', async (where, code) => {
  const folder = temporaryFolder('deep-check');

  const deep = { ...object('Service', 'deep', 'blog'), spec: DEEP };
  const objects = [namespace('shop'), namespace('blog'), deep, object('ConfigMap', 'settings', where)];
  const PATH = await fakeKubectl(folder, { dev: { objects } });
  const policies = join(folder, 'policies.json');
  await writeFile(policies, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: policy('specs', READS_SPECS) }));

  const {
    code: exitCode,
    out,
    err,
  } = await runPostern(['check', '--policies', policies, '--context', 'dev'], { env: { PATH } });
  expect(exitCode, out + err).toBe(code);
});
