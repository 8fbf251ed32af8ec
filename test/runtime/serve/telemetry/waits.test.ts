/** The log says how long a review has waited, and for what. */
import { describe, expect, it, vi } from 'vitest';
import { NO_FACTS } from '#engine/policy';
import { unbounded } from '#engine/values';
import { analyticsSink, withMetrics } from '#runtime/serve';
import { answerReview } from '#runtime/serve/decider/answer-review.ts';
import { withDeferredFacts } from '#runtime/serve/decider/deferred-facts.ts';
import { withTimedSources } from '#runtime/serve/decider/timed-sources.ts';
import { Waits } from '#runtime/serve/telemetry/waits.ts';
import { policy } from '../../../support/fixtures/manifests.ts';
import {
  outcome,
  review,
  STATUS_TOKEN,
  storeWithCluster,
  testApp,
  VALIDATE,
} from '../../../support/fixtures/served.ts';
import { changingCluster } from '../changing-cluster.ts';

const TIER = policy('tier', "'tier' in namespaceObject.metadata.labels");
const LABELLED = { labels: { shop: { tier: 'gold' } } };
const lastReview = ({ logs }) => logs.findLast(({ event }) => event === 'review');

describe('the line of a review', () => {
  it('has no wait if there was none', async () => {
    const cluster = await changingCluster([TIER], LABELLED);
    await cluster.ask();
    expect(lastReview(cluster)).not.toHaveProperty('waited');
  });

  it('has the wait for a snapshot', async () => {
    const cluster = await changingCluster([TIER]);
    cluster.sendAfter(1_100, LABELLED);
    await cluster.ask();
    expect(lastReview(cluster)).toMatchObject({ result: 'allowed', seconds: 1.125, waited: { snapshot: 1.125 } });
  });

  it.each([
    ["the cluster's document", 'clusters/', (cluster) => cluster.pass(60_000)],
    ['the snapshot', 'facts/', (cluster) => cluster.pass(1_000)],
  ])('has the wait for a slow read of %s', async (_, prefix, prepare) => {
    const cluster = await changingCluster([TIER], LABELLED);
    await prepare(cluster);
    cluster.beforeRead = (key) => key.startsWith(prefix) && cluster.pass(300);
    await cluster.ask();
    expect(lastReview(cluster).waited).toEqual({ store: 0.3 });
  });

  it("has the decider's waits", async () => {
    const cluster = await changingCluster([policy('plain')]);
    const { decide } = cluster.app.decider;
    cluster.app.decider.decide = async (task) => ({ ...(await decide(task)), waited: { registry: 0.7 } });
    await cluster.ask();
    expect(lastReview(cluster).waited).toEqual({ registry: 0.7 });
  });

  it('has the wait that cost it the deadline', async () => {
    const store = { ...(await storeWithCluster()), get: () => new Promise(() => undefined) };
    const app = await testApp({ store, clusters: ['prod'], now: Date.now });
    await app.post(`${VALIDATE}?timeout=1s`, review());
    expect(lastReview(app)).toMatchObject({ code: 504, waited: { store: expect.any(Number) } });
  });
});

describe('a decision', () => {
  const NEEDS = { kind: 'needs', namespaces: [], params: [], access: [] };

  it('says how long its sources took', async () => {
    let time = 0;
    const taking = (milliseconds, value) => async () => {
      time += milliseconds;
      return value;
    };
    const answers = [{ ...NEEDS, namespaces: ['shop'] }, { ...NEEDS, images: [{ key: 'app' }] }, outcome()];
    const question = {
      engine: { admit: () => answers.shift() },
      phase: 'validate',
      text: review(),
      work: unbounded(),
      source: { answer: taking(40, NO_FACTS) },
      images: { known: () => undefined, fetch: taking(900, []) },
    };
    expect((await withTimedSources(question, () => time, answerReview)).waited).toEqual({
      lookup: 0.04,
      registry: 0.9,
    });
  });

  it('on Node adds what the main thread has fetched to the waits of each round', async () => {
    vi.useFakeTimers();
    const after = (milliseconds, value) => () => new Promise((resolve) => setTimeout(resolve, milliseconds, value));
    const rounds = [
      {
        kind: 'deferred',
        needs: { images: [{ key: 'app' }], objects: [{ key: 'a' }, { key: 'b' }] },
        waited: { lookup: 0.01 },
      },
      { body: '', waited: { lookup: 0.02 } },
    ];
    const answer = withDeferredFacts('', { images: after(900, []), objects: after(200) }, async () => rounds.shift());
    await vi.runAllTimersAsync().finally(vi.useRealTimers);
    expect((await answer).waited).toEqual({ lookup: 0.23, registry: 0.9 });
  });
});

it('waits for one cause that overlap count once', async () => {
  let time = 0;
  const waits = new Waits(() => time);
  const ends = [];
  const both = [1, 2].map(() => waits.during('lookup', () => new Promise((resolve) => ends.push(resolve))));
  for (const [index, end] of ends.entries()) {
    time += 100;
    end();
    await both[index];
  }
  expect(waits.addedTo({})).toEqual({ waited: { lookup: 0.2 } });
});

describe('a call that Lambda postpones', () => {
  it('is logged without a verdict, and its repetition as a review', async () => {
    const cluster = await changingCluster([TIER], {}, { takesOneRequest: true });
    const { retryAfter } = await cluster.ask();
    await cluster.pass(1_000 * retryAfter);
    await cluster.ask();

    const request = { cluster: 'prod', phase: 'validate', uid: 'u', operation: 'CREATE', resource: 'configmaps' };
    expect(cluster.logs.filter(({ event }) => event !== 'check')).toEqual([
      { event: 'postponed', ...request, namespace: 'shop', name: 'web', waited: { snapshot: retryAfter } },
      expect.objectContaining({ event: 'review', ...request, result: 'denied' }),
    ]);
  });

  it('is counted, but not as a review', async () => {
    const points = [];
    const sink = analyticsSink({ writeDataPoint: ({ blobs }) => points.push(blobs.join()) });
    const postponing = { rejection: { code: 429, retryAfter: 1 }, kind: 'postponed' };
    const decider = {
      loadBundle: async () => {},
      checkBundle: async () => {},
      retain() {},
      decide: async () => postponing,
    };
    const { post, get } = await testApp({ decider, log: withMetrics(() => undefined, sink) });
    await post(VALIDATE, review());

    const metrics = await (await get('/metrics', { authorization: `Bearer ${STATUS_TOKEN}` })).text();
    expect(metrics).toContain('postern_postponed_total{cluster="prod",phase="validate"} 1\n');
    expect(metrics).not.toContain('postern_reviews_total{');
    expect(points).toEqual(['Postponed,prod']);
  });
});
