/** Recognizes a sync that somebody may be waiting for in an incident. A guard that could wait must then only warn. */
import type { Fleet } from '../fleet.ts';
import { isSuspended } from '../objects/suspend.ts';
import { isInOutage } from './outage.ts';
import type { Plan } from './plan.ts';

/** Whether a plan ends a suspension of its cluster, or the function does not answer that cluster. Never rejects. */
export async function isInIncident(fleet: Fleet, { before, present, observed, input }: Plan): Promise<boolean> {
  if ([present.installed, observed.installed].some((installed) => installed && isSuspended(installed))) return true;
  return before !== undefined && isInOutage(fleet, before, input);
}
