/** `postern report --roll-up`, and `postern why` by somebody who may only read the bucket. */
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { serve } from '@hono/node-server';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createSigningKey, readSigningKey } from '#runtime/bundle';
import { s3Api } from '../../../../scripts/dev/s3-api.ts';
import { policy } from '../../../support/fixtures/manifests.ts';
import { patchedPod, recordedTraffic } from '../../../support/recorded-traffic.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { recordingProject, START } from '../recording-project.ts';

/** A calm cluster: each minute a Pod of ten workloads is patched, by one of two instances. */
async function calmProject() {
  const project = await recordingProject([policy('a')]);
  const POSTERN_SIGNING_KEY = await createSigningKey();
  const publicKeys = [(await readSigningKey(POSTERN_SIGNING_KEY)).publicKey];
  await project.write('postern.yaml', { store: 'store', publicKeys });
  await runPostern(['verify', '--sign', '--project', project.folder], { env: { POSTERN_SIGNING_KEY } });

  const reviewsAt = (second, { int }) => (second % 60 === 0 ? [patchedPod(int(10))] : []);
  // The store of a folder waits for the disk after each write.
  const putIfAbsent = async (key, bytes) => {
    const path = join(project.folder, 'store', key);
    if (existsSync(path)) return { kind: 'conflict' };
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, bytes);
    return { kind: 'stored' };
  };
  const traffic = recordedTraffic({ store: { putIfAbsent }, start: START, instances: 2, reviewsAt });

  const methods = [];
  const api = s3Api(project.store);
  const fetch = (request) => {
    methods.push(request.method);
    return request.method === 'GET'
      ? api.fetch(request)
      : new Response('<Error><Code>AccessDenied</Code></Error>', { status: 403 });
  };
  const server = serve({ hostname: '127.0.0.1', port: 0, overrideGlobalObjects: false, fetch });
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());

  vi.stubEnv('AWS_REGION', 'eu-west-1');
  vi.stubEnv('AWS_ENDPOINT_URL_S3', `http://127.0.0.1:${server.address().port}`);
  Object.assign(project.env, { POSTERN_STORE_ACCESS_KEY_ID: 'reader', POSTERN_STORE_SECRET_ACCESS_KEY: 'secret' });
  onTestFinished(() => vi.unstubAllEnvs());

  return {
    ...project,
    async pass(hours) {
      for (let hour = 0; hour < hours; hour++) await traffic.runHour();
      project.tick(hours * 3_600);
    },
    async askAsReader() {
      methods.length = 0;
      await project.write('postern.yaml', { store: 's3://bucket', publicKeys });
      const answer = await project.run('why', 'deploy/app-3', '-n', 'shop', '--cluster', 'prod');
      await project.write('postern.yaml', { store: 'store', publicKeys });
      return { ...answer, requests: methods.length, writes: methods.filter((method) => method === 'PUT').length };
    },
  };
}

it('a week takes at most 50 requests, also just before the next hourly roll-up', async () => {
  const { pass, run, askAsReader } = await calmProject();
  await pass(167);
  expect((await run('report', '--roll-up')).out).toMatch(/^added \d{4} files to the roll-ups of 2 clusters\n$/);
  await pass(1);

  const { out, err, requests } = await askAsReader();

  expect([err, out.match(/patched in prod/g)?.length]).toEqual(['', 8]);
  expect(requests).toBeLessThanOrEqual(50);
});

it('without a roll-up the answer is the same, and says how to get one', async () => {
  const { pass, run, askAsReader } = await calmProject();
  await pass(21);
  expect((await run('report', '--roll-up', '--dry-run')).out).toBe('a roll-up is due, at least for prod\n');

  const slow = await askAsReader();
  expect([slow.code, slow.writes, slow.err.match(/report --roll-up/g)?.length]).toEqual([0, 1, 1]);

  await run('report', '--roll-up');
  expect(await askAsReader()).toMatchObject({ out: slow.out, err: '', writes: 0 });
  expect(await run('report', '--roll-up', '--dry-run')).toEqual({ code: 0, out: '', err: 'no roll-up is due\n' });
});

it.each([
  ['--prune 1d --dry-run', 'only for --roll-up'],
  ['--prune 1d --roll-up --dry-run', 'only one of --roll-up and --prune'],
  ['--roll-up -n shop', 'only one of --roll-up and --namespace'],
  ['--roll-up --cluster pord', 'there are dev, prod'],
])('refuses %s', async (flags, message) => {
  const { run } = await recordingProject([policy('a')]);

  expect(await run('report', ...flags.split(' '))).toEqual({ code: 2, out: '', err: expect.stringContaining(message) });
});
