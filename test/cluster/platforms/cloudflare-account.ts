/** A Cloudflare account on the loopback interface: the calls of its API that wrangler makes for a deployment, and R2's S3 API. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:https';
import { serve } from '@hono/node-server';
import { Hono } from 'hono';
import { s3Api } from '../../../scripts/dev/s3-api.ts';

const ACCOUNT = '0123456789abcdef0123456789abcdef';

const success = (result) => Response.json({ success: true, errors: [], messages: [], result });
const failure = (code, status = 404) =>
  Response.json({ success: false, errors: [{ code, message: 'refused' }], messages: [] }, { status });

/** `store` holds the objects of the bucket. */
export async function startCloudflare(store, tls) {
  const account = {
    buckets: new Set(),
    /** `{id, bindings}` by name. */
    workers: new Map(),
    /** The lifecycle rules of the bucket. R2 gives each bucket this one. */
    rules: [{ id: 'Default Multipart Abort Rule', enabled: true, conditions: {} }],
    hasAnalyticsEngine: false,
    /** `bucket <name>` and `worker <name>`, for each creation and upload. */
    changes: [],
    /** Matches `<method> <path>` of the calls that are refused. */
    refuses: undefined,
  };

  const options = { hostname: '127.0.0.1', port: 0, overrideGlobalObjects: false };
  const api = serve({ ...options, fetch: accountApi(account).fetch });
  const r2 = serve({ ...options, fetch: r2Api(store), createServer, serverOptions: tls });
  await Promise.all([once(api, 'listening'), once(r2, 'listening')]);

  return Object.assign(account, {
    /** For processes with test/support/loopback-only.cjs. */
    variables: {
      CLOUDFLARE_API_BASE_URL: `http://127.0.0.1:${api.address().port}`,
      CLOUDFLARE_API_TOKEN: 'token',
      POSTERN_STORE_ACCESS_KEY_ID: 'id',
      POSTERN_STORE_SECRET_ACCESS_KEY: 'secret',
      POSTERN_TEST_R2_PORT: String(r2.address().port),
    },
    stop() {
      for (const server of [api, r2]) server.close().closeAllConnections();
    },
  });
}

function accountApi(account) {
  const { buckets, workers, changes } = account;
  const api = new Hono();
  api.use(async ({ req }, next) =>
    account.refuses?.test(`${req.method} ${req.path}`) ? failure(10_013, 400) : next(),
  );
  api.get('/user/tokens/verify', () => success({ status: 'active' }));
  api.get('/user', () => success({ email: 'a@example.com' }));
  api.get('/accounts', () => success([{ id: ACCOUNT, name: 'acme' }]));
  api.post('/graphql', () => Response.json({ data: { viewer: { accounts: [] } } }));

  const own = api.basePath(`/accounts/${ACCOUNT}`);
  own.get('/r2/buckets/:name', ({ req }) => (buckets.has(req.param('name')) ? success(req.param()) : failure(10_006)));
  own.post('/r2/buckets', async ({ req }) => {
    const { name } = await req.json();
    buckets.add(name);
    changes.push(`bucket ${name}`);
    return success({});
  });
  own.get('/r2/buckets/:name/lifecycle', () => success({ rules: account.rules }));
  own.put('/r2/buckets/:name/lifecycle', async ({ req }) => {
    account.rules = (await req.json()).rules;
    return success({});
  });

  const ofWorker =
    (answer) =>
    ({ req }) =>
      workers.has(req.param('name')) ? success(answer(workers.get(req.param('name')))) : failure(10_007);
  own.get('/workers/subdomain', () => success({ subdomain: 'acme' }));
  own.get(
    '/workers/services/:name',
    ofWorker(() => ({ default_environment: { script: { last_deployed_from: 'wrangler' } } })),
  );
  own.get(
    '/workers/scripts/:name/settings',
    ofWorker(({ bindings }) => ({ bindings })),
  );
  own.get(
    '/workers/scripts/:name/deployments',
    ofWorker(({ id }) => ({ deployments: [{ versions: [{ version_id: id, percentage: 100 }] }] })),
  );
  own.get(
    '/workers/scripts/:name/versions/:id',
    ofWorker(({ id, bindings }) => ({ id, resources: { bindings } })),
  );
  // Only a project's newer wrangler calls these two.
  own.get(
    '/workers/scripts/:name/secrets',
    ofWorker(() => []),
  );
  own.get('/workers/workers/:name', ({ req }) =>
    workers.has(req.param('name'))
      ? success({ subdomain: { url: `https://${req.param('name')}.acme.workers.dev` } })
      : failure(10_007),
  );
  own.all(
    '/workers/scripts/:name/:part{subdomain|deployments|script-settings}',
    ofWorker(() => ({})),
  );

  const upload = async ({ req }) => {
    const [name, id] = [req.param('name'), randomUUID()];
    const metadata = JSON.parse((await req.formData()).get('metadata'));
    const present = workers.get(name)?.bindings ?? [];
    const bindings = metadata.bindings.map((binding) =>
      binding.type === 'inherit' ? present.find((old) => old.name === binding.name) : binding,
    );
    if (bindings.includes(undefined)) return failure(10_057, 400);
    if (!account.hasAnalyticsEngine && bindings.some(({ type }) => type === 'analytics_engine'))
      return failure(10_089, 403);

    workers.set(name, { id, bindings });
    changes.push(`worker ${name}`);
    return success({ id, deployment_id: id, resources: { script: {} } });
  };
  own.put('/workers/scripts/:name', upload);
  own.post('/workers/scripts/:name/versions', upload);
  return api;
}

function r2Api(store) {
  const api = s3Api(store).put('/:bucket/:key{.+}', async (context) => {
    const { req } = context;
    const [key, bytes, etag] = [req.param('key'), new Uint8Array(await req.arrayBuffer()), req.header('if-match')];
    const put = await (etag ? store.putIfMatch(key, bytes, JSON.parse(etag)) : store.putIfAbsent(key, bytes));
    if (put.kind !== 'stored') return context.body('<Error><Code>PreconditionFailed</Code></Error>', 412);
    return context.body(null, 200, { etag: JSON.stringify(put.etag) });
  });

  // The SDK names the bucket in the host.
  return async (request) => {
    const { pathname, search } = new URL(request.url);
    const { method, headers } = request;
    const body = method === 'PUT' ? await request.arrayBuffer() : undefined;
    return api.request(`/bucket${pathname}${search}`, { method, headers, body });
  };
}
