/** Logins by a cloud identity. The vendors' libraries run against stand-ins on loopback, and ask no metadata address. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { gcpMetadata } from 'google-auth-library';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { createImageVerifier, dockerCredentials } from '#runtime/images';
import { withRegistryIdentity } from '#runtime/settings/registry-identity.ts';
import { attestorOf, compiledOf } from '../../support/images/documents.ts';
import { startRegistry } from '../../support/images/registry.ts';
import { newKey, push, sign } from '../../support/images/signing.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const key = newKey();
const folder = temporaryFolder('identity');
const tls = await selfSigned(['127.0.0.1'], Date.now());
const HOUR_MS = 3_600_000;
const POD_TOKEN = 'token-of-the-service-account';

afterEach(() => {
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
});

function fileWith(name, content) {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

function stubEnv(variables) {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
}

/** `answer` gets a request and its body, and returns a status, JSON and further headers. Resolves to the origin. */
async function serve(answer, isTls = false) {
  const handle = async (request, response) => {
    const [status, body, headers] = answer(request, await text(request));
    response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(body));
  };
  const server = isTls ? https.createServer(tls, handle) : http.createServer(handle);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `${isTls ? 'https' : 'http'}://127.0.0.1:${server.address().port}`;
}

const REFRESH_TOKEN = `e30.${Buffer.from(JSON.stringify({ exp: Math.floor(Date.now() / 1000) + 3 * 3600 })).toString('base64url')}.x`;

/**
 * Artifact Registry with the identity of a metadata server. The library knows that it runs at Google on Cloud Run and on
 * most nodes. Elsewhere, as in GKE Sandbox, it first asks whether there is such a server.
 */
const byMetadataServer = (knowsGoogle, server = { isReady: true }) => ({
  host: 'europe-docker.pkg.dev',
  login: 'oauth2accesstoken:issued',
  hasTokens: true,
  lifetimeMs: HOUR_MS,
  refusal: [403, 'Unable to generate access token'],
  throttle: [429, 'Too many requests'],
  async start(issue) {
    const answer = ({ url, headers }) => {
      if (!server.isReady) return [503, ''];
      if (headers['metadata-flavor'] !== 'Google') return [403, ''];
      if (url.startsWith('/computeMetadata/v1/instance/service-accounts/default/token'))
        return issue({ access_token: 'issued', token_type: 'Bearer', expires_in: 3599 });
      return [url === '/computeMetadata/v1/instance' ? 200 : 404, ''];
    };
    const url = await serve((request) => [...answer(request), { 'metadata-flavor': 'Google' }]);
    stubEnv({
      GCE_METADATA_HOST: new URL(url).host,
      GCE_METADATA_IP: undefined,
      METADATA_SERVER_DETECTION: undefined,
      GOOGLE_APPLICATION_CREDENTIALS: undefined,
      HOME: folder,
    });

    gcpMetadata.setGCPResidency(knowsGoogle);
    gcpMetadata.resetIsAvailableCache();
    onTestFinished(() => gcpMetadata.setGCPResidency(false));
  },
});

