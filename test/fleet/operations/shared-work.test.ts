/** Work that is equal for several clusters is done once, and no cluster gets the result of another that differs. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { fleetStatus } from '#fleet/operations';
import { createArchive } from '#fleet/operations/bundles/archive.ts';
import { objectsIn, webhooksIn, webhooksText } from '#fleet/operations/gitops/folder.ts';
import { sharedByClusters } from '#fleet/operations/gitops/shared-text.ts';
import { manifestText } from '#fleet/operations/objects/manifest-text.ts';
import { exportedFleet } from './exported-fleet.ts';
import { NO_ACCESS } from './fake-cluster.ts';
import { build, policy } from './manifests.ts';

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

it('a sync that changes nothing compiles no prefilter for a joined cluster', async () => {
  const fleet = await exportedFleet({ prod: USUAL });
  await fleet.join();
  await fleet.sync(POLICIES);
  const archive = createArchive(fleet.world.store);
  const makeRouting = vi.spyOn(archive, 'makeRouting');
  await fleet.sync(POLICIES, {}, { archive });
  const { calls, results } = makeRouting.mock;
  const reused = calls.flatMap(([, , { prefilter }, last], index) =>
    prefilter ? [results[index].value.routing.entries === last.entries] : [],
  );
  expect(new Set(reused)).toEqual(new Set([true]));
});

it('texts that differ only in their address are converted once', () => {
  const convert = vi.fn((text) => `<${text}>`);
  const shared = sharedByClusters(convert);
  for (const name of ['a', 'b-2']) {
    const text = `https://f/v1/clusters/${name}/\${T}/validate/routing-${name}0.open LS0tLS1CRUdJ${name}==`;
    expect(shared(text)).toBe(`<${text}>`);
  }
  expect(convert).toHaveBeenCalledOnce();
});

it.each(["'posternOwnPart0' == a", "a == '/v1/clusters/x: #y' ||\n b == '$&'", 'LS0tLS1CRUdJ1 "/routing-2\t3"'])(
  'webhooks with the expression %j are written and read as without the cache',
  (expression) => {
    const webhook = { clientConfig: { url: 'https://f/v1/clusters/a/b/c' }, matchConditions: [{ expression }] };
    const documents = [{ object: { kind: 'ValidatingWebhookConfiguration', webhooks: [webhook] }, comments: [] }];
    const text = manifestText(documents);
    expect([webhooksText(documents), webhooksIn(text)]).toEqual([text, objectsIn(text)]);
  },
);

it('status starts no kubectl for a cluster that has a sender and no context', async () => {
  const fleet = await exportedFleet({ direct: {} });
  await fleet.join();
  await fleet.sync([policy('all')]);
  await fleet.deliver();
  const cluster = vi.fn(() => NO_ACCESS);
  const { clusters } = await fleetStatus(fleet.ci({ cluster, lacksContext: async () => true }), true);
  expect([cluster.mock.calls, clusters[1].state]).toEqual([[['direct']], 'enforcing']);
});
