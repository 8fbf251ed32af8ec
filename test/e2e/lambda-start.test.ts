/** What a new instance of the Lambda function reads before its first request. */
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, vi } from 'vitest';
import { compileSources } from '#authoring/files/compile-sources.ts';
import {
  bundleKey,
  clusterKey,
  createSigningKey,
  digestOf,
  encodeBundle,
  encodeCluster,
  publish,
  readSigningKey,
  signedStore,
  toBytes,
} from '#runtime/bundle';
import { s3Store } from '#runtime/store/s3.ts';
import { httpApiEvent } from '../hosts/lambda-events.ts';
import { review } from '../runtime/serve/fixtures.ts';
import { startS3Double } from '../s3-double.ts';

it('reads the policies of `POSTERN_CLUSTERS`, so that the first review needs no store', async () => {
  const double = await startS3Double();
  const { bucket, endpoint, region, credentials } = double;
  const signer = await readSigningKey(await createSigningKey());
  const client = { endpoint, region, credentials, forcePathStyle: true };
  const store = signedStore(s3Store({ bucket, client }), { trusted: [signer.publicKey], signer });
  const name = 'policies/privileged-containers/policy.yaml';
  const { compiled } = await compileSources([{ name, text: await readFile(name, 'utf8') }]);
  if (!compiled) throw new Error('the policy does not compile');
  const bundle = await encodeBundle({ compiled });
  await publish(store, 'stable', bundle, 'now');
  const cluster = { channel: 'stable', tokens: [await digestOf(toBytes('secret'))] };
  await store.putIfAbsent(clusterKey('prod'), encodeCluster(cluster));
  Object.assign(process.env, {
    POSTERN_PUBLIC_KEYS: signer.publicKey,
    POSTERN_CLUSTERS: 'prod',
    POSTERN_BUCKET: bucket,
    POSTERN_S3_PATH_STYLE: 'true',
    AWS_ENDPOINT_URL_S3: endpoint,
    AWS_LAMBDA_LOG_FORMAT: 'JSON',
    AWS_REGION: region,
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
  });
  const write = vi.spyOn(process.stdout, 'write').mockImplementation(() => true);

  const { handler } = await import(pathToFileURL(resolve('dist/lambda/index.mjs')).href);
  expect(double.log).toContain(`GET ${bundleKey(bundle.digest)} 200`);
  const read = double.log.length;
  const headers = { 'content-type': 'application/json' };
  const path = '/v1/clusters/prod/secret/validate';
  const { body } = await handler(httpApiEvent({ method: 'POST', path, headers, body: review({}) }));
  expect(JSON.parse(body)).toMatchObject({ response: { allowed: true } });
  expect(double.log.length).toBe(read);
  // In the JSON log format, Lambda would make one string of a record from `console.log`.
  expect(JSON.parse(write.mock.lastCall[0])).toMatchObject({ event: 'review', result: 'allowed' });
  write.mockRestore();
  await double.close();
});
