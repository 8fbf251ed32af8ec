/** What postern installs in a cluster is accepted as it is. */

import { readFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { isCurrent } from '#fleet/operations/objects/objects.ts';
import { MAX_RESERVE_BYTES } from '#fleet/operations/pods/copy-reserve.ts';
import { localCopyManifests } from '#fleet/operations/pods/local-copy.ts';
import { priorityQuota } from '#fleet/operations/pods/pod-template.ts';
import { senderKey, senderManifests } from '#fleet/operations/pods/sender.ts';
import { createSigningKey } from '#runtime/bundle';
import { borrowCluster } from '../harness/borrow.ts';
import type { ClusterAccess } from '../harness/cluster.ts';

let cluster: ClusterAccess;
beforeAll(async () => {
  cluster = await borrowCluster();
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
    7,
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

it('a local copy with the largest reserve fits a client-side apply, and is then current', async () => {
  const copy = localCopyManifests({
    project: { ...project, url: 'https://postern.test', image: 'postern:1' },
    name: 'prod',
    certificate: cluster.certificate,
    kubernetes: '1.36',
    reserve: { text: 'a'.repeat(MAX_RESERVE_BYTES), stamp: 'stamp' },
  });
  const items = [...priorityQuota(), ...copy].map((one) => ({
    ...one,
    metadata: { ...one.metadata, namespace: 'default' },
  }));
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  const stored = JSON.parse(
    await cluster.kubectl(['apply', '--validate=strict', '--dry-run=server', '-ojson', '-f-'], list),
  ).items;
  expect(items.filter((one, index) => !isCurrent(one, stored[index]))).toEqual([]);
});
