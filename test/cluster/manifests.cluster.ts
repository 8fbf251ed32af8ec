/** What postern installs in a cluster is accepted as it is. */
import { readFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, inject, it } from 'vitest';
import { senderKey, senderManifests } from '#fleet/operations/pods/sender.ts';
import { createSigningKey } from '#runtime/bundle';
import { type Cluster, startCluster } from './cluster.ts';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster(inject('programs'));
});
afterAll(() => cluster.stop());

const project = {
  folder: '.',
  store: 's3://policies',
  channel: 'stable',
  policies: [],
  publicKeys: [`ed25519:${'A'.repeat(43)}`],
  signingKey: '',
};
const needed = {
  namespaces: true,
  params: [{ apiVersion: 'v1', kind: 'ConfigMap', resource: 'configmaps', namespaced: true, name: 'limits' }],
  access: true,
};

it.each<readonly [string, () => Promise<string>, number]>([
  ['deploy/server.yaml', () => readFile('deploy/server.yaml', 'utf8'), 8],
  [
    'the Deployment of `facts watch`',
    async () =>
      JSON.stringify({
        apiVersion: 'v1',
        kind: 'List',
        items: [
          senderKey(await createSigningKey()),
          ...senderManifests({
            project,
            cluster: 'prod',
            credentials: { kind: 'derived', publicKey: 'key' },
            account: 'postern-facts',
            scope: needed,
            probes: false,
          }),
        ],
      }),
    6,
  ],
])('%s', async (_, read, count) => {
  const applied = await cluster.kubectl(['apply', '--validate=strict', '-f', '-'], await read());
  expect(
    applied
      .trim()
      .split('\n')
      .filter((line) => / (created|unchanged|configured)$/.test(line)),
  ).toHaveLength(count);
});
