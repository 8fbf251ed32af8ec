/** Standing violations in `postern report` and in the console, over a store with audits. */

import { spawnSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { explainWorkload } from '#apps/cli/pages/explain-workload.ts';
import { violationCluster } from '#apps/cli/pages/violation-cluster.ts';
import { openFleet } from '#fleet/operations';
import { loadProject } from '#fleet/project';
import { auditKey, encodeViolations, toBytes, violationsKey } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { createAuditor } from '#sender';
import { fakeKubectl } from '../apps/cli/fake-kubectl.ts';
import { deployment, noLatest } from '../authoring/check/stored.ts';
import { createWorld } from '../fleet/operations/world.ts';
import { testIo } from '../support/fake-io.ts';
import { namespace, object, policy } from '../support/fixtures/manifests.ts';
import { putDocument } from '../support/fixtures/served.ts';
import { onPath } from '../support/missing.ts';
import { runPostern } from '../support/run-postern.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const folder = temporaryFolder('standing');

const HOSTILE = '<b>"a\\b"</b>';
const annotations = {
  'postern/severity': 'high',
  'postern/category': 'Images',
  'postern/controls': 'nist-800-53: CM-6',
};
const checks = [
  { expression: "object.metadata.name != 'bad'", message: HOSTILE },
  { expression: 'has(object.data)', message: 'it is empty' },
];
const policies = [
  noLatest({ annotations }),
  policy('maps', '', {
    spec: { validations: checks },
    binding: { validationActions: ['Warn'] },
    // As an import leaves it.
    annotations: { 'policies.kyverno.io/severity': HOSTILE },
  }),
];
const clusters = {
  eu: { sender: true, labels: { env: 'prod' } },
  us: { sender: true },
  forged: { sender: true },
  plain: {},
};
const world = await createWorld(clusters, testIo().now() - 86_400_000);
const web = deployment('shop', 'web', 'app:latest');
for (const name of ['eu', 'us'])
  world.cluster(name).put(namespace('shop', { team: 'checkout' }), namespace('constructor', { team: 'content' }), web);
world.cluster('eu').kubernetes = '1.33';
await world.sync(policies);
await createAuditor(world.fleet(), 'eu')();
world.tick(86_400 - 600);
world.cluster('eu').put(object('ConfigMap', 'bad', 'constructor'));
await world.sync([policies[1]], { isShadow: true });
for (const name of ['eu', 'us']) await createAuditor(world.fleet(), name)();
await putDocument(world.bucket, auditKey('forged'), toBytes('unsigned'));

const store = fileStore(join(folder, 'store'));
for (const key of await world.bucket.list('')) await store.putIfAbsent(key, (await world.bucket.get(key)).bytes);
const request = {
  time: '2026-11-30T10:00:00Z',
  policy: 'no-latest',
  action: 'Deny',
  message: 'm',
  operation: 'CREATE',
  resource: 'pods',
};
const violations = [
  { ...request, namespace: 'shop', count: 3 },
  { ...request, namespace: 'constructor', count: 5 },
];
const batch = await encodeViolations({ violations, reviews: 10, matched: new Map(), dropped: 0 });
await store.putIfAbsent(violationsKey('eu', Date.parse(request.time), 'a'), batch);
const settings = { store: 'store', publicKeys: world.project.publicKeys, policies: ['policies.json'], clusters };
await writeFile(join(folder, 'postern.yaml'), JSON.stringify(settings));
await writeFile(
  join(folder, 'policies.json'),
  JSON.stringify({ apiVersion: 'v1', kind: 'List', items: policies.flat() }),
);

const report = (...flags) => runPostern(['report', '-C', folder, ...flags]);

it('counts standing violations beside requests, and names each cluster that they leave out', async () => {
  const { code, out } = await report();
  expect(out).toMatch(/^no-latest +8 /m);
  expect(out.slice(out.search(/^\d+ violations by existing/m))).toMatchInlineSnapshot(`
    "4 violations by existing objects; a complete, recent audit exists for 2 of 4 clusters

    OWNER     DENIED  WARNED  AUDITED  EXCEPTED  UNDECIDED
    checkout  2       0       0        0         0
    content   0       2       0        0         0

    POLICY     DENIED  WARNED  AUDITED  EXCEPTED  UNDECIDED
    maps       0       2       0        0         0
    no-latest  2       0       0        0         0

    CHECK                    DENIED  WARNED  AUDITED  EXCEPTED  UNDECIDED
    no-latest                2       0       0        0         0
    maps/b-a-b-b-fa6683      0       1       0        0         0
    maps/it-is-empty-081056  0       1       0        0         0

    SEVERITY      DENIED  WARNED  AUDITED  EXCEPTED  UNDECIDED
    <b>"a\\b"</b>  0       2       0        0         0
    high          2       0       0        0         0

    CONTROL           DENIED  WARNED  AUDITED  EXCEPTED  UNDECIDED
    nist-800-53 CM-6  2       0       0        0         0

    DAY         VIOLATIONS  CLUSTERS  IN PART
    2026-11-29  1           1         0
    2026-11-30  4           2         0

    CLUSTER  AUDIT     AGE    OBJECTS  DENIED  WARNED  AUDITED  EXCEPTED  UNDECIDED
    eu       current   9 min  2        1       2       0        0         0
    forged   unusable  -      -        -       -       -        -         -
    plain    off       -      -        -       -       -        -         -
    us       current   9 min  1        1       0       0        0         0

    forged: \`audits/forged.json.gz\` has no signature of a trusted key
    plain: not audited; \`sender: true\` or \`audit: true\` in postern.yaml turns that on

    the shadow stops denying 1 workload of 1 team in 2 clusters; is not fully audited in forged
    stops denying:
      Deployment shop/web of checkout in eu, us
        no-latest: write a version
    "
  `);
  expect(code).toBe(3);
});

it('exits with 0 when each audit is current, also without any request', async () => {
  expect(await report('--cluster', 'us', '--cluster', 'plain')).toMatchObject({
    code: 0,
    out: expect.stringMatching(/no request is recorded.*1 violation by existing objects;/s),
  });
});

it.each([
  ['--owner', 'content'],
  ['--namespace', 'constructor'],
])('%s filters requests, findings and the trend', async (...flag) => {
  const { objects, standing } = JSON.parse((await report(...flag, '-o', 'json')).out);
  expect(objects).toMatchObject([{ count: 5 }]);
  expect(standing).toMatchObject({
    byOwner: [{ name: 'content', results: { warned: 2 } }],
    trend: [{ violations: 0 }, { violations: 2 }],
    findings: [{ name: 'bad', owner: 'content', clusters: ['eu'] }, {}],
    shadow: { workloads: [] },
  });
});

it('lists the workloads of an owner, and refuses an unknown owner', async () => {
  expect((await report('--owner', 'checkout')).out).toContain(
    'Deployment shop/web\n  denied in eu, us: no-latest: write',
  );
  expect(await report('--owner', 'chekout')).toMatchObject({
    code: 2,
    err: expect.stringContaining('checkout, content'),
  });
});

it('says when nothing names a namespace', async () => {
  const { err } = await report('--namespace', 'shop', '--namespace', 'shoop');
  expect(err.match(/names the namespace `\w+`/g)).toEqual(['names the namespace `shoop`']);
});

it('writes Prometheus text, in which a cluster without a trusted audit is not current', async () => {
  const { code, out } = await report('-o', 'prometheus');
  expect(out.split('\n')).toEqual(
    expect.arrayContaining([
      'postern_audit_findings{cluster="us",namespace="shop",owner="checkout",policy="no-latest",severity="high",result="denied"} 1',
      'postern_audit_findings{cluster="eu",namespace="constructor",owner="content",policy="maps",severity="<b>\\"a\\\\b\\"</b>",result="warned"} 2',
      'postern_audit_current{cluster="forged"} 0',
      'postern_policy_info{policy="no-latest",severity="high",category="Images"} 1',
      'postern_report_requests{cluster="eu",namespace="shop",owner="checkout",policy="no-latest",severity="high",action="Deny"} 3',
    ]),
  );
  expect(code).toBe(0);
});

it.skipIf(!onPath('promtool'))('promtool accepts that text', async () => {
  const { status, stderr } = spawnSync('promtool', ['check', 'metrics'], {
    input: (await report('-o', 'prometheus')).out,
  });
  expect([status, String(stderr)]).toEqual([0, '']);
});

it('writes OpenReports with a severity only if the API takes it, and a skip for an audit that is unusable', async () => {
  const resultsOf = async (cluster) =>
    JSON.parse((await report('--cluster', cluster, '-o', 'openreports')).out).items.flatMap(({ results }) => results);
  const results = await resultsOf('eu');
  const resources = [{ apiVersion: 'apps/v1', kind: 'Deployment', namespace: 'shop', name: 'web' }];
  expect(results).toContainEqual(
    expect.objectContaining({ result: 'fail', severity: 'high', category: 'Images', resources }),
  );
  expect(results.filter(({ policy }) => policy === 'maps').map(({ severity }) => severity)).toEqual([
    undefined,
    undefined,
  ]);
  expect(await resultsOf('forged')).toMatchObject([{ result: 'skip' }]);
  expect(await report('-o', 'openreports')).toMatchObject({
    code: 2,
    err: expect.stringContaining('give one --cluster'),
  });
});

it("keeps users' text as text on the page", async () => {
  const { out, err } = await report('-o', 'html');
  expect(out).toContain('<td>maps: &lt;b&gt;');
  expect(out).not.toContain(HOSTILE);
  expect(err).toContain('forged: ');
});

const PATH = await fakeKubectl(folder, { eu: { objects: [web, namespace('shop', { team: 'checkout' })] } });
await writeFile(join(folder, 'bin/eu/deployment'), JSON.stringify({ items: [web] }));
const io = testIo('', { PATH });
const fleet = await openFleet(await loadProject(folder), io);
const explain = (cluster, name = 'web') =>
  explainWorkload(fleet, { cluster, kind: 'Deployment', namespace: 'shop', name }, io);

it.each([
  [
    'eu',
    {
      results: [{ result: 'denied', findings: [{ policy: 'no-latest', dependent: 'Pod' }] }],
      trace: expect.stringMatching(/The Pods that it would create.*endsWith/s),
    },
    { containers: ['app'], images: ['app'] },
  ],
  [
    'us',
    {
      audited: ['denied: no-latest: write a version'],
      problem: expect.stringContaining('The object could not be fetched'),
    },
    {},
  ],
])('the console explains a workload in %s, and drafts its exception', async (cluster, story, narrowing) => {
  const { draft, ...explanation } = await explain(cluster);
  expect(explanation).toMatchObject(story);
  expect(parse(draft).spec).toEqual({
    policies: ['no-latest'],
    ...narrowing,
    clusters: [cluster],
    namespaces: ['shop'],
    objects: [{ kind: 'Deployment', name: 'web' }],
    reason:
      'These objects broke the policy on 2026-11-30. Without `allow`, an exception covers all values, not only those of that day.',
    owner: 'checkout',
    expires: '2026-12-30',
  });
});

it('the console explains only what an audit has', async () => {
  await expect(explain('eu', 'other')).rejects.toThrow('no longer has this workload');
});

it('"Try" gets the version, the view and the namespace of the cluster', async () => {
  expect(await violationCluster(fleet, 'eu', 'shop', io)).toEqual({
    origin: expect.stringContaining('eu has revision 2 of the channel stable'),
    kubernetes: '1.33',
    view: 'eu,env=prod',
    cluster: expect.stringContaining('team: checkout'),
  });
});
