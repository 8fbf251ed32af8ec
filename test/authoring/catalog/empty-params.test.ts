import { readFileSync, writeFileSync } from 'node:fs';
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

it.each([
  ['image-signatures', 'attestor.yaml', 'is still for registry.invalid', ['registry.invalid', 'registry.example.com']],
  ['image-provenance', 'attestor.yaml', 'is still for registry.invalid', ['registry.invalid', 'registry.example.com']],
  ['required-labels', 'params.yaml', 'lists no label', ['labels: ""', 'labels: team']],
])('%s counts as switched off until its %s is filled in', async (name, file, warning, [unfilled, filled]) => {
  const project = temporaryFolder('switched-off');
  const settings = join(project, 'policies', name, file);
  const run = async (...args) => Object.values(await runPostern([...args, '--project', project])).join();
  const addCopy = async (flag) => (await runPostern(['add', name, flag, '--to', join(project, 'policies')])).out;
  const controls = async () => {
    const { out } = await runPostern(['catalog', '--standard', 'nist', '-o', 'json', '--project', project]);
    return JSON.parse(out).controls;
  };
  writeFileSync(join(project, 'postern.yaml'), 'store: store\npolicies: [policies]\n');
  await addCopy('--deny');
  writeFileSync(settings, readFileSync(settings, 'utf8').replace(/^ {2}labels: .*/ms, `  ${unfilled}\n`));

  expect(await addCopy('--enforce')).toMatch(new RegExp(`${warning}.* until you fill in .*${file}`));
  expect(await run('lint')).toContain(warning);
  expect(await controls()).toContainEqual(expect.objectContaining({ status: 'lacks', switchedOff: [name] }));
  expect(await controls()).not.toContainEqual(expect.objectContaining({ status: 'denies' }));
  expect(await run('catalog', '--standard', 'nist')).toContain(`fill in the settings of ${name}`);

  writeFileSync(settings, readFileSync(settings, 'utf8').replace(unfilled, filled));
  expect(await run('lint')).not.toContain(warning);
  expect(await controls()).toContainEqual(expect.objectContaining({ status: 'denies', switchedOff: [] }));
});
