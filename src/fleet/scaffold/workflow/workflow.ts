/** The GitHub workflow and the Git hook of a project. */
import { stringify } from 'yaml';
import type { ProjectValues } from '../values.ts';
import { actionStep, BY_HAND, TRY_PULL_REQUEST } from './actions.ts';
import { cloudOf } from './clouds.ts';
import { manifestSteps } from './manifests.ts';
import { ACTIONS, COMMAND, expression, secrets } from './steps.ts';

type Values = Pick<ProjectValues, 'address' | 'out' | 'branch' | 'subfolder'>;

/** What must be right before a change of policies goes on. */
const CHECKS = ['lint policies', 'test policies'];

/** A hook for Git with the same checks as the workflow. */
export const HOOK_TEXT: string = `#!/bin/sh
# The checks of .github/workflows/policies.yml before each commit. To switch them on: git config core.hooksPath .githooks
set -e
cd "$(dirname "$0")/.."
${CHECKS.map((check) => `${COMMAND} ${check}`).join('\n')}
`;

const KUBECONFIG = {
  name: 'Write the kubeconfig (or sign in to your clusters here)',
  env: { CONTENT: expression('secrets.KUBECONFIG') },
  run: `echo "\${CONTENT:?set the secret KUBECONFIG to a kubeconfig with the contexts of postern.yaml}" > "$RUNNER_TEMP/kubeconfig"
echo "KUBECONFIG=$RUNNER_TEMP/kubeconfig" >> "$GITHUB_ENV"
`,
};

/**
 * Exit code 3 after a plan means that a part of the impact is not known, which the summary says. Some parts never are, such as Secrets,
 * so that must not block the merge. Without a plan, the store did not answer.
 */
const PLAN = `${COMMAND} sync --dry-run --impact -o markdown --allow-deletion | tee -a "$GITHUB_STEP_SUMMARY" ||
  { [ $? -eq 3 ] && [ -s "$GITHUB_STEP_SUMMARY" ] && echo "::warning::A part of the impact is not known. See the summary."; }
`;

const SCHEDULED = "github.event_name == 'schedule'";
const ON_MAIN = "github.ref == 'refs/heads/main' && github.event_name != 'schedule'";
/** Pull requests from forks get no credentials. */
const PROPOSED = 'github.event.pull_request.head.repo.full_name == github.repository';
const RUNNER = { 'runs-on': 'ubuntu-latest', 'timeout-minutes': 30 };
const NO_CREDENTIALS = { 'persist-credentials': false };

/** Without `ref`, a job gets the commit that started the run. */
function setUp(checkout: object | undefined): readonly object[] {
  return [
    { uses: ACTIONS.checkout.uses, with: checkout },
    { uses: ACTIONS.node.uses, with: { 'node-version': 24 } },
  ];
}

/** `deploy` are the commands that deploy the function. With `out`, no job needs a cluster. */
export function workflowText(values: Values, deploy: readonly string[]): string {
  const { address, out, branch, subfolder } = values;
  const isShared = address.scheme !== '';
  const steps = [...setUp(NO_CREDENTIALS), ...CHECKS.map((check) => ({ run: `${COMMAND} ${check} -o github` }))];
  const own = subfolder && { paths: [`${subfolder}/**`] };
  const workflow = {
    name: 'policies',
    on: {
      pull_request: { ...own },
      // Where the manifests are on main, a commit of `postern suspend` changes only them, and a sync would undo it.
      push: { branches: ['main'], ...own, ...(out && !branch && { 'paths-ignore': [`${out}/**`] }) },
      ...(isShared && { schedule: [{ cron: '17 * * * *' }], workflow_dispatch: BY_HAND }),
    },
    permissions: { contents: 'read' },
    // For whole runs, so that an older commit never syncs after a newer one. Without `queue`, a third run would cancel the second.
    concurrency: { group: `policies-${expression(SCHEDULED)}-${expression('github.ref')}`, queue: 'max' },
    // Only a shell that is named gets pipefail.
    defaults: { run: { shell: 'bash', 'working-directory': subfolder } },
    jobs: isShared
      ? {
          test: { if: "github.event_name != 'schedule' && (inputs.action || 'sync') == 'sync'", ...RUNNER, steps },
          ...fleetJobs(values, deploy),
        }
      : { test: { ...RUNNER, steps } },
  };
  const head = isShared
    ? 'Plans on pull requests, syncs on merge, and checks all clusters each hour. docs/guides/ci.md of postern lists the secrets and variables.'
    : 'Runners cannot reach a store in a folder. With a bucket in postern.yaml, `postern init --upgrade .` shows jobs that plan and sync.';
  const text = stringify(workflow, { aliasDuplicateObjects: false, indentSeq: false, lineWidth: 0 });
  return `# ${head}\n${Object.values(ACTIONS).reduce((all, { uses, tag }) => all.replaceAll(uses, `${uses} # ${tag}`), text)}`;
}

