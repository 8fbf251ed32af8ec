/** A mutation's error shows in a test that fails, and its hint also in one that passes, unless an exception spares the object. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { exception, mutation, object } from '../../support/fixtures/manifests.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const PATCHED = { patched: { metadata: { annotations: { mark: 'x' } } } };
const DENIED = /^expected an object, but the request was denied: .*no such key: data/;

it.each([
  ['Fail', PATCHED, [DENIED]],
  ['Fail', { object: {} }, [DENIED]],
  ['Fail', { unchanged: true }, [DENIED]],
  ['Fail', { ...PATCHED, allowed: true }, [/^expected the request to be allowed, .*no such key: data/]],
  ['Fail', { warnings: ['a'] }, [/^warnings: /, /^mark has an error: .*no such key: data/]],
  ['Fail', { allowed: false }, []],
  ['Ignore', PATCHED, [/got nothing$/, /^mark has an error, which is ignored: .*no such key: data/]],
  ['Ignore', { unchanged: true }, []],
  ['Fail', { unchanged: true }, [], [exception('e', { mutations: ['mark'], expires: '2099-01-01' })]],
])(
  'with failurePolicy %s, and the expectation %j',
  async (failurePolicy, expectation, differences, exceptions = []) => {
    const folder = temporaryFolder('errors');
    const items = [...mutation('mark', 'object.data.mode', { spec: { failurePolicy } }), ...exceptions];
    await writeFile(join(folder, 'policy.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    await writeFile(
      join(folder, 'tests.yaml'),
      JSON.stringify([{ name: 'a', object: object('ConfigMap', 'a'), expect: expectation }]),
    );

    const { out, err } = await runPostern(['test', folder, '-o', 'json']);
    expect(JSON.parse(out).results[0].differences).toEqual(differences.map((text) => expect.stringMatching(text)));
    expect(err.includes('warning[absent-field]')).toBe(exceptions.length === 0);
  },
);
