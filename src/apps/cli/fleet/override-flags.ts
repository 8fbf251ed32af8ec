/** The flags that overrule a guard. Each command that makes policies enforced takes them. */

import type { Intent } from '#fleet/operations';
import type { Arguments, Flag } from '../arguments.ts';

export const OVERRIDE_FLAGS = {
  'allow-any-loss': {
    help: 'as --allow-deletion, and also if a label or a selector takes a Deny binding from a cluster, or sources replace a bundle that was published as a file',
  },
  'allow-deletion': {
    help: 'publish although you have deleted policies or bindings; it still refuses if a changed label or selector takes a Deny binding from a cluster',
  },
  'allow-failing': { help: 'enforce a policy although an error in it would refuse all its requests' },
  'allow-stale': { help: 'go on although this checkout lacks the commit that was last published' },
  republish: { help: 'publish although a rollback took these policies back' },
} as const satisfies Readonly<Record<string, Flag>>;

export type OverrideFlag = keyof typeof OVERRIDE_FLAGS;

/** Reads the flags that overrule the guards for policies. `--allow-stale` is about the checkout, and is not among them. */
export function overridesOf(
  args: Arguments<OverrideFlag>,
): Required<Pick<Intent, 'allowAnyLoss' | 'allowDeletion' | 'allowFailing' | 'republishes'>> {
  return {
    allowAnyLoss: args.given('allow-any-loss'),
    allowDeletion: args.given('allow-deletion'),
    allowFailing: args.given('allow-failing'),
    republishes: args.given('republish'),
  };
}
