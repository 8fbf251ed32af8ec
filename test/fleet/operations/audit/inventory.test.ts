/** The inventory: what leaves the cluster, and the impact of a plan that has neither access to the cluster nor a key. */
import { gunzipSync } from 'node:zlib';
import { beforeEach, expect, it } from 'vitest';
import { impactOf, impactText } from '#apps/cli/fleet/impact-report.ts';
import { withoutFreeText, withoutPrivateValues } from '#authoring/check';
import { ClusterError } from '#cluster-client';
import { linkNative } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { fleetImpact, syncFleet } from '#fleet/operations';
import { inventoryKey, toBytes } from '#runtime/bundle';
import { createAuditor } from '#sender';
import { deployment, noLatest, replica } from '../../../authoring/check/stored.ts';
import { build, mutation, namespace, object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { putDocument } from '../../../support/fixtures/served.ts';
import { shippedDenying } from '../../../support/fixtures/workloads.ts';
import { NO_ACCESS } from '../fake-cluster.ts';
import { createWorld } from '../world.ts';

const BASE = [...policy('base', 'true'), ...policy('secrets', 'true', { resources: ['secrets'] })];
const SECRET = 'hunter2';
const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': SECRET };

function withSecrets() {
  const db = deployment('shop', 'db', 'db:latest');
  Object.assign(db.metadata, { annotations });
  Object.assign(db.spec.template.metadata, { annotations });
  Object.assign(db.spec.template.spec, { hostPID: true });
  Object.assign(db.spec.template.spec.containers[0], { env: [{ name: 'PASSWORD', value: SECRET }], args: [SECRET] });
  return db;
}

let world: Awaited<ReturnType<typeof createWorld>>;
beforeEach(async () => {
  world = await createWorld({ prod: { sender: true, inventory: true } });
  const { put } = world.cluster('prod');
  put(namespace('shop', { team: 'checkout' }), deployment('shop', 'web', 'app:latest'), withSecrets());
  put(...['a', 'b'].map((suffix) => replica('shop', 'web', suffix, 'app:latest')));
  put(object('ConfigMap', 'settings', 'shop', { data: { [SECRET]: SECRET } }), object('Secret', SECRET, 'shop'));
  put(object('Service', 'web', 'shop'));
  await world.sync(BASE);
  await send();
});

const send = () => createAuditor(world.fleet(), 'prod')();
async function plan(manifests, hasAccess = false) {
  const fleet = world.fleet(hasAccess ? {} : { cluster: () => NO_ACCESS, signer: undefined });
  const { transitions } = await syncFleet(fleet, { ...(await build([BASE, manifests])), isDryRun: true });
  return impactOf(await fleetImpact(fleet, transitions));
}
const rowsOf = ({ workloads }) => workloads.map(({ effect, name }) => `${effect} ${name}`);
const forPods = (expression) => policy('p', expression, { resources: ['pods'] });

const looksUpPods = (condition, action) =>
  policy('p', `resource.List('v1', 'pods', 'shop').items.all(one, ${condition})`, {
    binding: { validationActions: [action] },
  });
async function publishLookup(condition, fields) {
  world.cluster('prod').put({ ...object('Pod', 'bare', 'shop'), ...fields });
  await world.sync([BASE, looksUpPods(condition, 'Warn')]);
  await send();
}

it('has only the fields that a published look-up reads, and decides by them', async () => {
  const condition = '!has(one.spec.hostname)';
  await publishLookup(condition, { spec: { hostname: 'a', containers: [{ name: 'a', image: 'a:1' }] } });
  const { facts } = JSON.parse(String(gunzipSync((await world.store.get(inventoryKey('prod'))).bytes)));
  const { objects } = facts.find(({ query }) => query.includes('pods'));
  expect(objects.map(({ spec }) => spec)).toEqual(expect.arrayContaining([{ hostname: 'a' }, {}]));
  const impact = await plan(looksUpPods(condition, 'Deny'));
  expect([rowsOf(impact), impact.complete]).toEqual([['denies settings'], true]);
});

it('answers published look-ups that differ only in their fields', async () => {
  const bySubdomain = policy('q', "resource.List('v1', 'pods', 'shop').items.all(one, !has(one.spec.subdomain))");
  const byHostname = (action) => looksUpPods('!has(one.spec.hostname)', action);
  const spec = { hostname: 'a', containers: [{ name: 'a', image: 'a:1' }] };
  world.cluster('prod').put({ ...object('Pod', 'bare', 'shop'), spec });
  await world.sync([BASE, bySubdomain, byHostname('Warn')]);
  await send();

  const impact = await plan([...bySubdomain, ...byHostname('Deny')]);
  expect({ rows: rowsOf(impact), complete: impact.complete }).toEqual({ rows: ['denies settings'], complete: true });
});

it('has each template once, and no private value', async () => {
  const text = String(gunzipSync((await world.store.get(inventoryKey('prod'))).bytes));
  const names = JSON.parse(text).resources.flatMap(({ objects = [] }) =>
    objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`),
  );
  expect(names.sort()).toEqual(['ConfigMap settings', 'Deployment db', 'Deployment web', 'Pod web-7d9f8c6b5-a']);
  expect(text).not.toContain(SECRET);
});

it.each([
  [
    'a probe',
    {
      spec: {
        livenessProbe: { exec: { command: [SECRET] }, httpGet: { httpHeaders: [{ name: 'a', value: SECRET }] } },
      },
    },
  ],
  ['variables as a map', { spec: { env: { A: SECRET } } }],
  ['variables as strings', { spec: { steps: [{ env: [`A=${SECRET}`] }] } }],
  ['a copy under any key', { metadata: { annotations: { a: `{"spec": "${SECRET}"}` } } }],
  ['the log in the status of a Pod', { status: { containerStatuses: [{ message: SECRET }] } }],
])('leaves out %s, and keeps a label named env', (_, fields) => {
  const text = JSON.stringify(withoutPrivateValues({ ...fields, other: { labels: { env: 'prod' } } }, 'pods'));
  expect([text.includes(SECRET), text.includes('"env":"prod"')]).toEqual([false, true]);
});

it.each([
  ['a new policy for Pods', noLatest(), ['denies db', 'denies web']],
  ['Pod Security, which goes through all annotations', shippedDenying(['pod-security-baseline']), ['denies db']],
  [
    'the names of variables',
    forPods("object.spec.containers.all(c, c.?env.orValue([]).all(e, e.name != 'PASSWORD'))"),
    ['denies db'],
  ],
  ['the name of a ConfigMap', policy('p', "object.metadata.name != 'settings'"), ['denies settings']],
  ['a mutation', mutation('m', "'x'", { resources: ['pods'] }), ['patches db', 'patches web']],
])('gives the impact that access gives: %s', async (_, manifests, expected) => {
  const [stored, direct] = [await plan(manifests), await plan(manifests, true)];
  expect([rowsOf(stored), stored.complete, stored.workloads]).toEqual([expected, true, direct.workloads]);
  expect([stored.clusters[0].source, direct.clusters[0].source]).toEqual(['inventory', 'cluster']);
  expect(impactText(stored)).toContain('prod: from a stored inventory');
});

it.each([
  ['a variable', forPods("object.spec.containers.all(c, c.?env.orValue([]).all(e, e.value != 'a'))"), 'db'],
  ['an argument', forPods("object.spec.containers.all(c, !('a' in c.?args.orValue([])))"), 'db'],
  ['a copy', forPods("object.metadata.?annotations.orValue({}).all(k, object.metadata.annotations[k] != 'a')"), 'db'],
  ['the data of a ConfigMap', policy('p', "!('a' in object.?data.orValue({}))"), 'settings'],
  ['a param', policy('p', "!('a' in params.data)", withParam({ name: 'settings', namespace: 'shop' })), 'settings'],
])('a policy that reads %s is undecided where that is left out', async (_, manifests, name) => {
  const impact = await plan(manifests);
  expect([rowsOf(impact), impact.complete]).toEqual([[`undecided ${name}`], false]);
  expect(impactText(impact)).toContain('it reads a value that the inventory leaves out');
});

const storedText = async () => String(gunzipSync((await world.store.get(inventoryKey('prod'))).bytes));
const WARN = { validationActions: ['Warn'] };

it('a param and a namespace lose their private values too', async () => {
  const { spec, binding } = withParam({ name: 'settings', namespace: 'shop' });
  world.cluster('prod').put({ ...namespace('blog'), metadata: { name: 'blog', annotations: { hook: SECRET } } });
  await world.sync([BASE, policy('p', "!('a' in params.data)", { spec, binding: { ...binding, ...WARN } })]);
  await send();
  const facts = JSON.stringify(JSON.parse(await storedText()).facts);
  expect(['"name":"settings"', '"hook"', SECRET].map((text) => facts.includes(text))).toEqual([true, true, false]);
});

it('has the free text that a published policy reads, and no other', async () => {
  const api = deployment('blog', 'api', 'a:1');
  api.spec.template.metadata.annotations = {
    cause: SECRET,
    owner: 'jane',
    'kubectl.kubernetes.io/restartedAt': '2025',
  };
  const blog = { ...namespace('blog'), metadata: { name: 'blog', annotations: { hook: SECRET, owner: 'john' } } };
  world.cluster('prod').put(api, blog);
  const sameOwner =
    "object.metadata.?annotations.?owner.orValue('') == namespaceObject.metadata.?annotations.?owner.orValue('')";
  const resourceRules = [
    { apiGroups: ['apps'], apiVersions: ['v1'], operations: ['UPDATE'], resources: ['deployments'] },
  ];
  const readsAll =
    "object.spec.template.metadata.annotations.all(k, object.spec.template.metadata.annotations[k] != '')";
  const others = [
    ...shippedDenying(['plain-text-secrets']),
    ...policy('updates', readsAll, { spec: { matchConstraints: { resourceRules } } }),
  ];
  const warning = policy('p', sameOwner, { resources: ['pods'], binding: WARN });
  await world.sync([BASE, others, warning]);
  await send();
  expect(await storedText()).not.toContain(SECRET);
  expect(rowsOf(await plan([...others, ...forPods(sameOwner)]))).toEqual(['denies api']);
  // It compares the templates of a restart.
  expect(rowsOf(await plan([...others, ...warning, ...shippedDenying(['privileged-containers'])]))).toEqual([]);
});

it('the plan names the setting that decides a proposed policy', async () => {
  const reading = forPods(`object.spec.containers.all(c, c.?env.orValue([]).all(e, e.value != '${SECRET}'))`);
  expect(impactText(await plan(reading))).toContain("add `env.value` to the cluster's `inventoryFields`");
  world.project.clusters = { prod: { sender: true, inventory: true, inventoryFields: ['env.value'] } };
  await world.sync(BASE);
  await send();
  expect([rowsOf(await plan(reading)), (await storedText()).split(SECRET).length - 1]).toEqual([['denies db'], 1]);
});

it('a sync warns of misspelt paths in that setting, and not of keys, patterns or fields of custom resources', async () => {
  const typos = { 'env.vlaue': 'env.value', 'httpget.path': 'httpGet.path', 'anotations.a.io/*': 'annotations.a.io/*' };
  const others = ['env.value', 'args', 'annotations.nam', 'data.*', 'env.valu*', 'spec.source.repoURL'];
  world.project.clusters = {
    prod: { sender: true, inventory: true, inventoryFields: [...others, ...Object.keys(typos)] },
  };
  expect((await world.sync(BASE, { isDryRun: true })).warnings).toEqual(
    Object.entries(typos).map(
      ([path, meant]) =>
        `prod: no built-in kind has the path \`${path}\` of \`inventoryFields\`; did you mean \`${meant}\`?`,
    ),
  );
});

