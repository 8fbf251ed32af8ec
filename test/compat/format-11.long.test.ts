/** Format 11: the store of a project whose key is in a service. Its cluster's document is longer than AWS KMS signs. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { fileStore } from '#runtime/store/fs.ts';
import { startNode } from '../e2e/platforms.ts';
import { startLambdaHost } from '../hosts/lambda.ts';
import { send } from '../hosts/send.ts';
import { startWorkerHost } from '../hosts/worker.ts';
import { object, requestOf } from '../support/fixtures/manifests.ts';

const FOLDER = resolve('test/compat/fixtures/format-11');
const { publicKey, path } = JSON.parse(readFileSync(`${FOLDER}/project.json`, 'utf8'));
const SETTINGS = { POSTERN_PUBLIC_KEYS: publicKey };

async function deployedOn(host) {
  await host.deploy(SETTINGS);
  return { store: host.store, stop: host.stop, send: (sent) => send(host, sent) };
}

it.each([
  ['Node', () => startNode(SETTINGS)],
  ['workerd', async () => deployedOn(await startWorkerHost({ isolates: 1 }))],
  ['Lambda', async () => deployedOn(await startLambdaHost({}))],
])('the function on %s verifies the frozen store, and decides by it', { timeout: 300_000 }, async (_, start) => {
  const platform = await start();
  onTestFinished(platform.stop);
  const frozen = fileStore(`${FOLDER}/store`);
  for (const key of await frozen.list('')) await platform.store.putIfAbsent(key, (await frozen.get(key)).bytes);

  const isAllowed = async (name) => {
    const request = requestOf(object('ConfigMap', name));
    const body = JSON.stringify({ apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request });
    const answer = await platform.send({ method: 'POST', path, headers: { 'content-type': 'application/json' }, body });
    return JSON.parse(answer.body).response.allowed;
  };

  expect([await isAllowed('bad'), await isAllowed('good')]).toEqual([false, true]);
});
