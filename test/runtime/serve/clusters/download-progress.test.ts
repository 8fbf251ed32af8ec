import { expect, it } from 'vitest';
import { isArriving, isOutrun, recordProgress, startDownload } from '#runtime/serve/clusters/download-progress.ts';

const NOW = 100_000;

/** A download that has got its `part` at once, `silentMs` ago. */
function download(ageMs, part, silentMs = 0) {
  const started = startDownload(part && 0, NOW - ageMs);
  if (silentMs !== ageMs) recordProgress(started, part, NOW - silentMs);
  return started;
}

/** A download that got nine tenths at once, and then this share in each millisecond. */
function trickling(ageMs, rate = 1e-9) {
  const started = startDownload(0, NOW - ageMs);
  for (let atMs = 0; atMs <= ageMs; atMs += 50) recordProgress(started, 0.9 + atMs * rate, NOW - ageMs + atMs);
  return started;
}

const ENDED = { ...download(100, 0.9), hasEnded: true };

it.each([
  { name: 'that has just begun', downloads: [download(749, 0, 749)], result: true },
  { name: 'that is silent for 0.75 seconds', downloads: [download(1_000, 0.9, 750)], result: false },
  { name: 'that will take four seconds', downloads: [download(2_000, 0.5)], result: true },
  { name: 'that will take five', downloads: [download(2_500, 0.5)], result: false },
  { name: 'that has trickled for a moment', downloads: [trickling(700)], result: true },
  { name: 'that has trickled for longer, after a fast start', downloads: [trickling(800)], result: false },
  { name: 'that has ended', downloads: [ENDED], result: false },
  { name: 'from before the clock was set back', downloads: [download(-10, 0.5, -10)], result: false },
  { name: 'without reports, within three seconds', downloads: [download(2_999, undefined, 2_999)], result: true },
  { name: 'without reports, after those', downloads: [download(3_000, undefined, 3_000)], result: false },
  { name: 'that is the first, and crawls', downloads: [download(1_499, 0.1)], result: false },
  { name: 'that is the second, and crawls', downloads: [ENDED, download(1_499, 0.1)], result: true },
  {
    name: 'that is the second, and has crawled for 1.5 seconds',
    downloads: [ENDED, download(1_500, 0.1)],
    result: false,
  },
  { name: 'that crawls, and has just outrun another', downloads: [download(3_000, 0.3), ENDED], result: true },
  { name: 'that is the second without reports', downloads: [ENDED, download(5_999, undefined, 5_999)], result: true },
  { name: 'that is the second, and has stalled too', downloads: [ENDED, download(750, 0, 750)], result: false },
])('a download $name is arriving: $result', ({ downloads, result }) => {
  expect(isArriving(downloads, NOW)).toBe(result);
});

it.each([
  { name: 'will end sooner', other: download(1_000, 0.3), result: true },
  { name: 'will end at the same time', other: download(1_000, 0.2), result: false },
  { name: 'is further, but slower', other: download(4_000, 0.45), result: false },
  { name: 'is too young to tell', other: download(749, 0.3), result: false },
  { name: 'has stalled', other: download(1_500, 0.3, 750), result: false },
  { name: 'is further, but only trickles', other: trickling(2_000), result: false },
  { name: 'has had a burst', other: download(1_000, 0.9), result: false },
  { name: 'is faster, but behind', other: download(750, 0.19), result: false },
  { name: 'has ended', other: { ...download(1_000, 0.3), hasEnded: true }, result: false },
  { name: 'has no reports', other: download(1_000, undefined), result: false },
])('a download gives way to one that $name: $result', ({ other, result }) => {
  const own = download(1_000, 0.2);
  expect(isOutrun(own, [other, own], NOW)).toBe(result);
});

it('of two downloads on a slow link, the one that is behind gives way', () => {
  const [first, second] = [download(3_000, 0.4), download(800, 0.06)];
  expect([first, second].map((own) => isOutrun(own, [first, second], NOW))).toEqual([false, true]);
});

it('a download that is still gaining speed does not give way to one that trickles towards its end', () => {
  const [first, second] = [trickling(1_550, 0.00002), download(750, 0.11)];
  expect(isOutrun(second, [first, second], NOW)).toBe(false);
});

it('a download that is fast enough does not give way, because the other may still slow down', () => {
  const own = download(1_000, 0.3);
  expect(isOutrun(own, [download(1_000, 0.9), own], NOW)).toBe(false);
});

it('a young download does not give way', () => {
  const own = download(749, 0.1);
  expect(isOutrun(own, [download(1_000, 0.3), own], NOW)).toBe(false);
});
