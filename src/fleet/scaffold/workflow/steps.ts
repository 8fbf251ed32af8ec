/** What the parts of the workflow share. */

/** The project has a copy of the command, so it needs no package registry. */
export const COMMAND = 'node postern/postern.mjs';

/** The commits of release tags. A tag can be moved, and these actions run beside the signing key. */
export const ACTIONS = {
  checkout: { uses: 'actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1', tag: 'v7.0.1' },
  node: { uses: 'actions/setup-node@820762786026740c76f36085b0efc47a31fe5020', tag: 'v7.0.0' },
  aws: { uses: 'aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c', tag: 'v6.2.3' },
  app: { uses: 'actions/create-github-app-token@1b10c78c7865c340bc4f6099eb2f838309f1e8c3', tag: 'v3.1.1' },
} as const;

/** `${{ text }}`, which GitHub evaluates. It goes into `env` or `with`, never into a script. */
export function expression(text: string): string {
  return `\${{ ${text} }}`;
}

/** For steps that run `gh`. */
export const GH_TOKEN: Readonly<Record<string, string>> = { GH_TOKEN: expression('github.token') };
