/** What a deployment tells the user before its first change, and at its end. */
import type { Io } from '#authoring/output';
import type { Project } from '#fleet/project';
import type { Cloud } from './cloud.ts';
import { SETTINGS_FILE } from './project.ts';

/** Prints where the deployment goes, the warnings, and one list of all that no check could ask for. */
export function announce({ target, warnings, unchecked }: Cloud, io: Io): void {
  io.out(`deploying to ${target}\n`);
  for (const warning of warnings) io.err(`warning: ${warning}\n`);

  const needs = [...unchecked, "that your clusters' API servers can reach the function's address"];
  io.out(`the deployment also needs, and could not check:\n- ${needs.join('\n- ')}\n`);
}

/** `project` is that of an earlier run. A new one has the prefilter. */
export function describeOutage(project: Project | undefined): string {
  const details = '`postern status` says it for each cluster, and docs/guides/fail-modes.md has the exceptions';
  if (!project || project.prefilter)
    return `in an outage of the function, the prefilter lets Kubernetes 1.30 or newer still refuse violators of Deny bindings. Older clusters admit them. ${details}`;

  return `in an outage of the function, a cluster admits violators unless it has \`failClosed\` or \`prefilter\`. To refuse them, set \`prefilter: true\` in ${SETTINGS_FILE}, and deploy again`;
}
