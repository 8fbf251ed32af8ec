/** `postern report --exemptions` and `-o csv`, over a store that a sync has written. */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { readCluster, suspendPolicy } from '#fleet/operations';
import { clusterKey, encodeViolations, violationsKey } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { createAuditor } from '#sender';
import { deployment, noLatest } from '../../../authoring/check/stored.ts';
import { createWorld } from '../../../fleet/operations/world.ts';
import { testIo } from '../../../support/fake-io.ts';
import { exception, namespace, object, policy } from '../../../support/fixtures/manifests.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const NOW = testIo().now();
const inDays = (days) => new Date(NOW + days * 86_400_000).toISOString().replace(/\.\d+/, '');
const FORMULA = '=HYPERLINK("x", "<b>")';
const CLUSTERS = { dev: { excludedNamespaces: ['kube-system', 'ci'] }, prod: { audit: true } };

const PODS = { any: [{ resources: { kinds: ['Pod'] } }] };
const HOST_PID = {
  apiVersion: 'kyverno.io/v1',
  kind: 'ClusterPolicy',
  metadata: { name: 'host-pid' },
  spec: { rules: [{ name: 'pid', match: PODS, validate: { pattern: { spec: { '=(hostPID)': false } } } }] },
};
const policyException = (name) => ({
  apiVersion: 'kyverno.io/v2',
  kind: 'PolicyException',
  metadata: { name, namespace: 'kyverno' },
  spec: {
    exceptions: [{ policyName: 'host-pid', ruleNames: ['pid'] }],
    match: { any: [{ resources: { kinds: ['Pod'], namespaces: [`for-${name}`] } }] },
  },
});

/** Up to 0.10.0, an import wrote no comment with the scope. */
const asEarlierImport = (manifests) =>
  JSON.parse(JSON.stringify(manifests).replace(/\/\/ PolicyException:.*?\\n/g, ''));

const imported = (...exceptions) => importedWith(HOST_PID, exceptions);

async function importedWith(original, exceptions) {
  const file = join(temporaryFolder('kyverno'), 'all.json');
  await writeFile(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [original, ...exceptions] }));
  const { out, err } = await runPostern(['import', file]);
  return { err, manifests: parseAllDocuments(out).map((document) => document.toJS()) };
}

/** Copies a world's store into a project, and returns a function that runs `report` there. */
async function projectOf(world, batch) {
  const folder = temporaryFolder('exemptions');
  const store = fileStore(join(folder, 'store'));
  for (const key of await world.bucket.list('')) await store.putIfAbsent(key, (await world.bucket.get(key)).bytes);
  if (batch) await store.putIfAbsent(violationsKey('prod', NOW - 60_000, 'a'), await encodeViolations(batch));

  const settings = { store: 'store', publicKeys: world.project.publicKeys, policies: ['.'], clusters: CLUSTERS };
  await writeFile(join(folder, 'postern.yaml'), JSON.stringify(settings));
  return { folder, report: (...flags) => runPostern(['report', '-C', folder, ...flags]) };
}

const fromKyverno = await imported(policyException('ticket-7'));
const world = await createWorld(CLUSTERS, NOW);
world.cluster('prod').put(namespace('shop'), deployment('shop', 'web', 'app:latest'));
const MANIFESTS = [
  noLatest(),
  policy('maps'),
  policy('unbound')[0],
  ...fromKyverno.manifests,
  exception('later', { policies: ['no-latest'], namespaces: ['blog'], expires: inDays(9), reason: FORMULA }),
  exception('soon', { policies: ['maps'], clusters: ['prod'], namespaces: ['shop'], expires: inDays(1) }),
  exception('ended', { policies: ['maps'], namespaces: ['old'], expires: inDays(-1) }),
  exception('idle', { policies: ['unbound'], namespaces: ['old'], expires: inDays(5) }),
].flat();
await world.sync(MANIFESTS);
await createAuditor(world.fleet(), 'prod')();
await suspendPolicy(world.fleet(), new Map([['dev', await readCluster(world.store, 'dev')]]), 'maps', 3_600_000);

