/** `postern webhooks explain`: says which webhooks the API server calls for a request, and why not the others. */

import { readDocument, readManifests, readText } from '#authoring/files';
import { type ExitCode, type Io, paint, printDiagnostics } from '#authoring/output';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { kubectlClient } from '#cluster-client';
import { loadManifests } from '#compiler/manifest';
import { type EntryExplanation, explainWebhooks, type WebhookConfiguration } from '#compiler/webhook';
import { InputError } from '#engine/diagnostics';
import { isObject, type JsonObject, objectAt } from '#engine/values';
import { allWebhooks } from '#fleet/operations';
import type { Arguments } from '../arguments.ts';
import { defineVerb, type Verb } from '../verb.ts';

export const webhooks: Verb = defineVerb({
  name: 'webhooks',
  usage: 'explain [flags] <object.yaml|review.json|->',
  description: [
    'Reads an object, or an AdmissionReview, and goes through the webhooks of a cluster, or those in files, whoever installed',
    'them. For each one that is not called it names the field that excludes the request.',
  ].join(' '),
  flags: {
    context: { value: 'name', help: 'the webhooks of this context of your kubeconfig' },
    webhooks: { short: 'f', value: 'path', many: true, help: 'the webhook configurations in these files or folders' },
    operation: { value: 'name', choices: ['CREATE', 'UPDATE', 'DELETE', 'CONNECT'], help: 'default CREATE' },
    namespace: { short: 'n', value: 'name', help: 'the namespace of the object, when it does not say it' },
    resource: { value: 'name', help: 'the resource of a custom kind, like `widgets`' },
    output: { short: 'o', value: 'format', choices: ['text', 'json'], help: 'format of the report' },
  },
  examples: [
    ['postern webhooks explain --context prod pod.yaml', 'why does nobody look at this pod?'],
    ['postern webhooks explain -f prod-webhooks.yaml --operation DELETE pod.yaml', 'before you apply them'],
  ],
  async run(args, io): Promise<ExitCode> {
    const [action, path, ...more] = args.paths;
    if (action !== 'explain' || path === undefined || more.length > 0)
      throw new InputError('write `webhooks explain` and one file');
    const context = args.text('context');
    if ((context === undefined) === (args.texts('webhooks').length === 0))
      throw new InputError('give either --context or --webhooks');
    const request = buildRequest(await readAsked(path, args, io), clusterKindsFor({}));
    const configurations =
      context === undefined ? await inFiles(args, io) : await allWebhooks(kubectlClient(io, context));
    const explained = explainWebhooks(configurations, request, await namespaceOf(request.namespace, context, io));
    if (args.text('output') === 'json') io.out(`${JSON.stringify(explained, null, 2)}\n`);
    else print(explained, io);
    return 0;
  },
});

async function readAsked(
  path: string,
  args: Arguments<'namespace' | 'operation' | 'resource'>,
  io: Io,
): Promise<JsonObject> {
  const document = readDocument(path, await readText(path, io));
  const review = objectAt(document, 'request');
  if (review) return { request: review };
  if (!isObject(document)) throw new InputError(`\`${path}\` has neither an object nor an AdmissionReview`);
  const operation = args.text('operation') ?? 'CREATE';
  const [namespace, resource] = [args.text('namespace'), args.text('resource')];
  return {
    ...(operation === 'DELETE' ? {} : { object: document }),
    ...(operation === 'CREATE' || operation === 'CONNECT' ? {} : { oldObject: document }),
    operation,
    ...(namespace === undefined ? {} : { namespace }),
    ...(resource === undefined ? {} : { resource }),
  };
}

async function inFiles(args: Arguments<'webhooks'>, io: Io): Promise<readonly WebhookConfiguration[]> {
  const { documents, diagnostics } = loadManifests(await readManifests(args.texts('webhooks'), io));
  printDiagnostics(diagnostics, io);
  // INVARIANT: `loadManifests` has checked the types of all fields
  return documents.map(({ object }) => object as unknown as WebhookConfiguration);
}

async function namespaceOf(
  name: string | undefined,
  context: string | undefined,
  io: Io,
): Promise<JsonObject | undefined> {
  if (!name || context === undefined) return undefined;
  const [found] = await kubectlClient(io, context).list({ resource: 'namespaces', name });
  return found;
}

const COLOURS = { called: 'green', skipped: 'dim', refused: 'red', unknown: 'yellow' } as const;

function print(explained: readonly EntryExplanation[], io: Io): void {
  if (explained.length === 0) io.out('the cluster or the files have no webhooks\n');
  for (const { configuration, webhook, phase, outcome, reason } of explained) {
    io.out(`${paint(io, COLOURS[outcome], outcome.padEnd(8))} ${phase.padEnd(8)}  ${configuration}: ${webhook}\n`);
    if (reason) io.out(`${' '.repeat(19)}${reason.field}: ${reason.message}\n`);
  }
}
