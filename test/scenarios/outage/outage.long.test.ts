/**
 * In an outage, a cluster does what `status` said it would. The cluster here is a model that calls the installed
 * webhooks. test/cluster/prefilter/failures.cluster.ts gives the same judge a real API server.
 */
import { describe, expect, it } from 'vitest';
import { fleetStatus } from '#fleet/operations';
import { createWorld } from '../../fleet/operations/world.ts';
import { falseStatements } from './judge.ts';
import { rehearse } from './rehearse.ts';
import { requestsFor, revisionOf } from './teams.ts';

const SEED = Number(process.env['POSTERN_TEST_SEED'] ?? 1);
const ROUNDS = process.env['POSTERN_TEST_ALL'] ? 5 : 1;

const LARGE = { mutations: 60, selectors: 40, bindings: 200 };
const SMALL = { mutations: 20, selectors: 12, bindings: 40 };

/** What a call gets, and how many of the webhook's timeouts it takes. An API server obeys Retry-After until the timeout. */
const FAILURES = {
  'is gone': { timeouts: 0, answer: () => Promise.reject(new Error('connection refused')) },
  hangs: { timeouts: 1, answer: () => Promise.reject(new Error('context deadline exceeded')) },
  throttles: { timeouts: 0, answer: async () => new Response('Rate Exceeded.', { status: 429 }) },
};

/** The cluster after two syncs, with its status and its requests. */
async function stage(seed, size, settings) {
  const world = await createWorld({ prod: { mutateFirst: true, ...settings } });
  const revision = revisionOf(seed + 1000, size);
  const requests = requestsFor(seed, revision);
  const cluster = world.cluster('prod');
  cluster.put(...requests.map(({ namespace }) => namespace));

  await world.sync(revisionOf(seed, size).manifests);
  const [plan] = (await world.sync(revision.manifests)).clusters;
  expect(plan).toMatchObject({ enforcing: 2 });

  const [status] = JSON.parse(JSON.stringify(await fleetStatus(world.fleet(), true))).clusters;
  return { world, cluster, revision, requests, plan, status };
}

/** Mutating webhooks wait one after the other, and validating ones together. The API server gives up after 34 seconds. */
async function outcomeOf({ world, cluster }, pod, { timeouts, answer }, timeoutSeconds = 5) {
  const phases = [];
  world.app = {
    fetch({ url }) {
      phases.push(url.includes('/mutate/') ? 'mutate' : 'validate');
      return answer();
    },
  };

  const { allowed } = await cluster.create(pod);
  const waits = phases.filter((phase) => phase === 'mutate').length + Number(phases.includes('validate'));
  if (!allowed) return 'refused';
  return waits * timeouts * timeoutSeconds >= 34 ? 'timed out' : 'admitted';
}

const SCENES = [
  ['a large team with the prefilter', LARGE, { prefilter: true }],
  ['the prefilter and failClosed', SMALL, { prefilter: true, failClosed: true }],
  ['long timeouts', SMALL, { prefilter: true, timeoutSeconds: 20 }],
  ['no prefilter', SMALL, {}],
  ['failClosed alone', SMALL, { failClosed: true }],
].flatMap(([name, size, settings], index) =>
  Array.from({ length: ROUNDS }, (_, round) => [name, SEED + index + round * 10, size, settings]),
);

describe.each(SCENES)('%s, seed %i', (_, seed, size, settings) => {
  it('each request ends as predicted, in whichever way the function fails', async () => {
    const scene = await stage(seed, size, settings);
    const { cluster, revision, requests, status } = scene;
    const usual = [];
    for (const { pod } of requests) usual.push((await cluster.create(pod)).allowed);
    const rehearsed = await rehearse(revision, requests, { mutateFirst: true, ...settings });

    for (const [way, failure] of Object.entries(FAILURES)) {
      const results = [];
      for (const [index, request] of requests.entries()) {
        const outcome = await outcomeOf(scene, request.pod, failure, settings.timeoutSeconds);
        results.push({ request, outcome, isAdmittedUsually: usual[index] });
      }

      expect.soft(falseStatements({ status, revision, results, rehearsed }), `the function ${way}`).toEqual([]);
    }

    const planned = scene.plan.diagnostics.map(({ message }) => message);
    expect(planned).toEqual(expect.arrayContaining(status.outageWarnings?.map(({ message }) => message) ?? []));
  });
});
