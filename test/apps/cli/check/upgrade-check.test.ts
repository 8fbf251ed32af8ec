import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { validating, validation } from '../../../support/fixtures/policies.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const folder = temporaryFolder('versions');
const policy = join(folder, 'policy.yaml');
const rule = '{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}';
const DEPLOYMENT = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, labels: {host: ""}}
spec:
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: "web:1"}]}}
`;

async function run(expression: string, ...args: readonly string[]) {
  await writeFile(policy, validating({ rule, spec: validation(expression) }));
  const { code, out } = await runPostern(args, { stdin: DEPLOYMENT });
  return { code, out };
}

it.each([
  ['object.metadata.labels.host.indexOf(":") == -1', '1.31', '1.32'],
  ['object.spec.template.metadata.all(k, k == "labels")', '1.33', '1.34'],
])('%s denies in %s and admits in %s', async (expression, from, to) => {
  expect((await run(expression, 'check', '-f', policy, '--kubernetes', from, '-')).code).toBe(1);
  expect((await run(expression, 'check', '-f', policy, '--kubernetes', to, '-')).code).toBe(0);
  const { code, out } = await run(expression, 'upgrade-check', '--from', from, '--to', to, policy, '-');
  expect(code).toBe(1);
  expect(out).toMatch(/^1 of \d objects? changes\n1 place can decide otherwise/m);
});

it.each([
  ['1.28', '1.31', '1.28 to 1.30'],
  ['1.36', '1.39', '1.38 to 1.39'],
])('upgrade-check from %s to %s gives no all-clear', async (from, to, unknown) => {
  expect(await run('true', 'upgrade-check', '--from', from, '--to', to, policy)).toEqual({
    code: 3,
    out: `no data for Kubernetes ${unknown}: this part of the upgrade is not checked\n`,
  });
});

it('upgrade-check refuses what is not a minor version', async () => {
  expect((await run('true', 'upgrade-check', '--from', 'v1.31.2', policy)).code).toBe(2);
});

it('a bundle for an old version is that of 1.36, which every release reads', async () => {
  const bundleFor = async (version: string) => {
    await run('true', 'compile', policy, '--kubernetes', version, '--out', join(folder, version));
    return readFile(join(folder, version));
  };
  expect(await bundleFor('1.31')).toEqual(await bundleFor('1.36'));
});
