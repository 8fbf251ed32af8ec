/** Plays stories against native policies and against a joined cluster, and fails for a difference without a row. */
import pMap from 'p-map';
import { differenceOf, factsAt, haveSameOutcome, isLate, WINDOW_MS } from './differences.ts';
import { play } from './play.ts';
import { shorterStories } from './story.ts';

/** Native policies lag by an informer too. That takes milliseconds, and longer on a busy machine. */
const NATIVE = { settleMs: 700, pauseMs: 0 };
/** For a proof, and for a second opinion on a native result. */
const SETTLED = { settleMs: 1_500 };
const JOINED = { settleMs: 0, pauseMs: WINDOW_MS };
/** A difference that is put down to load is a fault if the same request has it in so many more plays. */
const REPLAYS = 3;
const SHRINK_MS = 90_000;
/** How many results get each planted fault. Each can cost several replays. */
const PLANTED_RESULTS = 12;

let plays = 0;

/** `tally` counts the requests, the native denials, and the differences by their rows. Stories with a fault count apart. */
export function createJudge(native, joined) {
  const tally = { requests: 0, denied: 0 };
  const tallyInFaults = { ...tally };
  /** The results of both clusters for each request that has ended equally, in stories without a fault. */
  const agreed = [];
  const replays = new Map();

  function nativeUnder(facts, request) {
    const key = JSON.stringify([facts, request]);
    const changes = Object.entries(facts).map(([change, value]) => ({ change, value }));
    const story = { facts: changes, steps: [{ requests: [request] }] };
    if (!replays.has(key)) replays.set(key, play(native.api, story, `proof-${++plays}`, SETTLED));
    return replays.get(key).then(([result]) => result);
  }
  const cluster = { ...joined, nativeUnder };

  /** On a busy machine the native result can be the wrong one, so a difference without a row gets a second opinion. */
  async function explain(expected, actual, fault) {
    const difference = await differenceOf(expected, actual, fault, cluster);
    if (!difference || difference.row) return difference;

    const settled = await nativeUnder(factsAt(expected), expected.request);
    return haveSameOutcome(settled, expected) ? difference : differenceOf(settled, actual, fault, cluster);
  }

  async function compare(story) {
    const namespace = `story-${++plays}`;
    const [expected, actual] = await Promise.all([
      play(native.api, story, namespace, NATIVE),
      play(joined.api, story, namespace, { ...JOINED, faults: joined.faults }),
    ]);

    const explained = await Promise.all(expected.map((result, index) => explain(result, actual[index], story.fault)));
    if (!story.fault) agreed.push(...expected.flatMap((result, at) => (explained[at] ? [] : [[result, actual[at]]])));

    const differences = explained.filter(Boolean);

    // A burst beyond Lambda's quota delays the sender's uploads too. That hits any request of the story, in each replay.
    const hasBurst = actual.some(joined.wasThrottled);
    const isByBurst = ({ row, joined: result }) => joined.wasThrottled(result) || (hasBurst && row === 'slow sender');
    const isSuspect = (difference) => !difference.row || (difference.isLoad && !isByBurst(difference));
    return { story, expected, differences, suspects: differences.filter(isSuspect) };
  }

  /** Judges agreed results again, after `plant` has changed them. Resolves to the share that gets a difference without a row. */
  async function shareCaught(plant) {
    const isUndisturbed = ([, actual]) => !joined.wasThrottled(actual) && !isLate(actual);
    const planted = agreed.filter(isUndisturbed).map(([expected, actual]) => [expected, plant(actual)]);
    const applied = planted.filter(([, actual]) => actual);
    const sample = applied.filter((_, index) => index % Math.ceil(applied.length / PLANTED_RESULTS) === 0);

    const differences = await Promise.all(sample.map((pair) => differenceOf(...pair, undefined, cluster)));
    return differences.filter((difference) => difference && !difference.row).length / sample.length;
  }

  /** Resolves to the play that shows a fault, or to `undefined`. */
  async function confirm(first) {
    let last = first;
    for (let replays = 0; last.suspects.length > 0; replays++) {
      if (replays === REPLAYS || last.suspects.some(({ row }) => !row)) return last;

      const names = last.suspects.map(({ native }) => native.request.name);
      const again = await compare(first.story);
      last = {
        ...again,
        suspects: again.suspects.filter(({ row, native }) => !row || names.includes(native.request.name)),
      };
    }
    return undefined;
  }

  async function shrink(fault, until) {
    for (const story of shorterStories(fault.story).reverse()) {
      if (Date.now() > until) break;
      const shorter = await compare(story);
      if (shorter.suspects.length > 0) return shrink(shorter, until);
    }
    return fault;
  }

  /** Plays `lanes` stories side by side. Rejects with the shortest story that it finds to fail. */
  async function judge(stories, lanes) {
    const played = await pMap(stories, compare, { concurrency: lanes });

    for (const { story, expected, differences } of played) {
      const counts = story.fault ? tallyInFaults : tally;
      counts.requests += expected.length;
      counts.denied += expected.filter(({ denial }) => denial).length;
      for (const { row = 'unexplained' } of differences) counts[row] = (counts[row] ?? 0) + 1;
    }

    const fault = (await pMap(played, confirm, { concurrency: Math.ceil(lanes / 3) })).find(Boolean);
    if (fault) throw new Error(describeFault(await shrink(fault, Date.now() + SHRINK_MS)));
  }

  return { judge, shareCaught, tally, tallyInFaults };
}

function describeFault({ story, suspects }) {
  const outcome = ({ denial, stored, warnings, audited, tookMs }) =>
    `${denial ?? `stored with ${JSON.stringify(stored.annotations ?? {})}`} after ${tookMs} ms ${[...warnings, ...audited].join('; ')}`;

  return [
    `the story ${story.seed} ends differently:`,
    ...[story.facts, ...story.steps].map((step) => `  ${JSON.stringify(step)}`),
    ...suspects.flatMap(({ native, joined, row = 'no row', snapshots = [] }) => [
      `${JSON.stringify(native.request)} (${row})`,
      `  native: ${outcome(native)}`,
      `  joined: ${outcome(joined)}`,
      ...joined.failedOpen.map((phase) => `  the API server has ignored a failed ${phase} call`),
      ...snapshots.map(({ facts }) => `  by a snapshot with ${JSON.stringify(facts) ?? 'no such namespace'}`),
    ]),
  ].join('\n');
}
