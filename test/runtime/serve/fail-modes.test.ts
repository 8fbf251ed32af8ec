/** What the API server gets, and what the log says, for each cause and each fail mode of the webhook. */
import { describe, expect, it } from 'vitest';
import { digestOf, publish, toBytes } from '#runtime/bundle';
import { createDecider } from '#runtime/serve';
import { build, policy } from '../../support/fixtures/manifests.ts';
import { outcome, review, storeWithCluster, testApp, VALIDATE } from '../../support/fixtures/served.ts';

const PATHS = { closed: `${VALIDATE}/fail`, open: `${VALIDATE}/ignore` };

/** The HTTP status, `allowed` in the response, and `result` in the log. */
const ADMITTED = [200, true, 'allowed'];
const DENIED = [200, false, 'denied'];
const ADMITTED_UNDECIDED = [200, true, 'unavailable'];
const FAILED = [500, undefined, 'unavailable'];
const INVALID = [400, undefined, 'invalid'];

const undecided = (more) => ({ admit: () => ({ kind: 'undecided', message: 'why', partial: outcome(), ...more }) });

describe.each([
  ['no policy objects', {}, ADMITTED, ADMITTED],
  ['a policy denies', { admit: () => outcome({ allowed: false, status: { code: 422 } }) }, DENIED, DENIED],
  ['one binding lacks a fact', undecided({}), FAILED, ADMITTED_UNDECIDED],
  ['no binding was decided', undecided({ partial: undefined }), FAILED, FAILED],
  ['the request is too complex', undecided({ cause: 'excessive' }), DENIED, DENIED],
  ['a source has an untrusted certificate', undecided({ cause: 'untrusted' }), DENIED, DENIED],
  ['a user can cause the lack of a fact', undecided({ cause: 'caused-by-user' }), DENIED, DENIED],
  ['the body is too large', { maxBodyBytes: 300 }, DENIED, DENIED],
  ['the body is no review', { body: '{}' }, INVALID, INVALID],
  ['the engine throws', { admit: () => JSON.parse('{') }, FAILED, FAILED],
])('if %s', (_cause, { body = review(), ...options }, closed, open) => {
  it.each(Object.entries({ closed, open }))('a webhook that fails %s gets %j', async (mode, expected) => {
    const { post, logs } = await testApp(options);
    const answer = await post(PATHS[mode], body);

    const { response } = await answer.json();
    const { result } = logs.find(({ event }) => event === 'review');
    expect([answer.status, response?.allowed, result]).toEqual(expected);
  });
});

it('a suspended policy only warns, and denies again when its suspension ends', async () => {
  const suspensions = [{ policy: 'none', since: '2026-01-01T00:00:00Z', until: '2026-01-01T00:01:00Z' }];
  const store = await storeWithCluster({ connection: { suspensions } });
  const { bundle } = await build([policy('none', 'false', { resources: ['pods'] })]);
  await publish(store, 'stable', bundle, '2026-01-01T00:00:00Z');

  const { post, tick } = await testApp({ store, decider: createDecider() });
  const ask = async () => (await (await post(VALIDATE, review())).json()).response;

  tick(59);
  expect(await ask()).toMatchObject({ allowed: true, warnings: [expect.stringContaining('(suspended until')] });
  tick(1);
  expect(await ask()).toMatchObject({ allowed: false });
});

it.each([
  ['inside', '192.0.2.1', 200],
  ['outside', '198.51.100.1', 404],
])("a review with the probe's token from %s the source ranges (%s) gets %i", async (_, address, status) => {
  const sources = { ranges: ['192.0.2.0/24'], probeToken: await digestOf(toBytes('probe')) };
  const store = await storeWithCluster({ sources });
  const { post } = await testApp({ store, platform: { sourceAddress: () => address } });

  const headers = { 'content-type': 'application/json', authorization: 'Bearer probe' };
  expect((await post(VALIDATE, review(), headers)).status).toBe(status);
});
