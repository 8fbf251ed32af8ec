import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Status } from '#engine/kubernetes';
import { FAULTY, SOUND } from '../../authoring/lint/faulty-webhooks.ts';
import { connect } from '../../compiler/webhook/api-client.ts';
import { compareReach } from '../../compiler/webhook/reach-in-cluster.ts';
import { ACCESS, EXACT, INEXACT } from '../../compiler/webhook/scenarios.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { borrowCluster } from '../harness/borrow.ts';
import type { ClusterAccess } from '../harness/cluster.ts';

let cluster: ClusterAccess;
beforeAll(async () => {
  cluster = await borrowCluster();
});
afterAll(() => cluster.stop());

const REGISTRATION = 'apis/admissionregistration.k8s.io/v1';
const SEEDS = RUNS_ALL ? [2, 3, 4, 5, 6, 7, 8, 9] : [2, 3, 4];

test.each(SEEDS)('the API server calls an entry exactly when one of its policies matches (seed %i)', async (seed) => {
  const api = { url: cluster.url, token: 'admin' };
  const { called, differences, misexplained } = await compareReach(api, seed, 100, [...EXACT, ...ACCESS]);
  expect(called).toBeGreaterThan(0);
  expect(differences).toEqual([]);
  expect(misexplained).toEqual([]);
});

test.each(SEEDS)('no request that a policy matches is missed, whatever its conditions are (seed %i)', async (seed) => {
  const { differences, misexplained } = await compareReach({ url: cluster.url, token: 'admin' }, seed, 100, INEXACT);
  expect(differences.filter(({ isCalled }) => !isCalled)).toEqual([]);
  expect(misexplained).toEqual([]);
});

test.each(FAULTY)('lint says what the API server says: %s', async (_, changes, texts) => {
  const client = connect({ url: cluster.url, token: 'admin' });
  const { text } = await client.send('POST', `${REGISTRATION}/validatingwebhookconfigurations?dryRun=All`, {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'faulty' },
    webhooks: [{ ...SOUND, ...changes }],
  });
  client.close();
  const { details }: Status = JSON.parse(text);
  const causes = (details?.causes ?? []).map(({ field, message }) => `${field}: ${message}`);
  expect(causes.sort()).toEqual(texts.map((one) => `webhooks[0].${one}`).sort());
});
