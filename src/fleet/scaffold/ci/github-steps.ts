/** The steps that GitHub's workflow has itself: logins, and the guards that must not come from the checkout. */
import { shellCommand } from '#authoring/output';

/** The commits of release tags. A tag can be moved, and these actions run beside the signing key. */
export const ACTIONS = {
  checkout: { uses: 'actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1', tag: 'v7.0.1' },
  node: { uses: 'actions/setup-node@820762786026740c76f36085b0efc47a31fe5020', tag: 'v7.0.0' },
  aws: { uses: 'aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c', tag: 'v6.2.3' },
  google: { uses: 'google-github-actions/auth@7c6bc770dae815cd3e89ee6cdf493a5fab2cc093', tag: 'v3.0.0' },
  azure: { uses: 'azure/login@532459ea530d8321f2fb9bb10d1e0bcf23869a43', tag: 'v3.0.0' },
  app: { uses: 'actions/create-github-app-token@1b10c78c7865c340bc4f6099eb2f838309f1e8c3', tag: 'v3.1.1' },
} as const;

/** `${{ text }}`, which GitHub evaluates. It goes into `env` or `with`, never into a script. */
export function expression(text: string): string {
  return `\${{ ${text} }}`;
}

export function variable(name: string): string {
  return expression(`vars.${name}`);
}

export function secret(name: string): string {
  return expression(`secrets.${name}`);
}

/** The environment of steps that run `gh`. */
export const GH_TOKEN: Readonly<Record<string, string>> = { GH_TOKEN: expression('github.token') };

/** GitHub repeats a run with its old commit, so it would deploy the code and the public keys of that time. */
export const REFUSE_OLD_RUN: object = {
  name: 'Refuse to repeat the run of an old commit',
  if: 'github.run_attempt != 1',
  env: GH_TOKEN,
  run: `newest=$(gh api "repos/{owner}/{repo}/git/ref/heads/$GITHUB_REF_NAME" --jq .object.sha)
[ "$newest" = "$GITHUB_SHA" ] || { echo '::error::The branch has newer commits, which this run would undo. Start a new run of the workflow.'; exit 1; }
`,
};

/** GitHub counts a job that was skipped as a passed check. */
export const REQUIRE_TESTS: object = {
  name: 'Fail if the tests have failed',
  if: "needs.test.result != 'success'",
  run: 'exit 1',
};

/**
 * Sets the output `unrelated`. A filter by `paths` would start no run, and a required check would then wait forever.
 * The checkout is GitHub's merge commit, whose first parent is the base branch. `workflow` is a path from the project.
 */
export function findChanges(workflow: string): object {
  return {
    name: 'Skip a pull request that does not change the project',
    id: 'changes',
    if: "github.event_name == 'pull_request'",
    run: `if git diff --quiet HEAD^ HEAD -- . ${shellCommand([workflow])}; then echo unrelated=true >> "$GITHUB_OUTPUT"; fi\n`,
  };
}

/** The step before the checkout that gets an App's token, which is only for this repository and ends with the job. */
export const APP_TOKEN: object = {
  id: 'app',
  if: 'vars.POSTERN_APP_ID',
  uses: ACTIONS.app.uses,
  with: {
    'client-id': expression('vars.POSTERN_APP_ID'),
    'private-key': expression('secrets.POSTERN_APP_KEY'),
    'permission-contents': 'write',
  },
};

/** The checkout of the job that pushes: with the deploy key, or else with the token of the App. */
export const PUSH_ACCESS: object = {
  'ssh-key': expression('secrets.POSTERN_DEPLOY_KEY'),
  token: expression('steps.app.outputs.token || github.token'),
};

export const KUBECONFIG: object = {
  name: 'Write the kubeconfig (or sign in to your clusters here)',
  env: { CONTENT: expression('secrets.KUBECONFIG') },
  run: `echo "\${CONTENT:?set the secret KUBECONFIG to a kubeconfig with the contexts of postern.yaml}" > "$RUNNER_TEMP/kubeconfig"
echo "KUBECONFIG=$RUNNER_TEMP/kubeconfig" >> "$GITHUB_ENV"
`,
};

/**
 * `on.push` takes no expression, so the workflow has the branch's name. A scheduled run is always on the present
 * default branch. This comes before the login, which would refuse that branch without saying why.
 */
export function requireDefaultBranch(isOnBranch: string): object {
  return {
    name: 'Fail if the default branch has changed',
    if: expression(`!(${isOnBranch})`),
    run: `echo "::error::Merges into $GITHUB_REF_NAME are not synced. See docs/guides/ci.md#the-default-branch of postern."
exit 1
`,
  };
}
