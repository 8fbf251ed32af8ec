/** A deployment portal that asks the policies about a manifest before it sends anything to a cluster. */
import { readFileSync } from 'node:fs';
import { serve } from '@hono/node-server';
import { Hono } from 'hono';
import { compile, InputError, UndecidedError } from 'postern';

const FILES = ['examples/policies/default-team.yaml', 'examples/policies/no-host-network.yaml'];

// Compile once, when the app starts. The keys name the files in error messages.
const policies = compile(Object.fromEntries(FILES.map((file) => [file, readFileSync(file, 'utf8')])));

const app = new Hono();

app.post('/manifests', async (c) => {
  const { allowed, message, warnings, patch } = await policies.decide(await c.req.json());
  return c.json({ allowed, message, warnings, patch }, allowed ? 200 : 403);
});

// No error means "allowed".
app.onError((error, c) => {
  if (error instanceof InputError || error instanceof SyntaxError) return c.json({ error: error.message }, 400);
  if (error instanceof UndecidedError) return c.json({ error: error.message }, 503);
  throw error;
});

serve({ fetch: app.fetch, hostname: '127.0.0.1', port: Number(process.env['PORT'] ?? 3000) }, ({ port }) =>
  console.log(`listening on http://127.0.0.1:${port}`),
);