/** `start` gets `issue`, through which the stand-in passes each good answer, so that a test can count or replace it. */
const CLOUDS = {
  ECR: {
    host: '111122223333.dkr.ecr.eu-west-1.amazonaws.com',
    login: 'AWS:issued',
    lifetimeMs: 12 * HOUR_MS,
    refusal: [400, { __type: 'AccessDeniedException' }],
    throttle: [400, { __type: 'ThrottlingException' }],
    async start(issue) {
      const expiresAt = Date.now() / 1000 + 12 * 3600;
      const url = await serve(() =>
        issue({ authorizationData: [{ authorizationToken: btoa('AWS:issued'), expiresAt }] }),
      );
      stubEnv({
        AWS_ENDPOINT_URL_ECR: url,
        AWS_ACCESS_KEY_ID: 'test',
        AWS_SECRET_ACCESS_KEY: 'test',
        AWS_MAX_ATTEMPTS: '1',
      });
    },
  },
  'Artifact Registry': {
    host: 'europe-docker.pkg.dev',
    login: 'oauth2accesstoken:issued',
    hasTokens: true,
    lifetimeMs: HOUR_MS,
    refusal: [400, { error: 'invalid_grant' }],
    throttle: [429, { error: 'quota_exceeded' }],
    async start(issue) {
      const url = await serve((_, body) =>
        body.includes(POD_TOKEN)
          ? issue({ access_token: 'issued', token_type: 'Bearer', expires_in: 3600 })
          : [400, {}],
      );
      const account = {
        type: 'external_account',
        audience: '//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/pool/providers/cluster',
        subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
        token_url: `${url}/v1/token`,
        credential_source: { file: fileWith('token', POD_TOKEN) },
      };
      stubEnv({ GOOGLE_APPLICATION_CREDENTIALS: fileWith('account.json', JSON.stringify(account)) });
    },
  },
  'Artifact Registry on Cloud Run': byMetadataServer(true),
  'Artifact Registry in GKE Sandbox': byMetadataServer(false),
  ACR: {
    host: 'shop.azurecr.io',
    login: `00000000-0000-0000-0000-000000000000:${REFRESH_TOKEN}`,
    hasTokens: true,
    lifetimeMs: 3 * HOUR_MS,
    refusal: [400, { error: 'invalid_client' }],
    throttle: [429, { error: 'temporarily_unavailable' }],
    async start(issue) {
      const url = await serve(({ method }, body) => {
        const issuer = `${url}/adfs`;
        if (method === 'GET')
          return [200, { issuer, authorization_endpoint: issuer, jwks_uri: issuer, token_endpoint: `${issuer}/token` }];

        const isRight = body.includes(POD_TOKEN) && body.includes('containerregistry.azure.net');
        return isRight ? issue({ access_token: 'of-entra', token_type: 'Bearer', expires_in: 3600 }) : [400, {}];
      }, true);
      stubEnv({
        // The library demands HTTPS, and a running process cannot be given another authority.
        NODE_TLS_REJECT_UNAUTHORIZED: '0',
        AZURE_TOKEN_CREDENTIALS: 'WorkloadIdentityCredential',
        AZURE_AUTHORITY_HOST: url,
        // With this tenant, the library does not ask Microsoft about the authority.
        AZURE_TENANT_ID: 'adfs',
        AZURE_CLIENT_ID: 'postern',
        AZURE_FEDERATED_TOKEN_FILE: fileWith('token', POD_TOKEN),
      });
    },
  },
};

/** Starts a cloud's login service, and a registry that gets each `fetch` of its host. */
async function start({ host, login, hasTokens, start: startLogin }, named = host) {
  const service = { calls: 0, fault: undefined, aheadMs: 0 };
  await startLogin((body) => {
    service.calls++;
    return service.fault ?? [200, body];
  });

  const registry = await startRegistry({ referrers: true, login, token: hasTokens });
  onTestFinished(registry.close);
  const realFetch = fetch;
  vi.stubGlobal('fetch', async (url, init) => {
    if (String(url).startsWith('http://127.0.0.1:')) return realFetch(url, init);
    if (url.host !== host) throw new Error(`a request went to ${url.host}`);
    if (url.pathname === '/oauth2/exchange') {
      const isRight = init.body === `grant_type=access_token&service=${host}&access_token=of-entra`;
      return Response.json({ refresh_token: REFRESH_TOKEN }, { status: isRight ? 200 : 401 });
    }

    const response = await realFetch(`http://${registry.host}${url.pathname}`, init);
    if (response.status !== 401 || !hasTokens) return response;
    const challenge = `Bearer realm="https://${service.realm ?? host}/token"`;
    return new Response('', { status: 401, headers: { 'www-authenticate': challenge } });
  });

  const now = () => Date.now() + service.aheadMs;
  const credentials = withRegistryIdentity(dockerCredentials(''), { POSTERN_REGISTRY_IDENTITY: named }, now);
  const verifier = createImageVerifier({ credentials, cacheBytes: 1e6, now });
  const spec = { images: [`${host}/shop/*`], key: key.pem, transparencyLog: false, tokenHosts: ['other.test'] };
  const [attestor] = compiledOf([attestorOf(spec)]).attestors;

  /** Resolves to `verified`, or to the kind of failure and its text. */
  const verify = async () => {
    const image = (await sign(push(registry), key)).pinned.replace(registry.host, host);
    const need = { image, attestor, asks: 'signature', predicateType: '' };
    const [{ failure, isUnavailable }] = await verifier.source(now() + 200_000).fetch([need]);
    return failure === undefined ? 'verified' : `${isUnavailable ? 'outage' : 'denied'}: ${failure}`;
  };
  return { service, registry, verify };
}

