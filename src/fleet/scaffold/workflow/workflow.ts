/** The GitHub workflow and the Git hook of a project. */
import { stringify } from 'yaml';
import { namesOf } from '#fleet/project';
import { type ProjectValues, workflowPath } from '../values.ts';
import { actionStep, BY_HAND, TRY_PULL_REQUEST } from './actions.ts';
import { cloudOf } from './clouds.ts';
import { findChanges, REFUSE_OLD_RUN, REQUIRE_TESTS, requireDefaultBranch } from './guards.ts';
import { APP_TOKEN, manifestSteps, PUSH_ACCESS, REQUIRE_PUSH_ACCESS } from './manifests.ts';
import { ACTIONS, COMMAND, expression } from './steps.ts';

type Values = Pick<ProjectValues, 'address' | 'out' | 'branch' | 'subfolder' | 'name' | 'defaultBranch'>;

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
const PLAN = `${COMMAND} sync --dry-run --impact -o markdown --allow-deletion \${ALLOW_ANY_LOSS:+--allow-any-loss} | tee -a "$GITHUB_STEP_SUMMARY" ||
  { [ $? -eq 3 ] && [ -s "$GITHUB_STEP_SUMMARY" ] && echo "::warning::A part of the impact is not known. See the summary."; }
`;

/** Where the plan is a required check, an intended loss could otherwise never be merged. */
const ALLOW_ANY_LOSS = expression("contains(github.event.pull_request.labels.*.name, 'allow-any-loss') || ''");

const SCHEDULED = "github.event_name == 'schedule'";
/** Pull requests from forks get no credentials. */
const PROPOSED = 'github.event.pull_request.head.repo.full_name == github.repository';
const RUNNER = { 'runs-on': 'ubuntu-latest', 'timeout-minutes': 30 };
const NO_CREDENTIALS = { 'persist-credentials': false };
const KEEP_CREDENTIALS = { 'persist-credentials': true };

/** Comments for the readers of the file, by the text that they follow. zizmor asks for the reason of each permission. */
const COMMENTS: readonly (readonly [text: string | RegExp, comment: string])[] = [
  ...Object.values(ACTIONS).map(({ uses, tag }) => [uses, tag] as const),
  ['persist-credentials: true', 'later steps use Git, and none uploads an artifact'],
  [
    /secrets\.(?:KUBECONFIG|\w+_ACCESS_KEY\w*|\w+_API_TOKEN) \}\}/g,
    'zizmor: ignore[secrets-outside-env] outside the environment, this credential may only read',
  ],
  ['id-token: write', 'to sign in to AWS'],
  ['contents: write', 'to push the manifests'],
  ['pull-requests: read', "to see whether a canary's pull request is approved"],
  ['actions: read', 'to see whether another run is queued'],
  ['actions: write', 'to start a sync for a cluster that waits'],
];

/** Without `ref`, a job gets the commit that started the run. */
function setUp(checkout: object): readonly object[] {
  return [
    { uses: ACTIONS.checkout.uses, with: checkout },
    { uses: ACTIONS.node.uses, with: { 'node-version': 24, 'package-manager-cache': false } },
  ];
}

/** `deploy` are the commands that deploy the function. With `out`, no job needs a cluster. */
export function workflowText(values: Values, deploy: readonly string[]): string {
  const { address, out, branch, subfolder, name, defaultBranch } = values;
  const isShared = address.scheme !== '';
  const jobs = isShared
    ? {
        test: { if: "github.event_name != 'schedule' && (inputs.action || 'sync') == 'sync'", ...testJob(values) },
        ...fleetJobs(values, deploy),
      }
    : { test: testJob(values) };
  const workflow = {
    name: namesOf(name).workflow,
    on: {
      pull_request: isShared ? { types: ['opened', 'synchronize', 'reopened', 'labeled'] } : {},
      // A merge queue waits for the required checks too.
      merge_group: {},
      push: {
        branches: [defaultBranch.replace(/[+!]/g, '\\$&')],
        ...(subfolder && { paths: [`${subfolder}/**`] }),
        // Where the manifests are on the default branch, a commit of `postern suspend` changes only them, and a sync would undo it.
        ...(out && !branch && { 'paths-ignore': [`${out}/**`] }),
      },
      ...(isShared && { schedule: [{ cron: '17 * * * *' }], workflow_dispatch: BY_HAND }),
    },
    permissions: { contents: 'read' },
    // For whole runs, so that an older commit never syncs after a newer one. Without `queue`, a third run would cancel the second.
    concurrency: {
      group: `${namesOf(name).workflow}-${expression(SCHEDULED)}-${expression('github.ref')}`,
      queue: 'max',
    },
    // Only a shell that is named gets pipefail.
    defaults: { run: { shell: 'bash', 'working-directory': subfolder } },
    // A required check is known by the name of its job alone, so two projects must not share that.
    jobs: Object.fromEntries(
      Object.entries(jobs).map(([id, job]) => [id, job && { name: name ? `${id} ${name}` : id, ...job }]),
    ),
  };
  const head = isShared
    ? 'Plans on pull requests, syncs on merge, and checks all clusters each hour. docs/guides/ci.md of postern lists the secrets and variables.'
    : 'Runners cannot reach a store in a folder. With a bucket in postern.yaml, `postern init --upgrade .` shows jobs that plan and sync.';
  const text = stringify(workflow, { aliasDuplicateObjects: false, indentSeq: false, lineWidth: 0 });
  return `# ${head}\n${COMMENTS.reduce((all, [before, comment]) => all.replaceAll(before, `$& # ${comment}`), text)}`;
}

