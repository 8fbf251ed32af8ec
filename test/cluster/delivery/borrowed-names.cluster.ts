/** A changed object with one of postern's names gets the verdict that it gets under another name, whoever writes it. */
import { expect, it, onTestFinished } from 'vitest';
import { installedObjects } from '#fleet/operations/installation/installation.ts';
import { scopeOf } from '#runtime/facts';
import {
  compile,
  object as manifest,
  NATIVE,
  policy,
  resourceOf,
  withParam,
} from '../../support/fixtures/manifests.ts';
import { random } from '../../support/random.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { clusterPrograms, SERVER_PROGRAMS } from '../harness/programs.ts';
import { listOf } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';
import { callApi } from '../production/api.ts';
import { flux, keyOf } from './appliers.ts';
import { collectionPath, verdictOn } from './judge.ts';
import { openStage } from './stage.ts';

const programs = await clusterPrograms(console.log, [...SERVER_PROGRAMS, 'flux']);
const SEED = Number(process.env.POSTERN_TEST_SEED ?? 1);

const VIEW = compile([policy('limits', 'true', withParam({ name: 'limits', namespace: 'default' }))]);
const RENDERED = installedObjects(
  {
    project: { store: 'store', url: 'https://function.example', publicKeys: [], image: 'registry.example/postern:1' },
    name: 'prod',
    settings: { sender: true },
    source: 'live',
    credentials: { senderKey: 'key', keys: ['key'] },
    audited: [VIEW],
    reports: 'write',
    hasPriority: true,
    hasCopy: true,
    kubernetes: '1.36',
  },
  scopeOf(VIEW),
);

const resources = [...new Set(RENDERED.map(resourceOf))];
const resourceRules = [{ apiGroups: ['*'], apiVersions: ['v1'], operations: ['*'], resources }];
const approval = (more) =>
  policy(
    'approval',
    "object != null && has(object.metadata.annotations) && 'approved' in object.metadata.annotations",
    {
      ...more,
      spec: { matchConstraints: { resourceRules } },
    },
  );

/** Each changes an object in place, and returns something falsy if it does not fit the object's kind. */
const CHANGES = {
  subject: ({ subjects }, { pick }) =>
    subjects?.push({ kind: 'Group', name: pick(['system:unauthenticated', 'shop']) }),
  rule(object, { pick }) {
    const rule = { apiGroups: [''], resources: [pick(['secrets', 'pods'])], verbs: [pick(['list', 'watch', '*'])] };
    return object.kind.endsWith('Role') && Object.assign(object, { rules: [...(object.rules ?? []), rule] });
  },
  label: ({ metadata }, { pick }) =>
    Object.assign(metadata, {
      labels: { [`rbac.authorization.k8s.io/aggregate-to-${pick(['view', 'edit'])}`]: 'true' },
    }),
  aggregation: (object) =>
    object.kind === 'ClusterRole' && Object.assign(object, { aggregationRule: { clusterRoleSelectors: [{}] } }),
  image: ({ spec }, { int }) =>
    spec?.template && Object.assign(spec.template.spec.containers[0], { image: `other:${int(9)}` }),
  namespace: ({ metadata }) => metadata.namespace && Object.assign(metadata, { namespace: 'kube-public' }),
  'dropped field': (object) => object.subjects && delete object.subjects,
};

const renamed = (object) => ({ ...object, metadata: { ...object.metadata, name: `team-${object.metadata.name}` } });

/** Returns a changed copy, or `undefined`. Equal seeds give equal changes. */
function changed(object, change, seed) {
  const chance = random(seed);
  const copy = structuredClone(object);
  if (chance.chance(0.2)) copy.metadata.annotations.approved = 'yes';
  return CHANGES[change](copy, chance) ? copy : undefined;
}

const SAMPLES = RENDERED.flatMap((object) => Object.keys(CHANGES).map((change) => ({ object, change })))
  .map((sample, index) => ({ ...sample, seed: SEED * 1_000 + index }))
  .filter(({ object, change, seed }) => changed(object, change, seed));

