/** Whatever postern's commands do to a cluster, Flux and Argo CD go on delivering its folder. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { condaPrograms } from '../../support/conda.ts';
import { NATIVE, patching, policy, withParam } from '../../support/fixtures/manifests.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { clusterPrograms, SERVER_PROGRAMS } from '../harness/programs.ts';
import { listOf } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';
import { callApi } from '../production/api.ts';
import { argoCd, flux } from './appliers.ts';
import { installedObjects } from './judge.ts';
import { dropOwnObjectConditions, suspendAsFieldOwner } from './older-states.ts';
import { openStage } from './stage.ts';
import { playStory, SCENES } from './stories.ts';

const helm = await condaPrograms('kubernetes-helm=4.2.0');
const programs = await clusterPrograms(console.log, [...SERVER_PROGRAMS, 'flux']);

const APPLIERS = {
  Flux: (project) => flux(project, programs),
  'Argo CD': argoCd,
};

const { POSTERN_TEST_SEED } = process.env;
const SEEDS = POSTERN_TEST_SEED ? [Number(POSTERN_TEST_SEED)] : [1, ...(RUNS_ALL ? [2, 3, 4] : [])];

/** Argo CD tries no dry run first, so an outage cannot hold it back. Only the long run repeats those scenes for it. */
const scenesFor = (applier) =>
  Object.keys(SCENES).filter((name) => applier === 'Flux' || RUNS_ALL || !name.startsWith('an outage'));

async function stageFor(applier) {
  const cluster = await borrowCluster();
  onTestFinished(() => cluster.stop());
  return openStage(cluster, APPLIERS[applier], helm);
}

describe.skipIf(!helm)('after each reconciliation, the cluster equals its files', () => {
  it.each(Object.keys(APPLIERS).flatMap((applier) => SEEDS.map((seed) => [applier, seed])))(
    '%s, seed %i',
    async (applier, seed) => playStory(await stageFor(applier), seed, scenesFor(applier)),
  );
});

describe.skipIf(!helm)('a cluster as 0.9.0 has left it', () => {
  it('is named by status after a direct suspension, and the repair lets Flux go on without a gap', async () => {
    const stage = await stageFor('Flux');
    await stage.exportFiles();
    await stage.reconcile();
    await suspendAsFieldOwner(stage);
    await stage.reconcile();

    // The first change gives each webhook a new URL, which then only Flux owns. The second drops that of the trial.
    Object.assign(stage.state, { trial: undefined, mutatedEnv: 'a' });
    await stage.exportFiles();
    await stage.reconcile();
    stage.state.conditions = [];
    await stage.exportFiles();
    await expect(stage.reconcile()).rejects.toThrow(/Invalid/);

    const webhooks = async () => (await installedObjects(stage.cluster)).flatMap((object) => object.webhooks ?? []);
    const before = await webhooks();
    const { clusters } = JSON.parse(await stage.run('postern status -o json 2> /dev/null', 1));
    const [, repair] = /run `(echo .*)` in the cluster/.exec(clusters[0].reason);
    await stage.run(repair);
    expect(await webhooks()).toEqual(before);

    await stage.reconcile();
    await soon(() => stage.run('postern status'));
    // The same command does nothing once the object has changed.
    expect(await stage.run(repair, 1)).toContain('the object has been modified');
  });

  it('is opened through Git in an outage, although its webhooks and native copies refuse our objects', async () => {
    const stage = await stageFor('Flux');
    Object.assign(stage.state, { failMode: 'failClosed', broad: 'native' });
    await stage.exportFiles();
    await dropOwnObjectConditions(stage);
    await stage.reconcile();
    await stage.expectEnforcing();
    await stage.stopFunction();
    await expect(stage.reconcile()).rejects.toThrow(/ClusterRole\/postern-\w+ dry-run failed/);

    const [check] = (await stage.run('postern suspend prod --out clusters')).match(/kubectl get validating.*/);
    await stage.run(check, 1);
    await stage.reconcile();
    await stage.expectOpen();
    await stage.run(check);
    // The API server reloads its native policies a moment later than its webhooks.
    await soon(() => stage.run('kubectl create clusterrole postern-new --verb=get --resource=pods --dry-run=server'));

    await stage.startFunction();
    await stage.exportFiles();
    await stage.reconcile();
    await stage.expectEnforcing();
    await stage.reconcile();
  });
});

