/** What the cold start benchmark serves: the shipped policies, one review, and a bucket that is part of the script. */

import { readFile } from 'node:fs/promises';
import { compileSources } from '#authoring/files/compile-sources.ts';
import { buildRequest, kindsOf } from '#authoring/simulate';
import { stringifyJson } from '#engine/values';
import {
  bundleKey,
  channelKey,
  clusterKey,
  createSigningKey,
  digestOf,
  encodeBundle,
  encodeChannel,
  factsKey,
  gzip,
  readSigningKey,
  signedStore,
  toBytes,
} from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';
import { s3Store } from '#runtime/store/s3.ts';
import { functionUrlEvent } from '../hosts/lambda-events.ts';
import { type S3Double, startS3Double } from '../s3-double.ts';

const NAMES = [
  'default-resource-requests',
  'host-namespaces',
  'image-registries',
  'inject-sidecar',
  'latest-tag',
  'privileged-containers',
  'required-labels',
  'security-context-defaults',
];

export interface Fixture {
  readonly path: string;
  readonly review: string;
  /** The objects of the bucket, in base64. */
  readonly objects: Readonly<Record<string, string>>;
  /** The key that signed them. */
  readonly publicKey: string;
}

/** The policies compiled, and a pod's creation to validate. */
export async function fixture(): Promise<Fixture> {
  const files = NAMES.flatMap((name) => [`policies/${name}/policy.yaml`, `policies/${name}/binding.yaml`]);
  const paths = [...files, 'policies/image-registries/params.yaml'];
  const sources = await Promise.all(paths.map(async (name) => ({ name, text: await readFile(name, 'utf8') })));
  const { compiled } = await compileSources(sources);
  if (!compiled) throw new Error('the policies do not compile');
  const bundle = await encodeBundle({ compiled });
  const token = 'benchmark';
  const cluster = {
    cluster: 1,
    channel: 'stable',
    tokens: [await digestOf(toBytes(token))],
    facts: { source: 'snapshot' },
  };
  const namespaces = [
    {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: 'default', labels: { 'kubernetes.io/metadata.name': 'default' } },
    },
  ];
  const signer = await readSigningKey(await createSigningKey());
  const bucket = memoryStore();
  const store = signedStore(bucket, { trusted: [signer.publicKey], signer });
  const documents: readonly (readonly [string, Uint8Array<ArrayBuffer>])[] = [
    [bundleKey(bundle.digest), bundle.bytes],
    [channelKey('stable'), encodeChannel({ revision: 1, digest: bundle.digest, createdAt: '' })],
    [clusterKey('prod'), toBytes(JSON.stringify(cluster))],
    [factsKey('prod'), gzip(toBytes(JSON.stringify({ facts: 1, time: '2026-01-01T00:00:00Z', namespaces })))],
  ];
  const objects: [string, string][] = [];
  for (const [key, bytes] of documents) {
    await store.putIfAbsent(key, bytes);
    const stored = await bucket.get(key);
    if (stored.kind === 'object') objects.push([key, Buffer.from(stored.bytes).toString('base64')]);
  }
  const container = { name: 'app', image: 'registry.example.com/app:1', resources: {} };
  const object = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web' },
    spec: { containers: [container] },
    status: {},
  };
  const request = buildRequest({ object }, kindsOf({}));
  return {
    path: `/v1/clusters/prod/${token}/validate`,
    review: stringifyJson({ kind: 'AdmissionReview', apiVersion: 'admission.k8s.io/v1', request }),
    objects: Object.fromEntries(objects),
    publicKey: signer.publicKey,
  };
}

/** An S3 server with the objects, and the event that AWS makes of the review. */
export async function lambdaFixture({ objects, path, review }: Fixture): Promise<{ server: S3Double; event: object }> {
  const server = await startS3Double();
  const { bucket, endpoint, region, credentials } = server;
  const store = s3Store({ bucket, client: { endpoint, region, credentials, forcePathStyle: true } });
  for (const [key, text] of Object.entries(objects))
    await store.putIfAbsent(key, new Uint8Array(Buffer.from(text, 'base64')));
  const headers = { 'content-type': 'application/json' };
  return { server, event: functionUrlEvent({ method: 'POST', path, headers, body: review }) };
}

/**
 * The worker's source with a bucket in it: loaded isolates have no bindings of their own. The bucket needs `latencyMs` for each object.
 */
export function withBucket(
  source: string,
  { objects, publicKey }: Pick<Fixture, 'objects' | 'publicKey'>,
  latencyMs: number,
): string {
  const exported = /export\s*\{\s*([\w$]+) as default\s*\};?\s*$/.exec(source);
  if (!exported) throw new Error('the worker has no default export where it was expected');
  const bucket = `
const objects = ${JSON.stringify(objects)};
const BUNDLES = { async get(key) {
  if (${latencyMs} > 0) await new Promise((resolve) => setTimeout(resolve, ${latencyMs}));
  if (!Object.hasOwn(objects, key)) return null;
  const bytes = Uint8Array.from(atob(objects[key]), (char) => char.charCodeAt(0));
  return { etag: key, size: bytes.length, arrayBuffer: async () => bytes.buffer };
} };
export default { fetch: (request, env, context) => ${exported[1]}.fetch(request, { BUNDLES, POSTERN_PUBLIC_KEYS: ${JSON.stringify(publicKey)} }, context) };`;
  return source.slice(0, exported.index) + bucket;
}
