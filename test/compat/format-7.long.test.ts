/** Format 7: the narrowing of a snapshot, in each document that has it, and violations that were throttled. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { carriedAccess, policiesOfEntry } from '#engine/webhook';
import { readCluster } from '#fleet/operations';
import { createArchive } from '#fleet/operations/bundles/archive.ts';
import { observeSnapshot } from '#fleet/operations/observe/snapshot.ts';
import { decodeViolations, signedStore } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { putFacts } from '#snapshots';
import { createWorld } from '../fleet/operations/world.ts';
import { compile, object, policy, requestOf } from '../support/fixtures/manifests.ts';

const FIXTURE = 'test/compat/fixtures/format-7';
const { time, publicKeys, webhooks, retiredWebhooks } = JSON.parse(readFileSync(`${FIXTURE}/recorded.json`, 'utf8'));
const managed = JSON.parse(readFileSync(`${FIXTURE}/managed-cluster.json`, 'utf8'));
const store = signedStore(fileStore(`${FIXTURE}/store`), { trusted: publicKeys });

it.each([
  ['its webhooks', webhooks, { annotated: 'denied', vault: 'denied', web: 'admitted' }],
  ['retired webhooks', retiredWebhooks, { annotated: 'denied', vault: 'admitted' }],
])('through %s, a frozen store decides by its narrowed snapshot', async (_, configurations, verdicts) => {
  const world = await createWorld({}, time);
  world.app = world.startFunction({ store });
  world.cluster('prod').put(...configurations);

  for (const [name, verdict] of Object.entries(verdicts))
    expect(await world.verdict('prod', 'ConfigMap', name), name).toBe(verdict);
});

it('the cluster, its routing and its snapshot have the same narrowing', async () => {
  const cluster = await readCluster(store, 'prod');
  const { routing, facts } = cluster.routings.at(-1);

  expect(facts.narrowing).toEqual({ namespaces: ['reserved'], 'v1/pods': ['exec=false'] });
  expect((await createArchive(store).routing(routing)).facts).toEqual(facts);
  expect((await observeSnapshot(store, 'prod', cluster)).scope).toEqual(facts);
});

it('frozen violations say that their instance was throttled', async () => {
  const [key] = await store.list('violations/');
  expect(await decodeViolations((await store.get(key)).bytes)).toMatchObject({ throttled: 1 });
});

it("an installed webhook's URL still selects its policy, and carries the answer of its access check", () => {
  const policies = policiesOfEntry(compile([policy('p', managed.expression)]), 'validate', managed.entry);
  const access = carriedAccess(policies, 'validate', managed.entry)(requestOf(object('ConfigMap', 'web')));
  expect([...access.values()]).toEqual([{ kind: 'found', value: { decision: 'Allow' } }]);
});

it('a frozen snapshot says which kind and which namespace its cluster lacks', async () => {
  const { bucket } = await createWorld();
  await putFacts(bucket, 'prod', managed.snapshot);

  expect(await observeSnapshot(bucket, 'prod', { facts: { source: 'snapshot' } })).toMatchObject({
    missingParams: [{ scope: { kind: 'Limit' }, isUnserved: true }],
    namespaces: [],
  });
});
