/** Format 8: a bundle with an exception from a mutation, a channel that names it, and records of patches. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { loadPolicies, viewOf } from '#engine/policy';
import { decodeBundle, decodeViolations, readChannel } from '#runtime/bundle';
import { createWorld } from '../fleet/operations/world.ts';
import { exception, mutation, object, requestOf } from '../support/fixtures/manifests.ts';
import { decide } from '../support/fixtures/policies.ts';

const FIXTURE = 'test/compat/fixtures/format-8';
const frozen = (name) => new Uint8Array(readFileSync(`${FIXTURE}/${name}`));

it('a frozen bundle spares one namespace its mutation', async () => {
  const { compiled } = await decodeBundle(frozen('excepted-mutation.json.gz'), undefined);
  const set = loadPolicies(viewOf(compiled, { now: 0 }));
  const changes = (namespace) => decide(set, 'mutate', requestOf(object('ConfigMap', 'web', namespace))).patch.length;
  expect(['old', 'new'].map(changes)).toEqual([0, 1]);
});

it('frozen records have patches, exceptions, revisions and workloads', async () => {
  expect(await decodeViolations(frozen('records.ndjson.gz'))).toMatchObject({
    violations: [{ action: 'Deny', revision: 1, workload: 'Deployment/web' }, { name: 'bad' }],
    patches: [
      { name: 'legacy-*', exception: 'legacy', expires: '2099-04-01T00:00:00Z' },
      { workload: 'Deployment/web', count: 2, last: '2026-12-30T02:51:04.289Z', paths: { length: 3 } },
      { name: 'bad', policy: 'secure-defaults' },
    ],
  });
});

it('a channel has the bundle format 8 as long as it has the exception', async () => {
  const world = await createWorld();
  const spared = exception('legacy', { mutations: ['mark'], expires: '2099-01-01' });
  const formatAfter = async (...more) => {
    await world.publish([mutation('mark'), ...more]);
    return (await readChannel(world.store, 'stable')).channel.bundleFormat;
  };

  expect([await formatAfter(spared), await formatAfter()]).toEqual([8, undefined]);
});
