import { expect, it } from 'vitest';
import { disconnectCluster, suspendCluster, uninstallCluster } from '#fleet/operations';
import { policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const NAMED = '`scanner.example.com` in ValidatingWebhookConfiguration postern';

async function connected(otherUrl) {
  const world = await createWorld();
  await world.publish([policy('maps')]);
  await world.connect('prod');

  const { webhooks } = world.cluster('prod').objects.get('ValidatingWebhookConfiguration postern');
  if (otherUrl) webhooks.push({ name: 'scanner.example.com', clientConfig: { url: otherUrl }, rules: [] });
  return world;
}

it.each([
  { sharing: 'nobody', url: undefined, named: undefined },
  { sharing: 'another server', url: 'https://scanner.test/validate', named: NAMED },
])('`disconnect` names what else is in a configuration that is shared with $sharing', async ({ url, named }) => {
  const world = await connected(url);

  expect((await disconnectCluster(world.fleet(), 'prod', undefined, false)).otherWebhooks).toBe(named);
});

it("`suspend` and `disconnect --uninstall` name another server's webhook that they hit", async () => {
  const world = await connected('https://scanner.test/validate');
  const printed = [];

  const actions = await suspendCluster(world.cluster('prod').client, 'prod', world.sleep);
  await uninstallCluster(world.fleet({ notify: (text) => printed.push(text) }), 'prod');

  expect(actions).toContainEqual(expect.stringContaining(NAMED));
  expect(printed).toEqual([expect.stringContaining(NAMED)]);
});
