/** 30 clusters in every state, and long messages: for tests and pictures of the console. */
import { fleetStatus, policyMatrix } from '#fleet/operations';
import { standingOf, summaryOf } from '#fleet/report';
import { createWorld } from '../../fleet/operations/world.ts';
import { exception, mutation, NATIVE, NOT_BAD, policy } from '../../support/fixtures/manifests.ts';
import { FOUND } from './demo-fleet.ts';

const DAY_MS = 86_400_000;
const LONG = `container metrics-exporter: image registry.example.com/platform/exporter@sha256:${'3f'.repeat(32)} is not from an approved registry; mirror it first, or ask the platform team for an exception`;
const NAMES = ['dev', 'prod-eu-central', 'prod-us-east', ...Array.from({ length: 27 }, (_, at) => `store-${at + 1}`)];

/** The `ConsoleApi` of that fleet. store-7 has missed the last sync, store-12 has lost its webhooks, store-20 is unreachable. */
export async function largeFleetApi() {
  const declared = NAMES.map((name) => [
    name,
    { labels: { env: name.split('-')[0] }, failClosed: name.startsWith('prod') },
  ]);
  const world = await createWorld(Object.fromEntries(declared), Date.now());
  const expires = new Date(Date.now() + 60 * DAY_MS).toISOString().slice(0, 10);
  const policies = [
    policy('privileged', NOT_BAD, NATIVE),
    policy('registries'),
    policy('latest-tag', NOT_BAD, { binding: { validationActions: ['Warn'] } }),
    policy('replicas', NOT_BAD, { clusters: 'env=prod' }),
    mutation('team-label'),
    exception('old-shop', { policies: ['registries'], clusters: ['prod-eu-central'], namespaces: ['shop'], expires }),
  ];
  await world.sync([...policies, policy('probes')]);
  world.cluster('store-7').isDown = true;
  await world.sync([...policies, policy('node-ports', NOT_BAD, { resources: ['services'] })]);
  world.cluster('store-7').isDown = false;
  world.cluster('store-20').isDown = true;
  await world
    .cluster('store-12')
    .client.delete([
      { apiVersion: 'admissionregistration.k8s.io/v1', kind: 'ValidatingWebhookConfiguration', name: 'postern' },
    ]);

  const pod = {
    ...FOUND[0],
    policy: 'registries',
    action: 'Deny',
    resource: 'pods',
    name: 'web-7d9f8c6b5-*',
    message: LONG,
  };
  const violations = [0, 1, 2, 4, 5, 6].flatMap((day) => {
    const time = new Date(Date.now() - day * DAY_MS).toISOString();
    return [...FOUND, pod].map((one) => ({ ...one, time, count: one.count + day }));
  });
  const batch = { violations, reviews: 7200, matched: new Map(), dropped: 0 };
  const report = summaryOf(NAMES.map((cluster) => ({ cluster, batch, unreadable: 0 })));
  return {
    fleet: async (probes) => policyMatrix(world.fleet(), await fleetStatus(world.fleet(), probes)),
    audits: async () => ({ ...standingOf([], new Map(), ''), findings: [] }),
    // A denied request has left no object.
    object: async ({ action }) => ({ presence: action === 'Deny' ? 'absent' : 'stored' }),
    run: async () => ({ code: 0, out: JSON.stringify(report), err: '' }),
  };
}
