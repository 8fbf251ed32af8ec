/** `POSTERN_LOG_USERS` puts the requester's name into the log, and nowhere else. */
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { encodeBundle, publish } from '#runtime/bundle';
import { createDecider } from '#runtime/serve';
import { readSettings } from '#runtime/settings';
import { memoryStore } from '#runtime/store/memory.ts';
import { compile, object, policy, requestOf } from '../../../support/fixtures/manifests.ts';
import { putCluster, review, TOKEN, testApp, VALIDATE } from '../../../support/fixtures/served.ts';

const USER = 'jane@example.com';

/** Sends one request that is denied. Returns its line in the log, and the text of the stored records. */
async function deny(variables) {
  const store = memoryStore();
  const compiled = compile([policy('names', 'false')]);
  await publish(store, 'stable', await encodeBundle({ compiled }), '2026-01-01T00:00:00Z');
  await putCluster(store, 'prod', [TOKEN]);
  const { log: _, ...settings } = readSettings(variables);
  const { post, logs, app } = await testApp({ ...settings, store, decider: createDecider(), runsAfter: false });

  const { kind, resource, ...request } = requestOf(object('ConfigMap', 'web', 'shop'));
  const sent = {
    ...request,
    kind,
    resource,
    requestKind: kind,
    requestResource: resource,
    userInfo: { username: USER },
  };
  await post(VALIDATE, review(sent));
  await app.flush();

  const files = await Promise.all((await store.list('violations/')).map((key) => store.get(key)));
  return {
    line: logs.find(({ event }) => event === 'review'),
    records: files.map(({ bytes }) => gunzipSync(bytes)).join(),
  };
}

it.each([
  [{}, undefined],
  [{ POSTERN_LOG_USERS: 'false', POSTERN_VIOLATIONS: 'true' }, undefined],
  [{ POSTERN_LOG_USERS: 'true' }, USER],
])('with %j, the line of a review has the user %s', async (variables, user) => {
  const { line } = await deny(variables);

  expect([line.result, line.user]).toEqual(['denied', user]);
});

it('a stored record gets no name', async () => {
  const { records } = await deny({ POSTERN_LOG_USERS: 'true', POSTERN_VIOLATIONS: 'true' });

  expect(records).toContain('"policy":"names"');
  expect(records).not.toContain('jane');
});

it('another value stops the start', () => {
  expect(() => readSettings({ POSTERN_LOG_USERS: 'yes' })).toThrow('POSTERN_LOG_USERS must be true or false');
});
