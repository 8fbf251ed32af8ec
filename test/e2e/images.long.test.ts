/** The built functions verify images in a private registry. */
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { once } from '#engine/values';
import { clusterKey, digestOf, encodeBundle, publish, toBytes } from '#runtime/bundle';
import { ifLambdaRuns } from '../hosts/lambda-runtime.ts';
import { attestorOf, compiledOf, reviewOf, rootOf, shipped } from '../support/images/documents.ts';
import { startRegistry } from '../support/images/registry.ts';
import { GITHUB, newKey, newSigstore, PROVENANCE, push, sign } from '../support/images/signing.ts';
import { startSecretsDouble } from '../support/secrets-double.ts';
import { startLambda, startNode, startWorker } from './platforms.ts';

const TOKEN = 'a-token-of-at-least-128-bits-0123';
const SOURCE = 'https://github.com/shop/api';
const registry = await startRegistry({ token: true, login: 'robot:test', redirect: true });
afterAll(registry.close);
const settings = {
  POSTERN_REGISTRY_AUTH: JSON.stringify({ auths: { [registry.host]: { auth: btoa('robot:test') } } }),
};
const [key, sigstore] = [newKey('P-384'), await newSigstore()];
const ci = await sigstore.signer(`${SOURCE}/release.yml`, SOURCE);
const scope = { images: [`${registry.host}/shop/*`], redirectHosts: [registry.blobHost] };
const compiled = compiledOf([
  ...['image-signatures', 'image-provenance'].flatMap(shipped),
  attestorOf({ ...scope, key: key.pem, transparencyLog: false }),
  attestorOf({ ...scope, identities: [{ issuer: GITHUB, sourceRepository: SOURCE }] }, 'image-provenance'),
  rootOf(sigstore.root),
]);
const released = async (format) => sign(await sign(push(registry), key, format), ci, format, { type: PROVENANCE });

async function serving({ store, send, stop }) {
  onTestFinished(stop);
  await publish(store, 'stable', await encodeBundle({ compiled }), new Date().toISOString());
  await store.putIfAbsent(
    clusterKey('prod'),
    toBytes(JSON.stringify({ cluster: 1, channel: 'stable', tokens: [await digestOf(toBytes(TOKEN))] })),
  );
  return async ({ pinned }, more) => {
    const headers = { 'content-type': 'application/json' };
    const { body } = await send({
      method: 'POST',
      path: `/v1/clusters/prod/${TOKEN}/validate?timeout=30s`,
      headers,
      body: reviewOf([pinned], more),
    });
    const { response } = JSON.parse(body);
    return response?.allowed ? 'admitted' : (response?.status.message ?? body);
  };
}

async function lambdaWithSecret() {
  const { secrets, endpoint, close } = await startSecretsDouble();
  onTestFinished(close);
  secrets.set('registries', settings.POSTERN_REGISTRY_AUTH);
  return startLambda({ POSTERN_REGISTRY_AUTH_SECRET: 'registries', AWS_ENDPOINT_URL_SECRETS_MANAGER: endpoint });
}

it.each([
  ['the Worker', () => startWorker(settings)],
  ...(await ifLambdaRuns(['Lambda', lambdaWithSecret])),
  ['Node', () => startNode(settings)],
])('%s verifies keys and identities in both formats', async (_, start) => {
  const ask = await serving(await start());
  const [bundle, legacy] = [await released('bundle'), await released('legacy')];
  expect(await Promise.all([ask(bundle), ask(bundle), ask(legacy)])).toEqual(['admitted', 'admitted', 'admitted']);
  expect(await ask(await sign(push(registry), key))).toContain('it has no attestation');
  expect(await ask(await sign(push(registry), ci, 'bundle', { type: PROVENANCE }))).toContain('it has no signature');
});

it('a Worker without nodejs_compat starts, and denies what it cannot verify', async () => {
  const ask = await serving(await startWorker(settings, { compatibilityFlags: [] }));
  expect(await ask({ pinned: 'nginx' })).toBe('admitted');
  expect(await ask(await released())).toContain('cannot load sigstore.mjs');
});

it('on Node, 200 Pods of one image share a verification, also in threads, and other reviews pass them', async () => {
  const [ask, image] = [await serving(await startNode(settings)), await released('legacy')];
  await ask({ pinned: 'nginx' });
  const large = { options: { padding: 'x'.repeat(200_000) } };
  const some = (length) => Array.from({ length }, (_, index) => ask(image, index % 20 ? {} : large));
  // More than the turns of a cluster wait for the registry, which answers only after another review has ended.
  const first = some(60);
  const other = once(() => ask({ pinned: 'nginx' }, large).then(() => ask({ pinned: 'nginx' })));
  registry.options.fault = () => other().then(() => undefined);
  onTestFinished(() => void delete registry.options.fault);
  expect(await other()).toBe('admitted');
  expect(new Set(await Promise.all([...first, ...some(140)]))).toEqual(new Set(['admitted']));
  const blobs = registry.requests.filter(
    ({ host, path }) => host === registry.blobHost && path.includes(image.repository),
  );
  expect(blobs, 'the signature and the provenance').toHaveLength(2);
});
