/** The flags of commands that write to the store of a fleet. */

import type { Io } from '#authoring/output';
import { type Fleet, openFleet } from '#fleet/operations';
import type { Arguments, Flag } from './arguments.ts';
import { PROJECT_FLAG, readChosenProject } from './project-flag.ts';

export const FLEET_FLAGS = {
  project: PROJECT_FLAG,
  deployed: {
    help: 'after an upgrade: confirm that you have deployed the new function, if this machine cannot reach it to check',
  },
} satisfies Readonly<Record<string, Flag>>;

export const FORGET_FLAG: Flag = {
  help: 'let the webhooks stop matching what only the previous revision needs; a rollback may then need a sync',
};

/** `cluster` is as for `readChosenProject`. Throws `InputError`. */
export async function fleetOf(args: Arguments<keyof typeof FLEET_FLAGS>, io: Io, cluster?: string): Promise<Fleet> {
  return openFleet(await readChosenProject(args, cluster), io, { isDeployed: args.given('deployed') });
}
