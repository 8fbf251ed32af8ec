/** Without a filter `npm test` builds only the Worker, so this is its one test of a built function. */
import { expect, it, onTestFinished } from 'vitest';
import { publish } from '#runtime/bundle';
import { build, mutation, object, policy, requestOf } from '../support/fixtures/manifests.ts';
import { MUTATE, putCluster, review, TOKEN, VALIDATE } from '../support/fixtures/served.ts';
import { startWorker } from './platforms.ts';

it('the Worker denies and patches', async () => {
  const platform = await startWorker({});
  onTestFinished(platform.stop);
  await publish(platform.store, 'stable', (await build([policy('names'), mutation('mark')])).bundle, 'now');
  await putCluster(platform.store, 'prod', [TOKEN]);

  async function ask(path) {
    const { kind, resource, ...request } = requestOf(object('ConfigMap', 'bad'));
    const body = review({ ...request, kind, resource, requestKind: kind, requestResource: resource });
    const headers = { 'content-type': 'application/json' };
    const answer = await platform.send({ method: 'POST', path: `${path}?timeout=30s`, headers, body });
    return JSON.parse(answer.body).response;
  }

  expect(await ask(VALIDATE)).toMatchObject({
    allowed: false,
    status: { message: expect.stringContaining("'names'") },
  });
  expect(JSON.parse(atob((await ask(MUTATE)).patch))).toEqual([
    { op: 'add', path: '/metadata/annotations', value: { mark: 'x' } },
  ]);
});
