/** One bundle file goes from `compile` or `pull` into any store, with its bytes unchanged. */
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { openPublishableFile } from '#apps/cli/bundle-file.ts';
import { createSigningKey, readSigningKey } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { createWorld } from '../../../fleet/operations/world.ts';
import { policy } from '../../../support/fixtures/manifests.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

/** A project with its own key and store, and its compiled policies in `file`. */
async function openProject(manifests = policy('maps'), { publicKeys: otherKeys = [], ...settings } = {}) {
  const folder = temporaryFolder('bundle');
  const key = await createSigningKey();
  const publicKeys = [(await readSigningKey(key)).publicKey, ...otherKeys];
  const project = { store: 'store', policies: ['all.json'], publicKeys, ...settings };
  await mkdir(join(folder, 'store'));
  await writeFile(join(folder, 'postern.yaml'), JSON.stringify(project));
  await writeFile(join(folder, 'all.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items: manifests }));

  const run = (...args) => runPostern([...args, '--project', folder], { env: { POSTERN_SIGNING_KEY: key } });
  const file = join(folder, 'bundle.json.gz');
  const { digest } = JSON.parse((await run('compile', '--out', file, '-o', 'json')).out);
  return { folder, run, file, digest };
}

it('a bundle keeps its digest from CI to staging, and to a production with another key', async () => {
  const staging = await openProject();
  const production = await openProject(policy('others'), { channel: 'live' });
  expect(await staging.run('publish', staging.file, '--channel', 'next')).toEqual({
    code: 0,
    out: expect.stringContaining('no tests ran'),
    err: '',
  });

  const pulled = join(staging.folder, 'artifact');
  await staging.run('pull', '--channel', 'next', '--out', pulled);
  await production.run('publish', pulled);

  expect(JSON.parse((await production.run('inspect', '-o', 'json')).out).digest).toBe(staging.digest);
  expect((await production.run('export', '--channel', 'live')).out).toContain('name: maps');
  expect(await production.run('publish', production.file)).toMatchObject({
    code: 2,
    err: expect.stringContaining('--allow-'),
  });
});

const edited = (from, to) => (bytes) => gzipSync(String(gunzipSync(bytes)).replace(from, to));

it.each([
  ['is empty', () => '', /bundle\.json\.gz/],
  ['is cut short', (bytes) => bytes.subarray(0, -9), /bundle\.json\.gz/],
  ['is padded', (bytes) => Buffer.concat([bytes, Buffer.alloc(16)]), /other bytes after/],
  ['is of a later release', edited('"bundle":1,', '"bundle":99,'), /format 99 is newer/],
  ['states a wrong format', edited('"bundle":1,', '"bundle":9,'), /states a newer format/],
  ['has a tree that cannot be loaded', edited('_!=_', 'unheard'), /the engine refuses/],
])('a file that %s is refused, and nothing is written', async (_, damage, message) => {
  const { folder, run, file } = await openProject();
  await writeFile(file, damage(await readFile(file)));

  expect(await run('publish', file)).toMatchObject({ code: 2, err: expect.stringMatching(message) });
  expect(await readdir(join(folder, 'store'))).toEqual([]);
});

it.each([
  [['--kubernetes', '1.33'], '--kubernetes cannot change'],
  [['--exclude', 'maps'], '--exclude cannot change'],
  [['examples/policies'], 'no other path'],
])('%j is refused beside a bundle', async (args, message) => {
  const { folder, run, file } = await openProject();

  expect(await run('publish', ...args, file)).toMatchObject({ code: 2, err: expect.stringContaining(message) });
  expect(await readdir(join(folder, 'store'))).toEqual([]);
});

it('a policy that refuses every request stops a bundle and sources, but not a shadow or a flag', async () => {
  const failing = policy('maps', 'object.size > 1');
  const { run, file } = await openProject(failing);
  await run('publish', (await openProject()).file);

  const stop = { code: 2, err: expect.stringMatching(/maps would refuse every request.*--allow-failing/s) };
  expect(await run('publish', file)).toMatchObject(stop);
  expect(await run('publish', file, '--percent', '10')).toMatchObject(stop);
  expect((await run('publish', file, '--shadow')).code).toBe(0);
  expect((await run('publish', file, '--allow-failing')).code).toBe(0);
  expect(await (await openProject(failing)).run('publish')).toMatchObject(stop);
});

it('`compile --publish` stops where `publish` does, and takes the same flags', async () => {
  const { folder, run } = await openProject([...policy('maps'), ...policy('others')]);
  await run('publish');
  const compile = async (manifests, ...flags) => {
    await writeFile(join(folder, 'all.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items: manifests }));
    return run('compile', '--publish', join(folder, 'store'), ...flags);
  };
  const stopFor = (flag) => ({ code: 2, err: expect.stringContaining(`add \`${flag}\``) });

  expect(await compile(policy('maps'))).toMatchObject(stopFor('--allow-deletion'));
  expect((await compile(policy('maps'), '--allow-deletion')).code).toBe(0);
  await run('rollback');
  expect(await compile(policy('maps'), '--allow-deletion')).toMatchObject(stopFor('--republish'));
  expect((await compile(policy('maps'), '--allow-deletion', '--republish')).code).toBe(0);
  expect(await compile(policy('maps', 'object.size > 1'))).toMatchObject(stopFor('--allow-failing'));
  expect((await compile(policy('maps', 'object.size > 1'), '--allow-failing')).code).toBe(0);
});

it('warns of the help and the severities that only a publication of the sources adds', async () => {
  const { run, file } = await openProject(policy('maps', 'true', { annotations: { 'postern/severity': 'high' } }), {
    help: { contact: 'the platform team' },
    clusters: { prod: { reports: true } },
  });
  expect((await run('publish', file)).err).toMatch(/lacks the `help`.*\n.*lacks severities/);

  await run('publish');
  await run('pull', '--out', file);
  expect(await run('publish', file)).toMatchObject({ code: 0, err: '' });
});

it.each([
  ['a bundle file', ['bundle.json.gz'], 'postern sync --no-publish'],
  ['a path', ['all.json'], 'postern sync --no-publish'],
  ['the sources', [], 'postern sync'],
])('after a publish of %s, the advised sync keeps what was published', async (_, paths, sync) => {
  const world = await createWorld({ prod: {} });
  await world.sync([policy('maps')]);
  const { publicKeys } = world.project;
  const manifests = [...policy('maps'), ...policy('pods', 'true', { resources: ['pods'] })];
  const { folder, run } = await openProject(manifests, { publicKeys, clusters: { prod: {} } });
  const store = fileStore(join(folder, 'store'));
  for (const key of await world.bucket.list('')) await store.putIfAbsent(key, (await world.bucket.get(key)).bytes);

  const { out, err } = await run('publish', ...paths.map((path) => join(folder, path)), '--deployed');

  expect(out, err).toContain(`pending until \`${sync}\``);
});

it('sources that lack a policy of a published file stop, despite --allow-deletion', async () => {
  const other = await openProject([...policy('maps'), ...policy('extra')]);
  const { run } = await openProject(policy('maps'));
  await run('publish', other.file);

  expect(await run('publish', '--allow-deletion')).toMatchObject({
    code: 2,
    err: expect.stringContaining('add `--allow-any-loss`'),
  });
});

it('the bundles of all releases can be published', async () => {
  const names = await readdir('test/compat/fixtures', { recursive: true });
  const bundles = names.filter((name) => /bundles\/sha256-/.test(name));

  expect(bundles.length).toBeGreaterThan(10);
  for (const name of bundles)
    expect(name).toContain((await openPublishableFile(`test/compat/fixtures/${name}`)).digest);
});
