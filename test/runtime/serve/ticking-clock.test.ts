import { expect, it } from 'vitest';
import { publish } from '#runtime/bundle';
import { createDecider } from '#runtime/serve';
import { build, namespace, object, policy, requestOf } from '../../support/fixtures/manifests.ts';
import { putFacts, review, storeWithCluster, testApp, VALIDATE } from '../../support/fixtures/served.ts';

it('a stricter label counts at the next read of the snapshot, although the clock advances during each step', async () => {
  let time = Date.parse('2026-01-01T00:00:00Z');
  const now = () => time++;

  const store = await storeWithCluster({ facts: { source: 'snapshot' } });
  const { bundle } = await build([policy('dev-only', "namespaceObject.metadata.labels.env == 'dev'")]);
  await publish(store, 'stable', bundle, '2025-01-01T00:00:00Z');
  const { post } = await testApp({ store, now, decider: createDecider({ now }) });

  const responseIn = async (env) => {
    await putFacts(store, 'prod', { time: new Date(time).toISOString(), namespaces: [namespace('shop', { env })] });
    const answer = await post(VALIDATE, review(requestOf(object('ConfigMap', 'a', 'shop'))));
    return (await answer.json()).response;
  };

  expect(await responseIn('dev')).toMatchObject({ allowed: true });
  time += 5_000;
  expect(await responseIn('prod')).toMatchObject({ allowed: false, status: { code: 422 } });
});
