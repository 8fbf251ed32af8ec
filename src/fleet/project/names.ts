/** The names of what a project has on GitHub and in its cloud. deploy/setup/github.sh derives the same ones. */

/**
 * The `name` of a project. It becomes a part of variables, so it has no dash. CloudFormation shortens a stack's name of more than 24
 * characters in the name of its deployment bucket, which the workflow's role would then no longer match.
 */
export const PROJECT_NAME: RegExp = /^[a-z][a-z\d]{0,11}$/;
export const PROJECT_NAME_RULE = 'at most 12 lower-case letters and digits, with a letter first';

export interface ProjectNames {
  /** Names the function, GitHub's environment and the ApplicationSet. The project's name comes first, because IAM policies match `postern-dev-*`. */
  readonly id: string;
  /** The name of the workflow. Its file is `<workflow>.yml`. */
  readonly workflow: string;
  /** Begins the names of the repository's variables and secrets. */
  readonly prefix: string;
  /** The name of the dataset in Cloudflare's Analytics Engine. */
  readonly dataset: string;
}

/** The first project of a repository needs no name. */
export function namesOf(name: string | undefined): ProjectNames {
  if (name === undefined) return { id: 'postern', workflow: 'policies', prefix: 'POSTERN_', dataset: 'postern' };
  return {
    id: `${name}-postern`,
    workflow: `policies-${name}`,
    prefix: `POSTERN_${name.toUpperCase()}_`,
    dataset: `${name}_postern`,
  };
}
