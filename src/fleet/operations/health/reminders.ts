/** What somebody has to do soon, although every cluster may be enforcing. */
import type { Project } from '#fleet/project';
import { ADOPT_FIX } from '../hints.ts';
import { declaredIn } from '../stored/connection.ts';
import type { FleetStatus } from './status.ts';

/** One line each: the reserve, rotations that have not ended, and exceptions that end. `now` is in milliseconds since the epoch. */
export function reminders(
  { clusters, exceptions, warnings, fix }: FleetStatus,
  project: Project,
  now: number,
): readonly string[] {
  return [
    ...warnings,
    ...clusters
      .filter(({ tokens }) => tokens > 1)
      .map(({ name }) => `${name} has two tokens: to end the old one, ${declaredIn(project, name) ? fix : ADOPT_FIX}`),
    ...exceptions.map(
      ({ name, channel, owner, expires }) =>
        `exception ${name} of ${owner} in ${channel} ${Date.parse(expires) > now ? 'ends' : 'ended'} at ${expires}`,
    ),
  ];
}
