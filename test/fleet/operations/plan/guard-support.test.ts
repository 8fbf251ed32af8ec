/** A cluster gets the webhooks of store format 12 only once the server that they call has reported that format. */
import { describe, expect, it } from 'vitest';
import { readCluster } from '#fleet/operations';
import { gunzipText, routingKey } from '#runtime/bundle';
import { mutation } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { createWorld } from '../world.ts';

const marking = (name, failurePolicy) =>
  mutation(name, "'x'", { spec: { failurePolicy, reinvocationPolicy: 'IfNeeded' } });
const MIXED = [marking('a', 'Fail'), marking('b', 'Ignore')];

async function formatOfRouting({ store }) {
  const { routing } = (await readCluster(store, 'prod')).routings.at(-1);
  return JSON.parse(await gunzipText((await store.get(routingKey(routing))).bytes, 1e7)).routing;
}

const warningsIn = ({ clusters: [{ diagnostics }] }) =>
  diagnostics.filter(({ code }) => code === 'separate-calls').map(({ message, help }) => `${message}: ${help}`);

/** Lets the function say that it reads this format. */
function report(world, documents) {
  const app = world.startFunction();
  const formats = () => Response.json({ documents });
  world.app = {
    fetch: (request, ...rest) => (request.url.includes('/formats') ? formats() : app.fetch(request, ...rest)),
  };
}

describe('with a direct sync', () => {
  it('an older function gets separate calls, and the plan names the step', async () => {
    const world = await createWorld({ prod: {} });
    report(world, 11);
    const first = await world.sync(MIXED);

    expect(warningsIn(first)).toEqual([expect.stringMatching(/the function is too old.*run this command again/)]);
    expect(await formatOfRouting(world)).toBeLessThan(12);

    report(world, 12);
    expect(warningsIn(await world.sync(MIXED))).toEqual([]);
    expect(await formatOfRouting(world)).toBe(12);

    report(world, 11);
    await world.sync(MIXED);
    expect(await formatOfRouting(world)).toBeLessThan(12);
  });

  it('webhooks that need nothing new keep their format, without a warning', async () => {
    const world = await createWorld({ prod: {} });
    const forSecrets = mutation('c', "'x'", {
      resources: ['secrets'],
      spec: { failurePolicy: 'Ignore', reinvocationPolicy: 'IfNeeded' },
    });
    for (const documents of [11, 12]) {
      report(world, documents);
      expect(warningsIn(await world.sync([marking('a', 'Fail'), forSecrets]))).toEqual([]);
      expect(await formatOfRouting(world)).toBeLessThan(12);
    }
  });
});

describe('with an export', () => {
  const SETTINGS = { prod: { kubernetes: '1.34', failClosedWithoutProof: true } };

  it('a function that does not answer changes nothing, in either direction', async () => {
    const { world, sync, start } = await exportedFleet(structuredClone(SETTINGS));
    world.app = undefined;
    await sync(MIXED);
    expect(await formatOfRouting(world)).toBeLessThan(12);

    world.app = start();
    await sync(MIXED);
    expect(await formatOfRouting(world)).toBe(12);

    world.app = undefined;
    await sync(MIXED);
    expect(await formatOfRouting(world)).toBe(12);
  });
});
