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
  hasEnded: boolean;
}

/** A download without a byte for this long has stalled. It is above the pause for a lost TCP packet, 200 to 600 ms. */
const STALLED_MS = 750;
/** The same limit where the store reports no bytes. It leaves a review of five seconds time for a quick download. */
const UNREPORTED_MS = 3_000;
/** With `STALLED_MS` to gain speed, this is about the time that a review of five seconds has for a download. */
const SLOWEST_MS = 3_500;
/** On a slow link, a further download shares it for `STALLED_MS` until it is outrun. At this pace, that costs a quarter. */
const NEXT_DOWNLOAD_MS = 1_500;

/** Returns a download whose headers have just come. */
export function startDownload(part: number | undefined, now: number): Download {
  return { startedAt: now, progressAt: now, part, slackMs: STALLED_MS, hasEnded: false };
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
 * Whether another download will end before `own`, so that `own` should leave the link to it.
 *
 * If a connection crawls, the second download overtakes the first. If the whole link is slow, both get the same rate,
 * and the first keeps its lead.
 */
export function isOutrun(own: Download, downloads: readonly Download[], now: number): boolean {
  const ownLeftMs = timeLeftMs(own, now);
  if (ownLeftMs === undefined) return false;

  // The average rate flatters a download that has slowed down, so a fast one gives way only to one that is on time.
  const isFast = timeSince(own.startedAt, now) + ownLeftMs <= SLOWEST_MS;
  const rivals = isFast ? downloads.filter((other) => isOnTime(other, now)) : downloads;
  return rivals.some((other) => (timeLeftMs(other, now) ?? ownLeftMs) < ownLeftMs);
}

/** Estimates a download's remaining time by its rate so far. `undefined` if it is too young to tell, or not moving. */
function timeLeftMs({ startedAt, progressAt, part, hasEnded }: Download, now: number): number | undefined {
  const ageMs = timeSince(startedAt, now);
  const isMoving = !hasEnded && timeSince(progressAt, now) < STALLED_MS;
  if (!part || !isMoving || ageMs < STALLED_MS) return undefined;

  return (ageMs * (1 - part)) / part;
}
