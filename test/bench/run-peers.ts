/** Builds and starts the programs of peers.ts. */
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { loadManifests, type Manifest } from '#compiler/manifest';
import type { WebhookConfiguration } from '#compiler/webhook';
import { type Cluster, freePort } from '../cluster/harness/cluster.ts';
import { moduleProgram } from '../cluster/harness/programs.ts';
import type { Client } from '../compiler/webhook/api-client.ts';
import { PEERS, type Peer } from './peers.ts';

/** The peers whose programs are there or can be built; a notice for each other. Their `definitions` are absolute paths. */
export async function buildPeers(
  programs: string,
  say: (text: string) => void,
  peers = PEERS,
): Promise<readonly Peer[]> {
  const built: Peer[] = [];
  for (const peer of peers) {
    const source = await moduleProgram(programs, peer, say);
    if (source !== undefined) built.push({ ...peer, definitions: join(source, peer.definitions) });
  }
  return built;
}

/**
 * The policies, written so that they mean the same everywhere. Peers cannot read parameters from a ConfigMap: what the ConfigMap with the
 * name of the policy has becomes a literal. And in Kyverno `oldObject` is never null.
 */
export function portable(documents: readonly Manifest[]): readonly Manifest[] {
  const isParams = ({ kind }: Manifest): boolean => kind === 'ConfigMap';
  const params = new Map(
    documents.filter(isParams).map(({ name, object }) => [name, JSON.stringify({ data: object['data'] })]),
  );
  return documents
    .filter((document) => !isParams(document))
    .flatMap(({ name, object }) => {
      const text = JSON.stringify(object, (key, value) => {
        if (key === 'paramKind' || key === 'paramRef') return undefined;
        if (!/^(message)?expression$/i.test(key)) return value;
        return value
          .replaceAll(/\bparams\b/g, () => params.get(name))
          .replaceAll('oldObject == null', "request.operation == 'CREATE'");
      });
      return loadManifests([{ name, text }]).documents;
    });
}

/** Starts a peer and gives it the policies. Resolves to a configuration that sends it each new Pod once. */
export async function startPeer(
  peer: Peer,
  cluster: Cluster,
  client: Client,
  policies: readonly Manifest[],
): Promise<WebhookConfiguration> {
  const file = async (name: string) => (await readFile(join(dirname(cluster.kubeconfig), name))).toString('base64');
  const certificate = await file('tls.crt');
  const items = peer.objects(certificate, await file('tls.key'));
  await cluster.kubectl(['apply', '--server-side', '--recursive', '-f', peer.definitions]);
  // kubectl fails to wait for a condition where there is none yet
  for (const state of ['jsonpath={.status.conditions[0].type}', 'condition=Established'])
    await cluster.kubectl(['wait', `--for=${state}`, 'crd', '--all']);
  await cluster.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  const port = String(await freePort());
  await cluster.start(peer.program, { ...peer.flags, kubeconfig: 'kubeconfig', [peer.portFlag]: port }, peer.env);
  for (const [path, object] of policies.flatMap(peer.convert)) await client.create(path, object);
  return {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'bench' },
    webhooks: [
      {
        name: 'bench.example.com',
        clientConfig: {
          url: `https://127.0.0.1:${port}${peer.reviews(policies.map(({ name }) => name))}`,
          caBundle: certificate,
        },
        rules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], operations: ['CREATE'] }],
        failurePolicy: 'Fail',
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
      },
    ],
  };
}

/** Gives a running peer mutations. Resolves to a configuration like `validating`, which sends each new Pod to all of them once. */
export async function addMutations(
  { mutating }: Peer,
  client: Client,
  validating: WebhookConfiguration,
  policies: readonly Manifest[],
): Promise<WebhookConfiguration> {
  for (const [path, object] of policies.flatMap(mutating.convert)) await client.create(path, object);

  const [webhook] = validating.webhooks;
  const url = new URL(mutating.reviews(policies.map(({ name }) => name)), webhook.clientConfig.url).href;
  const webhooks = [{ ...webhook, clientConfig: { ...webhook.clientConfig, url } }];
  return { ...validating, kind: 'MutatingWebhookConfiguration', webhooks };
}
