/** `doctor` proves the login of the function that answers a cluster, with and without access to that cluster. */
import { afterAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { diagnose } from '#fleet/operations';
import { signedStore } from '#runtime/bundle';
import { createDecider } from '#runtime/serve';
import { policy } from '../../../support/fixtures/manifests.ts';
import { attestorOf } from '../../../support/images/documents.ts';
import { startRegistry } from '../../../support/images/registry.ts';
import { newKey } from '../../../support/images/signing.ts';
import { exportedFleet } from '../exported-fleet.ts';

const [registry, key] = [await startRegistry({ token: true, login: 'robot:right' }), newKey()];
afterAll(registry.close);

const signedIn = (...hosts) => [
  policy('signed', "images.verify('a', 'shop').verified", { resources: ['pods'] }),
  attestorOf({ images: hosts.map((host) => `${host}/shop/*`), key: key.pem, transparencyLog: false }, 'shop'),
];
const LOGGED_IN = { result: 'ok', message: expect.stringContaining('logged in') };
const REFUSED = { result: 'failed', message: expect.stringContaining('answers 401') };

let [fleet, world, logins] = [];
beforeEach(async () => {
  fleet = await exportedFleet();
  ({ world } = fleet);
  logins = {};
  world.app = startFunction('central');
  registry.requests.length = 0;
});

function startFunction(name) {
  const credentials = async () => logins[name] && btoa(logins[name]);
  const store = signedStore(world.bucket, { trusted: world.project.publicKeys });
  return world.startFunction({ store, decider: createDecider({ now: world.now, credentials }) });
}

async function deliver(policies) {
  await fleet.sync(policies);
  await fleet.deliver();
}

async function registryFindings(asker = fleet.ci()) {
  // Without TLS, the checks open no connection.
  const project = { ...world.project, url: 'http://127.0.0.1' };
  const [{ findings }] = (await diagnose({ ...asker, project }, 'prod')).clusters;
  return findings.filter(({ check }) => check === 'registry');
}

async function reportAfter(seconds) {
  world.tick(seconds);
  await fleet.report();
}

it('with only a sender, a missing, a corrected and an ended login show within five minutes', async () => {
  await fleet.join();
  await deliver(signedIn(registry.host));
  expect(await registryFindings()).toMatchObject([REFUSED]);

  logins.central = 'robot:right';
  await reportAfter(300);
  expect(await registryFindings()).toMatchObject([LOGGED_IN]);

  logins.central = 'robot:ended';
  registry.requests.length = 0;
  await reportAfter(60);
  expect(registry.requests).toEqual([]);
  expect((await registryFindings())[0].message).toMatch(/may read \(reported by its sender, \d+ s ago\)$/);

  await reportAfter(240);
  expect(await registryFindings()).toMatchObject([REFUSED]);
});

it('the sender pulls nothing, and waits an hour after a refused password', async () => {
  logins.central = 'robot:wrong';
  await fleet.join();
  await deliver(signedIn(registry.host));

  logins.central = 'robot:right';
  await reportAfter(3_000);
  expect(await registryFindings()).toMatchObject([REFUSED]);
  await reportAfter(600);
  expect(await registryFindings()).toMatchObject([LOGGED_IN]);

  const methods = registry.requests.filter(({ path }) => path.includes('/manifests/')).map(({ method }) => method);
  expect(new Set(methods)).toEqual(new Set(['HEAD']));
});

it.each([403, 503])('a login whose read gets %i neither passes nor fails', async (status) => {
  const closed = await startRegistry({
    login: 'robot:right',
    fault: (path) => path.includes('/manifests/') && [status, '', { 'retry-after': '600' }],
  });
  onTestFinished(closed.close);
  logins.central = 'robot:right';
  await fleet.join();
  await deliver(signedIn(closed.host));

  expect(await registryFindings()).toMatchObject([
    { result: 'skipped', message: expect.stringContaining('a missing right') },
  ]);
});

it('a new registry is tried with the next report, and is not passed before', async () => {
  const other = await startRegistry({ login: 'another:login' });
  onTestFinished(other.close);
  logins.central = 'robot:right';
  await fleet.join();
  await deliver(signedIn(registry.host));

  await fleet.sync(signedIn(registry.host, other.host));
  expect(await registryFindings()).toMatchObject([LOGGED_IN, { result: 'failed' }]);
  await fleet.deliver();
  expect(await registryFindings()).toMatchObject([LOGGED_IN, REFUSED]);
});

it("a local copy's own login counts, and not that of the central function", async () => {
  const copy = startFunction('copy');
  fleet.prod.callService = async ({ path }, body) => {
    const headers = { 'content-type': 'application/json' };
    const response = await copy.fetch(new Request(`https://copy${path}`, { method: 'POST', headers, body }));
    return { status: response.status, text: await response.text() };
  };
  const bothWays = async () => [...(await registryFindings()), ...(await registryFindings(world.fleet()))];

  logins.central = 'robot:right';
  await fleet.join({ wantsLocalCopy: true });
  await deliver(signedIn(registry.host));
  expect(await bothWays()).toMatchObject([REFUSED, REFUSED]);

  logins = { copy: 'robot:right' };
  await reportAfter(300);
  expect(await bothWays()).toMatchObject([LOGGED_IN, LOGGED_IN]);
});

it('the report of an older sender or function proves nothing, and says so', async () => {
  logins.central = 'robot:right';
  await fleet.join();
  await fleet.sync(signedIn(registry.host));
  const { app } = world;
  world.app = {
    async fetch(request, ...rest) {
      const response = await app.fetch(request, ...rest);
      if (!request.url.includes('/validate')) return response;
      return new Response((await response.text()).replace('attestors=true', 'unknown=true'), response);
    },
  };
  await fleet.deliver();

  expect(await registryFindings()).toMatchObject([
    { result: 'skipped', message: expect.stringContaining('not tried') },
  ]);
});
