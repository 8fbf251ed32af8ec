/** The jobs of GitHub's workflow. */
import { deliveryTo, namesOf } from '#fleet/project';
import type { Deployment } from '../platforms/platform.ts';
import { fromRoot, type ProjectValues } from '../values.ts';
import type { CiCloud } from './clouds.ts';
import { inputVariables } from './github-inputs.ts';
import {
  ACTIONS,
  APP_TOKEN,
  expression,
  findChanges,
  GH_TOKEN,
  KUBECONFIG,
  PUSH_ACCESS,
  REFUSE_OLD_RUN,
  REQUIRE_TESTS,
  requireDefaultBranch,
  secret,
} from './github-steps.ts';
import { CHECKS, jobCommand, ROLL_UP_ACTION } from './scripts.ts';

interface JobContext {
  readonly values: ProjectValues;
  readonly cloud: CiCloud;
  readonly deployment: Deployment | undefined;
  /** GitHub's environment whose jobs may sign and deploy. */
  readonly environment: string;
}

/** A step that the project does not need is `undefined`. */
type Steps = readonly (object | undefined)[];

export const SCHEDULED = "github.event_name == 'schedule'";
export const ROLLS_UP: string = `inputs.action == '${ROLL_UP_ACTION}'`;
/** Pull requests from forks get no credentials. */
const PROPOSED = 'github.event.pull_request.head.repo.full_name == github.repository';
/** The runs that publish the files, or plan to. Only they test the files and deploy the function. */
const PUBLISHES = "github.event_name != 'schedule' && (inputs.action || 'sync') == 'sync' && !inputs.no-publish";
const RUNNER = { 'runs-on': 'ubuntu-latest', 'timeout-minutes': 30 };
const NO_CREDENTIALS = { 'persist-credentials': false };
const KEEP_CREDENTIALS = { 'persist-credentials': true };

/** Without `ref`, a job gets the commit that started the run. */
function setUp(checkout: object): readonly object[] {
  return [
    { uses: ACTIONS.checkout.uses, with: checkout },
    { uses: ACTIONS.node.uses, with: { 'node-version': 24, 'package-manager-cache': false } },
  ];
}

export function testJob(values: ProjectValues): object {
  const checks = CHECKS.map((check) => ({ run: `${check} -o github` }));
  if (values.subfolder === undefined) return { ...RUNNER, steps: [...setUp(NO_CREDENTIALS), ...checks] };

  return {
    ...RUNNER,
    outputs: { unrelated: expression('steps.changes.outputs.unrelated') },
    steps: [
      ...setUp({ ...NO_CREDENTIALS, 'fetch-depth': 2 }),
      findChanges(fromRoot(values.subfolder, `.github/workflows/${namesOf(values.name).workflow}.yml`)),
      ...checks.map((check) => ({ if: "steps.changes.outputs.unrelated != 'true'", ...check })),
    ],
  };
}

/** All jobs of a project whose store is a bucket, by their IDs. With `out`, none of them needs a cluster. */
export function fleetJobs(context: JobContext): object {
  const { values, deployment } = context;
  return {
    test: { if: PUBLISHES, ...testJob(values) },
    plan: planJob(context),
    deploy: deployment && deployJob(context, deployment),
    sync: syncJob(context),
    doctor: doctorJob(context),
    alarm: deployment?.needsAlarmJob && !values.rollUps ? alarmJob(context) : undefined,
    rollup: values.rollUps ? rollupJob(context) : undefined,
  };
}

function jobIn({ login }: CiCloud, permissions: object, steps: Steps): object {
  return {
    ...RUNNER,
    permissions: { contents: 'read', ...(login && { 'id-token': 'write' }), ...permissions },
    steps: steps.filter((step) => step !== undefined),
  };
}

/** What the jobs need in order to deliver: a kubeconfig, or access to the repository that has the manifests. */
interface DeliveryAccess {
  readonly readingCheckout: object;
  readonly syncCheckout: object;
  readonly beforeSyncCheckout?: object;
  readonly kubeconfig?: object;
  /** Further fields of the sync's step that signs in to the cloud. */
  readonly loginCondition?: object;
  readonly syncPermissions?: object;
}

function deliveryAccess({ out, branch }: ProjectValues): DeliveryAccess {
  switch (deliveryTo(out).kind) {
    case 'apply':
      return { readingCheckout: NO_CREDENTIALS, syncCheckout: KEEP_CREDENTIALS, kubeconfig: KUBECONFIG };
    case 'export':
      return {
        readingCheckout: KEEP_CREDENTIALS,
        syncCheckout: { ...KEEP_CREDENTIALS, ...PUSH_ACCESS },
        beforeSyncCheckout: APP_TOKEN,
        // A suspension through Git needs no cloud.
        loginCondition: { if: "inputs.action != 'suspend'" },
        syncPermissions: { contents: branch ? 'read' : 'write', actions: 'read' },
      };
  }
}

