/** `postern why`, judged by what the function has answered. `POSTERN_TEST_SEED` gives other workloads. */
import { describe, expect, it } from 'vitest';
import { askedObject, eventsOf } from '#fleet/report';
import { readViolations } from '#fleet/report/store.ts';
import { encodeViolations, violationsKey } from '#runtime/bundle';
import { exception, mutation, object, policy } from '../../../support/fixtures/manifests.ts';
import { random as seeded } from '../../../support/random.ts';
import { podOf, recordingProject } from '../recording-project.ts';

const SEED = Number(process.env.POSTERN_TEST_SEED ?? 1);
const READING = { names: [], since: Date.parse('2027-01-08'), isDetailed: true, onProgress() {}, onUncached() {} };
const FOR_PODS = { resources: ['pods'] };
const WEB = podOf('ReplicaSet', 'web-5d8f7c9b6d');

const patching = (name, expression, more = FOR_PODS) => {
  const step = expression.startsWith('[')
    ? { patchType: 'JSONPatch', jsonPatch: { expression } }
    : { patchType: 'ApplyConfiguration', applyConfiguration: { expression } };
  return mutation(name, '', { ...more, spec: { mutations: [step] } });
};
const why = async ({ run }, asked) => JSON.parse((await run('why', asked, '-n', 'shop', '-o', 'json')).out);

/** Objects as their controllers name them. Each has `ref` for `why`, and `owners`, its controller first. */
function workloads({ pick, int, chance }) {
  const letters = (alphabet, length) => Array.from({ length }, () => pick([...alphabet])).join('');
  const made = (kind, name, owners = [], more = {}) => ({ kind, name, ref: `${kind}/${name}`, owners, ...more });
  const generated = (generateName, owners, more) => {
    const name = generateName.slice(0, 58) + letters('bcdfghjklmnpqrstvwxz2456789', 5);
    return made('Pod', name, owners, { generateName, ...more });
  };
  const jobWithPod = (name, owners = []) => {
    const job = made('Job', name, owners);
    // The Pod of an indexed Job keeps its index, and loses the end of the Job's name.
    return [job, generated(chance(0.5) ? `${name}-` : `${name.slice(0, 55)}-${int(10)}-`, [job, ...owners])];
  };

  const families = {
    Deployment: (top) =>
      [letters('456789bcdf', 10), letters('456789bcdf', 9)].flatMap((hash) => {
        const set = made('ReplicaSet', `${top.name}-${hash}`, [top]);
        const pod = generated(`${set.name}-`, [set, top], { hash });
        return [set, pod, made('PersistentVolumeClaim', `${pod.name}-scratch`, [pod, set, top])];
      }),
    StatefulSet: (top) =>
      ['data', 'wal-log'].flatMap((template, index) => [
        made('Pod', `${top.name}-${index}`, [top]),
        made('PersistentVolumeClaim', `${template}-${top.name}-${index}`, [top], { hidesOwner: chance(0.7) }),
      ]),
    CronJob: (top) =>
      [29_453_760 + int(60), 29_453_860, 'manual-x7k'].flatMap((run) => jobWithPod(`${top.name}-${run}`, [top])),
    DaemonSet: (top) => [generated(`${top.name}-`, [top])],
    TaskRun: (top) => [made('Pod', `${top.name}-pod`, [top]), generated('worker-', [top])],
  };

  return ['web', 'my-web', 'web-admin', 'a'.repeat(48 + int(5))].flatMap((name) => [
    ...Object.entries(families).flatMap(([kind, childrenOf]) => [made(kind, name), ...childrenOf(made(kind, name))]),
    ...jobWithPod(name),
    ...jobWithPod(`${name}-${pick(['20270108', '1799400000'])}`),
  ]);
}

const VERSIONS = {
  Pod: 'v1',
  PersistentVolumeClaim: 'v1',
  Job: 'batch/v1',
  CronJob: 'batch/v1',
  TaskRun: 'ci.test/v1',
};

/** The API server generates a name only after the mutations. */
function manifestOf({ kind, name, generateName, hash = '', owners, hidesOwner }, id, phase) {
  const controllers = hidesOwner ? [] : owners.slice(0, 1);
  const metadata = {
    ...(generateName && phase === 'mutate' ? { generateName } : { name, generateName }),
    namespace: 'shop',
    labels: { id, 'pod-template-hash': hash },
    ownerReferences: controllers.map(({ kind, name }) => ({
      apiVersion: 'v1',
      kind,
      name,
      uid: 'u',
      controller: true,
    })),
  };
  return { apiVersion: VERSIONS[kind] ?? 'apps/v1', kind, metadata };
}

