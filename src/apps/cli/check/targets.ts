/** The flags that say what `check`, `diff` and `upgrade-check` judge. */

import type { ClusterToCheck, TargetOptions } from '#authoring/check';
import { factSourceOf } from '#authoring/files';
import type { Io } from '#authoring/output';
import { clusterInfo, kubectlClient, providerByMarks } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { FactError, type FactSource, type FactsScope } from '#runtime/facts';
import { readFacts } from '#snapshots';
import type { Arguments, Flag } from '../arguments.ts';
import { EXCLUDE_FLAG } from '../exclude-flag.ts';

export const TARGET_FLAGS = {
  context: {
    value: 'name',
    once: true,
    help: 'judge the objects of this context of your kubeconfig, with its namespaces and params',
  },
  namespace: {
    short: 'n',
    value: 'name',
    help: 'the namespace of objects that name none, as in kubectl; with --context, the only one to read',
  },
  render: { help: 'render kustomizations with `kubectl kustomize` and charts with `helm template`' },
  exclude: EXCLUDE_FLAG,
  old: {
    value: 'path',
    many: true,
    help: 'the manifests before a change: what is there too is judged as an update, not as a new object',
  },
  'cluster-objects': {
    value: 'path',
    many: true,
    help: 'files with Namespaces, params and other objects that the cluster has; policies read them, and they are not judged',
  },
  as: { value: 'user', help: 'who creates the objects' },
  'as-group': { value: 'group', many: true, help: 'a group of this user; can be repeated' },
} satisfies Readonly<Record<string, Flag>>;

export function targetOptions(
  args: Arguments<keyof typeof TARGET_FLAGS>,
  paths: readonly string[],
  io: Io,
): TargetOptions {
  const context = args.text('context');
  if (context !== undefined && args.given('cluster-objects'))
    throw new InputError('--cluster-objects does not go with --context');

  return {
    paths,
    cluster: context === undefined ? undefined : { ...liveCluster(context, io), withWorkloads: true },
    namespace: args.text('namespace'),
    render: args.given('render'),
    exclude: args.texts('exclude'),
    old: args.texts('old'),
    clusterObjects: args.texts('cluster-objects'),
    user: args.text('as'),
    groups: args.texts('as-group'),
  };
}

/** CI publishes the formats other than text, so the errors in them must not quote the objects of a cluster. */
export function isOutputPublic(args: Arguments<'output'>, cluster: ClusterToCheck | undefined): boolean {
  return cluster !== undefined && (args.text('output') ?? 'text') !== 'text';
}

export function liveCluster(context: string, io: Io): ClusterToCheck {
  return { context, reader: kubectlClient(io, context), facts: (needed) => factsOf(context, needed, io) };
}

async function factsOf(context: string, needed: FactsScope, io: Io): Promise<FactSource> {
  const client = kubectlClient(io, context);
  // Only access checks depend on the provider, and a user may lack the right to read this namespace.
  const marks = needed.access ? await client.list({ resource: 'namespaces', name: 'kube-system' }).catch(() => []) : [];
  const provider = providerByMarks(await clusterInfo(io, context), marks);
  const { document, failures } = await readFacts(client, needed, provider);

  // An object that is too deep or too large affects only the requests that read it, as in the function.
  const unreadable = failures.filter((error) => !(error instanceof FactError && error.code === 'too-large'));
  if (unreadable.length > 0) throw new InputError(unreadable.map(({ message }) => message).join('; '));
  return factSourceOf(document);
}
