/** `postern status` on a machine that reaches no cluster. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { fileStore } from '#runtime/store/fs.ts';
import { createWorld } from '../../../fleet/operations/world.ts';
import { testIo } from '../../../support/fake-io.ts';
import { policy } from '../../../support/fixtures/manifests.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { fakeKubectl } from '../fake-kubectl.ts';

const world = await createWorld({ prod: {} }, testIo().now());
await world.sync([policy('maps')]);

async function status(settings: object, ...flags: readonly string[]) {
  const folder = temporaryFolder('status');
  const store = fileStore(join(folder, 'store'));
  for (const key of await world.bucket.list('')) await store.putIfAbsent(key, (await world.bucket.get(key)).bytes);
  const project = { store: 'store', publicKeys: world.project.publicKeys, clusters: { prod: {} }, ...settings };
  await writeFile(join(folder, 'postern.yaml'), JSON.stringify(project));
  const { code, out } = await runPostern(['status', '-C', folder, ...flags], {
    env: { PATH: await fakeKubectl(folder, {}) },
  });
  return { code, out };
}

it('is 3 for a cluster that `sync` reaches directly, and the reason has the fix', async () => {
  const { code, out } = await status({});
  expect(out).toMatch(/^prod is not verified: .*refused.*Check its `context`.*`sender: true`/m);
  expect(code).toBe(3);
  expect(JSON.parse((await status({}, '-o', 'json')).out)).toMatchObject({
    healthy: false,
    undecided: true,
    clusters: [{ state: 'not verified', unanswered: true }],
  });
});

it.each([
  ['no probe is asked for', {}, ['--no-probe'], 0],
  ['the project writes files for GitOps', { out: 'clusters' }, [], 0],
  ['postern.yaml does not declare the cluster', { clusters: {} }, [], 0],
  ['another cluster is pending', { clusters: { prod: {}, dev: {} } }, [], 1],
])('when %s', async (_, settings, flags, code) => {
  expect(await status(settings, ...flags)).toMatchObject({ code, out: expect.stringContaining('not verified') });
});

const listOf = (...items) => JSON.stringify({ apiVersion: 'v1', kind: 'List', items: items.flat() });

it.each([
  ['a new policy', listOf(policy('maps'), policy('more')), /files differ from revision 1 of stable; .*\n {2}.*more/],
  ['a file that is not YAML', 'kind: [oops', /cannot be compared .* there is an error in \S*all\.yaml/],
  ['nothing for the published policies', `# A comment\n${listOf(policy('maps'))}`, /^(?!.*policy files)/s],
])('names %s, beside the clusters and with the same exit code', async (_, text, expected) => {
  const policies = temporaryFolder('policies');
  await writeFile(join(policies, 'all.yaml'), text);
  const { code, out } = await status({ policies: [policies] }, '--no-probe');

  expect(out).toMatch(expected);
  expect([code, out]).toEqual([0, expect.stringContaining('not verified')]);
});