function readingSteps({ values, cloud }: JobContext, guard: object): Steps {
  const { readingCheckout, kubeconfig } = deliveryAccess(values);
  return [...setUp(readingCheckout), guard, cloud.login?.('READ'), kubeconfig];
}

function isOnBranch({ defaultBranch }: ProjectValues): string {
  return `github.ref == 'refs/heads/${defaultBranch.replaceAll("'", "''")}'`;
}

function isMerged(values: ProjectValues): string {
  return `${isOnBranch(values)} && github.event_name != 'schedule'`;
}

function planJob(context: JobContext): object {
  const { values, cloud } = context;
  const needsPlan = values.subfolder ? `${PROPOSED} && needs.test.outputs.unrelated != 'true'` : PROPOSED;

  // Where the plan is a required check, an intended loss could otherwise never be merged.
  const hasLabel = expression("contains(github.event.pull_request.labels.*.name, 'allow-any-loss')");
  const env = { ...cloud.storeEnv, [`${namesOf(values.name).prefix}ALLOW_ANY_LOSS`]: hasLabel };

  return {
    if: expression(`!cancelled() && ${needsPlan}`),
    needs: 'test',
    ...jobIn(cloud, {}, [...readingSteps(context, REQUIRE_TESTS), { run: jobCommand('plan'), env }]),
  };
}

function deployJob({ values, cloud, environment }: JobContext, { install, commands }: Deployment): object {
  const steps = [
    ...setUp(NO_CREDENTIALS),
    REFUSE_OLD_RUN,
    cloud.login?.('DEPLOY'),
    install ? { run: install } : undefined,
    ...commands.map((run) => ({ run, env: cloud.deployEnv })),
  ];
  return { if: isMerged(values), needs: 'test', environment, ...jobIn(cloud, {}, steps) };
}

function syncJob({ values, cloud, deployment, environment }: JobContext): object {
  const { branch, name } = values;
  const access = deliveryAccess(values);
  const env = {
    POSTERN_SIGNING_KEY: secret('POSTERN_SIGNING_KEY'),
    ...cloud.storeEnv,
    ...cloud.signingEnv,
    ...GH_TOKEN,
    ...(branch && { HAS_PUSH_ACCESS: expression("secrets.POSTERN_DEPLOY_KEY != '' || vars.POSTERN_APP_ID != ''") }),
    ...inputVariables(namesOf(name).prefix),
  };
  const steps = [
    access.beforeSyncCheckout,
    ...setUp(access.syncCheckout),
    REFUSE_OLD_RUN,
    cloud.login && { ...access.loginCondition, ...cloud.login('WRITE') },
    access.kubeconfig,
    { name: 'Run postern', env, run: jobCommand('sync') },
  ];
  const permissions = { 'pull-requests': 'read', ...access.syncPermissions };

  // Also after a failed deployment: an exception must reach the clusters while the platform is down.
  const isTested = "(needs.test.result == 'success' || needs.test.result == 'skipped')";
  const conditions = ['!cancelled()', isMerged(values), isTested, ...(values.rollUps ? [`!(${ROLLS_UP})`] : [])];
  return {
    if: expression(conditions.join(' && ')),
    needs: deployment ? ['test', 'deploy'] : 'test',
    environment,
    ...jobIn(cloud, permissions, steps),
  };
}

function doctorJob(context: JobContext): object {
  const { values, cloud, deployment } = context;
  const notifyUrl = `${namesOf(values.name).prefix}NOTIFY_URL`;
  const env = {
    ...cloud.storeEnv,
    ...GH_TOKEN,
    [notifyUrl]: secret(notifyUrl),
    ...(values.rollUps && { HAS_ROLL_UP_ACTION: 'true' }),
  };

  // Each job is billed for at least a minute. Three jobs an hour would exceed the 2,000 minutes of GitHub's free plan.
  const alarm = { if: expression('!cancelled()'), run: jobCommand('alarm'), env: cloud.deployEnv };

  return {
    if: SCHEDULED,
    ...jobIn(cloud, { actions: 'write' }, [
      ...readingSteps(context, requireDefaultBranch(isOnBranch(values))),
      { run: jobCommand('doctor'), env },
      values.rollUps && deployment?.needsAlarmJob ? alarm : undefined,
    ]),
  };
}

/** In a run of its own: where the environment needs an approval, it would otherwise hold up the next hour's `doctor`. */
function rollupJob({ values, cloud, environment }: JobContext): object {
  const steps = [...setUp(NO_CREDENTIALS), cloud.login?.('WRITE'), { run: jobCommand('rollup'), env: cloud.storeEnv }];
  return { if: `${isOnBranch(values)} && ${ROLLS_UP}`, environment, ...jobIn(cloud, {}, steps) };
}

function alarmJob({ cloud }: JobContext): object {
  const checkout = { uses: ACTIONS.checkout.uses, with: NO_CREDENTIALS };
  return { if: SCHEDULED, ...RUNNER, steps: [checkout, { run: jobCommand('alarm'), env: cloud.deployEnv }] };
}