const USED = new Date(NOW - 60_000).toISOString();
const record = { time: USED, policy: 'maps', operation: 'CREATE', resource: 'configmaps', name: 'a', count: 2 };
const noting = (name) => `-no (allowed by exception '${name}' until ${inDays(1)})`;
const violations = [
  { ...record, action: 'Warn', message: noting('soon') },
  { ...record, action: 'Deny', message: noting('later') },
];
const { report } = await projectOf(world, { violations, reviews: 4, matched: new Map(), dropped: 0 });
const listed = async (run, ...flags) => JSON.parse((await run('--exemptions', '-o', 'json', ...flags)).out);

it('lists what holds now, with the first end first', async () => {
  const { exemptions } = await listed(report);
  const rows = exemptions.map(({ kind, name, scope, clusters }) => `${kind} ${name ?? scope} in ${clusters}`);

  expect(rows.slice(0, 4)).toEqual([
    'suspension  in dev',
    'Exception soon in prod',
    'Exception later in dev,prod',
    'PolicyException ticket-7 in dev,prod',
  ]);
  expect(rows).toContain('excluded namespace namespaces: kube-system in dev,prod');
  expect(rows).toContain('excluded namespace namespaces: ci in dev');
  expect(rows.slice(4).filter((row) => !row.startsWith('excluded namespace'))).toEqual([]);
  expect(exemptions[3].scope.join()).toContain('for-ticket-7');
  expect(exemptions.flatMap(({ name, lastUsed }) => (lastUsed ? [name, lastUsed] : []))).toEqual(['soon', USED]);
});

it('the text says what has no end, and what is not listed', async () => {
  const { code, out } = await report('--exemptions', '--cluster', 'prod');

  expect(code).toBe(0);
  expect(out).toContain('PolicyException ticket-7: from host-pid-pid, in prod, no end\n');
  expect(out).toContain('\n  namespaces: shop\n');
  expect(out).toContain("Not listed: a policy's own selectors");
  expect(out).not.toContain('suspension:');
});

it('the import names a PolicyException without an end', () => {
  expect(fromKyverno.err).toMatch(/ticket-7.*\n\s+it has no end/);
});

it('shows the PolicyExceptions that share the last match condition', async () => {
  const many = await createWorld(CLUSTERS, NOW);
  const { manifests } = await imported(...Array.from({ length: 70 }, (_, index) => policyException(`t${index}`)));
  await many.sync(manifests);
  const { exemptions } = await listed((await projectOf(many)).report);

  expect(exemptions.find(({ name }) => name === 'all-further-ones').scope.join()).toContain('for-t69');

  // 0.9.0 gave that condition another name.
  await many.sync(JSON.parse(JSON.stringify(manifests).replace('except-all-further-ones', 'others')));
  const earlier = await listed((await projectOf(many)).report);
  expect(earlier.exemptions.find(({ name }) => name === '(all further ones)').scope.join()).toContain('for-t69');
});

it('lists an earlier PolicyException that reads the labels of a namespace', async () => {
  const labelled = await createWorld(CLUSTERS, NOW);
  const byLabel = policyException('node-agent.v2');
  byLabel.spec.match.any[0].resources = { kinds: ['Pod'], namespaceSelector: { matchLabels: { tier: 'system' } } };
  await labelled.sync(asEarlierImport((await imported(byLabel)).manifests));
  const { exemptions } = await listed((await projectOf(labelled)).report);

  expect(exemptions[0]).toMatchObject({ name: 'node-agent.v2', scope: [expect.stringMatching(/^if: .*"system"/)] });
});

