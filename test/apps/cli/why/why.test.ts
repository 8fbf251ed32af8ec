/** `postern why` and `postern report`, over what the real function has recorded. */
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { askedObject } from '#fleet/report';
import { relationOf } from '#fleet/report/asked-object.ts';
import { encodeViolations, violationsKey } from '#runtime/bundle';
import { exception, mutation, object, policy } from '../../../support/fixtures/manifests.ts';
import { podOf, recordingProject } from '../recording-project.ts';

const FOR_PODS = { resources: ['pods'] };
const failing = (name, message, more = {}) =>
  policy(name, 'false', { ...FOR_PODS, spec: { validations: [{ expression: 'false', message }] }, ...more });
const WEB = podOf('ReplicaSet', 'web-5d8f7c9b6d');
const named = (pod, name) => ({ ...pod, metadata: { ...pod.metadata, name } });

/** The Pods of `web` are patched and denied, and then get exceptions. */
async function story() {
  const policies = [mutation('defaults', "'s3cret'", FOR_PODS), failing('tags', 'write a tag')];
  const project = await recordingProject(policies);
  for (const _ of [1, 2]) await project.send(WEB, { phase: 'mutate' });
  await project.send(named(WEB, 'web-5d8f7c9b6d-x2k9z'));
  await project.send(podOf('ReplicaSet', 'web-admin-5d8f7c9b6d'), { phase: 'mutate' });

  const objects = [{ kind: 'Deployment', name: 'web' }];
  const spared = exception('legacy', { policies: ['tags'], mutations: ['defaults'], objects, expires: '2099-03-31' });
  await project.publish([...policies, spared]);
  await project.send(WEB, { phase: 'mutate', cluster: 'dev' });
  await project.send(named(WEB, 'web-5d8f7c9b6d-b4n7q'), { cluster: 'dev' });
  return project;
}

it('prints what happened to a workload and its Pods, newest first', async () => {
  const { run } = await story();
  expect(await run('why', 'deploy/web', '-n', 'shop')).toEqual({
    code: 0,
    err: '',
    out: `Deployment shop/web since 2027-01-01T09:06:00Z, newest first:

2027-01-08T09:06:00Z  excepted in dev, revision 2
  CREATE pods web-5d8f7c9b6d-b4n7q
  tags: write a tag (allowed by exception 'legacy' until 2099-04-01T00:00:00Z)

2027-01-08T09:05:00Z  excepted in dev, revision 2
  CREATE pods of Deployment/web
  defaults: did not run (exception 'legacy' until 2099-04-01T00:00:00Z)

2027-01-08T09:03:00Z  denied in prod, revision 1
  CREATE pods web-5d8f7c9b6d-x2k9z
  tags: write a tag

2027-01-08T09:02:00Z  patched in prod, revision 1
  CREATE pods of Deployment/web, 2 times since 09:01:00Z
  defaults: changed /metadata/annotations
`,
  });
});

it('has JSON, for one cluster, also from the roll-up', async () => {
  const { run } = await story();
  for (const _ of ['files', 'roll-up']) {
    const { out } = await run('why', 'pod', 'web-5d8f7c9b6d-x2k9z', '-n', 'shop', '--cluster', 'prod', '-o', 'json');
    expect(JSON.parse(out)).toMatchObject({
      clusters: ['prod'],
      notes: [],
      events: [
        { result: 'denied', policy: 'tags', revision: 1, time: '2027-01-08T09:03:00.000Z' },
        { result: 'patched', policy: 'defaults', paths: ['/metadata/annotations'], count: 2 },
      ],
    });
  }
});

it('keeps the same denial of two revisions apart, which the report counts together', async () => {
  const { run, send, publish, tick } = await recordingProject([failing('tags', 'no')]);
  await send(named(WEB, 'a'));
  await publish([failing('tags', 'no'), policy('other')]);
  tick(3_600);
  await send(named(WEB, 'a'));

  const json = async (...args) => JSON.parse((await run(...args, '-n', 'shop', '-o', 'json')).out);
  expect((await json('why', 'po/a')).events.map(({ revision }) => revision)).toEqual([2, 1]);
  expect((await json('why', 'po/a', '--since', '1h')).events).toHaveLength(1);
  expect((await json('report')).objects).toMatchObject([{ count: 2 }]);
});