describe.skipIf(!helm)('a changed role that a policy denies', () => {
  const resourceRules = [
    {
      apiGroups: ['rbac.authorization.k8s.io'],
      apiVersions: ['v1'],
      operations: ['CREATE', 'UPDATE'],
      resources: ['clusterroles'],
    },
  ];
  const OWNERS = policy(
    'owners',
    "object.metadata.name != 'postern-audit' || object.metadata.?labels.?owner.hasValue()",
    {
      ...NATIVE,
      spec: { matchConstraints: { resourceRules } },
    },
  );
  /** The audit needs a new right for this policy. */
  const ENDPOINTS = policy('endpoints', 'true', { resources: ['endpoints'] });

  const exceptionIn = (printed) => JSON.parse(/and sync: (\{.*\})/.exec(printed)[1]);
  const auditRole = (stage) => callApi(stage.cluster, '/apis/rbac.authorization.k8s.io/v1/clusterroles/postern-audit');
  const hasNewRight = async (stage) => (await auditRole(stage)).rules[0].resources.includes('endpoints');

  it.each([
    ['through Git', 'KUBECONFIG=/dev/null postern suspend prod --out clusters'],
    ['directly', 'postern suspend prod --context prod'],
  ])('follows its exception, and does not stop a suspension %s', async (way, suspend) => {
    const stage = await stageFor('Flux');
    Object.assign(stage.state, { failMode: 'failClosed', more: [OWNERS] });
    await stage.exportFiles();
    await stage.reconcile();
    await stage.expectEnforcing();

    stage.state.more.push(ENDPOINTS);
    stage.state.more.push(exceptionIn(await stage.exportFiles()));
    await stage.reconcile();
    expect(await stage.exportFiles()).toContain('sync again after the cluster has applied the files');
    await stage.reconcile();
    expect(await hasNewRight(stage)).toBe(false);

    // The exception admits the role of the files, and no other.
    await stage.exportFiles();
    const tryRoles = 'kubectl apply --server-side --force-conflicts --validate=false --dry-run=server -f -';
    await soon(() => stage.run(`${tryRoles} < clusters/prod/facts.yaml`));
    expect(await stage.run(`sed s/endpoints/secrets/ clusters/prod/facts.yaml | ${tryRoles}`, 1)).toContain("'owners'");

    await stage.stopFunction();
    await expect(stage.reconcile()).rejects.toThrow(/ClusterRole\/postern-audit dry-run failed/);
    await stage.run(suspend);
    if (way === 'through Git') await stage.reconcile();
    await stage.expectOpen();

    await stage.startFunction();
    await stage.exportFiles();
    await stage.reconcile();
    await stage.expectEnforcing();
    expect(await hasNewRight(stage)).toBe(true);
  });

  it('is applied before the live facts that need it, and leaves no condition behind', async () => {
    const stage = await stageFor('Flux');
    await stage.run('kubectl create configmap limits --from-literal=name=large');
    const matchConstraints = { resourceRules: [{ ...resourceRules[0], resources: ['*'] }] };
    const owners = policy('owners', "object.metadata.name != 'postern-facts'", {
      ...NATIVE,
      spec: { matchConstraints },
    });
    Object.assign(stage.state, { lacksSender: true, failMode: 'prefilter', facts: 'live', more: [owners] });
    await stage.syncDirectly();

    stage.state.more.push(
      policy('limits', 'object.metadata.name != params.data.name', withParam({ name: 'limits', namespace: 'default' })),
    );
    stage.state.more.push(...(await stage.syncDirectly(1)).match(/and sync: .*/g).map(exceptionIn));
    await stage.syncDirectly();

    expect(await stage.run('kubectl create configmap large --dry-run=server', 1)).toContain("Policy 'limits'");
    expect(JSON.stringify(await installedObjects(stage.cluster))).not.toContain('postern/excepted-');
  });

  it('is applied by the direct sync that brings its exception', async () => {
    const stage = await stageFor('Flux');
    stage.state.more = [OWNERS];
    await stage.syncDirectly();

    stage.state.more.push(ENDPOINTS);
    stage.state.more.push(exceptionIn(await stage.syncDirectly(1)));
    expect(await hasNewRight(stage)).toBe(false);

    await stage.syncDirectly();
    expect(await hasNewRight(stage)).toBe(true);
  });
});

it.skipIf(!helm)("a provider's changes to the sender are no drift, but an edit is", async () => {
  const stage = await stageFor('Flux');
  const pod = '/spec/template/spec';
  const resourceRules = [
    { apiGroups: ['apps'], apiVersions: ['v1'], operations: ['CREATE', 'UPDATE'], resources: ['deployments'] },
  ];
  const expression = `object.spec.template.spec.tolerations.exists(t, t.key == 'kubernetes.io/arch') ? [] : [
    JSONPatch{op: 'replace', path: '${pod}/containers/0/resources/requests/cpu', value: '50m'},
    JSONPatch{op: 'add', path: '${pod}/tolerations/0', value: {'key': 'kubernetes.io/arch', 'operator': 'Exists'}}]`;
  const provider = patching('provider', expression, { spec: { matchConstraints: { resourceRules } } });
  await stage.cluster.kubectl(['create', '-f', '-'], listOf(provider));
  // The policy fails for a Deployment without tolerations, which shows that it is in force.
  await soon(() => stage.run('kubectl create deployment web --image=web:1 --dry-run=server', 1));

  const deployment = '-n postern deployment/postern-facts';
  const cpu = () => stage.run(`kubectl get ${deployment} -o 'jsonpath={..requests.cpu}'`);
  const isPlanned = async () => (await stage.run('postern sync --dry-run')).includes('apply Deployment');
  await stage.syncDirectly();
  expect([await cpu(), await isPlanned()]).toEqual(['50m', false]);

  for (const edit of [`set image ${deployment} watch=other`, `set resources ${deployment} --requests=cpu=64`]) {
    await stage.run(`kubectl ${edit}`);
    expect(await stage.run('postern sync')).toContain('apply Deployment');
    expect([await cpu(), await isPlanned()]).toEqual(['50m', false]);
  }
});
