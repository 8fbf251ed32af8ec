/** The workflow syncs also after a failed deployment, so a new command can meet the function of 0.5.0. */
import { expect, it } from 'vitest';
import { syncFleet } from '#fleet/operations';
import { createWorld } from '../fleet/operations/world.ts';
import { build, mutation } from '../support/fixtures/manifests.ts';

const BY_RIGHT = "authorizer.group('').resource('nodes').check('get').allowed() ? 'yes' : 'no'";

it.each([
  ['asks for a right', 6, true, BY_RIGHT],
  ['asks for a right', 7, false, BY_RIGHT],
  ['asks for a right', 'unknown', false, BY_RIGHT],
  ['asks nothing', 6, false, "'x'"],
])(
  "on a managed cluster whose mutation %s, and with the function's format %s, a refusal is %s",
  async (_, documents, isRefused, value) => {
    const world = await createWorld({ prod: { provider: 'eks' } });
    const call = async () => ({ status: 200, text: JSON.stringify({ documents }) });
    const request = { ...(await build([mutation('mark', value)])), isDryRun: true };

    const [{ failure }] = (await syncFleet(world.fleet({ call }), request)).clusters;

    expect(failure).toEqual(isRefused ? expect.stringContaining('deploy first') : undefined);
  },
);

it("the function's own 404 stops a write, and the message names both causes", async () => {
  const world = await createWorld({ prod: {} });
  world.project.url += '/wrong';

  await expect(world.sync([mutation('mark')])).rejects.toThrow(/404.*path of that address.*very old/);
  expect(await world.bucket.list('channels/')).toEqual([]);
});
