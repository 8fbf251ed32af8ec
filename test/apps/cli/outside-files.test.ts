/** A `tests.yaml` of a pull request can name any file of the runner. `sync` uses such a file, and quotes nothing of it. */
import { mkdir, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { object, policy, withParam } from '../../support/fixtures/manifests.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let folder = '';
const at = (path) => join(folder, path);
const write = async (path, content) => {
  await mkdir(dirname(at(path)), { recursive: true });
  await writeFile(at(path), typeof content === 'string' ? content : JSON.stringify(content));
};
const run = async (...args) => {
  const { code, out, err } = await runPostern(args);
  return { code, text: out + err };
};
const sync = () => run('sync', '--dry-run', '--project', at('fleet'));
const list = (items) => ({ apiVersion: 'v1', kind: 'List', items });
const testsWith = (path, allowed = true) =>
  write('fleet/policies/tests.yaml', {
    policies: ['policy.json', at(path)],
    tests: [{ name: 'a', object: object('ConfigMap', 'good'), expect: { allowed } }],
  });

const BROKEN = 'kind: Secret\ntoken: "PLANTED\n';
const READS_PARAM = policy('reads', '', {
  spec: { ...withParam().spec, validations: [{ expression: 'false', messageExpression: 'string(params.data.token)' }] },
  binding: withParam({ name: 'key', namespace: 'default' }).binding,
});

beforeEach(async () => {
  folder = temporaryFolder('outside');
  await run('init', at('fleet'), '--url', 'https://127.0.0.1:1');
  await rm(at('fleet/policies'), { recursive: true });
  await write('fleet/policies/policy.json', list(policy('named')));
});

it.each(['runner/a.yaml', 'fleet-other/a.yaml', 'fleet/.postern/a.yaml', 'fleet/key.pem'])(
  'an error in %s gives only its path and line',
  async (path) => {
    await write(path, BROKEN);
    await testsWith(path);

    const { code, text } = await sync();

    expect([code, text.includes('PLANTED')]).toEqual([1, false]);
    expect(text).toMatch(new RegExp(`yaml-syntax in ${at(path)}:[23];`));
    expect((await run('test', at('fleet/policies'))).text).toMatch(/ [23] \| /);
  },
);

it('an error in a file of the project is quoted', async () => {
  await write('fleet/shared/a.yaml', 'kind: Secret\ntoken: PLANTED: 1\n');
  await testsWith('fleet/shared/a.yaml');

  expect((await sync()).text).toContain('PLANTED');
});

it.each(['link.yaml', 'tests.yaml'])('a link named %s counts as its target', async (name) => {
  await write('runner/a', `token: PLANTED: postern.dev/v1\n${name === 'link.yaml' ? 'kind: Secret\n' : ''}`);
  await symlink(at('runner/a'), at(`fleet/policies/${name}`));

  const { code, text } = await sync();

  expect(code).not.toBe(0);
  expect(text).not.toContain('PLANTED');
  expect(text).toContain('outside the project');
});

it('a sound file from outside goes on working, and a failing test does not print what a policy read in it', async () => {
  await write('fleet/policies/policy.json', list(READS_PARAM));
  await write('runner/a.json', object('ConfigMap', 'key', 'default', { data: { token: 'PLANTED' } }));

  await testsWith('runner/a.json', false);
  expect((await sync()).text).toContain('1 test passed');

  await testsWith('runner/a.json', true);
  expect((await run('test', at('fleet/policies'))).text).toContain('PLANTED');
  const { code, text } = await sync();
  expect([code, text.includes('PLANTED')]).toEqual([1, false]);
  expect(text).toContain('tests.yaml:1: tests[0]');
});
