import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const WARNING = 'warning: the param of certificate-issuers lists no issuer, so the policy admits everything';
const add = async (to, ...flags) => (await runPostern(['add', 'certificate-issuers', '--to', to, ...flags])).out;

it('add --deny and --enforce say that empty params switch a policy off', async () => {
  const to = temporaryFolder('empty-params');

  expect(await add(to, '--deny')).toContain(WARNING);
  expect(await add(to, '--enforce')).toContain(WARNING);
});

it('add --enforce does not warn once the params list something', async () => {
  const to = temporaryFolder('listed-params');
  await add(to);
  const metadata = { name: 'certificate-issuers', namespace: 'kube-system' };
  const params = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { public: 'site' } };
  writeFileSync(join(to, 'certificate-issuers/params.yaml'), JSON.stringify(params));

  expect(await add(to, '--enforce')).toMatch(/^\S+ denies now\n$/);
});

it('the plan for a pull request says so too', async () => {
  const project = temporaryFolder('empty-params-plan');
  const settings = {
    store: 'store',
    url: 'https://127.0.0.1:1',
    out: 'out',
    clusters: { prod: { kubernetes: '1.34' } },
  };
  writeFileSync(join(project, 'postern.yaml'), JSON.stringify(settings));
  await add(join(project, 'policies'), '--deny');

  const { out, err } = await runPostern(['sync', '--project', project, '--dry-run', '--deployed', '-o', 'markdown']);
  expect(out, err).toContain('lists no issuer, so the policy admits everything');
});
