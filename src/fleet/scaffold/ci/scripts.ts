/** How a project runs its copy of the command, and the scripts of `deploy/ci`, which hold the logic of all jobs. */
import { shellCommand } from '#authoring/output';
import { namesOf } from '#fleet/project';
import type { ProjectValues } from '../values.ts';

/** What must be right before a change of policies goes on. The project's copy of the command needs no registry. */
export const CHECKS: readonly string[] = ['lint', 'test'].map((verb) => `node postern/postern.mjs ${verb} policies`);

/** A hook for Git with the same checks as the workflow. */
export const HOOK_TEXT: string = `#!/bin/sh
# The checks of .github/workflows/policies.yml before each commit. To switch them on: git config core.hooksPath .githooks
set -e
cd "$(dirname "$0")/.."
${CHECKS.join('\n')}
`;

/** The actions that change no file and take no lease, so they need not queue behind a sync. */
export const POLICY_ACTIONS: readonly string[] = ['suspend-policy', 'resume-policy'];

/** The action that rolls up records. It has its own job, which gets no signing key, and for which no sync waits. */
export const ROLL_UP_ACTION = 'roll-up';

/** Names GitHub's environment whose jobs may sign and deploy. */
export function environmentOf({ branch, name }: ProjectValues): string {
  return branch || name ? namesOf(name).id : 'production';
}

export function jobCommand(job: 'test' | 'plan' | 'sync' | 'doctor' | 'alarm' | 'rollup'): string {
  return `bash postern/ci/job.sh ${job}`;
}

/**
 * Builds the text of `postern/ci/project.sh`, whose variables the scripts of `deploy/ci` read.
 * test/fleet/scaffold/ci/scripts.test.ts checks that both have the same names.
 */
export function projectScript(values: ProjectValues): string {
  const { name, address, out = '', branch = '', defaultBranch } = values;
  const { id, prefix, workflow, dataset } = namesOf(name);
  const variables = {
    ID: id,
    PREFIX: prefix,
    WORKFLOW: `${workflow}.yml`,
    ENVIRONMENT: environmentOf(values),
    DATASET: dataset,
    SCHEME: address.scheme,
    ACCOUNT: address.account,
    OUT: out,
    BRANCH: branch,
    DEFAULT_BRANCH: defaultBranch,
  };
  const assignments = Object.entries(variables).map(([variable, value]) => `${variable}=${shellCommand([value])}\n`);

  return `# shellcheck shell=bash disable=SC2034
# What the scripts in this folder know of the project. \`postern init --upgrade .\` writes it anew from postern.yaml.
${assignments.join('')}`;
}