it('misses no denial or patch, and gives none to another object without saying so', { timeout: 120_000 }, async () => {
  // The message and the patched path tell which request an event is of.
  const resourceRules = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE'], resources: ['*'] }];
  const validations = [{ expression: 'false', messageExpression: 'string(object.metadata.labels.id)' }];
  const project = await recordingProject([
    policy('deny', '', { spec: { matchConstraints: { resourceRules }, validations } }),
    patching('mark', '[JSONPatch{op: "add", path: "/metadata/labels/" + object.metadata.labels.id, value: "x"}]', {
      resources: ['pods', 'persistentvolumeclaims'],
    }),
  ]);

  const objects = workloads(seeded(SEED));
  const happened = new Map();
  for (const [index, sent] of objects.entries()) {
    for (const phase of ['mutate', 'validate']) {
      const id = `id-${index}`;
      const { response } = await project.send(manifestOf(sent, id, phase), { phase });
      if (response.patch) happened.set(`patched ${id}`, sent);
      if (!response.allowed) happened.set(`denied ${id}`, sent);
    }
  }
  expect(happened.size).toBeGreaterThan(1.5 * objects.length);

  const found = await readViolations(project.store, { ...READING, now: Date.parse('2027-01-09') });
  const faults = objects.flatMap(({ ref }) => {
    const isOwn = (sent) => [sent, ...sent.owners].some((owner) => owner.ref === ref);
    const events = eventsOf(found, askedObject(ref));
    const shown = new Map(events.map((event) => [`${event.result} ${/id-\d+/.exec(event.message)}`, event]));

    return [...happened].flatMap(([what, sent]) => {
      const event = shown.get(what);
      const isOfCronJob = sent.owners.some(({ kind }) => kind === 'CronJob');
      const rules = {
        misses: !event && isOwn(sent),
        claims: event && !event.uncertain && !isOwn(sent),
        doubts: event?.uncertain && event.result === 'denied' && sent.ref === ref,
        'names a CronJob for': event?.workload?.startsWith('CronJob/') && !isOfCronJob,
      };
      return Object.keys(rules).flatMap((fault) => (rules[fault] ? `${ref} ${fault} ${what}: ${sent.ref}` : []));
    });
  });
  expect(faults).toEqual([]);
});

it('says that a patch may be that of another Pod', async () => {
  const { run, send } = await recordingProject([mutation('defaults', "'x'", FOR_PODS)]);
  await send(WEB, { phase: 'mutate' });

  expect((await run('why', 'pod/web-7db6486c48-lqtxd', '-n', 'shop')).out).toContain('may be about another');
  expect((await run('why', 'deploy/web', '-n', 'shop')).out).not.toContain('may be');
  expect((await why({ run }, 'pod/web-admin-7db6486c48-lqtxd')).events).toEqual([]);
});

it('the report keeps a real name in each row of a workload', async () => {
  const warning = { ...FOR_PODS, binding: { validationActions: ['Warn'] } };
  const { run, send } = await recordingProject([policy('tags', 'false', FOR_PODS), policy('probes', 'false', warning)]);
  const names = ['web-5d8f7c9b6d-x2k9z', 'web-5d8f7c9b6d-b4n7q'];
  for (const name of names) await send(podOf('ReplicaSet', 'web-5d8f7c9b6d', { name }));

  const { objects, policies } = JSON.parse((await run('report', '-o', 'json')).out);
  const kept = names.find((name) => name === objects[0].name);
  expect(objects).toMatchObject(Array(2).fill({ name: kept, count: 2 }));
  expect(policies.find(({ name }) => name === 'probes').wouldHit).toEqual([`prod: pods shop/${kept}`]);
  expect((await run('report', '-o', 'openreports')).out).toContain(`"name": "${kept}"`);
});

