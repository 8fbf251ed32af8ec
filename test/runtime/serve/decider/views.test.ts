import { expect, it } from 'vitest';
import { clusterViews } from '#runtime/serve/decider/views.ts';
import { compile, exception, policy } from '../../../support/fixtures/manifests.ts';

const ending = (name, expires) => exception(name, { policies: ['names'], namespaces: [name], expires });
const WITH_EXCEPTIONS = compile([
  policy('names'),
  ending('short', '2099-02-01T00:00:00Z'),
  ending('long', '2099-06-01T00:00:00Z'),
]);
const WITH_GROUPS = compile([policy('names', undefined, { clusters: 'env=prod' })]);

it('each exception ends on time, also while a later one is still active', () => {
  const viewFor = clusterViews(WITH_EXCEPTIONS);
  const activeAt = (time) =>
    (viewFor({ cluster: 'prod', now: Date.parse(time) }).view.activeExceptions ?? []).map(({ name }) => name).sort();

  expect(activeAt('2099-01-31T23:59:59.999Z')).toEqual(['long', 'short']);
  expect(activeAt('2099-02-01T00:00:00Z')).toEqual(['long']);
  expect(activeAt('2099-06-01T00:00:00Z')).toEqual([]);
});

it.each([
  { name: 'exceptions', compiled: WITH_EXCEPTIONS },
  { name: 'groups', compiled: WITH_GROUPS },
])('the view of a bundle with $name is made once while nothing changes', ({ compiled }) => {
  const viewFor = clusterViews(compiled);
  expect(viewFor({ cluster: 'prod', now: 1 })).toBe(viewFor({ cluster: 'prod', now: 2 }));
});

it('a cluster gets the bindings of its present labels, and shares its engines only with the like', () => {
  const viewFor = clusterViews(WITH_GROUPS);
  const viewOf = (cluster, env) => viewFor({ cluster, labels: { env }, now: 0 });
  const bindingsIn = ({ view }) => view.validating.flatMap(({ bindings }) => bindings.map(({ name }) => name));

  expect(bindingsIn(viewOf('a', 'prod'))).toEqual(['names']);
  expect(bindingsIn(viewOf('a', 'dev'))).toEqual([]);
  expect(viewOf('b', 'prod').id).toBe(viewOf('a', 'prod').id);
  expect(viewOf('a', 'dev').id).not.toBe(viewOf('a', 'prod').id);
});