it('the audit counts the workload of a PolicyException as excepted, and a dashboard as skipped', async () => {
  const audited = await createWorld(CLUSTERS, NOW);
  const agent = (inNamespace) => {
    const workload = deployment(inNamespace, 'agent', 'app:1');
    workload.spec.template.spec.hostPID = true;
    return workload;
  };
  audited.cluster('prod').put(namespace('for-ticket-7'), namespace('shop'), agent('for-ticket-7'), agent('shop'));
  audited.cluster('prod').put(deployment('for-ticket-7', 'compliant', 'app:1'));
  const forWorkloads = policyException('ticket-7');
  forWorkloads.spec.exceptions[0].ruleNames = ['*'];
  forWorkloads.spec.match.any[0].resources.kinds = ['Pod', 'Deployment'];
  await audited.sync((await imported(forWorkloads)).manifests);
  await createAuditor(audited.fleet(), 'prod')();
  const { report } = await projectOf(audited);

  const { out } = await report('--findings', '-o', 'csv', '-n', 'for-ticket-7');
  expect(out).toMatch(/Deployment,agent,.*excepted,.*excepted by the PolicyException ticket-7: /);
  expect(out).not.toContain('compliant');
  expect((await report('--findings', '-o', 'csv', '-n', 'shop')).out).not.toContain('excepted');

  const { items } = JSON.parse((await report('--cluster', 'prod', '-o', 'openreports')).out);
  const { results } = items.find(({ metadata }) => metadata.namespace === 'for-ticket-7');
  expect(results.filter(({ message }) => message.includes('ticket-7:'))).toMatchObject([{ result: 'skip' }]);
});

it('keeps an exception that a cluster still runs, because it lacks the webhooks for the next revision', async () => {
  const behind = await createWorld(CLUSTERS, NOW);
  await behind.sync([...policy('maps'), exception('kept', { policies: ['maps'], expires: inDays(1) })].flat());
  await behind.publish([policy('maps'), policy('secrets', undefined, { resources: ['secrets'] })]);
  const { exemptions } = await listed((await projectOf(behind)).report);

  expect(exemptions[0]).toMatchObject({ name: 'kept', clusters: ['dev', 'prod'] });
});

it.each([
  [['--exemptions'], `,"'=HYPERLINK(""x"", ""<b>"")",`],
  [[], ",Warn,'-no (allowed"],
  [['--findings'], 'prod,shop,Deployment,web,'],
])('%j -o csv keeps text as text', async (flags, part) => {
  expect((await report(...flags, '-o', 'csv')).out).toContain(part);
});

it('the page has the list, unless it is for one team', async () => {
  const { out } = await report('-o', 'html');

  expect(out).toContain('PolicyException ticket-7');
  expect(out).toContain('=HYPERLINK(&quot;x&quot;, &quot;&lt;b&gt;&quot;)');
  expect((await report('-o', 'html', '-n', 'shop')).out).not.toContain('ticket-7');
});

it.each(['text', 'csv', 'json'])('a cluster that cannot be read gives exit code 3 in %s', async (output) => {
  const damaged = await projectOf(world);
  const file = join(damaged.folder, 'store', clusterKey('dev'));
  await writeFile(file, (await readFile(file, 'utf8')).slice(0, 20));
  const { code, out, err } = await damaged.report('--exemptions', '-o', output);

  expect(`${out}${err}`).toContain('The exemptions of dev are not known');
  expect(out).toContain('ticket-7');
  expect(code).toBe(3);
});

it('a cluster of postern.yaml that the store lacks is not left out in silence', async () => {
  const damaged = await projectOf(world);
  await rm(join(damaged.folder, 'store', clusterKey('dev')));
  const { code, out } = await damaged.report('--exemptions');

  expect(out).toMatch(/^\d+ exemptions, without those of 1 cluster\n/);
  expect(out).toContain('The exemptions of dev are not known: postern.yaml has this cluster');
  expect(code).toBe(3);
  expect((await damaged.report('--exemptions', '--cluster', 'prod')).code).toBe(0);
});

