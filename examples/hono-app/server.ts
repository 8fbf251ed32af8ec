/** A deployment portal that asks the policies about a manifest before it sends anything to a cluster. */
import { readFileSync } from 'node:fs';
import { serve } from '@hono/node-server';
import { Hono } from 'hono';
import { compile, type Decision, InputError, UndecidedError } from 'postern';

const FILES = ['examples/policies/default-team.yaml', 'examples/policies/no-host-network.yaml'];

// Compile once, when the app starts. The keys name the files in error messages.
const policies = compile(Object.fromEntries(FILES.map((file) => [file, readFileSync(file, 'utf8')])));

/** In a cluster, this user creates the Pods of a Deployment. */
const POD_CREATOR = { username: 'system:serviceaccount:kube-system:replicaset-controller' };

interface Deployment {
  readonly kind: string;
  readonly metadata: { readonly name?: string; readonly namespace?: string };
  readonly spec?: { readonly template?: { readonly metadata?: object; readonly spec?: object } };
}

/** `decide` judges only the manifest itself. For a Deployment, this also asks about a Pod of its template. */
async function decideWithPods(manifest: object): Promise<Decision> {
  const decision = await policies.decide(manifest);
  if (!decision.allowed) return decision;

  // `object` has the defaults and the patches, as the cluster would store it.
  const { kind, metadata, spec } = decision.object as Deployment;
  if (kind !== 'Deployment' || !spec?.template) return decision;

  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...spec.template.metadata, name: metadata.name, namespace: metadata.namespace },
    spec: spec.template.spec,
  };
  const ofPod = await policies.decide(pod, { user: POD_CREATOR });
  const warnings = [...decision.warnings, ...ofPod.warnings];
  if (ofPod.allowed) return { ...decision, warnings };
  return { ...decision, warnings, allowed: false, message: `its Pods would be denied: ${ofPod.message}` };
}

const app = new Hono();

app.post('/manifests', async (c) => {
  const { allowed, message, warnings, patch } = await decideWithPods(await c.req.json());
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
