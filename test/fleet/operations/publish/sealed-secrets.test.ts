import { expect, it } from 'vitest';
import { createSealingKey } from '#runtime/bundle';
import { pushSnapshot } from '#sender';
import { policy, withParam } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const withLogin = (name, kind) => policy(name, 'true', withParam({ name: 'login', namespace: 'shop' }, kind));
const [SECRET, SETTINGS] = [withLogin('secret', 'Secret'), withLogin('settings', 'ConfigMap')];

it.each([
  { push: 'with the right key', manifests: [SECRET], isKeyWrong: false, warnings: [] },
  { push: 'of no Secret', manifests: [SETTINGS], isKeyWrong: true, warnings: [] },
  {
    push: 'with another key',
    manifests: [policy('maps'), SECRET, SETTINGS],
    isKeyWrong: true,
    warnings: [/cannot decide secret with/],
  },
])('a push $push names the policies that lose their Secrets', async ({ manifests, isKeyWrong, warnings }) => {
  const world = await createWorld({ prod: { facts: 'snapshot', secretParams: true } });
  await world.sync(manifests);
  if (isKeyWrong) world.project.sealingKey = (await createSealingKey()).publicKey;
  const printed = [];
  world.tick();

  await pushSnapshot(world.fleet({ notify: (text) => printed.push(text) }), 'prod');

  expect(printed).toEqual(warnings.map((text) => expect.stringMatching(text)));
});
