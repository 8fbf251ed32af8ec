/**
 * Simulates one instance on each platform: concurrent and abandoned reviews at each kind of URL, while reads of the
 * store fail, hang or recover, and large objects share a link. `POSTERN_TEST_SEED` draws other stories, and
 * `POSTERN_TEST_STEPS` more of them.
 */
import { beforeAll, describe, expect, it } from 'vitest';
import { random } from '../../support/random.ts';
import { controlThreads } from '../fleet-simulation/scheduler.ts';
import { BUDGET_MS, createPlayer, PLATFORMS, versionFor } from './play.ts';
import { drawStory, formatStory, URLS } from './stories.ts';

beforeAll(controlThreads);

const SEED = Number(process.env.POSTERN_TEST_SEED ?? 1);
const STORIES = Number(process.env.POSTERN_TEST_STEPS ?? 40);

/** Plays a story, and returns each rule that the instance breaks in it. */
async function findBrokenRules(play, story) {
  const { answers, failedAtMs, afterwards } = await play(story);
  const broken = [];

  for (const [index, call] of story.reviews.entries()) {
    const { policies, facts, atMs, tookMs, hasMetFault } = answers[index];
    if (call.abandonedAfterMs) continue;
    if (tookMs > BUDGET_MS + 100) broken.push(`review ${index} took ${tookMs} ms`);

    const hasBundle =
      story.hasReserve || (story.earlierReviews > 0 && (!story.isPending || call.url === story.earlierUrl));
    const isOutage = story.storeFault?.untilMs === Number.POSITIVE_INFINITY;
    if (isOutage && hasBundle && !call.readsFacts && policies < 0) broken.push(`review ${index} got no verdict`);

    // If the store has failed one of the review's own reads, the result depends on the moment of each.
    if (hasMetFault) continue;
    // Once an instance has seen a read fail, it spares the store for a while.
    if (failedAtMs.some((failedAt) => failedAt <= atMs)) continue;

    const [alone] = (await play({ ...story, start: undefined, reviews: [{ ...call, atMs }], isCutShort: true }))
      .answers;
    if (policies < alone.policies) broken.push(`review ${index} got policies ${policies}, and alone ${alone.policies}`);
    if (facts < alone.facts) broken.push(`review ${index} got facts ${facts}, and alone ${alone.facts}`);
  }

  for (const url of URLS) {
    const newest = versionFor(story, url, story.publishes);
    if (afterwards[url].some(({ policies, facts }) => policies !== newest || facts !== 1))
      broken.push(`the ${url} URL did not recover`);
  }
  return broken;
}

const HANGS = Number.POSITIVE_INFINITY;
const SETTLED = { earlierReviews: 3, earlierUrl: 'newest', publishes: true, idleMs: 60_000, latencyMs: 30 };
const callAt = (atMs, more = {}) => ({ atMs, cluster: 'prod', url: 'newest', readsFacts: true, ...more });

/** Stories that each run has, whatever it draws. */
const STANDING_STORIES = {
  'the first review cannot read the snapshot': {
    ...SETTLED,
    reviews: [callAt(0, { fault: { keys: /^facts/, failsAfterMs: 150 } }), callAt(10), callAt(40)],
  },
  'the first review hangs, and the store is slow': {
    ...SETTLED,
    latencyMs: 1_800,
    reviews: [callAt(0, { fault: { keys: /./, failsAfterMs: HANGS } }), callAt(40)],
  },
  'a burst needs a snapshot that takes three seconds': {
    ...SETTLED,
    idleMs: 3_000,
    large: { keys: /^facts\/prod/, downloadMs: 3_000 },
    reviews: [0, 0, 0, 100, 500].map((atMs) => callAt(atMs)),
  },
  'a burst at a new instance needs a bundle that takes two seconds': {
    ...SETTLED,
    earlierReviews: 0,
    large: { keys: /^bundles/, downloadMs: 2_000 },
    reviews: [0, 0, 0, 100, 500].map((atMs) => callAt(atMs)),
  },
  "the first review's download crawls": {
    ...SETTLED,
    idleMs: 3_000,
    large: { keys: /^facts\/prod/, downloadMs: 1_000 },
    reviews: [callAt(0, { download: { ownMs: 12_000 } }), callAt(10), callAt(40)],
  },
  'each kind of URL calls a new instance with a reserve, while the store is down': {
    ...SETTLED,
    earlierReviews: 0,
    hasReserve: true,
    isPending: true,
    storeFault: { keys: /./, failsAfterMs: 20, untilMs: HANGS },
    reviews: [...URLS, ...URLS].map((url) => callAt(0, { url, readsFacts: false })),
  },
};

describe.each(Object.keys(PLATFORMS))('on %s', (platform) => {
  it.each(Object.keys(STANDING_STORIES))('no review fares worse if %s', async (name) => {
    expect(await findBrokenRules(createPlayer(), { platform, ...STANDING_STORIES[name] })).toEqual([]);
  });

  it('a review gets no older policies or facts than alone, each URL outlasts an outage, and all recover', async () => {
    const play = createPlayer();
    const draws = random(SEED);

    const failures = [];
    for (let count = 0; count < STORIES; count++) {
      const story = drawStory(draws, platform);
      const broken = await findBrokenRules(play, story);
      if (broken.length > 0) failures.push(`${broken.join('; ')} in ${formatStory(story)}`);
    }
    expect(failures).toEqual([]);
  });
});
