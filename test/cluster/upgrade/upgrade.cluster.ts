/** A running fleet is upgraded and operated by the steps of the manual, while its API servers get requests. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { startBucket } from '../../hosts/common.ts';
import { LAST_RELEASE } from '../../support/releases.ts';
import { oldRelease } from '../harness/old-release.ts';
import { listOf } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';
import { startNeighbours } from '../order/neighbours.ts';
import { openFleet, upgrade } from './fleet.ts';
import { banImages, deniedBy, JOIN_MESH, startPodTraffic, WITH_SIDECAR, WITHOUT_SIDECAR } from './pods.ts';
import { GIT, teamOf } from './team.ts';

const BANNED = deniedBy('banned-images');

it(`a fleet of ${LAST_RELEASE.version} gives no wrong verdict in its upgrade and a bad night`, async ({ skip }) => {
  const old = (await oldRelease(LAST_RELEASE.commit)) ?? skip();
  const { bucket, storeAddress, storeVariables } = await startBucket();
  onTestFinished(() => bucket.close());
  for (const [name, value] of Object.entries(storeVariables)) vi.stubEnv(name, value);

  // No Pod may be refused, not even on a machine that stalls.
  const fleet = await openFleet(
    old,
    { prefilter: true, timeoutSeconds: 30 },
    `--store ${storeAddress} --platform node`,
  );
  const { prod, run, write } = fleet;
  const { dispatch, merge, applyRoles } = await teamOf(fleet, storeVariables);

  const neighbours = await startNeighbours();
  onTestFinished(neighbours.stop);
  await prod.kubectl(['create', '-f', '-'], listOf([neighbours.configuration('istio-sidecar-injector', 'istio')]));
  const mutators = () => prod.kubectl(['get', 'mutatingwebhookconfigurations', '-o', 'jsonpath={..metadata.name}']);
  // Unlike the dry runs of the traffic, this leaves a record.
  const createShop = (exitCode) => run('kubectl --context prod run shop-1 --image shop:1 --labels mesh=true', exitCode);

  await run(`echo 'mutateFirst: false' >> postern.yaml`);
  await run(`git init -qb main; ${old} add privileged-containers default-resource-requests --deny`);
  await write('policies/mesh.json', listOf(JOIN_MESH));
  await write('policies/images.json', listOf(banImages('miner:1')));
  await applyRoles(old);
  await merge('Start');
  const step = await startPodTraffic(prod, {
    web: WITH_SIDECAR,
    shop: WITH_SIDECAR,
    batch: WITHOUT_SIDECAR,
    miner: BANNED,
    debug: deniedBy('privileged-containers'),
  });

  await step('upgrade', {}, async () => {
    const configMapTraffic = await upgrade(fleet);
    await configMapTraffic.stop();
    expect(await run('postern add --update')).toMatch(/requests is (updated|up to date)/);
    expect(await merge('Upgrade')).toMatch(/istio-sidecar-injector mutates pods before postern.*`mutateFirst: true`/);
  });

  // Without that line, the default holds.
  await run(`sed -i '/^mutateFirst:/d' postern.yaml`);
  await run(`${GIT} add .; ${GIT} commit -qm 'Mutate first'`);

  await step('switch the order', { batch: WITH_SIDECAR }, async () => {
    await applyRoles('postern');
    await dispatch({ action: 'sync' });
    expect(await mutators()).toBe('0-postern istio-sidecar-injector zzz-postern');
  });

  await step('merge a mistake', { shop: BANNED }, async () => {
    await write('policies/images.json', listOf(banImages('miner:1', 'shop:1')));
    await merge('Ban another image');
  });
  expect(await createShop(1)).toContain("'banned-images'");

  await step('suspend the policy', { shop: WITH_SIDECAR, miner: WITH_SIDECAR }, () =>
    dispatch({ action: 'suspend-policy', target: 'prod', policy: 'banned-images' }),
  );
  expect(await createShop(0)).toContain('(suspended until ');

  await step('roll back, which keeps the suspension and the order', {}, async () => {
    expect(await dispatch({ action: 'rollback' })).toContain('banned-images is suspended in prod');
  });

  await step('ask why', {}, async () => {
    const [, mistake] = /^(\d+) .* publish: ~ banned-images$/m.exec(await run('postern history'));
    await soon(async () => {
      const answer = (await run('postern why pod/shop-1 -n default')).replace(/\s+/g, ' ');
      expect(answer).toContain(`denied in prod, revision ${mistake} CREATE pods shop-1 banned-images: failed`);
      expect(answer).toContain(`warned in prod, revision ${mistake} CREATE pods shop-1 banned-images: (suspended`);
      expect(answer).toContain('The policy banned-images is suspended in prod until');
    });
  });

  // The suspension is shortened only now, so that no step above races with its end.
  await step('let the suspension end', { miner: BANNED }, () =>
    run('postern suspend prod --policy banned-images --for 20s'),
  );

  await step('switch back', { batch: WITHOUT_SIDECAR }, async () => {
    await run(`${GIT} revert --no-edit HEAD; echo 'mutateFirst: false' >> postern.yaml`);
    expect(await merge('Mutate last')).not.toContain('suspended');
    expect(await mutators()).toBe('istio-sidecar-injector postern zzz-postern');
    await run('postern doctor --all && postern verify');
  });
});
