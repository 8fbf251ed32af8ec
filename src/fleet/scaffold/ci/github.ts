/** The workflow of a project on GitHub: triggers, permissions, logins and guards. deploy/ci/job.sh does the rest. */
import { namesOf } from '#fleet/project';
import type { Deployment } from '../platforms/platform.ts';
import type { ProjectValues } from '../values.ts';
import { ciCloudOf } from './clouds.ts';
import { INPUTS, INPUTS_WITH_ROLL_UP } from './github-inputs.ts';
import { fleetJobs, ROLLS_UP, SCHEDULED, testJob } from './github-jobs.ts';
import { ACTIONS, expression } from './github-steps.ts';
import { inlineShortCollections, yamlText } from './layout.ts';
import { environmentOf } from './scripts.ts';

/**
 * Comments for the readers of the file, by the text that they follow. zizmor asks for the reason of each
 * permission.
 */
const COMMENTS: readonly (readonly [text: string | RegExp, comment: string])[] = [
  ...Object.values(ACTIONS).map(({ uses, tag }) => [uses, tag] as const),
  ['persist-credentials: true', 'later steps use Git, and none uploads an artifact'],
  [
    /secrets\.(?:KUBECONFIG|\w+_ACCESS_KEY\w*|\w+_API_TOKEN) \}\}/g,
    'zizmor: ignore[secrets-outside-env] outside the environment, this credential may only read',
  ],
  [/_NOTIFY_URL \}\}/g, 'zizmor: ignore[secrets-outside-env] it can only post a message'],
  ['contents: write', 'to push the manifests'],
  ['pull-requests: read', "to see whether a canary's pull request is approved"],
  ['actions: read', 'to see whether another run is queued'],
  ['actions: write', 'to start a sync that is due'],
];

/** Scheduled runs have their own queue. So do the `POLICY_ACTIONS`, which must not wait for a slow sync. */
const QUEUE = `endsWith(inputs.action, '-policy') && 'policy' || ${SCHEDULED}`;

export function workflowText(values: ProjectValues, deployment: Deployment | undefined): string {
  const { address, branch, subfolder, name } = values;
  const names = namesOf(name);

  // A project with a branch or a name can share its repository with other workflows, so it has names of its own.
  const prefix = branch || name ? names.prefix : '';
  const environment = environmentOf(values);
  const cloud = ciCloudOf(address.scheme, names, prefix);
  const jobs = cloud ? fleetJobs({ values, cloud, deployment, environment }) : { test: testJob(values) };

  const queue = values.rollUps ? `${ROLLS_UP} && 'roll-up' || ${QUEUE}` : QUEUE;
  const workflow = {
    name: names.workflow,
    // on-github.sh tells the queued runs apart by this name. Without an action, GitHub shows its usual title.
    'run-name': cloud && expression('inputs.action'),
    on: triggersOf(values, cloud !== undefined),
    permissions: { contents: 'read' },
    // For whole runs, so that an older commit never syncs after a newer one. Without `queue`, a third run would cancel
    // the second.
    concurrency: {
      group: `${names.workflow}-${expression(cloud ? queue : SCHEDULED)}-${expression('github.ref')}`,
      queue: 'max',
    },
    // Only a shell that is named gets pipefail.
    defaults: { run: { shell: 'bash', 'working-directory': subfolder } },
    // A required check is known by the name of its job alone, so two projects must not share that.
    jobs: Object.fromEntries(
      Object.entries(jobs).map(([id, job]) => [id, job && { name: name ? `${id} ${name}` : id, ...job }]),
    ),
  };

  const head = cloud
    ? 'Plans on pull requests, syncs on merge, and checks all clusters each hour. docs/guides/ci.md of postern lists the secrets and variables.'
    : 'Runners cannot reach a store in a folder. With a bucket in postern.yaml, `postern init --upgrade .` adds jobs that plan and sync.';
  const comments = [...COMMENTS, ['id-token: write', `to sign in to ${cloud?.title}`] as const];
  const text = comments.reduce(
    (all, [before, comment]) => all.replaceAll(before, `$& # ${comment}`),
    yamlText(workflow),
  );
  return `# ${head}\n${inlineShortCollections(text)}`;
}

function triggersOf({ defaultBranch, subfolder, out, branch, rollUps }: ProjectValues, hasBucket: boolean): object {
  const inputs = rollUps ? INPUTS_WITH_ROLL_UP : INPUTS;
  return {
    pull_request: hasBucket ? { types: ['opened', 'synchronize', 'reopened', 'labeled'] } : {},
    // A merge queue waits for the required checks too.
    merge_group: {},
    push: {
      branches: [defaultBranch.replace(/[+!]/g, '\\$&')],
      ...(subfolder && { paths: [`${subfolder}/**`] }),
      // A commit of `postern suspend` changes only the manifests, and a sync would undo it.
      ...(out && !branch && { 'paths-ignore': [`${out}/**`] }),
    },
    ...(hasBucket && { schedule: [{ cron: '17 * * * *' }], workflow_dispatch: { inputs } }),
  };
}
