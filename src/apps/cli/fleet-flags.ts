/** The flags of commands that write to the store of a fleet. */

import type { Io } from '#authoring/output';
import { type Fleet, openFleet } from '#fleet/operations';
import type { Arguments, Flag } from './arguments.ts';
import { PROJECT_FLAG, readProject } from './project-flag.ts';

export const FLEET_FLAGS = {
  project: PROJECT_FLAG,
  deployed: { help: 'after an upgrade: the new function is deployed, although this machine cannot reach it' },
} satisfies Readonly<Record<string, Flag>>;

export const FORGET_FLAG: Flag = {
  help: 'drop what the webhooks keep for the previous revision; a rollback may then need new ones',
};

export const STALE_FLAG: Flag = { help: 'go on although this checkout lacks the commit that was last published' };

/** `cluster` is as for `readProject`. Throws `InputError`. */
export async function fleetOf(args: Arguments<keyof typeof FLEET_FLAGS>, io: Io, cluster?: string): Promise<Fleet> {
  return openFleet(await readProject(args, cluster), io, { isDeployed: args.given('deployed') });
}
