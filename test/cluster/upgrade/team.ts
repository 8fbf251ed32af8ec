/** What a team does with its repository, its workflow on GitHub, and the roles of that workflow. */
import { dirname } from 'node:path';
import { expect } from 'vitest';
import { runWorkflow } from '../production/workflow.ts';

export const GIT = 'git -c user.name=test -c user.email=test@example.com -c core.compression=0';

/** The project's own repository stands for that on GitHub. `storeVariables` are what the login to AWS gives. */
export async function teamOf({ run, cwd }, storeVariables) {
  const git = async (line) => (await run(`${GIT} ${line}`)).trim();
  const secrets = {
    POSTERN_SIGNING_KEY: await run('cat .postern/signing-key.pem'),
    // It has only the roles that were last applied.
    KUBECONFIG: await run('cat ~/kubeconfigsync'),
  };
  const world = {
    folder: dirname(cwd),
    machine: { PATH: await run('printf %s "$PATH"') },
    aws: { assume: () => storeVariables },
    github: {
      git,
      url: `file://${cwd}/.git`,
      settings: { defaultBranch: 'main' },
      variablesFor: () => ({ AWS_REGION: storeVariables.AWS_REGION }),
      secretsFor: (environment) => (environment ? secrets : {}),
    },
  };

  /** Resolves to the log. */
  const start = async (event, inputs, result) => {
    const { jobs, log } = await runWorkflow(world, event, await git('rev-parse HEAD'), { inputs });
    expect(jobs.sync, log).toBe(result);
    return log;
  };

  return {
    dispatch: (inputs) => start('workflow_dispatch', inputs, 'success'),
    async merge(subject, result = 'success') {
      await run(`${GIT} add .; ${GIT} commit -qm '${subject}'`);
      return start('push', {}, result);
    },
    applyRoles: (command) =>
      run(`roles=$(${command} sync --roles sync)
        for context in dev prod; do
          kubectl --context $context auth reconcile --remove-extra-permissions --remove-extra-subjects -f - <<< "$roles"
        done`),
  };
}