it('the report has the denied objects and the patches', async () => {
  const { run } = await story();
  const { out } = await run('report');
  expect(out).toContain('  prod: pods shop/web-5d8f7c9b6d-x2k9z, 1 time, last on 2027-01-08\n    tags: write a tag\n');
  expect(out).toMatch(/^MUTATION +PATCHED +EXCEPTED +WORKLOADS\ndefaults +3 +1 +2$/m);
  expect(out).toMatch(/^Deployment\/web +shop +defaults +2 +1 +prod$/m);
  expect((await run('report', '-o', 'html')).out).toContain('<td>/metadata/annotations<small>defaults</small></td>');
  expect(JSON.parse((await run('report', '-o', 'json', '-n', 'blog')).out).patches.workloads).toEqual([]);
});

it('an exception that spared only a mutation counts as used', async () => {
  const spared = exception('legacy', { mutations: ['defaults'], expires: '2099-03-31' });
  const { run, send } = await recordingProject([mutation('defaults', "'x'", FOR_PODS), spared]);
  await send(WEB, { phase: 'mutate' });
  expect(JSON.parse((await run('report', '-o', 'json')).out)).toMatchObject({ unusedExceptions: [], unmatched: [] });
});

describe('without a record', () => {
  it('it says what the reason can be', async () => {
    const { run, send } = await recordingProject([policy('plain')]);
    await send(object('ConfigMap', 'web', 'shop'));
    const { code, out } = await run('why', 'cm/web', '-n', 'shop');

    expect(code).toBe(0);
    expect(out).toMatch(/^Nothing is recorded about ConfigMap shop\/web .*none at all of dev in.*compliant.*was down/s);
    expect(out).toMatch(/dry run.*denied.*Flux/s);
  });

  it('it advises `keepRecords` only to a project without it', async () => {
    const { run, folder } = await recordingProject([policy('plain')]);
    expect((await run('why', 'cm/web')).out).toContain('keepRecords');

    await appendFile(join(folder, 'postern.yaml'), 'keepRecords: true\n');
    expect((await run('why', 'cm/web')).out).not.toContain('keepRecords');
  });

  it.each([
    [['deploy/web'], 'there are records of this name in shop'],
    [['deplyo/web', '-n', 'shop'], '`deplyo` is not a built-in kind'],
  ])('%j gets a hint', async (args, hint) => {
    expect((await (await story()).run('why', ...args)).out).toContain(hint);
  });

  it('it says that records were lost', async () => {
    const { run, store } = await recordingProject([]);
    const batch = { violations: [], reviews: 1, matched: new Map(), dropped: 0, droppedPatches: 1 };
    await store.putIfAbsent(violationsKey('prod', Date.parse('2027-01-08'), '0001'), await encodeViolations(batch));
    expect((await run('why', 'cm/web')).out).toContain('Some records of prod were not kept');
  });
});

it.each([
  [[], 'name one object as <kind>/<name>'],
  [['web'], 'name one object as <kind>/<name>'],
  [['deploy/a', 'deploy/b'], 'name one object as <kind>/<name>'],
  [['deploy/web', '-n', 'Shop'], 'is not the name of a namespace'],
  [['deploy/web', '--cluster', 'prd'], 'the cluster `prd` does not exist'],
])('%j is bad input', async (args, text) => {
  const { run } = await recordingProject([]);
  expect(await run('why', ...args)).toMatchObject({ code: 2, err: expect.stringContaining(text) });
});