function testJob(values: Values): object {
  const checks = CHECKS.map((check) => ({ run: `${COMMAND} ${check} -o github` }));
  if (values.subfolder === undefined) return { ...RUNNER, steps: [...setUp(NO_CREDENTIALS), ...checks] };
  return {
    ...RUNNER,
    outputs: { unrelated: expression('steps.changes.outputs.unrelated') },
    steps: [
      ...setUp({ ...NO_CREDENTIALS, 'fetch-depth': 2 }),
      findChanges(workflowPath(values)),
      ...checks.map((check) => ({ if: "steps.changes.outputs.unrelated != 'true'", ...check })),
    ],
  };
}

function fleetJobs(values: Values, deploy: readonly string[]): object {
  const { address, out, branch, subfolder, name, defaultBranch } = values;
  const names = namesOf(name);
  // A project with a branch or a name can share its repository with other workflows, so it has names of its own.
  const [prefix, environment] = branch || name ? [names.prefix, names.id] : ['', 'production'];
  const { permissions, login, signingKey, storeEnv, deployEnv, alarm } = cloudOf(address, names, prefix);
  const manifests = out === undefined ? undefined : manifestSteps(out, values);
  const access = manifests?.restore ?? KUBECONFIG;
  const reading = (guard: object): readonly (object | undefined)[] => [
    ...setUp(manifests ? KEEP_CREDENTIALS : NO_CREDENTIALS),
    guard,
    login?.('READ'),
    access,
  ];
  const isOnBranch = `github.ref == 'refs/heads/${defaultBranch.replaceAll("'", "''")}'`;
  const isMerged = `${isOnBranch} && github.event_name != 'schedule'`;
  const needsPlan = subfolder ? `${PROPOSED} && needs.test.outputs.unrelated != 'true'` : PROPOSED;
  const job = (fields: object, rights: object, ...steps: readonly (object | undefined)[]): object => ({
    ...fields,
    ...RUNNER,
    permissions: { contents: 'read', ...permissions, ...rights },
    steps: steps.filter((step) => step !== undefined),
  });
  const signing = { POSTERN_SIGNING_KEY: expression('secrets.POSTERN_SIGNING_KEY'), ...storeEnv };
  const deploys = deploy.length > 0;
  return {
    plan: job({ if: expression(`!cancelled() && ${needsPlan}`), needs: 'test' }, {}, ...reading(REQUIRE_TESTS), {
      run: PLAN,
      env: { ...storeEnv, ALLOW_ANY_LOSS },
    }),
    deploy: deploys
      ? job(
          { if: isMerged, needs: 'test', environment },
          {},
          ...setUp(NO_CREDENTIALS),
          REFUSE_OLD_RUN,
          login?.('WRITE'),
          { run: 'npm ci --ignore-scripts' },
          ...deploy.map((run) => ({ run, env: deployEnv })),
        )
      : undefined,
    sync: job(
      {
        // Also after a failed deployment: an exception must reach the clusters while the platform is down.
        if: expression(
          `!cancelled() && ${isMerged} && (needs.test.result == 'success' || needs.test.result == 'skipped')`,
        ),
        needs: deploys ? ['test', 'deploy'] : 'test',
        environment,
      },
      { 'pull-requests': 'read', ...(manifests && { contents: branch ? 'read' : 'write', actions: 'read' }) },
      manifests && APP_TOKEN,
      ...setUp({ ...KEEP_CREDENTIALS, ...(manifests && PUSH_ACCESS) }),
      REFUSE_OLD_RUN,
      manifests && branch ? REQUIRE_PUSH_ACCESS : undefined,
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
      ...reading(requireDefaultBranch(isOnBranch)),
      { run: `${COMMAND} doctor`, env: storeEnv },
      manifests?.finishLater,
    ),
    // It has no checkout, so the project's folder is not there.
    alarm: deploys && alarm ? { if: SCHEDULED, ...RUNNER, steps: [{ ...alarm, 'working-directory': '.' }] } : undefined,
  };
}
