import { expect, it } from 'vitest';
import { readPolicy } from '#apps/cli/pages/read-policy.ts';
import { createWorld } from '../../../fleet/operations/world.ts';
import { testIo } from '../../../support/fake-io.ts';

it("a policy's page names a cluster that the store does not know", async () => {
  const world = await createWorld();

  await expect(readPolicy(world.fleet(), { cluster: 'gone', name: 'a' }, testIo())).rejects.toThrow(
    'the store has no policies for the cluster gone',
  );
});
