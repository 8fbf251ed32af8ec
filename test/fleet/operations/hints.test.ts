import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { connectCluster, fleetStatus, verifyStore } from '#fleet/operations';
import { requireSigner } from '#fleet/operations/fleet.ts';
import {
  deliverFix,
  firstClusterFix,
  previewFix,
  publishCommand,
  publishFix,
  syncFix,
} from '#fleet/operations/hints.ts';
import { bundleKey } from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';
import { NOT_BAD, policy } from '../../support/fixtures/manifests.ts';
import { createWorld } from './world.ts';

const MAPS = policy('maps');
const WIDER = [MAPS, policy('secrets', NOT_BAD, { resources: ['secrets'] })];
const DECLARED = { clusters: { prod: {} } };

it.each([
  {
    setUp: 'no declared cluster',
    project: { clusters: {} },
    publish: 'run `postern publish`',
    preview: '`postern publish --dry-run` shows',
    deliver: 'run `postern sync --adopt --no-publish`',
    first: 'add one with `postern connect`',
  },
  {
    setUp: 'a direct sync',
    project: DECLARED,
    publish: 'run `postern sync`',
    preview: '`postern sync --dry-run --impact` shows',
    deliver: 'run `postern sync --no-publish`',
    first: '`postern sync` adds those of postern.yaml',
  },
  {
    setUp: 'an export',
    project: { ...DECLARED, out: 'clusters' },
    publish: 'run `postern sync`, and commit its files',
    preview: '`postern sync --dry-run --impact` shows',
    deliver: 'run `postern sync --no-publish`, and commit its files',
    first: '`postern sync` adds those of postern.yaml',
  },
  {
    setUp: 'a workflow that no cluster has joined',
    project: { clusters: {}, out: 'clusters', branch: 'manifests', clusterFolder: 'fleet' },
    publish: 'commit it, and merge it',
    preview: '`postern publish --dry-run` shows',
    deliver: 'start the workflow with the action `sync`',
    first: 'add one with `postern join`',
  },
])('a project with $setUp gets commands that work there', async ({ project, publish, preview, deliver, first }) => {
  expect(publishFix(project)).toBe(publish);
  expect(previewFix(project, 'that')).toContain(preview);
  expect(deliverFix(project)).toBe(deliver);
  expect(await firstClusterFix({ project: { channel: 'stable', ...project }, store: memoryStore() })).toBe(first);
});

it('a project with `branch` is sent to its workflow, which has the exported files', async () => {
  const project = { ...DECLARED, channel: 'stable', out: 'clusters', branch: 'manifests' };
  const fleet = { project, store: memoryStore() };

  expect(await firstClusterFix(fleet)).toBe("the workflow's action `sync` adds those of postern.yaml");
  expect(await syncFix(fleet, [], { keepsChannel: true })).toBe(
    "run the workflow's action `sync` with the input `no-publish`",
  );
  expect(publishCommand(project, '--dry-run')).toBe('`postern sync --dry-run`');
});

describe('while the channel has a bundle that was published as a file', () => {
  async function withFile() {
    const world = await createWorld({ prod: {} });
    await world.sync([MAPS]);
    return { world, ...(await world.publish(WIDER, { isFromFile: true })) };
  }

  it('`status` advises a sync that keeps it', async () => {
    const { world } = await withFile();

    expect((await fleetStatus(world.fleet(), true)).clusters[0].reason).toMatch(/run `postern sync --no-publish`$/);
  });

  it('the advice to adopt clusters keeps it', async () => {
    const { world } = await withFile();
    world.project.clusters = {};

    await expect(world.sync([MAPS])).rejects.toThrow('`postern sync --adopt --no-publish`');
  });

  it('only its file restores it', async () => {
    const { world, channel } = await withFile();
    world.lost.add(bundleKey(channel.digest));

    expect((await verifyStore(world.fleet()))[0].message).toMatch(/publish its file again to restore it$/);
  });
});

it('a certificate that this machine does not trust leads to the setting `certificate`', async () => {
  const world = await createWorld();
  await world.publish([MAPS]);
  const error = Object.assign(new Error('self-signed certificate'), { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' });

  const { failure } = await connectCluster(world.fleet({ call: () => Promise.reject(error) }), 'prod', {});

  expect(failure.reason).toContain('self-signed certificate: set `certificate` in postern.yaml');
});

it('a missing key is to go into the file that `signingKey` names', () => {
  const project = { publicKeys: ['ed25519:a'], signingKey: 'mounted/key.pem' };

  expect(() => requireSigner({ project })).toThrow('put it into mounted/key.pem (`signingKey` in postern.yaml)');
});

it('no other file of the commands tells a user to run a sync of its own wording', () => {
  const sources = ['src/fleet/operations', 'src/fleet/report', 'src/apps/cli', 'src/sender']
    .flatMap((folder) => readdirSync(folder, { recursive: true }).map((name) => `${folder}/${name}`))
    .filter((file) => file.endsWith('.ts') && !file.endsWith('hints.ts'));
  const advisesSync = (line) => /[Rr]un \\?`postern sync/.test(line) && !/^\s*(\/\/|\/?\*)/.test(line);

  expect(sources.filter((file) => readFileSync(file, 'utf8').split('\n').some(advisesSync))).toEqual([]);
});

it('the sync that adds the first cluster keeps a bundle that was published as a file', async () => {
  const world = await createWorld({ prod: {} });
  await world.publish(WIDER, { isFromFile: true });

  expect(await firstClusterFix(world.fleet())).toBe('`postern sync --no-publish` adds those of postern.yaml');
});
