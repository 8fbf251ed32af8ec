/** Times for people. */

import { ageInUnit } from '#engine/values';

const FORMAT = new Intl.RelativeTimeFormat('en', { numeric: 'always' });

/** `3 hours ago`; a dash for a time that is not known. */
export function formatTimeAgo(time: string | undefined): string {
  const { count, unit } = ageInUnit(Date.now() - Date.parse(time ?? ''));
  return Number.isNaN(count) ? '–' : FORMAT.format(-Math.floor(count), unit.name);
}

/** `2026-12-17 14:05`, for a time in UTC. */
export function minuteText(time: string): string {
  return time.slice(0, 16).replace('T', ' ');
}
