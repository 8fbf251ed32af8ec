/** A stored routing whose entries have ranges of policy names. Clusters have these names in the URLs of their webhooks. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { policiesOfEntry } from '#engine/webhook';
import { covers, fetchRouting } from '#fleet/operations/bundles/routings.ts';
import { routingKey } from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';
import { add, compile, inEnv, patching } from '../support/fixtures/manifests.ts';

const POOL = add('/data/pool', "'x'");
const POLICIES = compile([patching('zone.a', POOL), patching('zone.b', POOL, inEnv('prod')), patching('zone.c', POOL)]);

const JOINED = compile([
  patching('a', POOL),
  patching('b', POOL, inEnv('prod')),
  patching('c', POOL),
  patching('d', POOL, { spec: { reinvocationPolicy: 'IfNeeded' } }),
]);

async function routingIn(file) {
  const bytes = readFileSync(`test/compat/fixtures/format-9/${file}`);
  const id = hash('sha256', gunzipSync(bytes)).slice(0, 24);
  const store = memoryStore();
  await store.putIfAbsent(routingKey(id), new Uint8Array(bytes));
  return fetchRouting(store, id);
}

const namesByEntry = ({ entries }, compiled) =>
  entries.map(({ name }) => policiesOfEntry(compiled, 'mutate', name).mutating.map((policy) => policy.name));

it('opens, and gives each entry its policies', async () => {
  const routing = await routingIn('ordered-routing.json.gz');

  expect(routing).toMatchObject({ mutateFirst: true, keepsOrder: true });
  expect(namesByEntry(routing, POLICIES)).toEqual([['zone.a'], ['zone.b'], ['zone.c']]);
  expect(covers(routing, POLICIES, {})).toBe(true);
});

it('so does one whose entries share a call', async () => {
  const routing = await routingIn('joined-routing.json.gz');

  expect(namesByEntry(routing, JOINED).map(String)).toEqual(['a,b,c,d', 'a,c,d', 'd']);
  expect(covers(routing, JOINED, {})).toBe(true);
});