describe.each(Object.entries(CLOUDS))('%s', (_, cloud) => {
  it('keeps its token until shortly before it ends, and through an outage until then', async () => {
    const { service, verify } = await start(cloud);
    expect(await verify()).toBe('verified');
    service.aheadMs = cloud.lifetimeMs - 1_200_000;
    expect([await verify(), service.calls]).toEqual(['verified', 1]);

    Object.assign(service, { fault: [503, { error: 'down' }], aheadMs: cloud.lifetimeMs - 280_000 });
    expect(await verify()).toBe('verified');
    await vi.waitUntil(() => service.calls > 1, 60_000);

    service.aheadMs = cloud.lifetimeMs + 60_000;
    expect(await verify()).toMatch(/^outage: the login service/);
  });

  it.each([
    ['refusal', /^denied: postern's cloud identity cannot get a token/],
    ['throttle', /^outage: /],
  ])('a %s of the login service is told from the other', async (fault, expected) => {
    const { service, verify } = await start(cloud);
    service.fault = cloud[fault];
    expect(await verify()).toMatch(expected);
  });

  it('is not asked for a registry that the setting does not name', async () => {
    const { service, verify } = await start(cloud, 'other.azurecr.io');
    expect([await verify(), service.calls]).toEqual([expect.stringMatching(/^denied: .*POSTERN_REGISTRY_IDENTITY/), 0]);
  });
});

it.each([true, false])('a metadata server that is not ready at first is asked again (%s)', async (knowsGoogle) => {
  const server = { isReady: false };
  const { verify } = await start(byMetadataServer(knowsGoogle, server));
  expect(await verify()).toMatch(knowsGoogle ? /^outage: / : /^denied: .*no credentials of Google/);

  server.isReady = true;
  expect(await verify()).toBe('verified');
});

it('the metadata server is not asked through a proxy', async () => {
  const { verify } = await start(byMetadataServer(false));
  const proxy = http.createServer().on('connection', (socket) => socket.destroy());
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());

  stubEnv({ HTTPS_PROXY: `http://127.0.0.1:${proxy.address().port}`, NO_PROXY: '', no_proxy: '' });
  expect(await verify()).toBe('verified');
});

it("a token goes to no other host, not even to one of the attestor's `tokenHosts`", async () => {
  const { service, verify } = await start(CLOUDS['Artifact Registry']);
  service.realm = 'other.test';
  expect(await verify()).toMatch(/^denied: .*other.test, which may not get a token/);
});

it('a token that the registry refuses is replaced, but not more often than once a minute', async () => {
  const { service, registry, verify } = await start(CLOUDS.ECR);
  await verify();
  registry.options.login = 'AWS:another';
  await verify();
  await verify();
  expect(service.calls).toBe(1);

  service.aheadMs = 61_000;
  await verify();
  await verify();
  await vi.waitUntil(() => service.calls === 2, 60_000);
});

it('missing credentials are no outage, and a login service that cannot be reached is one', async () => {
  const { verify } = await start(CLOUDS.ECR);
  stubEnv({
    AWS_ACCESS_KEY_ID: '',
    AWS_SHARED_CREDENTIALS_FILE: fileWith('empty', ''),
    AWS_CONFIG_FILE: fileWith('empty', ''),
  });
  expect(await verify()).toMatch(/^denied: .*CredentialsProviderError/);

  const server = http.createServer().on('connection', (socket) => socket.resetAndDestroy());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  stubEnv({ AWS_ACCESS_KEY_ID: 'test', AWS_ENDPOINT_URL_ECR: `http://127.0.0.1:${server.address().port}` });
  expect(await verify()).toMatch(/^outage: the login service fails/);
});

it.each(['ghcr.io', 'shop.azurecr.io.example.test', 'https://shop.azurecr.io', '*.azurecr.io'])(
  'the setting refuses %s',
  (host) => {
    const read = () => withRegistryIdentity(dockerCredentials(''), { POSTERN_REGISTRY_IDENTITY: `gcr.io, ${host}` });
    expect(read).toThrow('POSTERN_REGISTRY_IDENTITY must hold hosts of ECR');
  },
);

it.each([
  ['docker.europe-west3.rep.pkg.dev', 'Artifact Registry'],
  ['111122223333.dkr.ecr.eusc-de-east-1.amazonaws.eu', 'ECR'],
  ['111122223333.dkr.ecr.cn-north-1.amazonaws.com.cn', 'ECR'],
])('%s gets the login of %s', async (host, cloud) => {
  const { verify } = await start({ ...CLOUDS[cloud], host });
  expect(await verify()).toBe('verified');
});

it("a throttled endpoint of Azure's managed identity is an outage, and an unknown identity is none", async () => {
  const { service, verify } = await start({
    ...CLOUDS.ACR,
    async start(issue) {
      const url = await serve(() => issue({}));
      stubEnv({ AZURE_TOKEN_CREDENTIALS: 'ManagedIdentityCredential', AZURE_POD_IDENTITY_AUTHORITY_HOST: url });
    },
  });

  service.fault = [429, { error: 'too_many_requests' }];
  expect(await verify()).toMatch(/^outage: /);
  service.fault = [400, { error: 'invalid_request' }];
  expect(await verify()).toMatch(/^denied: .*status 400/);
});