it.each([
  ['Deployment/web', 'deployments.apps/scale', 'web', undefined, true],
  ['deployments.v1.apps/web', 'deployments.apps', 'web', 'Shop/main', true],
  ['deploy/web', 'services', 'web', undefined, false],
  ['deploy/web', 'replicasets.apps', 'web-5d8f7c9b6d', undefined, true],
  ['deploy/web', 'pods', 'web-5d8f7c9b6d-*', undefined, true],
  ['deploy/web', 'pods/exec', 'web-5d8f7c9b6d-x2k9z', undefined, true],
  ['deploy/web', 'pods', 'web-admin-5d8f7c9b6d-*', undefined, false],
  ['deploy/web', 'pods', 'web-5d8f7c9b6d-x2k9z', 'DaemonSet/web-5d8f7c9b6d', false],
  ['deploy/web', 'pods', undefined, 'StatefulSet/web', false],
  ['rs/web-5d8f7c9b6d', 'pods', 'web-5d8f7c9b6d-x2k9z', 'Deployment/web', true],
  ['job/backup-29453760', 'pods', undefined, 'CronJob/backup', true],
  ['cj/backup', 'pods', 'backup-29453760-x2k9z', undefined, true],
  ['sts/db', 'persistentvolumeclaims', 'data-db-0', undefined, true],
  ['po/db-0', 'pods', undefined, 'StatefulSet/db', true],
  ['po/db-0', 'pods', 'db-1', 'StatefulSet/db', false],
  ['po/runner-x2k9z', 'pods', 'runner-*', undefined, true],
  ['po/runner-big-x2k9z', 'pods', 'runner-*', undefined, false],
  ['rollout/canary', 'rollouts.argoproj.io', 'canary', undefined, true],
  ['rollouts.argoproj.io/canary', 'pods', undefined, 'Rollout/canary', true],
  ['svc/web', 'services.serving.knative.dev', 'web', undefined, false],
  ['service.serving.knative.dev/web', 'services.serving.knative.dev', 'web', undefined, true],
])('%s, and a record of %s %s with the workload %s: %s', (asked, resource, name, workload, expected) => {
  expect(relationOf(askedObject(asked), { resource, name, workload }) !== 'none').toBe(expected);
});

it('counts the denied Pods of a workload together, though each has another name', async () => {
  const { run, send } = await recordingProject([failing('tags', 'write a tag')]);
  for (const suffix of ['x2k9z', 'b4n7q', 'm7w2d']) await send(named(WEB, `web-5d8f7c9b6d-${suffix}`));

  const { out } = await run('why', 'deploy/web', '-n', 'shop');
  expect(out.match(/CREATE .*/g)).toEqual(['CREATE pods of Deployment/web, 3 times since 09:01:00Z']);

  const jsonOf = async (...args) => JSON.parse((await run(...args, '-o', 'json')).out);
  expect((await jsonOf('report')).objects).toMatchObject([
    { name: expect.stringMatching(/^web-5d8f7c9b6d-\w{5}$/), count: 3 },
  ]);
  expect((await run('report')).out).toContain('or others of its workload, 3 times');
  for (const suffix of ['x2k9z', 'b4n7q', 'm7w2d']) {
    const asked = ['why', `pod/web-5d8f7c9b6d-${suffix}`, '-n', 'shop'];
    expect((await jsonOf(...asked)).events).toMatchObject([{ uncertain: true }]);
    expect((await run(...asked)).out).toContain('counts all pods of Deployment/web together');
  }
});

it('keeps the Jobs of a CronJob apart, also if each was denied twice', async () => {
  const resourceRules = [{ apiGroups: ['batch'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['jobs'] }];
  const { run, send } = await recordingProject([
    policy('jobs', 'false', { spec: { matchConstraints: { resourceRules } } }),
  ]);
  const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'CronJob', name: 'backup', uid: 'u', controller: true }];
  for (const name of ['backup-29453760', 'backup-29453760', 'backup-29453880', 'backup-29453880'])
    await send({ ...object('Job', name, 'shop', { ownerReferences }), apiVersion: 'batch/v1' });

  const jsonOf = async (...args) => JSON.parse((await run(...args, '-o', 'json')).out);
  const { events } = await jsonOf('why', 'job/backup-29453760', '-n', 'shop');
  expect(events.map(({ count, uncertain }) => [count, uncertain])).toEqual([[2, undefined]]);
  expect((await jsonOf('why', 'job/backup-29453820', '-n', 'shop')).events).toEqual([]);
  expect((await jsonOf('report')).objects).toMatchObject([{ count: 4, byWorkload: true }]);
});

it('names dry runs if it has events, but no denial', async () => {
  const { run, send } = await recordingProject([
    policy('warns', 'false', { binding: { validationActions: ['Warn'] } }),
    policy('denies'),
  ]);
  await send(object('ConfigMap', 'bad'), { dryRun: true });
  for (const name of ['good', 'bad']) await send(object('ConfigMap', name));

  expect((await run('why', 'cm/good')).out).toContain('A dry run leaves no record');
  expect((await run('why', 'cm/bad')).out).not.toMatch(/dry run|2 times/);
});
