/** `gs://` and `azblob://` against emulators: the contract, a fault at each call, and the vendors' login libraries. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { join, resolve } from 'node:path';
import { afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { fetchBundle } from '#fleet/operations';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { publish, readChannel } from '#runtime/bundle';
import { azureBlobProtocol } from '#runtime/store/rest/azure-blob.ts';
import { gcsProtocol } from '#runtime/store/rest/gcs.ts';
import { restStore } from '#runtime/store/rest/store.ts';
import { build, policy } from '../../support/fixtures/manifests.ts';
import { NO_METADATA_SERVICE } from '../../support/no-metadata-service.ts';
import { storeContract } from '../../support/stores.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { soon } from '../harness/soon.ts';
import { startNetwork, TEST_PORT } from '../node/network.ts';
import { AZURE_ACCOUNT, startAzurite, startGcs } from './emulators.ts';
import { createGateway, FAULTS, FEDERATED_TOKEN } from './gateway.ts';

/** The gateway, as programs in the network namespace reach it. */
const GATEWAY_URL = `https://127.0.0.1:${TEST_PORT}`;

const CLOUDS = [
  {
    name: 'Google Cloud Storage',
    start: startGcs,
    address: 'gs://bundles/team',
    protocolAt: (url) => gcsProtocol('bundles', url),
    variables: { POSTERN_STORE_ENDPOINT: GATEWAY_URL, GOOGLE_APPLICATION_CREDENTIALS: '../google.json' },
  },
  {
    name: 'Azure Blob Storage',
    start: startAzurite,
    address: `azblob://${AZURE_ACCOUNT}/bundles/team`,
    protocolAt: (url) => azureBlobProtocol(AZURE_ACCOUNT, 'bundles', `${url}/${AZURE_ACCOUNT}`),
    variables: {
      POSTERN_STORE_ENDPOINT: `${GATEWAY_URL}/${AZURE_ACCOUNT}`,
      AZURE_TOKEN_CREDENTIALS: 'WorkloadIdentityCredential',
      AZURE_AUTHORITY_HOST: GATEWAY_URL,
      // For any other tenant, the library would ask Microsoft whether it knows this host.
      AZURE_TENANT_ID: 'adfs',
      AZURE_CLIENT_ID: 'postern',
      AZURE_FEDERATED_TOKEN_FILE: '../token',
    },
  },
];

const GOOGLE_CREDENTIALS = {
  type: 'external_account',
  audience: '//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/ci/providers/ci',
  subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
  token_url: `${GATEWAY_URL}/token`,
  credential_source: { file: '../token' },
};

const canIsolateNetwork = spawnSync('unshare', ['--net', '--mount', 'true']).status === 0;
const bundles = await Promise.all(['true', 'false'].map(async (rule) => (await build([policy('rule', rule)])).bundle));

describe.each(CLOUDS)('$name', ({ name, start, address, protocolAt, variables }) => {
  let folder: string;
  let gateway: ReturnType<typeof createGateway>;
  let url: string;
  let stores = 0;

  beforeAll(async () => {
    folder = temporaryFolder('cloud');
    const tls = await selfSigned(['127.0.0.1'], Date.now());
    await writeFile(join(folder, 'tls.crt'), tls.cert);
    await writeFile(join(folder, 'tls.key'), tls.key);

    const emulator = await start(folder, tls.cert);
    gateway = createGateway(emulator, tls.cert);
    const forNamespace = createTlsServer(tls, gateway.handle).listen(join(folder, 'test.sock'));
    const server = createServer(gateway.handle).listen(0, '127.0.0.1');
    await once(server, 'listening');
    url = `http://127.0.0.1:${server.address().port}`;

    return async () => {
      emulator.stop();
      for (const listener of [server, forNamespace]) listener.close();
    };
  });

  afterEach(() => injectFaults(() => undefined));

  const injectFaults = (faultOf) => Object.assign(gateway, { calls: 0, faultOf });

  const open = () =>
    restStore({
      protocol: protocolAt(url),
      login: async () => ({ token: gateway.token, expiresAt: Number.POSITIVE_INFINITY }),
      prefix: `p${++stores}`,
      timeoutMs: 60_000,
      sleep: async () => undefined,
    });

  async function publishAll(store, pending = bundles) {
    for (const bundle of pending) await publish(store, 'stable', bundle, '2026-01-01T00:00:00Z');
    return { channel: (await readChannel(store, 'stable')).channel, keys: await store.list('') };
  }

  storeContract(name, open);

  it.each(Object.keys(FAULTS))('after %s at any one call, two publications store the same', async (fault) => {
    const expected = await publishAll(open());
    const { calls } = gateway;
    expect(expected.channel.revision).toBe(2);

    for (let faulty = 0; faulty < calls; faulty++) {
      injectFaults((call) => call === faulty && FAULTS[fault]);
      expect(await publishAll(open()), `call ${faulty}`).toEqual(expected);
    }
  });

  it('after an outage from any call on, publishing again finishes the work', async () => {
    await publishAll(open(), bundles.slice(1));
    const { calls } = gateway;

    for (let first = 0; first < calls; first++) {
      const store = open();
      injectFaults((call) => call >= first && FAULTS['a lost response']);
      await expect(publishAll(store, bundles.slice(1))).rejects.toMatchObject({ code: 'unavailable' });

      injectFaults(() => undefined);
      const { channel } = await publishAll(store, bundles.slice(1));
      expect((await fetchBundle(store, channel.digest)).bytes, `call ${first}`).toEqual(bundles[1].bytes);
    }
  });

  it.skipIf(!canIsolateNetwork)('the built command and server each sign in once, with a federated token', async () => {
    await writeFile(join(folder, 'token'), FEDERATED_TOKEN);
    await writeFile(join(folder, 'google.json'), JSON.stringify(GOOGLE_CREDENTIALS));
    const machine = { PATH: `${process.env.PATH}:/usr/sbin`, HOME: folder, NODE_EXTRA_CA_CERTS: `${folder}/tls.crt` };
    const network = await startNetwork(folder, { ...machine, ...NO_METADATA_SERVICE, ...variables });
    onTestFinished(network.stop);
    const postern = resolve('dist/postern.mjs');

    await network.run(`${postern} init project --store ${address} --url https://postern.postern.svc`);
    expect(await network.run(`cd project && ${postern} publish --deployed`)).toContain('revision 1');
    expect(gateway.logins).toBe(1);

    injectFaults(() => undefined);
    const [key] = /ed25519:[\w+/=-]+/.exec(await readFile(join(folder, 'project/postern.yaml'), 'utf8'));
    const settings = [`POSTERN_STORE=${address}`, `POSTERN_PUBLIC_KEYS=${key}`, 'POSTERN_CLUSTERS=prod'];
    network.start('server', ['env', '-C', 'project', ...settings, 'node', resolve('dist/node/index.mjs')]);
    await soon(() => expect(gateway.calls).toBeGreaterThan(0));
    expect(gateway.logins).toBe(2);

    await writeFile(join(folder, 'token'), 'a-revoked-token');
    const refusal = await network.run(`cd project && ! ${postern} publish --deployed`);
    expect(refusal).toMatch(/cannot sign in to .* set up workload identity; .*invalid_grant/);
    expect(refusal).not.toContain('a-revoked-token');
  });
});
