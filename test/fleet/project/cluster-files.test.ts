/** Clusters that are declared in files of their own. */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { loadProject, refuseBroken, trustOf } from '#fleet/project';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const PROJECT = `store: store
clusterFolder: fleet
clusterDefaults: {sender: true, kubernetes: "1.34", labels: {env: prod, cloud: aws}}
clusters: {local: {sender: false}}
`;

async function clustersOf(files) {
  const folder = temporaryFolder('clusters');
  for (const [name, text] of Object.entries({ 'postern.yaml': PROJECT, ...files })) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeFile(join(folder, name), text);
  }
  const project = await loadProject(folder);
  refuseBroken(project);
  return project.clusters;
}

it('each file is a cluster, with the defaults', async () => {
  const labels = { env: 'prod', cloud: 'aws' };
  expect(
    await clustersOf({
      'fleet/eu.1.yaml': '\uFEFF"kubernetes": "1.30"\r\n"labels":\r\n  "env": "dev"\r\n"provider": null\r\n',
      'fleet/us.json': '{}',
      'fleet/README.md': 'Terraform writes these.',
      'fleet/.us.json.swp': '',
      'fleet/us.json~': '',
      'fleet/CODEOWNERS': '',
    }),
  ).toEqual({
    local: { sender: false, kubernetes: '1.34', labels },
    'eu.1': { sender: true, kubernetes: '1.30', labels: { ...labels, env: 'dev' } },
    us: { sender: true, kubernetes: '1.34', labels },
  });
});

it.each([
  ['a missing folder', {}, 'the `clusterFolder` of postern.yaml'],
  ['a subfolder', { 'fleet/eu/a.yaml': '{}' }, 'is a folder'],
  ['an empty file', { 'fleet/a.yaml': '' }, /a\.yaml/],
  ['two clusters in one file', { 'fleet/a.yaml': 'sender: true\n---\nsender: false' }, /a\.yaml/],
  ['an invalid name', { 'fleet/Prod_1.yaml': '{}' }, 'lower-case'],
  ['a name of postern.yaml', { 'fleet/local.yaml': '{}' }, 'declared twice'],
  ['two files of one name', { 'fleet/a.yaml': '{}', 'fleet/a.json': '{}' }, 'declared twice'],
  ['a misspelt field', { 'fleet/a.yaml': 'failclosed: true' }, /a\.yaml.*failclosed/],
  ['an unknown extension', { 'fleet/a.yam': '{}' }, /a\.yam`.*ends with \.yaml/],
  ['no extension', { 'fleet/a': '{}' }, 'ends with .yaml'],
  ['a backup without its original', { 'fleet/a.yaml.bak': '{}' }, 'ends with .yaml'],
  ['labels as a list', { 'fleet/a.yaml': 'labels: [prod, eu]' }, /a\.yaml.*`labels` must be an object, not a list/],
  [
    'default labels as a list',
    { 'postern.yaml': 'store: s\nclusterDefaults: {labels: [a]}' },
    '`clusterDefaults.labels` must',
  ],
  [
    'labels as a list in postern.yaml',
    { 'postern.yaml': 'store: s\nclusters: {a: {labels: [a]}}' },
    '`clusters.a.labels` must',
  ],
  ['a repeated JSON key', { 'fleet/a.json': '{"failClosed": true, "failClosed": false}' }, /a\.json.*repeated/s],
  ['a repeated label', { 'fleet/a.json': '{"labels": {"env": "a",\n\t"env": "b"}}' }, 'repeated'],
  ['a repeated key in postern.yaml as JSON', { 'postern.yaml': '{"store": "a", "store": "b"}' }, 'repeated'],
  ['a context for all', { 'postern.yaml': 'store: s\nclusterDefaults: {context: a}' }, 'context'],
])('%s is an error', async (_, files, message) => {
  await expect(clustersOf(files)).rejects.toThrow(message);
});

it("the function's certificate is the same in a checkout with CRLF", async () => {
  const folder = temporaryFolder('clusters');
  await writeFile(join(folder, 'tls.crt'), 'a\r\nb\r\n');
  expect(await trustOf({ certificate: join(folder, 'tls.crt') })).toEqual({ certificate: 'a\nb\n' });
});