it('with a marker in every string of workloads and of a custom resource, only identifiers keep it', () => {
  const marked = (type, field) => {
    if (type.kind === 'list') return [marked(type.item, field)];
    if (type.kind === 'map') return { apiKey: marked(type.item, field) };
    if (type.kind !== 'struct') return type.kind === 'string' ? `<${field}>` : 1;
    const nameOf = (key) => (/^(path|values?|user)$/.test(key) ? `${field}.${key}` : key);
    return Object.fromEntries([...type.fields].map(([key, inner]) => [key, marked(inner.type, nameOf(key))]));
  };
  const { kinds } = linkNative(builtinNative());
  const [set, cronJob] = [
    ['apps/v1', 'StatefulSet'],
    ['batch/v1', 'CronJob'],
  ].map(([apiVersion, kind]) => ({ ...marked(kinds.get(apiVersion).get(kind)), apiVersion, kind }));
  const own = { extraEnv: [{ name: '<name>', value: SECRET }], apiKey: SECRET, labels: { a: SECRET }, host: SECRET };
  const custom = { ...set, apiVersion: 'example.com/v1', spec: { ...set.spec, ...own } };
  const text = JSON.stringify(
    [set, cronJob, custom].map((one) => withoutFreeText(one, { resource: '', fields: [], replace: () => '' })),
  );
  expect(text).not.toContain(SECRET);
  const kept = [...new Set(text.match(/(?<=<)[\w.]+/g))].filter((field) => !/(Names?|Policy|Type|Modes?)$/.test(field));
  expect(kept.sort().join(' ')).toMatchInlineSnapshot(
    `"action add apiGroup apiVersion devicePath driver drop effect fieldPath finalizers host hostIP hostPath.path hostname hostnames image ip key kind labels level matchExpressions.values matchFields.values matchLabelKeys matchLabels medium mismatchLabelKeys mountPath mountPropagation name namespace namespaces nodeSelector operator phase procMount protocol recursiveReadOnly reference resource resourceVersion role schedule scheme seLinuxOptions.user serviceAccount subdomain timeZone tolerations.value topologyKey type uid whenDeleted whenScaled whenUnsatisfiable"`,
  );
});

