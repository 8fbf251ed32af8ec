/** Draws what happens to one instance: its past, what changes in the store, and a burst of reviews. */

/** The clusters' URLs: those of the newest generated webhooks, of earlier ones, and those of `connect -o json`. */
export const URLS = ['newest', 'earlier', 'hand-written'];

/** Past the recheck of the snapshot, half of the refresh period, that period, idleness, and the hourly check. */
const IDLE_MS = [3_000, 10_000, 16_000, 60_000, 60_000, 4_000_000];
/**
 * The time of a read. Two of the slowest leave a review 900 ms, so a short wait for another request's read costs it
 * nothing, and a long one its verdict.
 */
const LATENCY_MS = [5, 30, 300, 1_800, 1_800];
const FOLDERS = [/^facts/, /^facts/, /^bundles/, /^(clusters|channels)/, /^head/, /./, /./];
/** Each misses the pace of a tenth a second. One that keeps it is never replaced, so others would fare better alone. */
const FAULTY_DOWNLOADS = [
  { stallsAt: 0.5 },
  { ownMs: 12_000 },
  { ownMs: 2_000, changes: [{ afterMs: 500, ownMs: 30_000 }] },
];

export function drawStory({ int, pick, chance }, platform) {
  const drawFault = () => ({ keys: pick(FOLDERS), failsAfterMs: pick([20, 150, 700, Number.POSITIVE_INFINITY]) });

  const reviews = Array.from({ length: 2 + int(4) }, (_, index) => ({
    atMs: index === 0 ? 0 : pick([0, 10, 40, 120, 500]),
    cluster: chance(0.8) ? 'prod' : 'dev',
    url: pick(['newest', ...URLS]),
    readsFacts: chance(0.7),
  })).sort((a, b) => a.atMs - b.atMs);

  // What goes wrong: the reads of one or two reviews, all reads for a while, or nothing.
  const trouble = pick(['reviews', 'reviews', 'reviews', 'while', 'outage', 'none']);
  for (const review of trouble === 'reviews' ? reviews.slice(0, 1 + int(2)) : []) {
    // Only Workers end a request whose client has gone.
    if (platform === 'a Worker' && chance(0.3)) review.abandonedAfterMs = pick([1, 50, 400]);
    else review.fault = drawFault();
  }

  const story = {
    platform,
    /** So many reviews, a minute apart, came before. From the third on, the instance relies on the head. */
    earlierReviews: pick([0, 1, 3, 3]),
    earlierUrl: pick(URLS),
    /** A new instance reads the clusters of `POSTERN_CLUSTERS` at its start. The fault is that of those reads. */
    start: chance(0.4) ? { fault: chance(0.5) ? drawFault() : undefined } : undefined,
    hasReserve: chance(0.4),
    /** Each kind of URL has another bundle, as while a cluster is pending. */
    isPending: chance(0.5),
    publishes: chance(0.7),
    idleMs: pick(IDLE_MS),
    latencyMs: pick(LATENCY_MS),
    storeFault: {
      while: { ...drawFault(), untilMs: pick([5, 100, 400]) },
      outage: { ...drawFault(), keys: /./, untilMs: Number.POSITIVE_INFINITY },
    }[trouble],
    reviews,
  };
  return chance(0.4) ? withLargeObject(story, { pick, chance }) : story;
}

/** Makes one object take long, in a store that is near. The first review's own download can stall or crawl. */
function withLargeObject(story, { pick, chance }) {
  const [first, ...others] = story.reviews;
  const download = chance(0.4) && pick(FAULTY_DOWNLOADS);
  const hasFault = download || story.start?.fault || story.storeFault || first.fault || first.abandonedAfterMs;

  return {
    ...story,
    // Different objects would share the link, and so fare worse than alone under any design.
    isPending: false,
    large: { keys: pick([/^facts\/prod/, /^bundles/]), downloadMs: hasFault ? 300 : pick([1_000, 3_000]) },
    latencyMs: pick([5, 30]),
    reviews: [{ ...first, ...(download && { download }) }, ...others],
  };
}

/** Returns a story as one line, for a failure's message. */
export function formatStory(story) {
  const isLostInJson = (value) => value instanceof RegExp || value === Number.POSITIVE_INFINITY;
  return JSON.stringify(story, (_, value) => (isLostInJson(value) ? String(value) : value));
}
