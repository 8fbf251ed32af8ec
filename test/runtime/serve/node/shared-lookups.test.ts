/** The reviews of a Node server share their live look-ups. */
import { expect, it } from 'vitest';
import { FactError } from '#runtime/facts';
import { sharedLookups } from '#runtime/serve/node/shared-lookups.ts';

const byHost = (host) => ({ key: host, verb: 'list', resource: 'sites', where: { values: [host] } });

function fetcherOf(sources) {
  const shared = sharedLookups(sources);
  return (need, cluster = 'prod', ms = 60_000) => shared({ cluster, facts: { live: {} } }, Date.now() + ms)(need);
}

/** Each answer names its cluster, the number of its listing, and its need. */
function counting(during = async () => {}) {
  let listings = 0;
  return fetcherOf((cluster) => ({
    async answer({ objects }) {
      const listing = ++listings;
      await during(listing);
      return {
        objects: new Map(objects.map(({ key }) => [key, { kind: 'found', value: `${cluster} ${listing} ${key}` }])),
      };
    },
  }));
}
const texts = async (facts) => (await Promise.all(facts)).map(({ value }) => JSON.parse(value));

it('a burst shares one listing whatever its values are, and a later review gets a new one', async () => {
  const ask = counting();
  const hosts = Array.from({ length: 200 }, (_, index) => `h${index % 100}`);
  expect(await texts(hosts.map((host) => ask(byHost(host))))).toEqual(hosts.map((host) => `prod 1 ${host}`));
  expect(await texts([ask(byHost('h1'))])).toEqual(['prod 2 h1']);
});

it('clusters and resources do not share a listing', async () => {
  const ask = counting();
  const facts = [ask(byHost('h')), ask(byHost('h'), 'dev'), ask({ ...byHost('h'), resource: 'other' })];
  expect(await texts(facts)).toEqual(['prod 1 h', 'dev 2 h', 'prod 3 h']);
});

it('a review does not join a listing that has begun', async () => {
  let later = null;
  const ask = counting(async () => {
    later ??= ask(byHost('h'));
  });
  await ask(byHost('h'));
  expect(await texts([later])).toEqual(['prod 2 h']);
});

it('a listing that fails is unknown', async () => {
  const ask = counting(() => Promise.reject(new FactError('unavailable', 'down')));
  expect(await ask(byHost('h'))).toEqual({ kind: 'unknown', message: 'down' });
});

it.each([
  [2 ** 20 - 1, undefined],
  [2 ** 20, true],
])('a review whose time ends after %i bytes of a listing is denied: %s', async (bytes, isExcessive) => {
  const ask = fetcherOf((_cluster, _live, _deadline, { onData }) => ({
    answer: () => new Promise(() => onData(bytes)),
  }));
  const fact = await ask({ ...byHost('h'), verb: 'get' }, 'prod', 20);
  expect([fact.kind, fact.isExcessive]).toEqual(['unknown', isExcessive]);
});