it('says if an earlier PolicyException exempts only some controls, or all requests', async () => {
  const baseline = structuredClone(HOST_PID);
  baseline.spec.rules[0].validate = { podSecurity: { level: 'baseline', version: 'latest' } };
  const [partial, whole] = ['partial', 'whole'].map(policyException);
  partial.spec.podSecurity = [{ controlName: 'Privileged Containers', images: ['*'] }];
  Object.assign(whole.spec, {
    exceptions: [{ policyName: 'host-pid', ruleNames: ['*'] }],
    match: { any: [{ resources: { kinds: ['*'] } }] },
  });

  const both = await createWorld(CLUSTERS, NOW);
  await both.sync(asEarlierImport((await importedWith(baseline, [partial, whole])).manifests));
  const { exemptions } = await listed((await projectOf(both)).report);

  expect(exemptions.slice(0, 2)).toMatchObject([
    { name: 'partial', scope: [expect.stringContaining('for-partial'), expect.stringMatching(/^only .*Privileged/)] },
    { name: 'whole', scope: [] },
  ]);
});

it('the page names a cluster whose bundle is lost', async () => {
  const damaged = await projectOf(world);
  await rm(join(damaged.folder, 'store', 'bundles'), { recursive: true });
  const { code, out } = await damaged.report('--exemptions', '-o', 'html');

  expect(out).toContain('The exemptions of dev are not known');
  expect(code).toBe(3);
});

it.each([
  ['--exemptions --prune 1d', 'give only one of --exemptions and --prune'],
  ['--exemptions -n shop', 'give only one of --exemptions and --namespace'],
  ['--exemptions -o prometheus', 'choose one of text, json, csv, html'],
  ['--exemptions --cluster pord', 'the cluster `pord` does not exist'],
  ['--findings', 'only for -o csv'],
  ['--findings -o csv --cluster dev', 'no cluster is audited'],
])('refuses %s', async (flags, message) => {
  expect(await report(...flags.split(' '))).toMatchObject({ code: 2, err: expect.stringContaining(message) });
});

it('people see an excepted request apart from the warned ones, and JSON keeps its action', async () => {
  expect((await report()).out).toMatch(/WARNED +AUDITED +FAILED +EXCEPTED +OBJECTS\nmaps +2 +0 +0 +0 +2 +1\n/);
  expect((await report('-o', 'html')).out).toContain('<td><i class="excepted"></i>excepted</td>');
  expect(JSON.parse((await report('-o', 'json')).out).policies[0].actions).toMatchObject({ Deny: 2, Warn: 2 });
});

it('check calls an excepted object allowed, and JSON keeps its warning', async () => {
  const folder = temporaryFolder('excepted');
  const [policies, manifest] = ['policies.json', 'map.json'].map((name) => join(folder, name));
  const items = [
    policy('maps', 'false'),
    exception('old', { policies: ['maps'], namespaces: ['shop'], expires: inDays(9) }),
  ].flat();
  await writeFile(policies, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await writeFile(manifest, JSON.stringify(object('ConfigMap', 'web', 'shop')));
  const check = async (...flags) => (await runPostern(['check', manifest, '--policies', policies, ...flags])).out;

  expect(await check()).toMatch(/^allowed .*exception 'old'.*1 object: 1 allowed; 1 excepted\n$/s);
  expect(await check('--explain')).toMatch(/^allowed .*\n.*exception 'old'/);
  expect(JSON.parse(await check('-o', 'json'))).toMatchObject([{ result: 'warned' }]);
});

it('no CSV has a formula after a semicolon, and only one for Excel has a byte order mark', async () => {
  const batch = {
    violations: [{ ...record, action: 'Deny', message: 'ü;=1+1' }],
    reviews: 1,
    matched: new Map(),
    dropped: 0,
  };
  const { report: run } = await projectOf(world, batch);

  expect((await run('-o', 'csv')).out).toMatch(/^cluster,.*ü;'=1/s);
  expect((await run('-o', 'csv', '--excel')).out).toMatch(/^\ufeffcluster,.*ü;'=1/s);
  expect((await run('-o', 'csv', '--excel', '--exemptions')).out).toMatch(/^\ufeffkind,/);
  expect((await run('--excel')).code).toBe(2);
});
