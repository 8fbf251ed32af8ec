/** `check --draft-exceptions` excepts what fails today and nothing else, and `report` says what nothing needs any more. */
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { paramAdvice } from '#authoring/check/drafts/advice.ts';
import { forNextRuns } from '#authoring/check/drafts/generated-violators.ts';
import { buildRequest, clusterKindsFor, podOf } from '#authoring/simulate';
import { clusterKey, encodeBundle, encodeCluster, encodeViolations, publish, violationsKey } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { judgeOf } from '../../../compiler/prefilter/judge.ts';
import { FOREIGN_POLICIES } from '../../../policies/foreign-policies.ts';
import { compile, exception, policy } from '../../../support/fixtures/manifests.ts';
import { shippedDenying } from '../../../support/fixtures/workloads.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

let folder = '';
const at = (name) => join(folder, name);
const list = (...items) => JSON.stringify({ apiVersion: 'v1', kind: 'List', items: items.flat() });
const run = (...args) => runPostern([...args, '--project', folder], { env: { PATH: `${folder}:${process.env.PATH}` } });
const draft = async (...args) => {
  const { code, out, err } = await run('check', ...args, '--draft-exceptions', '2027-03-31');
  const scopes = parseAllDocuments(out).map((one) => {
    const { checks, containers, objects } = one.toJS().spec;
    return [objects.map(({ kind, name }) => `${kind} ${name}`), checks ?? 'all', containers ?? 'all'].join(' | ');
  });
  return { code, out, err, scopes };
};
const validations = [
  { expression: '!object.spec.?hostNetwork.orValue(false) // check: host-network', message: 'no host network' },
  { expression: "object.spec.containers.all(c, c.image != 'latest') // check: tags", message: 'no tag' },
  { expression: "object.spec.containers.exists(c, c.name != 'alone')", message: 'Needs company.' },
];
const PODS = policy('pods', '', { resources: ['pods'], spec: { validations } });
const containers = (images) => Object.entries(images).map(([name, image]) => ({ name, image }));
const daemonSet = (name, images, more = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: { name, namespace: 'shop' },
  spec: {
    selector: { matchLabels: { a: 'b' } },
    template: { metadata: { labels: { a: 'b' } }, spec: { containers: containers(images), ...more } },
  },
});
const check = async (...objects) => {
  await writeFile(at('objects.json'), list(objects));
  return (await run('check', at('objects.json'))).code;
};

beforeEach(async () => {
  folder = temporaryFolder('drafts');
  await mkdir(at('policies'));
  await writeFile(at('postern.yaml'), 'store: store\nclusters: {prod: {kubernetes: "1.36"}}\n');
  await writeFile(at('policies/all.json'), list(PODS));
});

it('a draft has the checks and containers that fail, and lets no other pass', async () => {
  const host = { hostNetwork: true };
  const today = [
    daemonSet('agent', { app: 'latest', proxy: 'a:1' }, host),
    daemonSet('exporter', { app: 'a:1' }, host),
    daemonSet('lonely', { alone: 'a:1' }),
  ];
  expect(await check(...today)).toBe(1);
  const { out, scopes } = await draft(at('objects.json'));
  expect(scopes).toEqual([
    'DaemonSet agent,DaemonSet exporter | host-network | all',
    expect.stringMatching(/^DaemonSet lonely \| needs-company-\w{6} \| all$/),
    'DaemonSet agent | tags | app',
  ]);
  await writeFile(at('policies/drafts.yaml'), out);
  expect([await check(...today), (await draft(at('objects.json'))).out]).toEqual([0, '']);
  expect(await check(daemonSet('exporter', { app: 'latest' }))).toBe(1);
  expect(await check(daemonSet('agent', { app: 'latest', proxy: 'latest' }))).toBe(1);
  expect((await draft(at('objects.json'))).scopes).toEqual(['DaemonSet agent | tags | proxy']);
});

