/** `postern check` for a cluster that is newer than postern's types. */
import { expect, it } from 'vitest';
import { mutation, object, policy } from '../../../support/fixtures/manifests.ts';
import { recordingProject } from '../recording-project.ts';

const FOR_PODS = { resources: ['pods'] };
const spec = { containers: [{ name: 'web', image: 'web:1', hostCgroupNamespace: true, later: true }] };
const labels = { app: 'web' };
const DEPLOYMENT = {
  ...object('Deployment', 'web'),
  apiVersion: 'apps/v1',
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
};

it.each([
  ['1.37', 0, 'the API server drops it'],
  ['1.38', 1, 'the API server drops it'],
  ['1.39', 1, 'Kubernetes 1.39 is newer than postern knows'],
])('a new field for %s gives the exit code %d, and "%s"', async (kubernetes, code, note) => {
  const { run, write } = await recordingProject([]);
  const items = [
    ...policy('cgroups', 'dyn(object).spec.containers.all(c, !has(c.hostCgroupNamespace))', FOR_PODS),
    ...mutation('mark', "'x'", FOR_PODS),
  ];
  await write('postern.yaml', { store: 'store', policies: ['policies.json'], clusters: { next: { kubernetes } } });
  await write('policies.json', { apiVersion: 'v1', kind: 'List', items });

  for (const manifest of [{ ...object('Pod', 'web'), spec }, DEPLOYMENT]) {
    const result = await run('check', await write('web.json', manifest), '--cluster', 'next');
    expect(result).toMatchObject({ code, err: expect.stringContaining(note) });
    expect(result.out.includes('cgroups')).toBe(code === 1);
  }
});

it('a field of 1.38 is known there', async () => {
  const { run, write } = await recordingProject([]);
  const items = policy('cgroups', 'object.spec.containers.all(c, !has(c.hostCgroupNamespace))', FOR_PODS);
  await write('postern.yaml', {
    store: 'store',
    policies: ['policies.json'],
    clusters: { next: { kubernetes: '1.38' } },
  });
  await write('policies.json', { apiVersion: 'v1', kind: 'List', items });
  const containers = [{ name: 'web', image: 'web:1', hostCgroupNamespace: true }];

  const result = await run(
    'check',
    await write('web.json', { ...object('Pod', 'web'), spec: { containers } }),
    '--cluster',
    'next',
  );

  expect(result).toMatchObject({ code: 1, out: expect.stringContaining('cgroups') });
  expect(result.err).not.toContain('hostCgroupNamespace');
});
