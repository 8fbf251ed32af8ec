/** Plays stories against native policies and against a joined cluster, and fails for a difference without a row. */
import pMap from 'p-map';
import { differenceOf, WINDOW_MS } from './differences.ts';
import { play } from './play.ts';
import { shorterStories } from './story.ts';

/** Native policies lag by an informer too. That takes milliseconds, and longer on a busy machine. */
const NATIVE = { settleMs: 700, pauseMs: 0 };
const JOINED = { settleMs: 0, pauseMs: WINDOW_MS };
/** A difference that is put down to load is a fault if the same request has it in so many more plays. */
const REPLAYS = 3;
const SHRINK_MS = 90_000;

let plays = 0;

/** `tally` counts the requests, the native denials, and the differences by their rows. */
export function createJudge(native, joined) {
  const tally = { requests: 0, denied: 0 };

  async function compare(story) {
    const namespace = `story-${++plays}`;
    const [expected, actual] = await Promise.all([
      play(native.api, story, namespace, NATIVE),
      play(joined.api, story, namespace, JOINED),
    ]);
    const differences = expected.flatMap((result, index) => differenceOf(result, actual[index], joined) ?? []);
    return { story, expected, differences, suspects: differences.filter(({ row, isLoad }) => !row || isLoad) };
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

    for (const { expected, differences } of played) {
      tally.requests += expected.length;
      tally.denied += expected.filter(({ denial }) => denial).length;
      for (const { row = 'unexplained' } of differences) tally[row] = (tally[row] ?? 0) + 1;
    }

    const fault = (await pMap(played, confirm, { concurrency: Math.ceil(lanes / 3) })).find(Boolean);
    if (fault) throw new Error(describeFault(await shrink(fault, Date.now() + SHRINK_MS)));
  }

  return { judge, tally };
}

function describeFault({ story, suspects }) {
  const outcome = ({ denial, stored, warnings, tookMs }) =>
    `${denial ?? `stored with ${JSON.stringify(stored.annotations ?? {})}`} after ${tookMs} ms ${warnings.join('; ')}`;

  return [
    `the story ${story.seed} ends differently:`,
    ...[story.facts, ...story.steps].map((step) => `  ${JSON.stringify(step)}`),
    ...suspects.flatMap(({ native, joined, row = 'no row' }) => [
      `${JSON.stringify(native.request)} (${row})`,
      `  native: ${outcome(native)}`,
      `  joined: ${outcome(joined)}`,
    ]),
  ].join('\n');
}