it(`seed ${SEED}: with the function up and down, under a native copy, and in check`, async () => {
  const cluster = await borrowCluster();
  onTestFinished(() => cluster.stop());
  const stage = await openStage(cluster, (project) => flux(project, programs));
  await stage.run(`kubectl create clusterrole roles --verb='*' --resource='*.rbac.authorization.k8s.io'
    kubectl create clusterrolebinding roles --clusterrole=roles --user=jane
    kubectl -n kube-public create rolebinding postern-probe --clusterrole=edit --group=shop`);
  for (const object of [...RENDERED, ...RENDERED.map(renamed)]) await callApi(cluster, collectionPath(object), object);

  const pathOf = (object) => `${collectionPath(object)}/${object.metadata.name}`;
  /** Admission comes before the test whether a name is taken. */
  const passes = (path, body, method) =>
    callApi(cluster, `${path}?dryRun=All`, body, method).then(
      () => true,
      ({ message }) => {
        expect(message).toMatch(/'approval'|failed calling webhook|already exists/);
        return message.includes('already exists');
      },
    );

  async function verdictsOn(object, change, seed) {
    const created = changed(object, change, seed);
    const verdicts = [await passes(collectionPath(created), created, 'POST')];
    if (change === 'namespace') return verdicts;

    const updated = changed(await callApi(cluster, pathOf(object)), change, seed);
    return [...verdicts, await passes(pathOf(object), updated, 'PUT')];
  }

  async function expectEqualVerdicts(samples = SAMPLES) {
    const role = renamed(RENDERED.find(({ kind }) => kind === 'ClusterRole'));
    await soon(async () => expect(await passes(pathOf(role), undefined, 'DELETE')).toBe(false));

    const seen = new Set();
    for (const { object, change, seed } of samples) {
      const expected = await verdictsOn(renamed(object), change, seed);
      expect(await verdictsOn(object, change, seed), `${keyOf(object)}: ${change}`).toEqual(expected);
      seen.add(expected[0]);
    }
    expect(seen.size).toBe(2);

    // What Flux needs still passes, but not for a lesser user, nor for an object that postern has not installed.
    for (const path of RENDERED.map(pathOf))
      expect(
        [await passes(path, await callApi(cluster, path), 'PUT'), await passes(path, undefined, 'DELETE')],
        path,
      ).toEqual([true, true]);
    for (const target of ['clusterrole postern-audit --as jane', 'rolebinding postern-probe -n kube-public'])
      expect(await stage.run(`kubectl delete --dry-run=server ${target}`, 1)).toMatch(/'approval'|failed calling/);

    // An exported suspension adds one annotation. Any other is a change.
    const path = pathOf(RENDERED.find(({ kind }) => kind === 'ClusterRole'));
    for (const [key, expected] of Object.entries({ 'kustomize.toolkit.fluxcd.io/reconcile': true, other: false })) {
      const role = await callApi(cluster, path);
      role.metadata.annotations[key] = 'disabled';
      expect(await passes(path, role, 'PUT'), key).toBe(expected);
    }
  }

  Object.assign(stage.state, { lacksSender: true, failMode: 'prefilter', more: [approval()] });
  await stage.exportFiles();
  await stage.applier.reconcile();
  await expectEqualVerdicts();

  stage.state.more = [approval(NATIVE)];
  await stage.exportFiles();
  await stage.stopFunction();
  // An outage admits everything in the namespace postern, and so the Namespace itself, but none of another name.
  await expectEqualVerdicts(SAMPLES.filter(({ object }) => object.kind !== 'Namespace'));

  await stage.applier.reconcile();
  await stage.run('kubectl delete validatingwebhookconfiguration postern');
  const forWebhooksOnly = manifest('ConfigMap', stage.state.violator, 'default', { annotations: { approved: 'yes' } });
  await soon(async () => expect(await verdictOn(cluster, forWebhooksOnly)).toBe('admitted'));
  await expectEqualVerdicts();

  const objects = SAMPLES.map(({ object, change, seed }) => changed(object, change, seed));
  const checked = async (all) => {
    await stage.write('objects.json', listOf(all));
    const results = JSON.parse(await stage.run('postern check objects.json -o json 2> /dev/null', 1));
    return results.map(({ result }) => result);
  };
  const expected = await checked(objects.map(renamed));
  expect(expected).toContain('denied');
  expect(await checked(objects)).toEqual(expected);
});
