/** Connect, rotate and disconnect, by what the function accepts afterwards. */
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { writeConnectionFiles } from '#apps/cli/connect/write-files.ts';
import { connectCluster, disconnectCluster, rotateToken } from '#fleet/operations';
import { testIo } from '../../support/fake-io.ts';
import { mutation, policy } from '../../support/fixtures/manifests.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { createWorld, fileOf } from './world.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
beforeEach(async () => {
  world = await createWorld();
  await world.publish([policy('maps')]);
});

async function verdictWith(connected) {
  world.cluster('prod').put(...fileOf(connected));
  world.tick();
  return world.verdict('prod', 'ConfigMap', 'bad');
}

it.each([
  [undefined, ['kube-system', 'kube-node-lease', 'b']],
  [['a'], ['kube-system', 'kube-node-lease', 'b']],
  [['kube-node-lease'], ['kube-node-lease', 'b']],
])('after the list %j, `--exclude b` excludes %j', async (excludedNamespaces, expected) => {
  const own = await createWorld();
  await own.publish([policy('maps')]);
  await own.connect('edge', excludedNamespaces && { excludedNamespaces });

  const { plan } = await own.connect('edge', { excludedNamespaces: ['b'] });

  expect(plan.connection.excludedNamespaces).toEqual(expected);
});

it('two runs write the same file, so the first one can still be applied', async () => {
  const [first, second] = [
    await connectCluster(world.fleet(), 'prod', {}),
    await connectCluster(world.fleet(), 'prod', {}),
  ];
  expect(fileOf(second)).toEqual(fileOf(first));
  expect(await verdictWith(first)).toBe('denied');
});

it('only the user can read the file, and there is none while the function is down', async () => {
  const folder = temporaryFolder('connect');
  expect(await writeConnectionFiles(await world.connect('prod'), world.project, join(folder, 'a'), testIo())).toBe(0);
  expect((await stat(join(folder, 'a'))).mode & 0o777).toBe(0o600);
  world.app = undefined;
  expect(
    await writeConnectionFiles(
      await connectCluster(world.fleet(), 'prod', {}),
      world.project,
      join(folder, 'b'),
      testIo(),
    ),
  ).toBe(3);
  await expect(stat(join(folder, 'b'))).rejects.toThrow('ENOENT');
});

it('a rotation accepts both tokens until the cluster has the new one, and then ends the old one', async () => {
  const old = await world.connect('prod', { failClosed: true });
  const rotate = () => rotateToken(world.fleet(), 'prod', {});
  const next = await rotate();
  expect(await rotate()).toBe('waiting');
  expect([await verdictWith(old), await verdictWith(next)]).toEqual(['denied', 'denied']);
  expect(await rotate()).toBe('ended');
  expect([await verdictWith(next), await verdictWith(old)]).toEqual(['denied', 'refused']);
  await expect(rotate()).rejects.toThrow('no valid token');
});

it('a cluster is disconnected only after its webhooks are gone, and its token never comes back', async () => {
  const old = await world.connect('prod', { failClosed: true });
  expect(await disconnectCluster(world.fleet(), 'prod', undefined, false)).toMatchObject({ isDone: false });
  expect(await verdictWith(old)).toBe('denied');
  await disconnectCluster(world.fleet(), 'prod', undefined, true);
  await connectCluster(world.fleet(), 'prod', { failClosed: true });
  expect(await verdictWith(old)).toBe('refused');
});

it('a file that was not in use for a month is retired, and still gets a decision', async () => {
  const unused = await world.connect('prod', { failClosed: true });
  const used = await world.connect('prod', { excludedNamespaces: ['a'] });
  world.tick(31 * 86_400);
  await connectCluster(world.fleet(), 'prod', { excludedNamespaces: ['b'] });
  expect([await verdictWith(used), await verdictWith(unused)]).toEqual(['denied', 'denied']);
  expect(await world.store.list('retired/')).toEqual([`retired/prod/${unused.plan.served.routing}.json`]);
});

it.each([
  ['the next revision', () => world.publish([policy('maps', 'true')]).then(() => world.connect('prod'))],
  ['--forget-previous', () => world.connect('prod', {}, { forgets: true }).then(() => world.connect('prod'))],
])('the webhook of the last mutating policy stays for one rollback, and goes with %s', async (_, next) => {
  const entries = () => world.cluster('prod').objects.get('MutatingWebhookConfiguration 0-postern').webhooks;
  await world.publish([policy('maps'), mutation('m')]);
  await world.connect('prod');
  await world.publish([policy('maps')]);
  expect((await world.connect('prod')).plan.diagnostics).toMatchObject([{ code: 'kept-for-rollback' }]);
  expect(entries()).toHaveLength(1);
  await next();
  expect(entries()).toEqual([]);
});

it('good objects pass between the two applies, when a mutation comes or goes with the validation that needs it', async () => {
  const pair = [mutation('m'), policy('maps', 'has(object.metadata.annotations)')];
  await world.connect('prod');
  for (const manifests of [pair, [policy('maps', 'true', { resources: ['secrets'] })]]) {
    await world.publish(manifests);
    for (const configuration of fileOf(await connectCluster(world.fleet(), 'prod', {}))) {
      world.cluster('prod').put(configuration);
      expect(await world.verdict('prod', 'ConfigMap', 'good')).toBe('admitted');
    }
  }
});

it('a cluster before 1.25 is refused', async () => {
  world.cluster('prod').kubernetes = '1.24';
  await expect(world.connect('prod')).rejects.toThrow('1.25 is the oldest');
});

it('without match conditions, a wildcard spares system traffic, also while the function is down', async () => {
  world.cluster('prod').kubernetes = '1.25';
  await world.publish([policy('all', 'false', { resources: ['*'] }), policy('maps')]);
  const connected = await world.connect('prod', { failClosed: true });
  expect(JSON.stringify(fileOf(connected))).not.toContain('matchConditions');
  expect(connected.plan.diagnostics).toMatchObject([{ code: 'fails-open' }]);
  const verdicts = () => Promise.all(['Event', 'ConfigMap'].map((kind) => world.verdict('prod', kind, 'x')));
  expect(await verdicts()).toEqual(['admitted', 'denied']);
  world.app = undefined;
  expect(await verdicts()).toEqual(['admitted', 'refused']);
});
