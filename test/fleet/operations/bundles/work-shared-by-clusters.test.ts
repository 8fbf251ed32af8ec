/** Work that is equal for several clusters is done once, and no cluster gets the result of another that differs. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { viewOf } from '#engine/policy';
import { fingerprintOf, policiesOfEntry } from '#engine/webhook';
import { fleetStatus } from '#fleet/operations';
import { createArchive } from '#fleet/operations/bundles/archive.ts';
import { makeRouting } from '#fleet/operations/bundles/routings.ts';
import { formatExportedYaml } from '#fleet/operations/gitops/folder.ts';
import { ADDRESS_PARTS, sharedByClusters } from '#fleet/operations/gitops/shared-text.ts';
import { webhooksIn, webhooksText } from '#fleet/operations/gitops/webhooks-file.ts';
import { manifestText, parseManifestObjects } from '#fleet/operations/objects/manifest-text.ts';
import { build, compile, exception, object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { NO_ACCESS } from '../fake-cluster.ts';

const POLICIES = [policy('all'), policy('strict', "object.metadata.name != 'test'", { clusters: 'env=prod' })];
const USUAL = { prefilter: true, kubernetes: '1.34', labels: { env: 'dev' } };
const CLUSTERS = {
  usual: USUAL,
  region: { ...USUAL, labels: { env: 'dev', region: 'eu' } },
  selected: { ...USUAL, labels: { env: 'prod' } },
  old: { ...USUAL, kubernetes: '1.28' },
  slow: { ...USUAL, timeoutSeconds: 9 },
  excluding: { ...USUAL, excludedNamespaces: ['tools'] },
  closed: { ...USUAL, failClosed: true, failClosedWithoutProof: true },
};

it('each cluster of a fleet gets the webhooks and the outage that it would get alone', async () => {
  const resultIn = async (fleet, name) => {
    const { outage, failure } = await fleet.sync(POLICIES, {}, {}, name);
    return [failure, outage, await readFile(join(fleet.out, name, 'webhooks.yaml'), 'utf8')];
  };
  const together = await exportedFleet(CLUSTERS);
  for (const [name, settings] of Object.entries(CLUSTERS))
    expect(await resultIn(together, name), name).toEqual(
      await resultIn(await exportedFleet({ [name]: settings }), name),
    );
});

it('labels that select the same bindings share one prefilter, and a recipe with other inputs is not used', async () => {
  const { compiled, bundle } = await build(POLICIES);
  const make = (archive, request, last) => archive.makeRouting({ compiled, digest: bundle.digest }, [], request, last);
  const archive = createArchive();
  const { routing, recipe } = make(archive, USUAL);
  const last = { ...recipe, entries: routing.entries };
  expect(make(archive, CLUSTERS.region).routing.entries).toBe(routing.entries);
  expect(make(createArchive(), USUAL, last).routing.entries).toBe(routing.entries);
  expect(make(archive, CLUSTERS.selected, last).id).toBe(make(createArchive(), CLUSTERS.selected).id);
});

const SITES = ['a', 'b', 'c', 'd'];
const FOR_PODS = { resources: ['pods'] };
const READS_SITE = withParam({ name: 'site', namespace: 'default' });
const isLabelled = (key) => [{ name: 'label', expression: `object.metadata.?labels.?${key}.hasValue()` }];
const exceptionIn = (site, spec) =>
  exception(site, { policies: ['tty'], clusters: [site], namespaces: ['shop'], expires: '2099-01-01', ...spec });

const OWN_SETTINGS = [
  policy('tty', 'object.spec.containers.all(c, !c.?tty.orValue(false))', FOR_PODS),
  policy('names', 'object.metadata.name != params.data.word', { ...FOR_PODS, ...READS_SITE }),
  policy('owners', 'params.data.word in namespaceObject.metadata.annotations', READS_SITE),
  SITES.map((site) =>
    object('ConfigMap', 'site', 'default', {
      data: { word: site },
      annotations: { 'postern/clusters': `site=${site}` },
    }),
  ),
  exceptionIn('a', { containers: ['agent'], images: ['example.com/a:*'] }),
  exceptionIn('b', { containers: ['agent'], images: ['example.com/b:*'] }),
  exceptionIn('c', { containers: ['agent'], matchConditions: isLabelled('c') }),
  exceptionIn('d', { containers: ['agent'], matchConditions: isLabelled('d') }),
];

it('a cluster with its own params and exceptions gets those of no other in its routing', () => {
  const compiled = compile(OWN_SETTINGS);

  for (const site of SITES) {
    const { routing } = makeRouting(compiled, [], {
      ...USUAL,
      labels: { site },
      exceptions: [site],
      narrowsFacts: true,
    });
    const text = JSON.stringify(routing.entries);
    const sitesWith = (patternOf) => SITES.filter((other) => new RegExp(patternOf(other)).test(text));

    expect(sitesWith((other) => `name == '${other}'`)).toEqual([site]);
    expect(sitesWith((other) => `com/${other}:|labels\\.\\??${other}\\b`)).toEqual([site]);
    expect(routing.facts.narrowing.namespaces).toEqual([site]);
  }
});

it('views with other params share their policies, and each has the fingerprint that installed webhooks hold', () => {
  const compiled = compile([...POLICIES, ...OWN_SETTINGS]);
  const views = ['a', 'b'].map((site) =>
    policiesOfEntry(viewOf(compiled, { cluster: site, labels: { site }, now: 0 }), 'validate'),
  );

  expect(views[0].validating).toBe(views[1].validating);
  expect(views.map(fingerprintOf)).toEqual(['ef42a87a', 'c7900c39']);
});

const WITH_FACTS = [policy('all'), policy('teams', 'has(namespaceObject.metadata.labels.team)')];

it.each([
  ['a declared sender', { sender: true }, [POLICIES], true],
  ['a sender only for its facts', {}, [WITH_FACTS], true],
  ['facts that are lacking', {}, [POLICIES, WITH_FACTS], true],
  ['a previous revision whose facts never came', {}, [WITH_FACTS, POLICIES], undefined],
])('a sync compiles one prefilter, and none if it changes nothing, with %s', async (_, more, revisions, hasSender) => {
  const fleet = await exportedFleet({ prod: { ...USUAL, ...more } });
  const compilationsOf = async (policies) => {
    const archive = createArchive(fleet.world.store);
    const { mock } = vi.spyOn(archive, 'makeRouting');
    expect((await fleet.sync(policies, {}, { archive })).failure).toBeUndefined();
    const stored = mock.calls.map(([, , , last]) => last?.entries);
    const filtered = mock.results.flatMap(({ value: { routing } }) => (routing.prefilter ? [routing.entries] : []));
    return new Set(filtered.filter((entries) => !stored.includes(entries))).size;
  };
  for (const policies of revisions)
    expect([await compilationsOf(policies), await compilationsOf(policies)]).toEqual([1, 0]);
  expect((await fleet.document()).connection.record.hasSender).toBe(hasSender);
});

it('a plan and a status read the channel and its history equally often for 2 and 4 clusters', async () => {
  const readsFor = async (count) => {
    const fleet = await exportedFleet(Object.fromEntries(Array.from({ length: count }, (_, at) => [`c${at}`, {}])));
    await fleet.sync([policy('all')]);
    const get = vi.fn(fleet.world.store.get);
    const store = { ...fleet.world.store, get };
    await fleet.sync(POLICIES, { isDryRun: true }, { store });
    await fleetStatus(fleet.ci({ store }), true);
    return get.mock.calls.filter(([key]) => key.startsWith('channels/')).length;
  };
  expect(await readsFor(4)).toBe(await readsFor(2));
});

it.each([
  'cluster-1',
  'cluster-2',
  'no',
  'false',
  '123456',
  '12e345',
  'e-12345',
  '0x1f2a',
  '0b1fac',
  '2027-01-01',
  '1a2345',
  'a.b-cde',
])('a Deployment with the cluster and the digest %s is written as without the cache', (word) => {
  const object = { kind: 'Deployment', annotations: { 'postern/digest': word }, command: ['watch', word] };
  expect(formatExportedYaml([object])).toBe(manifestText([{ object, comments: [] }]));
});

it('texts that differ only in their address are converted once', () => {
  const convert = vi.fn((text) => `<${text}>`);
  const shared = sharedByClusters(ADDRESS_PARTS);
  for (const name of ['a', 'b-2', 'c.example']) {
    const text = `https://f/v1/clusters/${name}/\${T}/validate/routing-${name}0.open LS0tLS1CRUdJ${name}==`;
    expect(shared(text, convert)).toBe(`<${text}>`);
  }
  expect(convert).toHaveBeenCalledOnce();
});

it.each([
  "'$$a' == a",
  "a == '/v1/clusters/x: #y' ||\n b == '$&'",
  'LS0tLS1CRUdJ1 "/routing-2\t3"',
  'a\n\n',
  ' a\n\nexpression: b\n',
  'true',
  `${'a'.repeat(50)}\u0001\n\n b`,
])('webhooks with the expression %j are written and read as without the cache', (expression) => {
  const matchConditions = [{ expression }, { name: 'a', expression: 'b' }, { name: 'c', expression }];
  const webhook = { clientConfig: { url: 'https://f/v1/clusters/a/b/c' }, matchConditions };
  const documents = [{ object: { kind: 'ValidatingWebhookConfiguration', webhooks: [webhook] }, comments: [] }];
  const text = manifestText(documents);
  expect([webhooksText(documents), webhooksIn(text)]).toEqual([text, parseManifestObjects(text)]);
});

it.each([
  ['inside of a string', 'note: |\n    expression: a\n'],
  ['an alias', 'a: &a b\nc:\n    expression: *a\n'],
  ['an anchor', 'c:\n    expression: &a b\nd: *a\n'],
  ['not closed', 'c:\n    expression: "a\n'],
  ['at the end, without a line break', 'c:\n    expression: |-\n      a\n      b'],
  ['saved on Windows', 'c:\r\n    expression: |-\r\n      a\r\n\r\n      b\r\n'],
])('an edited file in which an expression is %s is read as without the cache', (_, text) => {
  expect(webhooksIn(text)).toEqual(parseManifestObjects(text));
});

it('status starts no kubectl for a cluster that has a sender and no context', async () => {
  const fleet = await exportedFleet({ direct: {} });
  await fleet.join();
  await fleet.deliverInStages([policy('all')]);
  const cluster = vi.fn(() => NO_ACCESS);
  const { clusters } = await fleetStatus(fleet.ci({ cluster, lacksContext: async () => true }), true);
  expect([cluster.mock.calls, clusters[1].state]).toEqual([[['direct']], 'enforcing']);
});
