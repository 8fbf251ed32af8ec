/**
 * Judges downloads by the bytes that have arrived, for `shared-downloads.ts`. A timer alone cannot tell a read that
 * hangs from one that is large.
 *
 * All functions take the downloads of one version of an object. Times are milliseconds since the epoch.
 */
import { timeSince } from '#engine/values';

export interface Download {
  /** When its headers came. */
  readonly startedAt: number;
  /** When its last bytes came. */
  progressAt: number;
  /** The share that has come, from 0 to 1. `undefined` if the store cannot tell. */
  part: number | undefined;
  /** How long after `progressAt` it is still on time. */
  slackMs: number;
  /** The share that came in each millisecond of its last whole interval. Absent during the first one. */
  rate?: number;
  /** When the present interval began, and the share that had come by then. An interval takes at least `STALLED_MS`. */
  interval: { readonly startedAt: number; readonly part: number };
  hasEnded: boolean;
}

interface Pace {
  readonly part: number;
  readonly rate: number;
  readonly leftMs: number;
}

/** A download without a byte for this long has stalled. It is above the pause for a lost TCP packet, 200 to 600 ms. */
const STALLED_MS = 750;
/** The same limit where the store reports no bytes. It leaves a review of five seconds time for a quick download. */
const UNREPORTED_MS = 3_000;
/** With `STALLED_MS` to gain speed, this is about the time that a review of five seconds has for a download. */
const SLOWEST_MS = 3_500;
/** On a slow link, a further download shares it for `STALLED_MS` until it is outrun. At this pace, that costs a quarter. */
const NEXT_DOWNLOAD_MS = 1_500;
/** The older download's rate can be from when it had the link alone, and the newer one's from when it gained speed. */
const MAX_RATE_RATIO = 4;

/** Returns a download whose headers have just come. */
export function startDownload(part: number | undefined, now: number): Download {
  const interval = { startedAt: now, part: 0 };
  return { startedAt: now, progressAt: now, part, slackMs: STALLED_MS, interval, hasEnded: false };
}

/**
 * Records that more bytes have come. Time uses up a download's slack, and bytes earn it: a tenth of the object earns a
 * tenth of `SLOWEST_MS`. The slack has a limit, so that a fast start cannot hide that the rest only trickles.
 */
export function recordProgress(download: Download, part: number | undefined, now: number): void {
  const earnedMs = ((part ?? 0) - (download.part ?? 0)) * SLOWEST_MS;
  const slackMs = download.slackMs - timeSince(download.progressAt, now) + earnedMs;

  download.slackMs = Math.min(STALLED_MS, Math.max(0, slackMs));
  download.progressAt = now;
  download.part = part;

  const intervalMs = timeSince(download.interval.startedAt, now);
  if (part === undefined || intervalMs < STALLED_MS) return;

  download.rate = (part - download.interval.part) / intervalMs;
  download.interval = { startedAt: now, part };
}

function isOnTime({ progressAt, slackMs }: Download, now: number): boolean {
  return timeSince(progressAt, now) < slackMs;
}

/**
 * Whether one of the downloads is worth waiting for: it neither stalls nor crawls.
 *
 * If two crawl, the cause may be the link that they share, and more would only slow them down. So after the second,
 * crawling counts only `NEXT_DOWNLOAD_MS` after the newest began. A stalled download takes nothing of the link.
 */
export function isArriving(downloads: readonly Download[], now: number): boolean {
  const mayCrawl = downloads.slice(1).some(({ startedAt }) => timeSince(startedAt, now) < NEXT_DOWNLOAD_MS);

  return downloads.some((download) => {
    const { progressAt, part, hasEnded } = download;
    if (hasEnded) return false;

    const silentMs = timeSince(progressAt, now);
    if (part === undefined) return silentMs < downloads.length * UNREPORTED_MS;
    return mayCrawl ? silentMs < STALLED_MS : isOnTime(download, now);
  });
}

/**
 * Whether `own` should leave a slow link to another download. On such a link both crawl at a similar rate, and the one
 * that is ahead ends first. In any other case `own` goes on, because it may be the only healthy one.
 */
export function isOutrun(own: Download, downloads: readonly Download[], now: number): boolean {
  const ownPace = paceOf(own, now);
  if (!ownPace || ownPace.rate >= 1 / SLOWEST_MS) return false;

  return downloads.some((other) => {
    const pace = paceOf(other, now);
    if (!pace) return false;

    const hasSimilarRate = pace.rate >= ownPace.rate / 2 && pace.rate <= ownPace.rate * MAX_RATE_RATIO;
    return hasSimilarRate && pace.part > ownPace.part && pace.leftMs < ownPace.leftMs;
  });
}

/** Returns a download's recent rate, and its remaining time at that. `undefined` if it is too young, or not moving. */
function paceOf({ progressAt, part = 0, rate, hasEnded }: Download, now: number): Pace | undefined {
  const isMoving = !hasEnded && timeSince(progressAt, now) < STALLED_MS;
  return isMoving && rate !== undefined ? { part, rate, leftMs: (1 - part) / rate } : undefined;
}