it('a mutation that is undecided hides no validation', async () => {
  const reading = mutation('m', "string(object.spec.containers[0].?args.orValue(['x'])[0])", { resources: ['pods'] });
  await world.sync([BASE, reading]);
  expect(rowsOf(await plan([...reading, ...noLatest()]))).toEqual(['denies web', 'undecided db']);
});

it.each([
  [
    'a resource that no policy matched',
    () => {},
    policy('p', 'false', { resources: ['services'] }),
    'the inventory lacks services',
  ],
  ['Secrets', () => {}, policy('p', 'false', { resources: ['secrets'] }), 'audits read no Secret'],
  [
    'a look-up of Pods',
    () => {},
    policy('p', "size(resource.List('v1', 'pods', 'shop').items) < 2"),
    'the inventory lacks pods',
  ],
  [
    'a look-up of data',
    () => {},
    policy('p', "resource.List('v1', 'configmaps', 'shop').items.all(one, one.data != {'a': 'b'})"),
    'a look-up of configmaps reads a value that the inventory leaves out',
  ],
  [
    'a look-up of one key of data',
    () => {},
    policy('p', "resource.List('v1', 'configmaps', 'shop').items.all(one, !has(one.data) || !has(one.data.hunter2))"),
    'a look-up of configmaps reads a value that the inventory leaves out',
  ],
  [
    'a published look-up of the status of Pods',
    () => publishLookup('!has(one.status.podIP)', { status: { phase: 'Running', podIP: '10.0.0.1' } }),
    looksUpPods('!has(one.status.podIP)', 'Deny'),
    'a look-up of pods reads a value that the inventory leaves out',
  ],
  ['an old inventory', () => world.tick(4 * 3_600), noLatest(), 'its inventory is 4'],
  [
    'a forged one',
    () => putDocument(world.bucket, inventoryKey('prod'), toBytes('a')),
    noLatest(),
    'its inventory cannot be used',
  ],
  [
    'a list that was refused',
    () => {
      world.cluster('prod').client.page = () => Promise.reject(new ClusterError('forbidden', 'no right'));
      return send();
    },
    noLatest(),
    'the inventory lacks pods: no right',
  ],
])('is not complete for %s', async (_, prepare, manifests, text) => {
  await prepare();
  const impact = await plan(manifests);
  expect([impact.complete, impactText(impact)]).toEqual([false, expect.stringContaining(text)]);
});
