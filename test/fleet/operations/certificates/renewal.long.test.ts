/** The renewal of the function's certificate, and what `doctor` says of it, with a real TLS server that follows its files. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createServer } from 'node:tls';
import { beforeEach, expect, it } from 'vitest';
import { renewCertificate } from '#apps/cli/fleet/sync-certificate.ts';
import { diagnose, fleetStatus, syncFleet } from '#fleet/operations';
import { presentedChain } from '#fleet/operations/certificates/chain.ts';
import { beginRenewal, continueRenewal } from '#fleet/operations/certificates/renewal.ts';
import { DISK } from '#fleet/operations/fleet.ts';
import { LOCAL_SERVICE } from '#fleet/operations/pods/local-copy.ts';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { testIo } from '../../../support/fake-io.ts';
import { build, policy } from '../../../support/fixtures/manifests.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { createWorld } from '../world.ts';

const DAY_MS = 86_400_000;
let world: Awaited<ReturnType<typeof createWorld>>;
let server: ReturnType<typeof createServer>;
/** Whether the server reads its files again. */
let follows = true;
const pathOf = (file) => join(world.project.folder, '.postern', file);
const read = (file) => DISK.readFile(pathOf(file));
const count = async () => (await read('tls.crt')).match(/BEGIN/g).length;

async function reload() {
  try {
    const [cert, key] = [await read('tls.crt'), await read('tls.key')];
    if (follows && key) server.setSecureContext({ cert, key });
  } catch {
    // As in the function, a key beside another certificate changes nothing.
  }
}

async function install(hosts, days, madeDaysAgo = 30) {
  const { cert, key } = await selfSigned(hosts, Date.now() - madeDaysAgo * DAY_MS, days + madeDaysAgo);
  await DISK.writeFile(pathOf('tls.crt'), cert, {});
  await DISK.writeFile(pathOf('tls.key'), key, {});
  await reload();
}

/** The clusters whose API server would not trust the function now. */
async function distrusting() {
  const failures = [...world.clusters].map(([name, { objects }]) => {
    const { caBundle } = objects.get('ValidatingWebhookConfiguration postern').webhooks[0].clientConfig;
    return presentedChain(new URL(world.project.url), atob(caBundle)).then(
      () => [],
      () => [name],
    );
  });
  return (await Promise.all(failures)).flat();
}

const fleet = (changes) =>
  world.fleet({ certificate: () => read('tls.crt'), sleep: (ms) => reload().then(() => world.sleep(ms)), ...changes });
const sync = async (opened = fleet()) =>
  (await syncFleet(opened, await build([policy('maps')]))).clusters.some(({ failure }) => failure) ? 1 : 0;

async function renew(isApplied = false, changes = {}) {
  const io = { ...testIo(), now: Date.now };
  return [await renewCertificate({ open: async () => fleet(changes), sync, isApplied }, io), io.errors()];
}