it("a draft covers only today's capabilities, host paths, host ports and sysctls, also in an outage", async () => {
  const shipped = shippedDenying(['pod-security-baseline']);
  await writeFile(at('policies/all.json'), list(shipped));
  const agent = ({ add = ['NET_ADMIN'], path = '/var/log', hostPort = 9100, sysctl = 'net.core.somaxconn' } = {}) =>
    daemonSet(
      'agent',
      {},
      {
        hostPID: true,
        containers: [
          {
            name: 'app',
            image: 'a',
            securityContext: { capabilities: { add } },
            ports: [{ containerPort: 80, hostPort }],
          },
          { name: 'proxy', image: 'a', securityContext: { capabilities: { add: ['CHOWN'] } } },
        ],
        volumes: [{ name: 'logs', hostPath: { path } }],
        securityContext: { sysctls: [{ name: sysctl, value: '1' }] },
      },
    );
  await check(agent());
  const { out } = await draft(at('objects.json'));
  const drafts = parseAllDocuments(out).map((one) => one.toJS());
  expect(
    drafts
      .map(
        ({ spec }) =>
          `${spec.checks}: ${spec.allow ? `only the listed ${Object.keys(spec.allow)}` : spec.reason.replace(/.*covers /, '')}`,
      )
      .sort(),
  ).toEqual([
    'added-capabilities: only the listed capabilities',
    'host-paths: only the listed hostPaths',
    'host-pid: all values, not only those of that day.',
    'host-ports: only the listed hostPorts',
    'sysctls: only the listed sysctls',
  ]);
  const judge = judgeOf(compile([shipped, drafts]));
  expect(judge.diagnostics).toEqual([]);
  const rows = [
    { change: {}, denied: false, refusedInOutage: false },
    { change: { add: ['NET_ADMIN', 'SYS_ADMIN'] }, denied: true, refusedInOutage: true },
    { change: { path: '/' }, denied: true, refusedInOutage: true },
    { change: { hostPort: 22 }, denied: true, refusedInOutage: true },
    { change: { sysctl: 'kernel.msgmax' }, denied: true, refusedInOutage: true },
  ];
  const verdicts = rows.map(({ change }) => {
    const request = buildRequest(podOf(agent(change)), clusterKindsFor({}));
    const refusedInOutage = judge.sent(request, 'validate').calls.includes('fail');
    return { change, denied: judge.decided(request).isDenied, refusedInOutage };
  });
  expect(verdicts).toEqual(rows);
});

it('a match condition that reads containers does not mislead the search for them', async () => {
  const matchConditions = [{ name: 'meshed', expression: "object.spec.containers.exists(c, c.name == 'proxy')" }];
  await writeFile(
    at('policies/all.json'),
    list(policy('pods', '', { resources: ['pods'], spec: { validations, matchConditions } })),
  );
  const agent = daemonSet('agent', { app: 'latest', proxy: 'latest' });
  await check(agent);
  await writeFile(at('policies/drafts.yaml'), (await draft(at('objects.json'))).out);
  expect(await check(agent)).toBe(0);
});

