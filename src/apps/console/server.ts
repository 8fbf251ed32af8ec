/** Serves the built pages of `dist/console/` on this machine, and to the console what it asks for. */
import { randomBytes } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { getRequestListener } from '@hono/node-server';
import { Hono } from 'hono';
import { bodyLimit } from 'hono/body-limit';
import { timingSafeEqual } from 'hono/utils/buffer';
import { getMimeType } from 'hono/utils/mime';
import { InputError } from '#engine/diagnostics';
import type { Json } from '#engine/values';

/** What the console may do: `POST /api/<name>`, from a JSON body to a JSON answer. `InputError` gives a 400. */
export type ConsoleApi = Readonly<Record<string, (body: Json) => Promise<object>>>;

export interface PageServer {
  /** The server's address, with a slash at its end. */
  readonly url: string;
  /** Whoever asks the `ConsoleApi` must know it. */
  readonly token: string;
  stop(): Promise<void>;
}

const HEADERS = {
  'cache-control': 'no-cache',
  'x-content-type-options': 'nosniff',
  // The pages have a stricter policy of their own; this part of it only counts in a header.
  'content-security-policy': "frame-ancestors 'none'",
};

/** Any other name may be DNS rebinding. The port is free, so that an SSH tunnel works. */
const LOOPBACK_HOST = /^(?:127\.0\.0\.1|localhost|\[::1\])(?::\d+)?$/i;

/** Command lines are short. */
const MAX_BODY_BYTES = 64 * 1024;

/** Listens on a port of 127.0.0.1; 0 is any free one. `built` is `dist/`. Throws `InputError`. */
export async function servePages(
  { built }: { readonly built: URL },
  port: number,
  api: ConsoleApi = {},
): Promise<PageServer> {
  const token = randomBytes(32).toString('base64url');
  const app = new Hono()
    .use(async (context, next) => {
      for (const [name, value] of Object.entries(HEADERS)) context.header(name, value);
      return LOOPBACK_HOST.test(context.req.header('host') ?? '')
        ? next()
        : context.json('open this page as 127.0.0.1 or localhost', 403);
    })
    .route('/api', apiRoutes(api, token))
    .route('/', await pageRoutes(new URL('console/', built)));
  const server = createServer(getRequestListener(app.fetch));
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error) =>
      reject(new InputError(`cannot listen on port ${port}: ${error.message}`, { cause: error })),
    );
    server.listen(port, '127.0.0.1', resolve);
  });
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    token,
    stop: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

function apiRoutes(api: ConsoleApi, token: string): Hono {
  const app = new Hono();
  app.use(async (context, next) => {
    const isKnown = await timingSafeEqual(context.req.header('authorization') ?? '', `Bearer ${token}`);
    return isKnown ? next() : context.json('wrong token', 403);
  });
  app.use(bodyLimit({ maxSize: MAX_BODY_BYTES, onError: (context) => context.json('the request is too large', 413) }));
  for (const [name, answer] of Object.entries(api))
    app.post(`/${name}`, async (context) => context.json(await answer(await context.req.json())));
  return app.onError((error, context) =>
    context.json(error.message, error instanceof InputError || error instanceof SyntaxError ? 400 : 500),
  );
}

async function pageRoutes(folder: URL): Promise<Hono> {
  const names = await readdir(folder).catch(() => {
    throw new InputError('the pages are not built: install the whole package, or run `npm run build`');
  });
  const app = new Hono();
  for (const name of names) {
    const text = await readFile(new URL(name, folder), 'utf8');
    const headers = { 'content-type': getMimeType(name) ?? 'text/plain' };
    app.on('GET', [`/${name}`, ...(name === 'index.html' ? ['/'] : [])], (context) => context.body(text, 200, headers));
  }
  return app;
}
