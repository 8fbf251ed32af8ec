/** The steps of a project whose manifests go through Git. `sync` leaves a file WAITING in the folder of a cluster that needs a second sync. */
import { shellCommand } from '#authoring/output';
import { namesOf } from '#fleet/project';
import type { ProjectValues } from '../values.ts';
import { ACTIONS, COMMAND, expression, GH_TOKEN } from './steps.ts';

export interface ManifestSteps {
  readonly restore: object;
  readonly push: object;
  /** Repeats the sync while a cluster waits. `env` has the access to the store. */
  finish(env: object): object;
  /** Starts a run for a cluster that took longer than that. */
  readonly finishLater: object;
}

/** Flux fetches each minute, and a sender reports each minute. Twenty tries take ten minutes. */
const TRIES = 20;
const PAUSE_SECONDS = 30;

/** One cluster that fails must not hold back the files of the others. But without the old files, a push would delete them. */
const AFTER_RESTORE = expression("!cancelled() && steps.manifests.outcome == 'success'");

/** Before the checkout. The token is only for this repository, and ends with the job. */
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

/** The job's own token is no substitute: if that could write the branch, so could a workflow of any other branch. */
export const REQUIRE_PUSH_ACCESS: object = {
  name: 'Fail without access to the branch of the manifests',
  env: { HAS_ACCESS: expression("secrets.POSTERN_DEPLOY_KEY != '' || vars.POSTERN_APP_ID != ''") },
  run: `[ "$HAS_ACCESS" = true ] || { echo '::error::This job has neither a deploy key nor an App. Run the script in postern/setup.'; exit 1; }
`,
};

export function manifestSteps(
  out: string,
  { branch, defaultBranch, name }: Pick<ProjectValues, 'branch' | 'defaultBranch' | 'name'>,
): ManifestSteps {
  const workflow = `${namesOf(name).workflow}.yml`;
  const script = (action: string): string =>
    shellCommand(['bash', 'postern/ci/manifests.sh', action, out, branch ?? defaultBranch, defaultBranch]);
  const waits = `compgen -G ${shellCommand([`${out}/*/WAITING`])} > /dev/null`;
  return {
    restore: { name: 'Restore the manifests', id: 'manifests', run: script('restore') },
    push: { name: 'Push the manifests', if: AFTER_RESTORE, run: script('push') },
    finish: (env) => ({
      name: 'Sync again while a cluster waits',
      if: AFTER_RESTORE,
      env: { ...env, ...GH_TOKEN, TRIES: expression(`inputs.action == 'finish' && 1 || ${TRIES}`) },
      run: `status=0
for _ in $(seq "$TRIES"); do
  ${waits} || break
  # A run that is queued can be urgent, and it ends with this step too.
  queued=$(gh run list --workflow ${workflow} --branch "$GITHUB_REF_NAME" --status pending --json number --jq length)
  [ "$queued" = 0 ] || break
  sleep ${PAUSE_SECONDS}
  ${COMMAND} sync --no-publish && status=0 || status=$?
  ${script('push')}
done
exit "$status"
`,
    }),
    finishLater: {
      name: 'Start a sync if a cluster still waits',
      if: AFTER_RESTORE,
      env: GH_TOKEN,
      run: `if ${waits}; then gh workflow run ${workflow} --ref "$GITHUB_REF_NAME" -f action=finish; fi`,
    },
  };
}
