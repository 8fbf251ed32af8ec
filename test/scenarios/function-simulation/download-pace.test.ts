/**
 * Checks the contract of shared downloads (`docs/maintainers/rare-cases.md`) on connections whose rates change over time.
 * It judges only by what the store sees. `POSTERN_TEST_SEED` draws other stories, and `POSTERN_TEST_STEPS` more of them.
 */
import { expect, it } from 'vitest';
import { abortable, StoreError, toBytes } from '#runtime/bundle';
import { createSharedDownloads } from '#runtime/serve/clusters/shared-downloads.ts';
import { retryingStore } from '#runtime/store/retrying.ts';
import { random } from '../../support/random.ts';
import { createLink } from './link.ts';
import { START, startVirtualClock } from './virtual-clock.ts';

const SEED = Number(process.env.POSTERN_TEST_SEED ?? 1);
const STORIES = Number(process.env.POSTERN_TEST_STEPS ?? 40);

const LATENCY_MS = 20;
const READ_MS = 10_000;
/** For a poll, a round trip to the store, and a tick of the link. */
const REACTION_MS = 150;
/** The time for the whole object at a connection's rate. With `undefined`, only the shared link limits it. */
const OWN_MS = [undefined, undefined, 1_000, 4_000, 8_000, 13_000, 60_000, 1e9];

function drawStory({ int, pick }) {
  const drawConnection = () => {
    const moments = Array.from({ length: int(4) }, () => int(4_000)).sort((a, b) => a - b);
    return { ownMs: pick(OWN_MS), changes: moments.map((afterMs) => ({ afterMs, ownMs: pick(OWN_MS) })) };
  };

  return {
    aloneMs: pick([500, 3_000, 7_000, 9_000, 15_000]),
    /** Any further connection is limited only by the link. */
    connections: Array.from({ length: 4 }, drawConnection),
    readsAtMs: [0, ...Array.from({ length: 1 + int(4) }, () => pick([0, 10, 200, 400]))],
  };
}

/** Resolves to the story's reads, and to its downloads with their progress. Times are since its start. */
async function play({ aloneMs, connections, readsAtMs }, { now, sleep }) {
  const link = createLink(sleep);
  const elapsedMs = () => now() - START;
  const downloads = [];

  async function get(_key, { ifNoneMatch, onProgress, signal }) {
    await abortable(sleep(LATENCY_MS), signal);
    if (ifNoneMatch === 'one') return { kind: 'unchanged' };
    onProgress('one', 0);

    const behaviour = { aloneMs, ...connections[downloads.length] };
    const download = { beganAt: elapsedMs(), progress: [] };
    downloads.push(download);
    const onPart = (part) => {
      download.progress.push({ at: elapsedMs(), part });
      onProgress('one', part);
    };

    try {
      await link.send(behaviour, onPart, signal);
      Object.assign(download, { endedAt: elapsedMs(), outcome: 'whole' });
      return { kind: 'object', bytes: toBytes('one'), etag: 'one' };
    } catch (error) {
      Object.assign(download, { endedAt: elapsedMs(), outcome: signal.aborted ? 'given up' : 'ended' });
      throw error instanceof StoreError ? error : new StoreError('unavailable', 'timed out');
    }
  }

  const store = createSharedDownloads({ now, sleep }).through(retryingStore({ get }));
  async function read(atMs) {
    await sleep(atMs);
    const got = await store.get('facts/prod.json.gz', { signal: AbortSignal.timeout(READ_MS) }).catch(() => undefined);
    return { beganAt: atMs, endedAt: elapsedMs(), hasBytes: got?.kind === 'object' };
  }

  const reads = await Promise.all(readsAtMs.map(read));
  await sleep(REACTION_MS);
  return { reads, downloads };
}

const isRunning = ({ beganAt, endedAt }, at) => beganAt <= at && at < endedAt;
const partAt = ({ progress }, at) => progress.findLast((report) => report.at <= at)?.part ?? 0;
/** The share that a download has brought in the `spanMs` before `at`. Before it began, it has missed nothing. */
const broughtIn = (download, spanMs, at) =>
  at - spanMs < download.beganAt ? 1 : partAt(download, at) - partAt(download, at - spanMs);

