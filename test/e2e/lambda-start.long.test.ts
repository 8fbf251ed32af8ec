/** The start of a Lambda instance, and what it leaves of the first review's time. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { bundleKey, publish } from '#runtime/bundle';
import { startLambdaHost } from '../hosts/lambda.ts';
import { functionUrlEvent } from '../hosts/lambda-events.ts';
import { lambdaRuntime } from '../hosts/lambda-runtime.ts';
import { send } from '../hosts/send.ts';
import { build, object, policy, requestOf } from '../support/fixtures/manifests.ts';
import { putCluster, review, TOKEN, VALIDATE } from '../support/fixtures/served.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { signed, TRUST } from './platforms.ts';

const it = test.skipIf(!(await lambdaRuntime()));
const { bundle } = await build([policy('maps')]);
const VIOLATION = {
  method: 'POST',
  path: `${VALIDATE}?timeout=30s`,
  headers: { 'content-type': 'application/json' },
  body: review(requestOf(object('ConfigMap', 'bad'))),
};

async function startedHost(variables, options) {
  const host = await startLambdaHost(options);
  onTestFinished(host.stop);
  await publish(signed(host.store), 'stable', bundle, 'now');
  await putCluster(signed(host.store), 'prod', [TOKEN]);
  await host.deploy({ ...TRUST, POSTERN_VIOLATIONS: 'false', ...variables });
  await host.warm();
  return host;
}

it('the start reads the policies of `POSTERN_CLUSTERS`, so that the first review needs no store', async () => {
  const host = await startedHost({
    POSTERN_CLUSTERS: 'prod',
    AWS_LAMBDA_INITIALIZATION_TYPE: 'provisioned-concurrency',
  });
  expect(host.bucket.log.splice(0)).toContain(`GET ${bundleKey(bundle.digest)} 200`);

  expect((await send(host, VIOLATION)).body).toContain('"allowed":false');
  expect(host.bucket.log).toEqual([]);
  // In the JSON log format, Lambda would make one string of a record from `console.log`.
  await expect.poll(() => host.logs.find(({ event }) => event === 'review')).toMatchObject({ result: 'denied' });
});

it('a review that has waited for most of its timeout does not wait out a store that hangs', async () => {
  const eventOf = (request) => {
    const event = functionUrlEvent(request);
    event.requestContext.timeEpoch -= 19_000;
    return event;
  };
  const host = await startedHost({}, { eventOf });
  host.bucket.always = 'hang';

  // With all of its 20 seconds, it would see the reads fail after 10, and get 503.
  expect((await send(host, { ...VIOLATION, path: `${VALIDATE}?timeout=20s` })).status).toBe(504);
});

it('a denial and its record need none of the classes for which Node loads its HTTP client', async () => {
  const removal = 'for(const%20name%20of[`Request`,`Response`,`Headers`])delete%20globalThis[name]';
  const host = await startedHost({
    POSTERN_VIOLATIONS: 'true',
    NODE_OPTIONS: `--import=data:text/javascript,${removal}`,
  });

  expect((await send(host, VIOLATION)).body).toContain('"allowed":false');
  expect(host.logs.filter(({ event }) => ['error', 'lost-violations'].includes(event))).toEqual([]);
  // The other routes do need them, which shows that they are gone.
  expect((await send(host, { path: '/healthz' })).status).toBe(502);
});

it('without credentials in its environment, the function loads the other sources of the SDK', async () => {
  const host = await startedHost();
  const { accessKeyId, secretAccessKey } = host.bucket.credentials;
  const folder = temporaryFolder('credentials');
  const file = join(folder, 'credentials');
  await writeFile(file, `[default]\naws_access_key_id=${accessKeyId}\naws_secret_access_key=${secretAccessKey}\n`);

  await host.deploy({ ...TRUST, AWS_ACCESS_KEY_ID: '', AWS_SHARED_CREDENTIALS_FILE: file });
  expect((await send(host, VIOLATION)).body).toContain('"allowed":false');
});
