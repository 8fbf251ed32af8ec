/** The flags that say how a cluster is connected. */
import { hasCode } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { EXACT_VERSIONS } from '#engine/kubernetes';
import { readBy } from '#engine/schema';
import { DECLARED_CLUSTER, type DeclaredCluster } from '#fleet/project';
import { PROVIDERS } from '#runtime/report-schemas';
import type { Arguments, Flag } from '../arguments.ts';

export const CONTEXT_FLAG: Flag = {
  value: 'name',
  help: 'the context of the cluster in your kubeconfig; by default that of the last time, or the name of the cluster',
};

export const CONNECTION_FLAGS = {
  context: CONTEXT_FLAG,
  provider: { value: 'name', choices: PROVIDERS, help: 'whose cluster it is; by default found out' },
  service: {
    value: 'namespace/name[:port]',
    help: 'call a Service in the cluster instead of the `url` of postern.yaml',
  },
  'fail-closed': {
    help: 'in an outage, refuse the requests that a policy with failurePolicy Fail could deny or patch; this is the default',
  },
  'fail-open': {
    help: 'in an outage, admit the requests that need the function; it is remembered, and works while the function is down',
  },
  facts: {
    value: 'way',
    choices: ['live', 'snapshot'],
    help: 'facts that policies need are read from the API of the cluster, where the function can, or sent by `postern facts`',
  },
  exclude: {
    value: 'namespace',
    many: true,
    help: 'a namespace without policies, besides kube-system and kube-node-lease unless it names one of those',
  },
  'secret-params': { help: 'let the function read the Secrets that bindings name as params' },
  channel: { value: 'name', help: 'the channel that the cluster runs; by default that of postern.yaml' },
  'cel-costs': {
    value: 'version',
    choices: EXACT_VERSIONS,
    help: 'count the costs of expressions as this version of Kubernetes, for a vendor with another cel-go',
  },
} satisfies Readonly<Record<string, Flag>>;

export const WITHOUT_CLUSTER_FLAG: Flag = {
  help: 'need no access to the cluster, which is then not checked; not for a cluster that has joined',
};

/** Rethrows an error. If it says that kubectl does not reach the cluster, adds the flag that needs no access. */
export function rethrowWithAccessAdvice(error: Error): never {
  if (!hasCode(error, 'other')) throw error;
  throw new InputError(
    `${error.message}\nCheck --context. If this machine is not meant to reach the cluster, add --without-cluster (docs/guides/hand-written-webhooks.md#a-url-without-a-cluster)`,
  );
}

export const OUT_FLAG: Flag = {
  value: 'file',
  help: 'where to write the webhook configurations; default <cluster>-webhooks.yaml, in a folder where Git ignores it; `-` is standard output',
};

/** The settings that flags give. Throws `InputError`. */
export function settingsOfFlags(args: Arguments<keyof typeof CONNECTION_FLAGS>): DeclaredCluster {
  const [isClosed, isOpen] = [args.given('fail-closed'), args.given('fail-open')];
  if (isClosed && isOpen) throw new InputError('give only one of --fail-closed and --fail-open');
  const given = {
    context: args.text('context'),
    provider: args.text('provider'),
    service: args.text('service'),
    facts: args.text('facts'),
    channel: args.text('channel'),
    celCosts: args.text('cel-costs'),
    failClosed: isClosed || isOpen ? isClosed : undefined,
    secretParams: args.given('secret-params') || undefined,
    excludedNamespaces: args.given('exclude') ? args.texts('exclude') : undefined,
  };
  const read = readBy(
    DECLARED_CLUSTER,
    Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)),
  );
  if ('faults' in read) throw new InputError(read.faults.map(({ message }) => message).join('; '));
  return read.value;
}