/**
 * Whether a download has brought a tenth in each second of the last three. The function measures from one tenth to the
 * next, so it needs up to two seconds to see a change. Each second is one tick of the link short, to be clear of the edge.
 */
function surelyKeepsPace(download, at) {
  const moments = Array.from({ length: 41 }, (_, index) => at - index * 50);
  return isRunning(download, at) && moments.every((moment) => broughtIn(download, 950, moment) > 0.1);
}

function mayKeepPace(download, at) {
  return isRunning(download, at) && broughtIn(download, 2_000 + REACTION_MS, at) >= 0.1;
}

/** Returns each part of the contract that was broken. */
function findBrokenRules({ reads, downloads }) {
  const broken = [];
  const wholeAt = downloads.find(({ outcome }) => outcome === 'whole')?.endedAt ?? Number.POSITIVE_INFINITY;

  for (const [index, download] of downloads.entries()) {
    const { beganAt, endedAt, outcome } = download;
    const others = downloads.filter((other) => other !== download);
    if (others.some((other) => surelyKeepsPace(other, beganAt)))
      broken.push(`download ${index} began while another kept the pace`);

    const isAhead = (other) => mayKeepPace(other, endedAt) && partAt(other, endedAt) > partAt(download, endedAt);
    if (outcome === 'ended' && endedAt < wholeAt && !others.some(isAhead))
      broken.push(`download ${index} was ended, though none that kept the pace was ahead`);
  }

  for (let at = 500; at < Math.min(wholeAt, READ_MS); at += 100) {
    const running = downloads.filter((download) => isRunning(download, at));
    const earlier = at - REACTION_MS;

    const hasWaiter = [at, earlier].every(
      (moment) => downloads.filter((one) => isRunning(one, moment)).length < reads.length,
    );
    const isArriving = downloads.some((download) => mayKeepPace(download, at) || mayKeepPace(download, earlier));
    if (hasWaiter && !isArriving) broken.push(`at ${at} ms a read waited, and no download kept the pace`);

    const isFarAhead = (first, second) =>
      surelyKeepsPace(first, earlier) && partAt(first, earlier) > partAt(second, at) + 0.2;
    const hasKeptPaceSince = (download) => download.beganAt < earlier - 1_000 && surelyKeepsPace(download, at);
    if (running.some((first) => hasKeptPaceSince(first) && running.some((second) => isFarAhead(first, second))))
      broken.push(`at ${at} ms a download went on behind one that kept the pace`);
  }

  // A finished download is not kept. So a read that is asking the store at that moment begins its own.
  if (downloads.some(({ beganAt }) => beganAt >= wholeAt && beganAt <= wholeAt + LATENCY_MS)) return broken;

  for (const [index, { beganAt, endedAt, hasBytes }] of reads.entries()) {
    const wasWaiting = beganAt + REACTION_MS < wholeAt && wholeAt + REACTION_MS < beganAt + READ_MS;
    if (wasWaiting && !(hasBytes && endedAt <= wholeAt + REACTION_MS)) broken.push(`read ${index} missed the bytes`);
  }
  return broken;
}

it('reads share a download while it keeps the pace, and begin another when none does', async () => {
  const clock = startVirtualClock();
  const draws = random(SEED);
  const failures = [];
  const outcomes = new Set();

  for (let count = 0; count < STORIES; count++) {
    const story = drawStory(draws);
    clock.reset();
    const played = await clock.run(play(story, clock));

    const [broken] = findBrokenRules(played);
    if (broken) failures.push(`${broken} in ${JSON.stringify(story)}`);
    for (const { outcome } of played.downloads) outcomes.add(outcome);
  }

  expect(failures).toEqual([]);
  expect([...outcomes].sort()).toEqual(['ended', 'given up', 'whole']);
});
