/**
 * A team's life by docs/start/production.md: the test runs the commands of that page. docs/reference/tested.md says which parts are real.
 * Each test goes on from the one before.
 */

import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { patternOf } from '../../support/documentation.ts';
import { soon } from '../harness/soon.ts';
import { bash, mustBash } from './shell.ts';
import { createTeam, DENIAL, manual, VIOLATOR } from './team.ts';
import { startWorld, tools } from './world.ts';

const WORKFLOW = '../.github/workflows/policies.yml';
const RUNBOOK = 'docs/operate/emergency.md';
/** The steps that the manual gave before `postern keys` existed. They must keep working. */
const MAKE_KEY_BY_HAND = `openssl genpkey -algorithm ed25519 -out .postern/new.pem
echo "ed25519:$(openssl pkey -in .postern/new.pem -pubout -outform DER | tail -c 32 | base64 | tr '+/' '-_' | tr -d =)"
`;
const USE_NEW_KEY = `gh secret set POSTERN_SIGNING_KEY --env postern < .postern/new.pem
gh workflow run policies.yml -f action=sync
`;
let [world, team] = [];

describe.skipIf(!tools)('from an empty folder to production', { shuffle: false }, () => {
  beforeAll(async () => {
    world = await startWorld(['prod', 'edge']);
    team = createTeam(world);
    await world.installRelease(1);
    await team.addCluster('prod');
  });
  beforeEach(({ onTestFailed }) => onTestFailed(world.printLogs));
  afterAll(() => world?.stop());

  it('the steps that `init` prints lead to a denial', async () => {
    const [init, made, setUp, done, joining, joined, push] = await manual('Set up');
    const steps = init + setUp + joining + push;
    const paste = (lines) => mustBash(lines.replace('my-postern-bundles', world.aws.bucket), world.clone, world.laptop);

    // A first try ends before the commit. The page says that each command can be repeated.
    const printed = await paste(`exec 2>&1\n${steps.slice(0, steps.indexOf('git commit'))}`);
    for (const shown of [made, done, joined]) expect(printed).toMatch(patternOf(shown.trim()));
    await paste(steps);

    const [violator, denial, ask, answer] = await manual('See a denial');
    expect(
      printed
        .match(/(?<=^ {2})(cd|bash|postern|git|kubectl) .*\n/gm)
        .slice(0, 7)
        .join(''),
    ).toBe(steps.replace(/.*\n/, '') + violator);
    await team.run('rm .postern/signing-key.pem');
    await team.merge('add-postern');
    await team.expectHealthy();
    expect(await team.run(`! ${violator}`)).toMatch(patternOf(denial.trim()));
    expect(await team.run(ask)).toMatch(patternOf(answer.trim()));
  });

  it('a roll-up needs only the role that the workflow has', async () => {
    const [start] = await manual('Roll-ups', 'docs/guides/ci.md');
    expect(await team.dispatch(start, { rollup: 'success' })).toContain('to the roll-ups of 1 cluster');
  });

  it('nobody else can write the default branch, or the branch that clusters apply', async () => {
    for (const branch of ['master', 'postern-manifests']) {
      const push = `git push --force origin HEAD~:refs/heads/${branch}`;
      expect((await bash(push, world.clone, world.laptop)).out).toMatch(/is protected|ruleset restricts/);
    }
  });

  it('a first look-up takes one merge', async () => {
    const [add] = await manual('Change the policies');
    await team.run(add);
    await team.merge();
    await soon(async () => expect(await team.ingress('prod', 'shop.example.com')).toContain('unique-ingress-hosts'));
    expect(await team.ingress('prod', 'other.example.com')).toBe('admitted');
    await team.expectHealthy({ needsNewRights: true });
  });

  it('an old run of the workflow is run again, and deploys nothing', async () => {
    const jobs = { test: 'success', deploy: 'failure', sync: 'failure' };
    const log = await team.workflow('push', 'add-postern', jobs, { attempt: 2 });
    expect(log.match(/has newer commits/g)).toHaveLength(2);
    expect(log).not.toMatch(/osls deploy|Run postern|Push the manifests/);
    const again = { attempt: 2, inputs: { action: 'finish' } };
    await team.workflow('workflow_dispatch', 'master', { sync: 'success' }, again);
  });

  it.each([
    ['is skipped for an unrelated change', '../notes.txt', { test: 'success' }],
    ['fails with the tests', 'policies/latest-tag/policy.yaml', { test: 'failure', plan: 'failure' }],
  ])('the plan, as a required check, %s', async (_, path, jobs) => {
    await team.edit(path, (text) => `${text}[`);
    expect(await team.workflow('pull_request', await team.push(), jobs)).not.toContain('--dry-run');
    await team.run('git reset -q --hard HEAD~');
  });

  it('the hourly run notices that the default branch is renamed', async () => {
    world.github.settings.defaultBranch = 'trunk';
    expect(await team.workflow('schedule', 'master', { doctor: 'failure' })).toContain('trunk are not synced');
    world.github.settings.defaultBranch = 'master';
  });

  it('a cluster that cannot call out joins with one merge', async () => {
    await team.addCluster('edge', { isIsolated: true });
    await team.run((await manual('Add a cluster'))[0]);
    await team.merge();
    await team.expectHealthy();
    await soon(async () => expect(await team.ingress('edge', 'shop.example.com')).toContain('unique-ingress-hosts'));
  });

  it("the audits of both clusters name the team's workload", async () => {
    const [, report] = await manual('Change the policies');
    await soon(async () => expect(await team.run(report)).toContain('latest-tag'));
    const { standing } = JSON.parse(await team.run('postern report -o json'));
    expect(standing.clusters.map(({ cluster, state }) => `${cluster} ${state}`)).toEqual([
      'edge current',
      'prod current',
    ]);
  });

  it('in an outage violators are refused, and an urgent exception arrives', async () => {
    world.aws.lambda.isDown = true;
    expect(await team.pod('prod', VIOLATOR, 'hotfix')).toContain('failed calling webhook');
    expect(await team.pod('edge', VIOLATOR)).toContain(DENIAL);
    await team.workflow('schedule', 'master', { doctor: 'failure' });
    const [exception] = await manual('Let one workload through', RUNBOOK);
    await team.edit('policies/urgent.yaml', () => exception);
    await team.merge(undefined, { deploy: 'failure', sync: 'failure' });
    await soon(async () => expect(await team.pod('prod', VIOLATOR, 'hotfix')).toBe('admitted'));
    await team.expectEnforcing('webhook');
  });

  it('a suspension opens one cluster, until a sync after the outage', async () => {
    await team.dispatch((await manual('Suspend a cluster with Flux or Argo CD', RUNBOOK))[0]);
    await soon(async () => expect(await team.pod('prod', VIOLATOR)).toBe('admitted'));
    world.aws.lambda.isDown = false;
    await team.dispatch('gh workflow run policies.yml', { test: 'success', deploy: 'success', sync: 'success' });
    await team.expectHealthy();
    await soon(async () => expect(await team.pod('edge', VIOLATOR, 'hotfix')).toBe('admitted'));
  });

  it('a new signing key stops no sender', async () => {
    const key = (await team.run(MAKE_KEY_BY_HAND)).trim();
    const old = (await team.run("grep -o 'ed25519:.*' postern.yaml")).trim();
    await team.edit('postern.yaml', (text) => text.replace(old, `${old}\n- ${key}`));
    await team.edit('serverless.yml', (text) => text.replace(old, `${old},${key}`));
    await team.mergeWithoutPlan();
    await team.expectEnforcing();
    await team.dispatch(USE_NEW_KEY, { test: 'success', deploy: 'success', sync: 'success' });
    await team.edit('postern.yaml', (text) => text.replace(`- ${old}\n`, ''));
    await team.edit('serverless.yml', (text) => text.replace(`${old},`, ''));
    await team.mergeWithoutPlan();
    await team.expectHealthy();
    for (const name of ['prod', 'edge'])
      await soon(async () => expect(await team.ingress(name, 'shop.example.com')).toContain('unique-ingress-hosts'));
  });

  it('a destroyed cluster leaves the fleet green', async () => {
    await world.destroyCluster('edge');
    await team.run('rm fleet/edge.yaml');
    // Its last report is not five minutes old yet.
    const { sync } = await team.merge(undefined, { labels: ['allow-any-loss'] });
    expect(sync).toContain('so its folder stays');
    await team.workflow('schedule', 'master', { doctor: 'success' });
    const [disconnect] = await manual('From the project', 'docs/operate/teardown.md');
    expect(await team.dispatch(disconnect, { sync: 'failure' })).toContain('still had its webhooks');
    await team.dispatch(`${disconnect.trim()} -f force=true`);
    expect(await world.github.git('ls-tree --name-only postern-manifests:postern-clusters')).toBe('prod');
    await team.expectHealthy();
  });

  it('a canary of an approved pull request outlasts another merge, and a rollback drops it', async () => {
    await team.run("sed -i.bak 's/hotfix/web/' policies/urgent.yaml && rm policies/urgent.yaml.bak");
    const oid = await world.github.tip(await team.push());
    await team.run('git reset -q --hard HEAD~');
    const canary = "gh workflow run policies.yml -f action=canary -f 'target=!tier' -f pull-request=12";
    const review = { state: 'APPROVED', authorAssociation: 'MEMBER', commit: { oid: 'an earlier one' } };
    world.github.pullRequests[12] = { headRefOid: oid, reviews: [review] };
    expect(await team.dispatch(canary, { sync: 'failure' })).toContain('Nobody has approved');
    review.commit.oid = oid;
    await team.dispatch(canary);
    await soon(async () => expect(await team.pod('prod', VIOLATOR)).toBe('admitted'));
    await team.edit('fleet/README.md', (text) => `${text}Ask the platform team.\n`);
    await team.mergeWithoutPlan();
    await soon(world.clusters.prod.flux.check);
    expect(await team.pod('prod', VIOLATOR)).toBe('admitted');
    await team.dispatch((await manual('Change the policies'))[2]);
    await team.expectHealthy();
  });

  it('an upgrade replaces the workflow and the sender, and keeps the key that CI has', async () => {
    const image = await world.installRelease(2);
    await team.run((await manual('With the generated workflow', 'docs/operate/upgrade.md'))[0]);
    await team.run(`grep -q job.sh ${WORKFLOW}`);
    await team.mergeWithoutPlan();
    await team.expectHealthy();
    expect(world.clusters.prod.pods.podOf('postern-facts').container.image).toBe(image);
  });

  it('the teardown locks the cluster out at no step, and leaves only the bucket', async () => {
    const { aws, github } = world;
    const blocks = (heading) => manual(heading, 'docs/operate/teardown.md');
    const [stopFlux, , uninstall] = await blocks('From a cluster with Flux or Argo CD');
    await team.run(stopFlux);
    await team.expectEnforcing();
    await team.run(uninstall);
    await soon(async () => expect(await team.pod('prod', VIOLATOR)).toBe('admitted'));
    for (const block of [...(await blocks('From the cloud')), ...(await blocks('From GitHub'))]) {
      await team.run(block.replaceAll('my-postern-bundles', aws.bucket));
      expect(await team.pod('prod', VIOLATOR)).toBe('admitted');
    }
    const kinds =
      'validatingwebhookconfigurations,mutatingwebhookconfigurations,clusterroles,clusterrolebindings,deployments,flowschemas,priorityclasses';
    expect(await team.run(`kubectl --context prod get ${kinds} -A -o name`)).not.toContain('postern');
    expect([aws.stacks, aws.functions, github.variables, github.secrets]).toEqual([{}, {}, {}, { '': {} }]);
    expect(github.settings).toMatchObject({ rulesets: [], deployKeys: [{ title: 'flux-system' }] });
    expect(await github.tip('postern-manifests')).toBeUndefined();
  });
});
