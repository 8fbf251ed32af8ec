/** Times for people. */

const UNITS: readonly (readonly [limit: number, seconds: number, unit: Intl.RelativeTimeFormatUnit])[] = [
  [120, 1, 'second'],
  [7_200, 60, 'minute'],
  [172_800, 3_600, 'hour'],
  [Number.POSITIVE_INFINITY, 86_400, 'day'],
];
const FORMAT = new Intl.RelativeTimeFormat('en', { numeric: 'always' });

/** `3 hours ago`; a dash for a time that is not known. */
export function formatTimeAgo(time: string | undefined): string {
  const seconds = (Date.now() - Date.parse(time ?? '')) / 1000;
  const [, size, unit] = UNITS.find(([limit]) => seconds < limit) ?? [];
  return size === undefined || unit === undefined ? '–' : FORMAT.format(-Math.max(0, Math.floor(seconds / size)), unit);
}

/** `2026-12-17 14:05`, for a time in UTC. */
export function minuteText(time: string): string {
  return time.slice(0, 16).replace('T', ' ');
}
