/** The flag `--cluster`: whose bindings, params and exceptions count. */

import type { Io } from '#authoring/output';
import { clusterView, parseCluster, type ViewRequest } from '#authoring/simulate';
import { inWebhookOrder } from '#compiler/webhook';
import { InputError } from '#engine/diagnostics';
import { type CompiledPolicies, hasGroups, withoutGroups } from '#engine/policy';
import { orderOptionsOf } from '#fleet/operations/documents/connection.ts';
import { type DeclaredCluster, findProject, type Project, refuseBroken, webhookSettingsOf } from '#fleet/project';
import type { Arguments, Flag } from './arguments.ts';
import { readChosenProject } from './project-flag.ts';

export const CLUSTER_FLAG: Flag = {
  value: 'name',
  help: 'use the bindings, params and exceptions of this cluster of postern.yaml, or of labels like `env=prod`',
};

/** Chooses the cluster of the flag, or else the one that postern.yaml gives `kubeContext`. Throws `InputError`. */
export async function viewRequest(
  args: Arguments<'cluster' | 'project'>,
  io: Io,
  kubeContext?: string,
): Promise<ViewRequest> {
  const project = (await findProject(args.text('project')))
    ? await readChosenProject(args, args.text('cluster'))
    : undefined;
  const declared = project?.clusters ?? {};
  const [name] = Object.entries(declared).find(([one, { context = one }]) => context === kubeContext) ?? [];
  // The context may be that of a cluster whose file cannot be read.
  if (project && kubeContext !== undefined && name === undefined && !args.given('cluster')) refuseBroken(project);
  return { cluster: args.text('cluster') ?? name, declared, now: io.now() };
}

/**
 * Returns a cluster's view: the policies with only the bindings, params and exceptions that apply to it. It warns if
 * views differ and `--cluster` is missing.
 */
export function viewFor(compiled: CompiledPolicies, request: ViewRequest, io: Io): CompiledPolicies {
  if (request.cluster === undefined && hasGroups(compiled)) {
    if (withoutGroups(compiled).params.length < compiled.params.length)
      throw new InputError('the params differ between groups of clusters: choose one with --cluster');
    io.err('the bindings of all groups of clusters count; to choose one cluster, add --cluster\n');
  }
  return clusterView(compiled, request);
}

/** Returns a function that sorts mutations as postern.yaml does for the cluster of the flag. Throws `InputError`. */
export async function loadMutationSorter(
  args: Arguments<'project'>,
  request: ViewRequest,
): Promise<(view: CompiledPolicies) => CompiledPolicies> {
  const { cluster, declared = {} } = request;
  const project = cluster && Object.keys(declared).length > 0 ? await readChosenProject(args, cluster) : undefined;
  return (view) => inClusterOrder(view, declared[parseCluster(request).cluster ?? ''], project);
}

/** The view with its mutations in the order of a cluster's webhooks. Without `settings` they stay sorted by name. */
export function inClusterOrder(
  view: CompiledPolicies,
  settings: DeclaredCluster | undefined,
  project: Project | undefined,
  kubernetes = settings?.kubernetes,
): CompiledPolicies {
  if (!settings) return view;

  return inWebhookOrder(view, orderOptionsOf({ ...settings, ...webhookSettingsOf(project, settings) }, kubernetes));
}
