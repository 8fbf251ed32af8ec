/** The steps of a project whose manifests go through Git. `sync` leaves a file WAITING in the folder of a cluster that needs a second sync. */
import { shellCommand } from '#authoring/output';
import { COMMAND, expression, GH_TOKEN, WORKFLOW_FILE } from './steps.ts';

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

export function manifestSteps(out: string, branch: string): ManifestSteps {
  const script = (action: string): string => shellCommand(['bash', 'postern/ci/manifests.sh', action, out, branch]);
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
  queued=$(gh run list --workflow ${WORKFLOW_FILE} --branch main --status pending --json number --jq length)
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
      run: `if ${waits}; then gh workflow run ${WORKFLOW_FILE} --ref main -f action=finish; fi`,
    },
  };
}
