/** What the tests of this folder share: a fleet with the cluster `prod`, which enforces `MAPS` and fails closed. */
import { beforeEach } from 'vitest';
import { fleetStatus } from '#fleet/operations';
import { createWorld } from '../../fleet/operations/world.ts';
import { NOT_BAD, policy } from '../../support/fixtures/manifests.ts';

export const MAPS = policy('maps');
export const SECRETS = policy('secrets', NOT_BAD, { resources: ['secrets'] });
export const VALIDATING = 'ValidatingWebhookConfiguration postern';

/** `MAPS` for the clusters that a selector matches. */
export const only = (clusters) => policy('maps', NOT_BAD, { clusters });

/** A new one for each test, once the file has called `startTeamBeforeEach`. */
export let world: Awaited<ReturnType<typeof createWorld>>;

export function startTeamBeforeEach() {
  beforeEach(async () => {
    world = await createWorld({ prod: { labels: { env: 'prod' }, failClosed: true } });
    await world.sync([MAPS]);
  });
}

export function verdict(name = 'bad', kind = 'ConfigMap', namespace = 'default') {
  return world.verdict('prod', kind, name, namespace);
}

/** Changes the settings of `prod` in postern.yaml. */
export function declare(settings) {
  Object.assign(world.project.clusters.prod, settings);
}

export async function status() {
  const { clusters } = await fleetStatus(world.fleet(), true);
  return clusters.find(({ name }) => name === 'prod');
}

/** Runs `other` while a write is under way, after its writer has checked the lease. */
export function during(write, other) {
  world.beforeWrite = async (what) => {
    if (what !== write) return;
    world.beforeWrite = () => undefined;
    await other();
  };
}
