/** Follows the runbook's procedure for a bad patch. */
import { afterAll, expect, it } from 'vitest';
import { deployment, replica } from '../../authoring/check/stored.ts';
import { commandBlocks } from '../../support/documentation.ts';
import { add, NATIVE, patching, policy } from '../../support/fixtures/manifests.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { listOf, openProject } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';

const prod = await borrowCluster();
afterAll(() => prod.stop());

const PODS = { resources: ['pods'] };
const mirror = (more) =>
  patching('mirror', add('/spec/containers/0/image', "'mirorr/app:1'"), {
    ...PODS,
    spec: { reinvocationPolicy: 'IfNeeded' },
    ...more,
  });
const MIRRORED = policy('mirrored', "object.spec.containers.all(c, c.image.contains('/'))", PODS);

const blocks = commandBlocks('docs/operate/emergency.md').map(({ lines }) => lines);
const start = blocks.findIndex(([line]) => line.includes('--policy mirror --for'));
const [[SUSPEND], [REPORT], [SEARCH], DRY_RUN, [RESTART]] = blocks.slice(start);

it('stops the mutation and its copy, lists the workloads, and finds that a validation needs the patch', async () => {
  const { run, declare, setPolicies } = await openProject({ prod });
  const create = (...objects) => prod.kubectl(['create', '-f', '-'], listOf(objects));
  const tryPod = (code) => run(DRY_RUN.join('\n'), code);
  await run('kubectl --context prod create namespace shop');
  await create(deployment('shop', 'web'));
  await declare({ prod: { mutateFirst: true } });

  // The function patches a Pod of `web`, and later the native copy one of `api`.
  await setPolicies(mirror(), MIRRORED);
  await run('postern sync');
  await soon(async () => expect(await tryPod()).toContain('image: mirorr/app:1'));
  await create(replica('shop', 'web', 'a'));
  await setPolicies(mirror(NATIVE), MIRRORED);
  await run('postern sync');
  await create(replica('shop', 'api', 'a'));

  const advice = await run(SUSPEND);
  expect(advice).toContain('its native copy still patches');
  await run(/kubectl [^`\n]*delete[^`\n]*/.exec(advice)[0]);
  const [report] = /postern report [^`]+/.exec(advice);
  expect(report.replace(/\S+$/, '')).toBe(REPORT.replace(/\S+$/, ''));
  await soon(async () =>
    expect(await run(report)).toMatch(/^Deployment\/web +shop +mirror +1 +1 +prod$.*native copy/ms),
  );
  expect(await run(SEARCH)).toMatch(/api-.*\n.*web-/);

  await soon(async () => expect(await tryPod(1)).toContain("'mirrored'"));
  await run(SUSPEND.replace('mirror', 'mirrored'));
  await soon(async () => expect(await tryPod()).toContain('image: app:1'));
  expect(await run(RESTART)).toContain('restarted');
});
