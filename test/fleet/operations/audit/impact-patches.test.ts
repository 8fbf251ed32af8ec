/** `sync --impact`: what a reviewer sees of a changed patch. */
import { expect, it } from 'vitest';
import { impactMarkdown, impactOf, impactText } from '#apps/cli/fleet/impact-report.ts';
import { fleetImpact, readCluster, syncFleet } from '#fleet/operations';
import { readAudit } from '#fleet/operations/audit/document.ts';
import { createAuditor } from '#sender';
import { deployment, replica } from '../../../authoring/check/stored.ts';
import { add, build, mutation, namespace, object, patching } from '../../../support/fixtures/manifests.ts';
import { NO_ACCESS } from '../fake-cluster.ts';
import { createWorld } from '../world.ts';

const PODS = { resources: ['pods'] };
const IMAGE = '/spec/containers/0/image';
const mirror = (host) => patching('mirror', add(IMAGE, `'${host}/' + object.spec.containers[0].image`), PODS);
const STAYS = patching('host', add('/spec/hostname', "'a'"), PODS);

async function impactIn(objects, present, next) {
  const world = await createWorld({ eu: {} });
  world.cluster('eu').put(namespace('shop', { team: 'checkout' }), ...objects);
  await world.sync(present);

  const fleet = world.fleet();
  const plan = await syncFleet(fleet, { ...(await build(next)), isDryRun: true });
  return impactOf(await fleetImpact(fleet, plan.transitions));
}

it('shows the policy, the path and both values, and neither a patch that stays nor a Pod that is patched twice', async () => {
  const objects = [deployment('shop', 'web'), replica('shop', 'web', 'a', 'mirror/app:1')];
  const impact = await impactIn(objects, [STAYS, mirror('mirror')], [STAYS, mirror('mirorr')]);

  expect(impactText(impact)).toBe(`impact: changes the patch of 1 workload of 1 team in 1 cluster
changes the patch of:
  Deployment shop/web of checkout in eu
    mirror: Pod ${IMAGE}: "mirror/app:1" → "mirorr/app:1"
`);
  expect(impactMarkdown(impact, 10_000)).toContain('"mirror/app:1" → "mirorr/app:1"');
  expect(impact.workloads[0].reasons).toEqual([`Pod ${IMAGE}`]);
});

it.each([
  ['one image', () => 'app:1', 4, '40 workloads: Deployment shop/app-0, '],
  ['an image each', (index) => `app:${index}`, 14, '35 other changes of the value'],
])('fits a screen for many workloads with %s', async (_, imageOf, lines, text) => {
  const objects = Array.from({ length: 40 }, (_, index) => deployment('shop', `app-${index}`, imageOf(index)));
  const shown = impactText(await impactIn(objects, [mirror('mirror')], [mirror('mirorr')]));

  expect(shown.trimEnd().split('\n')).toHaveLength(lines);
  expect(shown).toContain(text);
});

const SIDECAR = `Object.spec.containers{name: 'logs', image: 'logs:1', args: ['hunter2'],
  env: [Object.spec.containers.env{name: 'KEY', value: 'hunter2'}]}`;

it.each([
  ['an annotation', mutation('m', "'hunter2'", PODS), 'm: Pod /metadata/annotations: (none) → {"m":(hidden)}'],
  [
    'a new container',
    patching('m', add('/spec/containers/0', SIDECAR), PODS),
    /containers\/0: \(none\) → (?=.*"args":\[\(hidden\)\]).*"image":"logs:1"/,
  ],
  [
    'a variable',
    patching(
      'm',
      `has(object.spec.containers[0].env) ? ${add('/spec/containers/0/env/0/value', "'hunter2!'")} : []`,
      PODS,
    ),
    '/env/0/value: (hidden) → (hidden)',
  ],
  ['the data of a ConfigMap', patching('m', add('/data/a', "object.data.a + '!'")), '/data/a: (hidden) → (hidden)'],
])('hides free text in %s', async (_, policy, expected) => {
  const web = deployment('shop', 'web');
  web.spec.template.spec.containers[0].env = [{ name: 'KEY', value: 'hunter2' }];
  const objects = [web, object('ConfigMap', 'settings', 'shop', { data: { a: 'hunter2' } })];
  const impact = await impactIn(objects, [STAYS], [STAYS, policy]);

  expect(impactText(impact)).toMatch(expected);
  expect(JSON.stringify(impact)).not.toContain('hunter2');
});

it("a sender's audit has no values, and the impact from it says so", async () => {
  const world = await createWorld({ eu: { sender: true } });
  world.cluster('eu').put(namespace('shop'), deployment('shop', 'web'));
  await world.sync([mirror('mirror')]);
  await world.sync([mirror('mirorr')], { isShadow: true });
  await createAuditor(world.fleet(), 'eu')();

  const fleet = world.fleet({ cluster: () => NO_ACCESS });
  const plan = await syncFleet(world.fleet(), { ...(await build([mirror('mirorr')])), isDryRun: true });
  const shown = impactText(impactOf(await fleetImpact(fleet, plan.transitions)));
  expect(shown).toContain(`  Deployment shop/web in eu\n    Pod ${IMAGE}\n`);
  expect(shown).toContain('eu: an audit stores no values');
  expect(JSON.stringify(await readAudit(world.store, 'eu', await readCluster(world.store, 'eu')))).not.toContain(
    'app:1',
  );
});
