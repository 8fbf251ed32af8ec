/** What `postern join` writes into a project, and reads from it. */
import { execFileSync } from 'node:child_process';
import { createPublicKey } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { expect, it } from 'vitest';
import { declareFields, declareLabel, loadProject, manifestSourceOf, refuseBroken } from '#fleet/project';
import { createSigningKey, readSigningKey } from '#runtime/bundle';
import { testIo } from '../../support/fake-io.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const pem = await createSigningKey();
const credential = { token: `sha256-${'0'.repeat(64)}`, key: (await readSigningKey(pem)).publicKey };
const FIELDS = { kubernetes: '1.30', credentials: [credential] };
const WITH_FOLDER = { 'postern.yaml': 'store: s\nclusterFolder: fleet\n', 'fleet/README.md': '' };

async function folderWith(files) {
  const folder = temporaryFolder('declare');
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeFile(join(folder, name), text);
  }
  return folder;
}

it.each([
  ['a new file', WITH_FOLDER, 'fleet/prod.yaml', 'kubernetes: "1.30"\ncredentials:\n- token'],
  [
    'a file with a comment',
    { ...WITH_FOLDER, 'fleet/prod.yml': '# ours\r\nfailClosed: true\r\n' },
    'fleet/prod.yml',
    '# ours\r\nfailClosed: true\r\n',
  ],
  [
    'a JSON file',
    { ...WITH_FOLDER, 'fleet/prod.json': '{"failClosed": true}' },
    'fleet/prod.json',
    '"failClosed": true,',
  ],
  ['a project without clusters', { 'postern.yaml': 'store: s # here\n' }, 'postern.yaml', 'store: s # here\n'],
  [
    'an empty entry',
    { ...WITH_FOLDER, 'postern.yaml': 'store: s\nclusterFolder: fleet\nclusters:\n  prod:\n' },
    'postern.yaml',
    'prod:\n',
  ],
])('declares a cluster in %s', async (_, files, file, kept) => {
  const folder = await folderWith(files);
  const { path } = await declareFields(await loadProject(folder), 'prod', FIELDS);
  expect([relative(folder, path), await readFile(path, 'utf8')]).toEqual([file, expect.stringContaining(kept)]);
  const project = await loadProject(folder);
  expect(project.clusters.prod).toMatchObject({ ...FIELDS, sender: true });
  expect((await declareFields(project, 'prod', FIELDS)).isChanged).toBe(false);
});

it('a public key may be in PEM, and a token that is not a digest is refused', async () => {
  const load = async (changes) =>
    loadProject(
      await folderWith({
        ...WITH_FOLDER,
        'fleet/prod.json': JSON.stringify({ credentials: [{ ...credential, ...changes }] }),
      }),
    );
  const key = createPublicKey(pem).export({ type: 'spki', format: 'pem' });
  expect((await load({ key })).clusters.prod.credentials).toEqual([credential]);
  await expect(load({ token: 'secret' }).then(refuseBroken)).rejects.toThrow('never the token itself');
  await expect(load({ key: pem }).then(refuseBroken)).rejects.toThrow('an Ed25519 public key');
});

it.each([
  ['branch: manifests', { branch: 'manifests', path: 'out/prod' }],
  ['', { branch: 'trunk', path: 'policies/out/prod' }],
])('the manifests of a project in a subfolder, with `%s`', async (line, expected) => {
  const root = await folderWith({ 'policies/postern.yaml': `store: s\nout: out\n${line}\n` });
  const source = async () =>
    manifestSourceOf(await loadProject(join(root, 'policies')), 'prod', { ...testIo(), env: process.env });
  execFileSync('git', ['init', '--quiet', '--initial-branch=trunk', root]);
  expect(await source()).toBeUndefined();
  for (const folder of ['/srv/fleet.git', '../a:b', 'file:///srv/fleet.git', 'C:\\fleet']) {
    execFileSync('git', ['-C', root, 'config', 'remote.origin.url', folder]);
    expect(await source()).toBeUndefined();
  }
  execFileSync('git', ['-C', root, 'config', 'remote.origin.url', 'git@git.example.com:org/fleet.git']);
  expect(await source()).toEqual({ remote: 'git@git.example.com:org/fleet.git', ...expected });
});

const SHARED = `store: s
prefilter: yes
clusters:
  eu: &prod
    labels: &labels {env: &env prod}
  us:
    <<: *prod
    context: us
  asia: *prod
  edge: {labels: {<<: *labels, tier: *env}}
`;

it.each(['eu', 'us', 'asia', 'edge'])('an edit of %s changes no other value, whatever it shares', async (name) => {
  const folder = await folderWith({ 'postern.yaml': SHARED });
  const before = await loadProject(folder);

  await declareLabel(before, name, 'new', 'on');
  await declareFields(before, name, { kubernetes: '1.30' });

  const edited = {
    ...before.clusters[name],
    kubernetes: '1.30',
    labels: { ...before.clusters[name].labels, new: 'on' },
  };
  expect(await loadProject(folder)).toEqual({ ...before, clusters: { ...before.clusters, [name]: edited } });
});

it('writes nothing if the file would then be read otherwise', async () => {
  // For kubectl this number is octal, and the editor would write it as 10.
  const text = 'store: s\ntimeoutSeconds: 010\nclusters: {eu: {}}\n';
  const folder = await folderWith({ 'postern.yaml': text });

  await expect(declareLabel(await loadProject(folder), 'eu', 'a', 'b')).rejects.toThrow('was not written');
  expect(await readFile(join(folder, 'postern.yaml'), 'utf8')).toBe(text);
});
