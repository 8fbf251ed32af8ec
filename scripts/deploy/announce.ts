/** What a deployment tells the user before its first change, and at its end. */
import type { Io } from '#authoring/output';
import type { Cloud } from './cloud.ts';

/** Prints where the deployment goes, the warnings, and one list of all that no check could ask for. */
export function announce({ target, warnings, unchecked }: Cloud, io: Io): void {
  io.out(`deploying to ${target}\n`);
  for (const warning of warnings) io.err(`warning: ${warning}\n`);

  const needs = [...unchecked, "that your clusters' API servers can reach the function's address"];
  io.out(`the deployment also needs, and could not check:\n- ${needs.join('\n- ')}\n`);
}

export const OUTAGE_NOTICE =
  'in an outage of the function, a cluster by default refuses what a policy with `failurePolicy: Fail` would deny or patch. `postern status` says it for each cluster, and docs/guides/fail-modes.md has the conditions';
