/**
 * The jobs of a project on GitLab. `.gitlab-ci.yml` includes them, and can have others. So they set no global keyword,
 * inherit none, and have the project's name in theirs.
 */
import { namesOf } from '#fleet/project';
import type { Deployment } from '../platforms/platform.ts';
import type { ProjectValues } from '../values.ts';
import { type CiCloud, type CiRole, ciCloudOf } from './clouds.ts';
import { inlineShortCollections, yamlText } from './layout.ts';
import { jobCommand, POLICY_ACTIONS, ROLL_UP_ACTION } from './scripts.ts';

const ON_DEFAULT_BRANCH = '$CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH';
const PROPOSED = '$CI_PIPELINE_SOURCE == "merge_request_event"';
const SCHEDULED = { if: `${ON_DEFAULT_BRANCH} && $CI_PIPELINE_SOURCE == "schedule"` };

/** GitLab starts waiting jobs in any order, and repeats one with its old commit, which has old code and public keys. */
const GUARDS = `[ "$CI_COMMIT_REF_PROTECTED" = true ] || { echo 'error: Protect the default branch.'; exit 1; }
git fetch --quiet origin "refs/heads/$CI_COMMIT_BRANCH"
git diff --quiet HEAD FETCH_HEAD -- . || { echo 'error: The project has newer commits, which this job would undo.'; exit 1; }
`;

/** Returns the path of the pipeline's file, from the root of the repository. */
export function pipelinePath(name: string | undefined): string {
  return `.gitlab/${namesOf(name).workflow}.yml`;
}

export function pipelineText(values: ProjectValues, deployment: Deployment | undefined): string {
  const names = namesOf(values.name);
  const cloud = ciCloudOf(values.address.scheme, names);
  const { proposed, merged, syncByHand } = rulesOf(values);

  const shared = {
    stage: values.stage ?? 'test',
    image: 'node:24',
    // An OIDC token is valid for this long too.
    timeout: '30m',
    inherit: { default: ['tags'], variables: false },
    needs: [],
    variables: { PROJECT_FOLDER: values.subfolder ?? '.' },
    before_script: ['cd "$PROJECT_FOLDER"'],
  };
  const jobs = {
    test: { rules: [proposed, merged, syncByHand], script: [jobCommand('test')] },
    ...(cloud && fleetJobs(values, cloud, deployment)),
  };
  const named = Object.entries(jobs).map(([id, job]) => [`${names.id}-${id}`, { extends: `.${names.id}`, ...job }]);

  const head =
    '# The jobs of postern, for .gitlab-ci.yml to include. docs/deploy/gitlab.md of postern lists the variables.';
  return `${head}\n${inlineShortCollections(yamlText({ [`.${names.id}`]: shared, ...Object.fromEntries(named) }))}`;
}

function rulesOf({ name, subfolder, rollUps }: ProjectValues) {
  const action = `$${namesOf(name).prefix}ACTION`;
  const noPublish = `$${namesOf(name).prefix}NO_PUBLISH`;
  const policyActions = `/^(${POLICY_ACTIONS.join('|')})$/`;
  const notForSync = `/^(${[...POLICY_ACTIONS, ...(rollUps ? [ROLL_UP_ACTION] : [])].join('|')})$/`;
  const changes = subfolder && [`${subfolder}/**/*`, pipelinePath(name)];
  return {
    proposed: { if: PROPOSED, changes },
    // Merge requests from forks get no credentials.
    proposedHere: { if: `${PROPOSED} && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_MERGE_REQUEST_PROJECT_ID`, changes },
    merged: { if: `${ON_DEFAULT_BRANCH} && $CI_PIPELINE_SOURCE == "push"`, changes },
    syncByHand: { if: `${ON_DEFAULT_BRANCH} && ${action} == "sync" && ${noPublish} != "true"` },
    byHand: { if: `${ON_DEFAULT_BRANCH} && ${action} && ${action} !~ ${notForSync}` },
    policyByHand: { if: `${ON_DEFAULT_BRANCH} && ${action} =~ ${policyActions}` },
    rollUpByHand: { if: `${ON_DEFAULT_BRANCH} && ${action} == "${ROLL_UP_ACTION}"` },
  };
}

function fleetJobs(values: ProjectValues, { audience }: CiCloud, deployment: Deployment | undefined): object {
  const { id } = namesOf(values.name);
  const { proposedHere, merged, syncByHand, byHand, policyByHand, rollUpByHand } = rulesOf(values);

  const signedIn = (role: CiRole, ...commands: readonly string[]): object => ({
    ...(audience && { id_tokens: { POSTERN_ID_TOKEN: { aud: audience } } }),
    script: [...(role === 'READ' ? [] : [GUARDS]), `source postern/ci/sign-in.sh ${role}`, ...commands],
  });
  // With `access`, the job gets the environment's variables, and GitLab never drops it as an outdated deployment.
  const environment = { name: id, action: 'access' };

  return {
    plan: { rules: [proposedHere], needs: [`${id}-test`], ...signedIn('READ', jobCommand('plan')) },
    ...(deployment && {
      deploy: {
        rules: [merged, syncByHand],
        needs: [`${id}-test`],
        image: deployment.image,
        // It runs code from npm, so it must not get the signing key.
        environment: { ...environment, name: `${id}-deploy` },
        resource_group: `${id}-deploy`,
        ...signedIn('DEPLOY', ...(deployment.install ? [deployment.install] : []), ...deployment.commands),
      },
    }),
    sync: {
      // Also after a failed deployment: an exception must reach the clusters while the platform is down.
      rules: [merged, SCHEDULED, byHand].map((rule) => ({ ...rule, when: 'always' })),
      needs: [{ job: `${id}-${deployment ? 'deploy' : 'test'}`, optional: true }],
      environment,
      resource_group: `${id}-sync`,
      ...signedIn('WRITE', jobCommand('sync')),
    },
    // Outside the resource group of the sync, which can be busy for many minutes.
    policy: { rules: [policyByHand], environment, ...signedIn('WRITE', jobCommand('sync')) },
    doctor: { rules: [SCHEDULED], ...signedIn('READ', jobCommand('doctor')) },
    ...(deployment?.needsAlarmJob && { alarm: { rules: [SCHEDULED], ...signedIn('READ', jobCommand('alarm')) } }),
    ...(values.rollUps && {
      rollup: {
        rules: [SCHEDULED, rollUpByHand],
        // So it gets no signing key.
        environment: { ...environment, name: `${id}-rollup` },
        ...signedIn('WRITE', jobCommand('rollup')),
      },
    }),
  };
}
