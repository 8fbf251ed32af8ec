import { expect, it } from 'vitest';
import { encodeRetired, LOST_ROUTINGS, retiredKey } from '#runtime/bundle';
import { readRetired } from '#runtime/serve/clusters/read-retired.ts';
import { memoryStore } from '#runtime/store/memory.ts';

const pinOf = (digit, more) => ({
  routing: digit.repeat(24),
  revision: Number(digit),
  digest: `sha256-${digit.repeat(64)}`,
  ...more,
});
const RETIRED = pinOf('1');
const NEEDS_FACTS = { facts: { namespaces: true, access: false, params: [] } };

it.each([
  { routing: 'with a pin', stored: { pin: RETIRED }, revision: 1 },
  {
    routing: 'whose facts are still collected',
    stored: { pin: pinOf('1', NEEDS_FACTS) },
    has: NEEDS_FACTS,
    revision: 1,
  },
  { routing: 'whose facts are no longer collected', stored: { pin: pinOf('1', NEEDS_FACTS) }, revision: 4 },
  { routing: 'whose bundle was rolled back', stored: { pin: RETIRED }, withdrawn: [RETIRED.digest], revision: 4 },
  { routing: 'without a pin', stored: {}, revision: 4 },
  { routing: 'that may have been lost', stored: {}, id: LOST_ROUTINGS, revision: 4 },
  { routing: 'that the cluster never had', stored: {}, id: '9'.repeat(24), revision: undefined },
])('a retired routing $routing gets revision $revision', async (row) => {
  const { stored, id = RETIRED.routing, has, withdrawn, revision } = row;
  const store = memoryStore();
  await store.putIfAbsent(retiredKey('prod', id), encodeRetired(stored));
  const cluster = { routings: [pinOf('2', has), pinOf('3'), pinOf('4')] };

  expect((await readRetired(store, { withdrawn }, 'prod', cluster, RETIRED.routing))?.revision).toBe(revision);
});

it("the read ends with the check's signal", async () => {
  const get = async (_, { signal }) => signal.throwIfAborted();
  const reading = readRetired({ get }, {}, 'prod', {}, RETIRED.routing, AbortSignal.abort(new Error('too late')));
  await expect(reading).rejects.toThrow('too late');
});