it("a draft leaves out Kubernetes' own roles, and policies that fail outside of their checks", async () => {
  const resourceRules = [
    { apiGroups: ['*'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['clusterroles'] },
  ];
  const matchConditions = [{ name: 'fails', expression: 'object.absent == 1' }];
  await writeFile(
    at('policies/all.json'),
    list(
      policy('roles', 'false', { spec: { matchConstraints: { resourceRules } } }),
      policy('broken', '', { spec: { matchConstraints: { resourceRules }, matchConditions, validations } }),
    ),
  );
  const role = (name, labels) => ({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRole',
    metadata: { name, labels },
  });
  await check(role('admin', { 'kubernetes.io/bootstrapping': 'rbac-defaults' }), role('system:vendor', {}));
  const { scopes, err } = await draft(at('objects.json'));
  expect(scopes).toEqual(['ClusterRole system:vendor | all | all']);
  expect(err).toMatch(/own roles and bindings get no exception from roles.*broken fails with an error/s);
});

/** A store in which prod runs these documents and has these records. */
async function recording(documents, records) {
  const store = fileStore(at('store'));
  const time = '2026-11-20T10:00:00Z';
  await publish(store, 'stable', await encodeBundle({ compiled: compile(documents) }), time);
  await store.putIfAbsent(
    clusterKey('prod'),
    encodeCluster({ channel: 'stable', tokens: [`sha256-${'0'.repeat(64)}`] }),
  );
  const common = { time, policy: 'pods', action: 'Warn', operation: 'CREATE', resource: 'pods', namespace: 'shop' };
  const violations = records.map((record) => ({ ...common, message: 'no', count: 1, ...record }));
  const batch = await encodeViolations({ violations, reviews: 9, matched: new Map(), dropped: 0 });
  await store.putIfAbsent(violationsKey('prod', Date.parse(time), 'a'), batch);
}

/** Puts a kubectl on the path whose cluster has one DaemonSet, which complies. */
const fakeCluster = () =>
  writeFile(
    at('kubectl'),
    `#!/bin/sh
case "$*" in
  *version*) echo '{"serverVersion": {"gitVersion": "v1.36.0"}}' ;;
  *api-resources*) echo daemonsets.apps ;;
  *"get daemonsets"*) echo '${list(daemonSet('fixed', { app: 'a:1' }))}' ;;
  *--raw*limit=*) echo '{"items": []}' ;;
  *) echo '{}' ;;
esac
`,
    { mode: 0o755 },
  );

it('a draft covers recorded violators that are gone, but none that was fixed, denied or excepted', async () => {
  const objects = [{ kind: 'Job', name: 'known' }];
  const documents = [PODS, exception('e', { policies: ['pods'], checks: ['tags'], objects, expires: '2027-03-31' })];
  await writeFile(at('policies/all.json'), list(...documents));
  await fakeCluster();
  const tags = { check: 'tags' };
  await recording(documents, [
    { name: 'migrate', resource: 'jobs.batch', ...tags },
    { name: 'migrate-x2k9z', ...tags },
    { name: 'hook-x2k9z', ...tags },
    { name: 'hook-b7c4d', ...tags },
    { name: 'preview-5d8f7c9b6d-x2k9z', message: 'no host network' },
    { name: 'unclear' },
    { name: 'fixed-x2k9z', ...tags },
    { name: 'known-x2k9z', ...tags },
    { name: 'denied', action: 'Deny', ...tags },
    { name: 'entered', resource: 'pods/exec', operation: 'CONNECT', ...tags },
    { name: 'outdated', check: 'removed' },
    { name: 'custom', resource: 'widgets.example.com', ...tags },
  ]);
  const { code, scopes, err } = await draft('--context', 'prod', '--cluster', 'prod');
  expect([code, scopes]).toEqual([
    0,
    ['Pod unclear | all | all', 'Deployment preview | host-network | all', 'Job migrate,Pod hook-* | tags | all'],
  ]);
  expect(err).toMatch(/all of pods: pods shop\/unclear.*no exception from pods: widgets.example.com shop\/custom/s);
  expect((await draft('--context', 'prod', '--cluster', 'prod', '-n', 'blog')).scopes).toEqual([]);
});

it('a draft covers a workload whose Pods were counted in one record', async () => {
  await fakeCluster();
  const counted = { workload: 'Deployment/web', byWorkload: true, count: 2, check: 'tags' };
  await recording([PODS], [{ name: 'web-5d8f7c9b6d-x2k9z', ...counted }]);

  expect((await draft('--context', 'prod', '--cluster', 'prod')).scopes).toEqual(['Deployment web | tags | all']);
});

it('a draft without records says what it can lack', async () => {
  await fakeCluster();
  expect(await draft('--context', 'prod', '--cluster', 'prod')).toMatchObject({
    code: 0,
    err: expect.stringContaining("such as Helm's hook Jobs"),
  });
});

it('a report names the checks of an exception that nothing needed, and who fails a check that is not excepted', async () => {
  const spec = { policies: ['pods'], checks: ['host-network', 'tags'], namespaces: ['sh*'], expires: '2027-03-31' };
  const message = "no tag (allowed by exception 'e' until 2027-04-01T00:00:00Z)";
  const records = [
    { name: 'a', check: 'tags', message },
    { name: 'earlier', check: 'tags' },
    { name: 'b', check: 'other' },
  ];
  const warning = policy('pods', '', {
    resources: ['pods'],
    spec: { validations },
    binding: { validationActions: ['Warn'] },
  });
  await recording([warning, exception('e', spec)], records);
  const report = async (output) => (await run('report', '--since', '30d', '-o', output)).out;
  expect(JSON.parse(await report('json'))).toMatchObject({
    unusedExceptions: [],
    unusedChecks: [{ exception: 'e', checks: ['host-network'] }],
    policies: [{ wouldHit: ['prod: pods shop/b'] }],
  });
  expect(await report('text')).toContain('checks of exceptions that no request needed:\n  e: host-network\n');
  expect(await report('html')).toContain('<li>e: host-network</li>');
});

const specsOf = (text) => parseAllDocuments(text).map((document) => document.toJS().spec);

/** Drafts for these policies and objects, and saves the draft among the policies. */
async function adopt(documents, ...objects) {
  await writeFile(at('policies/all.json'), list(...documents));
  await check(...objects);
  const { out } = await draft(at('objects.json'));
  await writeFile(at('policies/drafts.yaml'), out);
  expect(await check(...objects)).toBe(0);
  return out;
}

it('policies share a drafted exception, unless a check of one would open its namesake in the other', async () => {
  const forbidding = (name, fields) => {
    const own = Object.entries(fields).map(([check, field]) => ({
      expression: `!has(object.spec.${field}) // check: ${check}`,
    }));
    return policy(name, '', { resources: ['pods'], spec: { validations: own } });
  };
  const documents = [
    forbidding('a', { host: 'hostPID' }),
    forbidding('b', { pid: 'hostPID' }),
    forbidding('c', { pid: 'hostPID', host: 'hostIPC' }),
  ];

  const out = await adopt(documents, daemonSet('agent', { app: 'a' }, { hostPID: true }));
  expect(specsOf(out).map(({ policies }) => policies)).toEqual([['a', 'b'], ['c']]);
  expect(await check(daemonSet('agent', { app: 'a' }, { hostPID: true, hostIPC: true }))).toBe(1);
});

it('a draft names repositories, and a registry that several workloads use', async () => {
  const images = ['quay.io/vendor/a:1', `quay.io/vendor/b@sha256:${'0'.repeat(64)}`, 'example.net:5000/c'];
  const out = await adopt(
    shippedDenying(['image-registries']),
    ...images.map((app, index) => daemonSet(`agent-${index}`, { app })),
  );

  expect(specsOf(out).flatMap((spec) => spec.images)).toEqual([
    'quay.io/vendor/a',
    'quay.io/vendor/b',
    'example.net:5000/c',
  ]);
  expect(out.match(/^#.*/gm)).toEqual([expect.stringMatching(/2 workloads use quay.io\/vendor\/: .* params/)]);
});

it.each([
  ['nginx', 'docker.io/library/'],
  ['index.docker.io/nginx', 'docker.io/library/'],
  ['index.docker.io/bitnami/redis', 'docker.io/bitnami/'],
  ['registry-1.docker.io/bitnami/redis', 'docker.io/bitnami/'],
  ['k8s.gcr.io/pause', 'k8s.gcr.io/pause'],
  ['Mirror/team/app', 'Mirror/'],
])('for workloads with %s, a draft advises trusting %s', (repository, prefix) => {
  const spec = { policies: ['image-registries'], images: [repository], objects: [{ name: 'a' }, { name: 'b' }] };
  expect([...paramAdvice([{ spec }]).keys()]).toEqual([expect.stringContaining(`2 workloads use ${prefix}: `)]);
});

it('a draft says when it allows more than the subPath that is mounted', async () => {
  const app = { name: 'app', image: 'a', volumeMounts: [{ name: 'etc', mountPath: '/os', subPath: 'os-release' }] };
  const agent = daemonSet('agent', {}, { containers: [app], volumes: [{ name: 'etc', hostPath: { path: '/etc' } }] });
  expect(await adopt(shippedDenying(['pod-security-baseline']), agent)).toContain(
    'all of /etc, of which only a subPath',
  );
});

it("where a check fails for more than `allow` can list, a draft still holds the container to today's values", async () => {
  const adding = (...add) =>
    daemonSet(
      'agent',
      {},
      { containers: [{ name: 'app', image: 'a', securityContext: { privileged: true, capabilities: { add } } }] },
    );

  expect(await adopt(FOREIGN_POLICIES['one expression'](), adding('NET_ADMIN'))).toContain('any value of other fields');
  expect(await check(adding('NET_ADMIN', 'BPF'))).toBe(1);
});

it('--out writes a file for each namespace or owner, and overwrites none', async () => {
  const objects = ['shop', 'blog'].map((namespace) => ({
    ...daemonSet('a', { app: 'latest' }),
    metadata: { name: 'a', namespace },
  }));
  const draftInto = (out, ...flags) =>
    run('check', at('objects.json'), '--draft-exceptions', '2027-03-31', '--out', at(out), ...flags);
  await check(...objects);

  await draftInto('owners', '--by-owner', '--owner', '../Team A');
  await draftInto('owners', '--by-owner', '--owner', '../Team A');
  await draftInto('policies/drafts');

  expect(await readdir(at('owners'))).toEqual(['team-a.2.yaml', 'team-a.yaml']);
  expect(await readdir(at('policies/drafts'))).toEqual(['blog.yaml', 'shop.yaml']);
  expect(await check(...objects)).toBe(0);
  for (const metadata of [
    { name: 'a', namespace: 'other' },
    { name: 'other', namespace: 'shop' },
  ])
    expect(await check({ ...objects[0], metadata })).toBe(1);
});

it('what was only ever refused gets no draft, but what was admitted before the switch to Deny does', async () => {
  await fakeCluster();
  const denied = { action: 'Deny', check: 'tags' };
  await recording(
    [PODS],
    [
      { name: 'attempt', resource: 'deployments.apps', check: 'tags' },
      { name: 'attempt-5d8f7c9b6d-x2k9z', ...denied },
      { name: 'shell', check: 'host-network' },
      { name: 'shell', ...denied },
      { name: 'hook', resource: 'jobs.batch', check: 'tags' },
      { name: 'hook-x2k9z', check: 'tags' },
      { name: 'hook-b7c4d', ...denied },
    ],
  );

  const { scopes, err } = await draft('--context', 'prod', '--cluster', 'prod');
  expect(scopes).toEqual(['Job hook | tags | all']);
  expect(err).toMatch(/only ever denied.*Deployment shop\/attempt/);
});

it.each([
  ['TaskRun', 'build-x7k2p-image', { name: 'build-x7k2p', generateName: 'build-' }, 'build-*-image'],
  ['Workflow', 'nightly-1798502400', { name: 'nightly' }, 'nightly-*'],
  ['TaskRun', 'release-17-image', { name: 'release-17' }, undefined],
  ['TaskRun', 'buil0c1f5e-image', { name: 'build-x7k2p', generateName: 'build-' }, undefined],
])('the %s %s of %j gets the pattern %s, or else a note', async (kind, name, owner, pattern) => {
  const own = { name, ownerReferences: [{ kind: 'Parent', name: owner.name, controller: true }] };
  const storedObject = async (asked) => ({ metadata: asked.kind === kind ? own : owner });
  const notes = [];

  const [violator] = await forNextRuns([{ kind, name, namespace: 'ci' }], { storedObject }, (line) => notes.push(line));
  expect({ name: violator.name, notes: notes.length }).toEqual({ name: pattern ?? name, notes: pattern ? 0 : 1 });
});
