/** A CustomResourceDefinition in one folder of a project counts for the tests and the editor in all others. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { readProjectDefinitions } from '#apps/cli/project-definitions.ts';
import { testIo } from '../../support/fake-io.ts';
import { validating, validation, widgets } from '../../support/fixtures/policies.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const WIDGET = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'web' }, spec: {} };
const RULE = '{apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [widgets]}';

/** The policy admits a Widget without a size only through the default of the definition. */
async function projectWith(expectation, more = {}) {
  const root = temporaryFolder('definitions');

  const files = {
    'postern.yaml': 'store: store\n',
    'policies/crds/widgets.yaml': widgets('size: {type: integer, default: 1}'),
    'policies/size/policy.yaml': validating({ rule: RULE, spec: validation('has(object.spec.size)') }),
    'policies/size/tests.yaml': JSON.stringify([{ name: 'no size', object: WIDGET, expect: expectation }]),
    'widget.json': JSON.stringify(WIDGET),
    ...more,
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  return { root, folder: join(root, 'policies/size') };
}

it.each([
  ['expects what a cluster does passes', { allowed: true }, 0, /^$/],
  ['passed without the definition still passes, with a warning', { allowed: false }, 0, /passes only without/],
  ['is wrong in either case fails', { allowed: true, warnings: ['a'] }, 1, /^(?!.*passes only)/s],
])('a test that %s', async (_, expectation, code, printed) => {
  const { folder } = await projectWith(expectation);

  expect(await runPostern(['test', folder])).toMatchObject({ code, err: expect.stringMatching(printed) });
});

it('a definition beside the test comes first', async () => {
  const { folder } = await projectWith(
    { allowed: false },
    { 'policies/size/crd.yaml': widgets('size: {type: integer}') },
  );

  expect(await runPostern(['test', folder])).toMatchObject({ code: 0, err: '' });
});

it('a draft expects what a cluster does', async () => {
  const { root, folder } = await projectWith({ allowed: true });

  expect((await runPostern(['test', '--from', join(root, 'widget.json'), folder])).out).toContain('allowed: true');
});

it.each([
  ['those of the project', {}, ['widgets.example.com']],
  ['none if its settings are broken', { 'postern.yaml': '[' }, []],
])('the editor gets %s', async (_, more, names) => {
  const { folder } = await projectWith({ allowed: true }, more);

  expect((await readProjectDefinitions(folder, testIo())).map(({ name }) => name)).toEqual(names);
});
