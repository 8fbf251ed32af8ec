/** Whatever postern's commands do to a cluster, Flux and Argo CD go on delivering its folder. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { condaPrograms } from '../../support/conda.ts';
import { patching } from '../../support/fixtures/manifests.ts';
import { commitOf } from '../../support/releases.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { oldRelease } from '../harness/old-release.ts';
import { clusterPrograms, SERVER_PROGRAMS } from '../harness/programs.ts';
import { listOf } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';
import { argoCd, flux } from './appliers.ts';
import { installedObjects } from './judge.ts';
import { openStage } from './stage.ts';
import { playStory, SCENES } from './stories.ts';

const helm = await condaPrograms('kubernetes-helm=4.2.0');
const programs = await clusterPrograms(console.log, [...SERVER_PROGRAMS, 'flux']);
/** 0.9.0, the last release that left its field manager behind, and whose webhooks judged postern's own objects. */
const OLD = await oldRelease(commitOf('0.9.0'));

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

describe.skipIf(!helm || !OLD)('a cluster as 0.9.0 has left it', () => {
  it('is named by status after a direct suspension, and the repair lets Flux go on without a gap', async () => {
    const stage = await stageFor('Flux');
    await stage.exportFiles();
    await stage.reconcile();
    await stage.run(`node ${OLD} suspend prod --context prod`);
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
    await stage.exportFiles(`node ${OLD}`);
    await stage.reconcile();
    await stage.expectEnforcing();
    await stage.stopFunction();
    await expect(stage.reconcile()).rejects.toThrow(/ClusterRole\/postern-\w+ dry-run failed/);

    const [check] = (await stage.run('postern suspend prod --out clusters')).match(/kubectl get validating.*/);
    await stage.run(check, 1);
    await stage.reconcile();
    await stage.expectOpen();
    await stage.run(check);

    await stage.startFunction();
    await stage.exportFiles();
    await stage.reconcile();
    await stage.expectEnforcing();
    await stage.reconcile();
  });
});

it.skipIf(!helm)('somebody who may write roles, but not webhooks, gains nothing by one of our names', async () => {
  const stage = await stageFor('Flux');
  await stage.run(`kubectl create clusterrole roles --verb='*' --resource='*.rbac.authorization.k8s.io,deployments,configmaps'
    kubectl create clusterrolebinding roles --clusterrole=roles --user=jane`);
  await stage.write(
    'objects.json',
    listOf([
      { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name: 'postern-reports' } },
      { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'Role', metadata: { name: 'postern-audit' } },
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'postern-facts', namespace: 'postern' } },
      // Not ours: it is in another namespace.
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'postern-facts', namespace: 'default' } },
    ]),
  );
  const denials = async (flags) => {
    const printed = await stage.run(`kubectl create --dry-run=server --validate=false -f objects.json ${flags}`, 1);
    return printed.match(/Policy 'broad'/g).length;
  };

  Object.assign(stage.state, { lacksSender: true, broad: 'webhook', failMode: 'prefilter' });
  await stage.exportFiles();
  await stage.reconcile();
  await soon(async () => expect([await denials('--as jane'), await denials('')]).toEqual([4, 1]));

  // The native copy alone.
  stage.state.broad = 'native';
  await stage.exportFiles();
  await stage.reconcile();
  await stage.run('kubectl delete validatingwebhookconfiguration postern');
  await stage.expectOpen();
  await soon(async () => expect([await denials('--as jane'), await denials('')]).toEqual([4, 1]));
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
