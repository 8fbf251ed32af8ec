/** A postern server for many clusters. All of them are the same API server, each with other policies. */

import type { CompiledPolicies } from '#engine/policy';
import { selfSigned } from '#fleet/project/self-signed.ts';
import {
  clusterKey,
  createSealingKey,
  digestOf,
  encodeBundle,
  encodeCluster,
  publish,
  seal,
  toBytes,
} from '#runtime/bundle';
import { createApp, createDecider, type LogRecord, liveSources } from '#runtime/serve';
import { listen } from '#runtime/serve/node';
import { clusterApi } from '#runtime/serve/node/cluster-api.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import type { ClusterAccess } from './cluster.ts';

export interface PosternServer {
  /** The URL for the webhook configurations of a cluster. */
  urlOf(cluster: string): string;
  /** In PEM. */
  readonly certificate: string;
  readonly log: readonly LogRecord[];
  stop(): Promise<void>;
}

const TOKEN = 'c2VjcmV0LXRva2VuLW9mLTEyOC1iaXRz';

/** Serves the policies of each cluster, as the version of the API server decides. Facts are read from it. */
export async function startPostern(
  policies: ReadonlyMap<string, CompiledPolicies>,
  { url, certificate, kubectl }: ClusterAccess,
): Promise<PosternServer> {
  const store = memoryStore();
  const sealing = await createSealingKey();
  const tokens = [await digestOf(toBytes(TOKEN))];
  const facts = { source: 'live', server: url, certificate, token: await seal(sealing.publicKey, 'admin') } as const;
  const { major, minor } = JSON.parse(await kubectl(['get', '--raw', '/version']));
  const kubernetes = `${major}.${minor}`;
  for (const [name, compiled] of policies) {
    await publish(store, name, await encodeBundle({ compiled }), new Date().toISOString());
    await store.putIfAbsent(clusterKey(name), encodeCluster({ channel: name, kubernetes, tokens, facts }));
  }
  const log: LogRecord[] = [];
  const app = createApp({
    store,
    decider: createDecider({ live: liveSources(clusterApi(sealing.privateKey), Date.now) }),
    log: (record) => log.push(record),
    clusters: [...policies.keys()],
    refreshSeconds: 3600,
  });
  await app.warm();
  const tls = await selfSigned(['127.0.0.1'], Date.now());
  const server = await listen(app, { host: '127.0.0.1', port: 0, tls });
  return {
    urlOf: (cluster) => `${server.url}/v1/clusters/${cluster}/${TOKEN}`,
    certificate: tls.cert,
    log,
    stop: () => server.stop(0),
  };
}
