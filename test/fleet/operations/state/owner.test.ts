/** A cluster belongs to one project. The `team` has it, and a `colleague` reaches it with a project of her own. */
import { expect, it } from 'vitest';
import { disconnectCluster, joinCluster, otherOwnerWarning, suspendCluster, uninstallCluster } from '#fleet/operations';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { createWorld } from '../world.ts';

const STRICT = [policy('maps')];
const LAX = [policy('lax', 'true')];
const OF_TEAM = /another project, whose function is https:\/\/postern\.test.*--take-over/;
const newCertificate = async () => (await selfSigned(['postern.test'], 0)).cert;
const failureOf = async (world, ...request) => (await world.sync(...request)).clusters[0].failure;

async function start(name = 'prod') {
  const team = await createWorld({ prod: {} });
  team.certificate = await newCertificate();
  await team.sync(STRICT);

  const colleague = await createWorld({ [name]: { context: 'prod' } });
  colleague.project.url = 'https://trial.test';
  colleague.clusters.set('prod', team.cluster('prod'));

  const { app } = team;
  team.app = {
    fetch: (request, env) => (request.url.includes('trial.test') ? colleague.app : app).fetch(request, env),
  };
  return { team, colleague, verdict: () => team.verdict('prod', 'ConfigMap', 'bad') };
}

it.each(['prod', 'local'])(
  "a sync leaves the team's cluster alone under the name %s, unless it takes over",
  async (name) => {
    const { team, colleague, verdict } = await start(name);
    team.writes.length = 0;

    for (const isDryRun of [true, false, false]) expect(await failureOf(colleague, LAX, { isDryRun })).toMatch(OF_TEAM);
    expect([await verdict(), team.writes]).toEqual(['denied', []]);

    expect(await failureOf(colleague, LAX, { takesOver: true })).toBeUndefined();
    expect(await verdict()).toBe('admitted');
    expect(await failureOf(colleague, LAX)).toBeUndefined();
    expect(await failureOf(team, STRICT)).toContain('whose function is https://trial.test');
  },
);

it("after a suspension, only the colleague is warned that it was another project's cluster", async () => {
  const { team, colleague } = await start();
  const { client } = team.cluster('prod');
  await suspendCluster(client, 'prod', team.sleep);

  expect(await otherOwnerWarning(colleague.project, client, 'prod')).toContain('calls https://postern.test');
  expect(await otherOwnerWarning(team.project, client, 'prod')).toBeUndefined();
});

it('at the same address, another certificate is another project, and the same one a project that lost its bucket and key', async () => {
  const { team, colleague } = await start();
  colleague.project.url = team.project.url;

  colleague.certificate = await newCertificate();
  expect(await failureOf(colleague, LAX)).toMatch(OF_TEAM);

  colleague.certificate += team.certificate;
  team.app = colleague.app;
  expect(await failureOf(colleague, LAX)).toBeUndefined();
});

it('a project with a new URL and a new certificate knows its cluster', async () => {
  const { team } = await start();
  team.project.url = 'https://moved.test';
  team.certificate = await newCertificate();
  expect(await failureOf(team, STRICT)).toBeUndefined();
});

it('the former owner deletes nothing by a disconnect, unless it takes over', async () => {
  const { team, colleague, verdict } = await start();
  await colleague.sync(STRICT, { takesOver: true });

  await expect(disconnectCluster(team.fleet(), 'prod', undefined, false)).rejects.toThrow(/trial\.test.*--force/);
  await expect(uninstallCluster(team.fleet(), 'prod')).rejects.toThrow(/trial\.test.*--take-over/);
  expect(await verdict()).toBe('denied');

  await uninstallCluster(team.fleet(), 'prod', undefined, true);
  expect(await verdict()).toBe('admitted');
});

it.each([
  ['the function', false],
  ['a local copy', true],
])(
  '`join` refuses a cluster that calls %s of another project, and takes it over with new credentials',
  async (_, wantsLocalCopy) => {
    const team = await exportedFleet();
    const [old] = (await team.join({ wantsLocalCopy })).fields.credentials;
    await team.sync(STRICT);
    await team.apply();
    const join = (url, takesOver) =>
      joinCluster({ url, clusters: {} }, team.prod.client, { name: 'prod', context: 'prod', takesOver });

    await expect(join('https://trial.test')).rejects.toThrow(OF_TEAM);
    expect((await join('https://postern.test')).fields.credentials).toEqual([old]);

    const { token, key } = (await join('https://trial.test', true)).fields.credentials.at(-1);
    expect([token === old.token, key === old.key]).toEqual([false, false]);
  },
);

it('a project with a new URL and no store knows its cluster by the tokens in Git', async () => {
  const team = await exportedFleet();
  await team.join();
  await team.sync(STRICT);
  await team.apply();

  const moved = { ...team.world.project, url: 'https://moved.test' };
  const warningFor = (project) => otherOwnerWarning(project, team.prod.client, 'prod');

  expect(await warningFor(moved)).toBeUndefined();
  expect(await warningFor({ ...moved, clusters: {} })).toContain('calls https://postern.test');
});
