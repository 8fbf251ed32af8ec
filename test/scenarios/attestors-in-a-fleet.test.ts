/** Attestors in a fleet: the warning of `sync`, `doctor`, groups and rollbacks. */
import { afterAll, afterEach, expect, it, onTestFinished } from 'vitest';
import { diagnose } from '#fleet/operations';
import { createImageVerifier } from '#runtime/images';
import { exportedFleet } from '../fleet/operations/exported-fleet.ts';
import { createWorld } from '../fleet/operations/world.ts';
import { policy } from '../support/fixtures/manifests.ts';
import { attestorOf, compiledOf, podOf } from '../support/images/documents.ts';
import { startRegistry } from '../support/images/registry.ts';
import { newKey, push, sign } from '../support/images/signing.ts';

const [registry, key] = [await startRegistry(), newKey()];
afterAll(registry.close);
afterEach(() => {
  delete registry.options.login;
  delete registry.options.token;
});
const attestor = ({ pem }) => attestorOf({ images: [`${registry.host}/*`], key: pem, transparencyLog: false }, 'shop');
const SIGNED = policy('signed', "object.spec.containers.all(c, images.verify(c.image, 'shop').verified)", {
  resources: ['pods'],
  clusters: 'env=prod',
});
const verdict = async (world, name, pod) => ((await world.cluster(name).create(pod)).allowed ? 'admitted' : 'denied');
const labels = { env: 'prod' };

it('sync warns of the clusters that deny unsigned images and fail open', async () => {
  const world = await createWorld({
    open: { labels, failClosed: false },
    closed: { labels },
    dev: { labels: { env: 'dev' } },
  });
  expect((await world.sync([SIGNED, policy('maps'), attestor(key)])).warnings).toEqual([
    'policy signed: an outage of the function would admit unsigned images in open; set `failClosed: true`',
  ]);
  const pod = podOf([push(registry).pinned]);
  expect([await verdict(world, 'open', pod), await verdict(world, 'dev', pod)]).toEqual(['denied', 'admitted']);
});

it('a key counts with its sync, and until its rollback', async () => {
  const world = await createWorld({ prod: { labels } });
  const pod = podOf([(await sign(push(registry), key)).pinned]);
  await world.sync([SIGNED, attestor(newKey())]);
  expect(await verdict(world, 'prod', pod)).toBe('denied');
  await world.sync([SIGNED, attestor(key)]);
  expect(await verdict(world, 'prod', pod)).toBe('admitted');
  await world.move({ kind: 'rollback', channel: 'stable' });
  world.tick(20);
  expect(await verdict(world, 'prod', pod)).toBe('denied');
  expect((await world.sync([SIGNED, attestor(key)])).withheld).toContain('Attestor shop');
});

it('without a sender, only doctor makes the function probe its registries', async () => {
  const world = await createWorld({ prod: { labels } });
  registry.requests.length = 0;
  await world.sync([SIGNED, attestor(key)]);
  expect(registry.requests).toEqual([]);
  // Without TLS, the checks open no connection.
  world.project.url = 'http://127.0.0.1';
  const last = async () =>
    (await diagnose(world.fleet())).clusters[0].findings.find(({ check }) => check === 'registry');
  expect(await last()).toMatchObject({
    result: 'ok',
    message: `the function reaches ${registry.host}, without credentials`,
  });
  registry.options.fault = (path) => path.includes('/manifests/') && [403];
  expect(await last()).toMatchObject({ result: 'skipped', message: expect.stringContaining('has no login for it') });
  registry.options.fault = undefined;
  registry.options.login = 'robot:test';
  expect(await last()).toMatchObject({ result: 'failed', message: expect.stringContaining('answers 401') });
});

it('doctor fails for an old trusted root, also if only a sender reports on the cluster', async () => {
  const fleet = await exportedFleet();
  fleet.world.tick(10 * 365 * 86_400);
  await fleet.join();
  const withLog = attestorOf({ images: [`${registry.host}/*`], key: key.pem }, 'shop');
  await fleet.sync([policy('signed', "images.verify('a', 'shop').verified"), withLog]);
  await fleet.deliver();
  // Without TLS, the checks open no connection.
  fleet.world.project.url = 'http://127.0.0.1';
  const findings = async () => (await diagnose(fleet.ci(), 'prod')).clusters[0].findings;
  const stale = { check: 'trusted root', result: 'failed', message: expect.stringContaining('renew it') };
  expect((await findings()).slice(-2)).toMatchObject([{ check: 'sender', result: 'ok' }, stale]);
  expect(await findings()).toContainEqual(expect.objectContaining({ check: 'registry', result: 'ok' }));
  fleet.world.tick(3600);
  expect((await findings()).at(-1)).toMatchObject(stale);
});

it.each([false, true])('the probe tries the login; with tokens: %s', async (token) => {
  Object.assign(registry.options, { token, login: 'robot:test' });
  const probe = (login) =>
    createImageVerifier({ cacheBytes: 0, credentials: async () => btoa(login) }).probe(
      compiledOf([attestor(key)]).attestors,
      Date.now() + 60_000,
    );
  expect(await probe('robot:test')).toMatchObject([{ isReached: true, message: 'logged in, and may read' }]);
  expect(await probe('robot:old')).toMatchObject([{ isReached: false }]);
});

it.each([
  ['its token service refuses anonymous callers', 'shop/*', '/token', 401, { isReached: false }],
  ['it refuses a repository that the attestor names', 'shop/api', '/manifests/', 401, { isReached: false }],
  [
    'it refuses a name that it may not know',
    'shop/*',
    '/manifests/',
    401,
    { message: expect.stringMatching(/^but has no login/) },
  ],
  [
    'its token service refuses such a name',
    'shop/*',
    '/token',
    403,
    { message: expect.stringMatching(/^but has no login/) },
  ],
  ['it is public', 'shop/*', '/manifests/', 404, { isReached: true, message: 'without credentials' }],
])('the probe of a registry with tokens, without a login, if %s', async (_, images, part, status, expected) => {
  const own = await startRegistry({ token: true });
  onTestFinished(own.close);
  // The first request for a manifest gets the challenge.
  own.options.fault = (path, { headers }) =>
    path.includes(part) && (part === '/token' || headers.authorization) && [status];
  const { attestors } = compiledOf([attestorOf({ images: [`${own.host}/${images}`], key: key.pem })]);

  expect(await createImageVerifier({ cacheBytes: 0 }).probe(attestors, Date.now() + 60_000)).toMatchObject([expected]);
});

it('sync warns if no Attestor names a registry', async () => {
  const { warnings } = await (await createWorld({ prod: {} })).sync([policy('p', "!images.inScope('a')")]);
  expect(warnings).toEqual([expect.stringContaining('no Attestor names a registry')]);
});

it('sync does not warn of an attestor that names a real registry', async () => {
  const attestor = attestorOf({ images: ['registry.example.com/*'], key: key.pem });
  const { warnings } = await (await createWorld({ prod: {} })).sync([policy('p', "!images.inScope('a')"), attestor]);
  expect(warnings).toEqual([]);
});