describe('an error that denies', () => {
  const SECRET = 'object.metadata.labels.secret';
  const adding = (path, value = '"x"') => patching('p', `[JSONPatch{op: "add", path: ${path}, value: ${value}}]`);
  const inVariable = { variables: [{ name: 'team', expression: 'object.metadata.labels.owner' }] };

  it.each([
    ['add operation does not apply: doc is missing path: /metadata/annotations/x', adding('"/metadata/annotations/x"')],
    ['doc is missing path: /metadata/annotations/*', adding(`"/metadata/annotations/" + ${SECRET}`)],
    ['doc is missing path: /status/a/*', adding('"/status/a/" + request.userInfo.username')],
    ['Unable to remove nonexistent key: /spec/x', patching('p', '[JSONPatch{op: "remove", path: "/spec/x"}]')],
    ['unknown field: spec.nodeSelecter', adding('"/spec/nodeSelecter"', SECRET)],
    ['cannot unmarshal string: .spec.priority', adding('"/spec/priority"', SECRET)],
    ['field not declared in schema: .spec.typo', patching('p', `Object{spec: Object.spec{typo: ${SECRET}}}`)],
    ['or structs: .spec.nodeSelector', patching('p', `Object{spec: Object.spec{nodeSelector: {"a": ${SECRET}}}}`)],
    ['resulted in error: quantities must match', policy('p', `quantity(${SECRET}).isInteger()`, FOR_PODS)],
    ['no such key: owner', policy('p', 'variables.team == ""', { ...FOR_PODS, spec: inVariable })],
    ['no such key', policy('p', `object.spec[${SECRET}] == ""`, FOR_PODS)],
    ['no such key: absent', policy('p', `object.absent == "${'x'.repeat(2_000)}"`, FOR_PODS)],
  ])('is shown with "%s", and without values', async (cause, manifests) => {
    const project = await recordingProject([manifests]);
    const phase = manifests[0].kind.startsWith('Mutating') ? 'mutate' : 'validate';
    const pod = podOf('Job', 'web', { generateName: 'web-', labels: { secret: 's3cret' } });
    const { line } = await project.send(pod, { phase, userInfo: { username: 'jane' } });

    const { events } = await why(project, 'job/web');
    expect(events).toMatchObject([{ result: 'failed', deniedByError: true }]);
    expect(events[0].message.slice(-cause.length), events[0].message).toBe(cause);
    expect(line + JSON.stringify(events)).not.toMatch(/s3cret|jane/);
  });

  it('is told from one that is ignored, also in a denied request', async () => {
    const ignoring = policy('ignoring', 'object.absent == 1', { spec: { failurePolicy: 'Ignore' } });
    const { run, send } = await recordingProject([ignoring, policy('strict', 'object.absent == 1')]);
    await send(object('ConfigMap', 'web'));

    const { out } = await run('why', 'cm/web');
    expect(out).toMatch(/ failed in prod.*\n.*\n {2}ignoring:/);
    expect(out).toMatch(/ denied by an error in prod.*\n.*\n {2}strict:/);
  });
});

it.each([
  ['of the workload', {}, 1],
  ['from a mutation', { policies: undefined, mutations: ['defaults'] }, 1],
  ['that still held', { expires: '2027-01-08T10:00:00Z' }, 0],
  ['of another workload', { objects: [{ kind: 'Deployment', name: 'blog' }] }, 0],
  ['of another namespace', { namespaces: ['blog'] }, 0],
  ['of another cluster', { clusters: ['dev'] }, 0],
])('an ended exception is named only if it explains an event: one %s', async (_, changes, count) => {
  const objects = [{ kind: 'Deployment', name: 'web' }];
  const grace = exception('grace', { policies: ['tags'], objects, expires: '2027-01-08T08:00:00Z', ...changes });
  const policies = [policy('tags', 'false', FOR_PODS), mutation('defaults', "'x'", FOR_PODS)];
  const project = await recordingProject([...policies, grace]);
  for (const phase of ['mutate', 'validate']) await project.send(WEB, { phase });
  project.tick(7_200);
  await project.publish(policies);

  const note = expect.stringMatching(/^The exception grace of team-shop, from \w+, ended at 2027-01-08T08:00:00Z/);
  const { events, notes } = await why(project, 'deploy/web');
  const ofDryRuns = events.some(({ result }) => result === 'denied') ? [] : [expect.stringContaining('A dry run')];
  expect(notes).toEqual([...Array(count).fill(note), ...ofDryRuns]);
});

it('a denial of an older function stays one, though it quotes the note of an exception', async () => {
  const project = await recordingProject([]);
  const time = '2027-01-08T08:00:00Z';
  const message = "no (allowed by exception 'forged' until 2099-01-01T00:00:00Z)";
  const violations = [{ time, action: 'Deny', message, resource: 'pods', namespace: 'shop', name: 'web', count: 1 }];
  const batch = await encodeViolations({ violations, reviews: 1, matched: new Map(), dropped: 0 });
  await project.store.putIfAbsent(violationsKey('prod', Date.parse(time), '0001'), batch);

  expect((await why(project, 'pod/web')).events).toMatchObject([{ result: 'denied' }]);
});
