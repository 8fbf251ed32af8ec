/** A team with the generated workflow follows docs/operate/keys.md after its signing key has leaked. */

import { expect, it } from 'vitest';
import { mustBash } from './shell.ts';
import { createTeam, manual } from './team.ts';
import { startWorld, tools } from './world.ts';

const ALL_JOBS_PASS = { test: 'success', deploy: 'success', sync: 'success' };

/** Follows docs/start/production.md until the cluster enforces the policies. */
async function setUpProject(world) {
  const team = createTeam(world);
  await world.installRelease(1);
  await team.addCluster('prod');

  const [init, , setUp, , joining, , push] = await manual('Set up');
  const steps = (init + setUp + joining + push).replace('my-postern-bundles', world.aws.bucket);
  await mustBash(steps, world.clone, world.laptop);
  await team.merge('add-postern');
  await team.expectHealthy();
  return team;
}

it.skipIf(!tools)('the cluster enforces at each step', async ({ onTestFinished }) => {
  const world = await startWorld(['prod']);
  onTestFinished(world.stop, 60_000);
  const team = await setUpProject(world);
  const leaked = (await team.run("grep -o 'ed25519:.*' postern.yaml")).trim();
  const [add, giveUp, setSecret] = (await manual('After a leak', 'docs/operate/keys.md')).slice(-3);

  await team.run(`${add}npx osls deploy`);
  await team.run(giveUp.replace('<old key>', leaked));
  await team.expectEnforcing();

  await team.run(`${setSecret}git push -q origin HEAD:refs/heads/new-key`);
  await team.workflow('pull_request', 'new-key', { test: 'success', plan: 'success' });
  await world.github.merge('new-key');
  await team.workflow('push', 'master', ALL_JOBS_PASS);
  await team.expectEnforcing();
  await expect(team.run('postern doctor')).rejects.toThrow(leaked);

  await team.mergeWithoutPlan();
  await team.expectHealthy();
  expect(JSON.stringify(world.aws.functions)).not.toContain(leaked);
});
