/** The first `postern.yaml` of a project. */
import { stringify } from 'yaml';
import { SAFE_STRINGS } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { STORE_FORMS } from '#runtime/settings/schemes.ts';
import type { ProjectValues } from './values.ts';

interface Fields
  extends Pick<ProjectValues, 'name' | 'store' | 'service' | 'publicKeys' | 'out' | 'branch' | 'rollUps'> {
  readonly url: string | undefined;
  readonly hasCertificate: boolean;
  readonly sealingKey: string | undefined;
  /** Contexts of the kubeconfig. */
  readonly contexts: readonly string[];
  /** The `excludedNamespaces` of those contexts that need some. */
  readonly exclusions?: ReadonlyMap<string, readonly string[]> | undefined;
  readonly clusterFolder: string | undefined;
  readonly prefilter?: boolean | undefined;
}

/** Builds the text of a new postern.yaml. Throws `InputError` for an empty context. */
export function projectText(fields: Fields): string {
  const { store, url, publicKeys, sealingKey, hasCertificate } = fields;
  const sections = [
    `# yaml-language-server: $schema=postern/schemas/postern.json
# The project of a fleet. All commands of postern read this file.`,
    fields.name &&
      `# Tells this project from others in the repository or account. Its workflow, variables and function are named after it.
name: "${fields.name}"`,
    `# Where the bundles are: ${STORE_FORMS}.
store: ${stringify(store, { ...SAFE_STRINGS, lineWidth: 0 }).trim()}`,
    `# The channel that commands use when none is given, and the policies that go there.
channel: stable
policies: [policies]`,
    `# How clusters reach the function.
${url === undefined ? '# url: https://…' : `url: ${url}`}`,
    hasCertificate &&
      `# The certificate that clusters trust. Remove this line for one of a public authority.
certificate: .postern/tls.crt`,
    `# The function trusts what one of these keys has signed. The private key is in .postern/signing-key.pem, or in the
# environment variable POSTERN_SIGNING_KEY.
publicKeys:
- ${publicKeys}`,
    sealingKey &&
      `# Credentials of clusters are encrypted with this key, for the function alone. Its private key is in .postern/unsealing-key.pem.
sealingKey: ${sealingKey}`,
    fields.prefilter &&
      `# Compliant requests stay in the cluster, also in one that \`postern connect\` has connected.
prefilter: true`,
    `# \`postern serve\` records violations and patches in the store, for \`postern why\` and \`postern report\`.
keepRecords: true`,
    fields.rollUps &&
      `# The workflow adds the records up, so that those commands read few files. That takes up to one job an hour.
rollUps: true`,
    fields.out &&
      `# \`postern sync\` writes each cluster's manifests into this folder, for Flux or Argo CD.
out: ${inline(fields.out)}`,
    fields.branch &&
      `# The workflow pushes that folder to this branch, which has nothing else.
branch: ${inline(fields.branch)}`,
    fields.branch &&
      `# The sender is the one Pod in each cluster. It reports what that cluster enforces. With less CPU, it can lag on a busy node.
clusterDefaults: {sender: true, pod: {resources: {requests: {cpu: 100m}}}}

# Its image is that of the release. Set another one only for a mirror, or for a build from a clone.
# image: <registry>/postern:<tag>`,
    fields.clusterFolder &&
      `# Each file in this folder is a cluster. \`postern join\` writes them.
clusterFolder: ${fields.clusterFolder}`,
    (fields.contexts.length > 0 || !fields.clusterFolder) &&
      `# The clusters of \`postern sync\`, each with its context in the kubeconfig.
${clustersText(fields)}`,
  ];
  return `${sections.filter(Boolean).join('\n\n')}\n`;
}

function clustersText({ contexts, exclusions, service }: Fields): string {
  const via = service && { service: `${service.namespace}/${service.name}` };
  const row = (name: string, context: string): string =>
    `  ${inline(name)}: ${inline({ context, ...via, excludedNamespaces: exclusions?.get(context) })}`;
  if (contexts.length === 0) return `# clusters:\n# ${row('prod', 'prod')}`;
  const rows = new Map<string, string>();
  for (const context of new Set(contexts)) {
    const base = clusterNameForContext(context);
    let name = base;
    for (let count = 2; rows.has(name); count++) name = `${base}-${count}`;
    rows.set(name, row(name, context));
  }
  return ['clusters:', ...rows.values()].join('\n');
}

/** Where tools put the name of the cluster in that of a context: the AWS CLI, eksctl, gcloud, kubeadm. */
const CONTEXT_FORMS = [
  /^arn:.*:cluster\/(.+)$/,
  /@([^@.]+)\.[^.]+\.eksctl\.io$/,
  /^gke_[^_]+_[^_]+_(.+)$/,
  /@([^@]+)$/,
];
/** A name has at most 63 characters. This leaves room for a number. */
const LONGEST_NAME = 58;

/** A valid name for the cluster of a context. Throws `InputError` for an empty context. */
export function clusterNameForContext(context: string): string {
  if (context.trim() === '') throw new InputError('--context is empty; `kubectl config get-contexts` lists yours');
  const [own = context] = CONTEXT_FORMS.flatMap((form) => form.exec(context)?.[1] ?? []);
  const name = own
    .toLowerCase()
    .replace(/[^a-z0-9.]+/g, '-')
    .slice(0, LONGEST_NAME)
    .replace(/^[.-]+|[.-]+$/g, '');
  return /^\d*$/.test(name) ? `cluster${name}` : name;
}

function inline(value: unknown): string {
  const options = { ...SAFE_STRINGS, collectionStyle: 'flow', flowCollectionPadding: false, lineWidth: 0 } as const;
  return stringify(value, options).trim();
}