function fleetJobs({ address, out, branch }: Values, deploy: readonly string[]): object {
  // A project with a branch can share its repository with other workflows, so it has names of its own.
  const [prefix, environment] = branch === undefined ? ['', 'production'] : ['POSTERN_', 'postern'];
  const { permissions, login, signingKey, storeEnv, deployEnv, alarm } = cloudOf(address, prefix);
  const manifests = out === undefined ? undefined : manifestSteps(out, branch ?? 'main');
  const access = manifests?.restore ?? KUBECONFIG;
  const reading = [...setUp(manifests ? undefined : NO_CREDENTIALS), login?.('READ'), access];
  const job = (fields: object, rights: object, ...steps: readonly (object | undefined)[]): object => ({
    ...fields,
    ...RUNNER,
    permissions: { contents: 'read', ...permissions, ...rights },
    steps: steps.filter((step) => step !== undefined),
  });
  const signing = { ...secrets('POSTERN_SIGNING_KEY'), ...storeEnv };
  const deploys = deploy.length > 0;
  return {
    plan: job({ if: PROPOSED, needs: 'test' }, {}, ...reading, { run: PLAN, env: storeEnv }),
    deploy: deploys
      ? job(
          { if: ON_MAIN, needs: 'test', environment },
          {},
          ...setUp(NO_CREDENTIALS),
          login?.('WRITE'),
          { run: 'npm ci --ignore-scripts' },
          ...deploy.map((run) => ({ run, env: deployEnv })),
        )
      : undefined,
    sync: job(
      {
        // Also after a failed deployment: an exception must reach the clusters while the platform is down.
        if: expression(
          `!cancelled() && ${ON_MAIN} && (needs.test.result == 'success' || needs.test.result == 'skipped')`,
        ),
        needs: deploys ? ['test', 'deploy'] : 'test',
        environment,
      },
      { 'pull-requests': 'read', ...(manifests && { contents: 'write', actions: 'read' }) },
      // Without that secret, Git uses the job's own token.
      ...setUp(manifests && { 'ssh-key': expression('secrets.POSTERN_DEPLOY_KEY') }),
      // A suspension through Git needs no cloud.
      login && { ...(manifests && { if: "inputs.action != 'suspend'" }), ...login('WRITE') },
      signingKey,
      TRY_PULL_REQUEST,
      access,
      actionStep(signing, out),
      manifests?.push,
      manifests?.finish(signing),
    ),
    doctor: job(
      { if: SCHEDULED },
      { ...(manifests && { actions: 'write' }) },
      ...reading,
      { run: `${COMMAND} doctor`, env: storeEnv },
      manifests?.finishLater,
    ),
    // It has no checkout, so the project's folder is not there.
    alarm: deploys && alarm ? { if: SCHEDULED, ...RUNNER, steps: [{ ...alarm, 'working-directory': '.' }] } : undefined,
  };
}
