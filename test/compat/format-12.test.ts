/** A stored routing with a guard. Clusters have the words for its roles in the URLs of their webhooks. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { configurationsOf } from '#compiler/webhook';
import { covers, fetchRouting } from '#fleet/operations/bundles/routings.ts';
import { routingKey } from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';
import { compile, mutation } from '../support/fixtures/manifests.ts';

const marking = (name, failurePolicy) =>
  mutation(name, "'x'", { spec: { failurePolicy, reinvocationPolicy: 'IfNeeded' } });

it('opens, covers its policies, and gives the same URLs', async () => {
  const bytes = readFileSync('test/compat/fixtures/format-12/guarded-routing.json.gz');
  const id = hash('sha256', gunzipSync(bytes)).slice(0, 24);
  const store = memoryStore();
  await store.putIfAbsent(routingKey(id), new Uint8Array(bytes));
  const routing = await fetchRouting(store, id);

  expect(JSON.parse(gunzipSync(bytes)).routing).toBe(12);
  expect(covers(routing, compile([marking('a', 'Fail'), marking('b', 'Ignore')]), {})).toBe(true);

  const { webhooks } = configurationsOf(routing, { url: 'https://postern.test', routing: id }).find(
    ({ object }) => object.metadata.name === '0-postern',
  ).object;
  expect(webhooks.map(({ failurePolicy, clientConfig }) => `${failurePolicy} ${clientConfig.url}`)).toEqual([
    `Ignore https://postern.test/mutate/routing-${id}.open.guarded`,
    `Fail https://postern.test/mutate/routing-${id}.guard.fail`,
  ]);
});
