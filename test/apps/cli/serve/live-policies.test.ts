/** What `npm run dev --cluster` serves. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { publishLive } from '#apps/cli/serve/live-policies.ts';
import { createDecider } from '#runtime/serve';
import { memoryStore } from '#runtime/store/memory.ts';
import { testIo } from '../../../support/fake-io.ts';
import { exception, NOT_BAD, object, policy, requestOf } from '../../../support/fixtures/manifests.ts';
import { review, TOKEN, testApp, VALIDATE } from '../../../support/fixtures/served.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const ITEMS = [
  ...policy('names', NOT_BAD, { clusters: 'env=prod' }),
  exception('migration', { policies: ['names'], clusters: ['legacy'], expires: '2099-01-01' }),
];
const DECLARED = { eu: { labels: { env: 'prod' } }, legacy: { labels: { env: 'prod' } }, dev: {} };

it.each([
  ['eu', false],
  ['legacy', true],
  ['dev', true],
])('with the bindings and exceptions of the cluster %s, a violator is allowed: %s', async (cluster, allowed) => {
  const [folder, store, io] = [temporaryFolder('live'), memoryStore(), testIo()];
  writeFileSync(join(folder, 'all.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items: ITEMS }));
  const view = { cluster, declared: DECLARED, now: io.now() };
  await publishLive({ paths: [folder], store, cluster: 'prod', token: TOKEN, isForCluster: false, view }, io);

  const { post } = await testApp({ store, decider: createDecider({ now: io.now }) });
  const answer = await post(VALIDATE, review(requestOf(object('ConfigMap', 'bad', 'shop'))));
  expect((await answer.json()).response.allowed).toBe(allowed);
});