beforeEach(async () => {
  world = await createWorld({ dev: {}, prod: {} }, Date.now());
  server = createServer((socket) => socket.on('error', () => undefined)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  follows = true;
  world.project.folder = temporaryFolder('tls');
  Object.assign(world.project, { url: `https://127.0.0.1:${server.address().port}`, certificate: pathOf('tls.crt') });
  await install(['127.0.0.1', 'postern.postern.svc'], 100);
  await sync();
  return () => server.close();
});

it.each([false, true])('one command renews it, and no step leaves a gap; the key is lost: %s', async (isLost) => {
  if (isLost) await rm(pathOf('tls.key'));
  const old = await read('tls.crt');
  const gaps = [];
  world.beforeWrite = async () => void gaps.push(...(await reload().then(distrusting)));
  expect((await renew())[0]).toBe(0);
  expect([gaps, await distrusting(), await count(), await read('tls.next.key')]).toEqual([[], [], 1, undefined]);
  expect(await read('tls.crt')).not.toBe(old);
  expect(new X509Certificate(await read('tls.crt')).subjectAltName).toContain('postern.postern.svc');
});

it.each([0, 1, 2, 3, 4])('a run that is killed before its file write %i is finished by the next', async (limit) => {
  let left = limit;
  const writeFile = (...args) => (left-- > 0 ? DISK.writeFile(...args) : Promise.reject(new Error('killed')));
  await expect(renew(false, { writeFile })).rejects.toThrow('killed');
  expect(await reload().then(distrusting)).toEqual([]);
  expect([(await renew())[0], await distrusting(), await count()]).toEqual([0, [], 1]);
});

it('waits for a cluster that it cannot see or that lags, and for a function that must be deployed', async () => {
  const prod = world.cluster('prod');
  prod.isDown = true;
  expect(await renew()).toEqual([1, expect.stringContaining('nothing shows that prod')]);
  Object.assign(prod, { isDown: false, isCutOff: true });
  expect(await renew(true)).toEqual([1, expect.stringContaining('prod must first get')]);
  prod.isCutOff = false;
  expect((await fleetStatus(fleet(), true)).clusters[1].reason).toContain('trusts another certificate');
  follows = false;
  expect(await renew()).toEqual([1, expect.stringContaining('does not present the new certificate')]);
  expect([await distrusting(), await count()]).toEqual([[], 2]);
  follows = true;
  expect([(await renew())[0], await distrusting(), await count()]).toEqual([0, [], 1]);
});

it('takes the word of the user for a cluster whose webhooks trust only its local copy', async () => {
  await beginRenewal(fleet(), (hosts) => selfSigned(hosts, Date.now()));
  await sync();

  const [namespace, name] = LOCAL_SERVICE.split(/[/:]/);
  const caBundle = btoa((await selfSigned([`${name}.${namespace}.svc`], Date.now())).cert);
  for (const { webhooks = [] } of world.cluster('prod').objects.values())
    for (const webhook of webhooks) {
      const path = new URL(webhook.clientConfig.url).pathname;
      webhook.clientConfig = { service: { namespace, name, path }, caBundle };
    }

  expect(await continueRenewal(fleet(), false)).toMatch(/local copy in prod.*--certificate-applied/);
  expect(await continueRenewal(fleet(), true)).toBeUndefined();
  expect(await count()).toBe(1);
});

it('switches at once when the old certificate has ended, or the function cannot start without its key', async () => {
  await install(['127.0.0.1'], -1);
  expect([(await renew())[0], await distrusting()]).toEqual([0, []]);
  await rm(pathOf('tls.key'));
  server.close();
  expect(await renew()).toEqual([1, expect.stringContaining('start it with')]);
  expect(await read('tls.key')).toContain('PRIVATE KEY');
});

it.each([
  ['of another file', () => Object.assign(world.project, { certificate: 'ca.crt' }), 'renews only the self-signed'],
  [
    'that is damaged',
    async () => DISK.writeFile(pathOf('tls.crt'), (await read('tls.crt')).replace(/\n.{8}/, '\n'), {}),
    'damaged',
  ],
])('refuses a certificate %s', async (_, change, message) => {
  await change();
  await expect(renew()).rejects.toThrow(message);
});

it.each([
  ['that ends soon', () => install(['127.0.0.1'], 5), /ends in \d days: run `postern sync --renew-certificate`/],
  ['that has ended', () => install(['127.0.0.1'], -1), /expired: run `postern sync --renew-certificate`/],
  ['for another host', () => install(['other.test'], 100), /run `postern sync --renew-certificate`/],
  [
    'that is not trusted',
    async () => server.setSecureContext(await selfSigned(['127.0.0.1'], Date.now())),
    /set `certificate`/,
  ],
  ['of a function that is down', () => server.close(), /check that the function runs/],
  [
    'behind a Service',
    async () => {
      for (const one of Object.values(world.project.clusters)) one.service = 'postern/postern';
      await install(['postern.postern.svc'], 5)
        .then(() => world.connect('dev'))
        .then(() => world.connect('prod'));
    },
    /ends in \d days: run `postern sync --renew-certificate`/,
  ],
])('doctor names the fix for a certificate %s', async (_, change, message) => {
  await change();
  const found = (await diagnose(fleet())).function.find(({ check }) => check === 'certificate');
  expect(found).toMatchObject({ result: 'failed', message: expect.stringMatching(message) });
});
