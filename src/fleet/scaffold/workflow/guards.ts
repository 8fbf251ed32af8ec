/** Steps that decide whether a job may go on. */
import { shellCommand } from '#authoring/output';
import { expression, GH_TOKEN } from './steps.ts';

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
 * Sets the output `unrelated`. A filter by `paths` would start no run, and a required check would then wait forever. The checkout is
 * GitHub's merge commit, whose first parent is the base branch. `workflow` is a path from the project.
 */
export function findChanges(workflow: string): object {
  return {
    name: 'Skip a pull request that does not change the project',
    id: 'changes',
    if: "github.event_name == 'pull_request'",
    run: `if git diff --quiet HEAD^ HEAD -- . ${shellCommand([workflow])}; then echo unrelated=true >> "$GITHUB_OUTPUT"; fi\n`,
  };
}

/** `on.push` takes no expression, so the workflow has the branch's name. A scheduled run is always on the present default branch. */
export function requireDefaultBranch(isOnBranch: string): object {
  return {
    name: 'Fail if the default branch has changed',
    if: expression(`!(${isOnBranch})`),
    run: `echo "::error::Merges into $GITHUB_REF_NAME are not synced. See docs/guides/ci.md#the-default-branch of postern."
exit 1
`,
  };
}
