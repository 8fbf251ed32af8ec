/** What `check` and `diff` take from the cluster of `--cluster`, so that they say what it would say. */

import type { LoggedReview, OutageOptions } from '#authoring/check';
import type { Io } from '#authoring/output';
import { parseCluster, type ViewRequest, withoutNamespaces } from '#authoring/simulate';
import { InputError } from '#engine/diagnostics';
import { type CompiledPolicies, decidingLike } from '#engine/policy';
import { readCluster } from '#fleet/operations/documents/clusters.ts';
import { connectionOf, namespacesWithoutPolicies } from '#fleet/operations/documents/connection.ts';
import {
  type DeclaredCluster,
  findProject,
  openProjectStore,
  type Project,
  storedWebhookSettings,
  webhookSettingsOf,
} from '#fleet/project';
import { BundleError, isName, StoreError } from '#runtime/bundle';
import type { Arguments } from '../arguments.ts';
import { inClusterOrder, viewFor, viewRequest } from '../cluster-flag.ts';
import { versionFor } from '../kubernetes-version.ts';
import { readChosenProject } from '../project-flag.ts';

export interface JudgingCluster extends Pick<ViewRequest, 'declared'> {
  readonly view: ViewRequest;
  /** The cluster's version: from the flags, else from postern.yaml, else as the store has recorded it. */
  readonly kubernetes: string | undefined;
  /** How its webhooks are generated for `enforced`. outage-settings.ts corrects that for a cluster that is not declared. */
  readonly webhooks: OutageOptions;
  /** The policies as the cluster enforces them. Throws `InputError`. */
  enforced(compiled: CompiledPolicies): CompiledPolicies;
}

/**
 * Works out for which cluster a check judges. With a `line` of the log, its cluster is the default, and the exceptions
 * of its time hold. Without `mayReadStore`, only postern.yaml describes the cluster. Throws `InputError`.
 */
export async function judgingCluster(
  args: Arguments<'cluster' | 'context' | 'kubernetes' | 'project'>,
  io: Io,
  line?: LoggedReview,
  mayReadStore = true,
): Promise<JudgingCluster> {
  const ofFlags = await viewRequest(args, io, args.text('context'));
  const request = line ? viewOfLine(ofFlags, line) : ofFlags;
  const given = await versionFor(args, io);
  const { cluster: name = '' } = parseCluster(request);
  const project = (await findProject(args.text('project'))) ? await readChosenProject(args) : undefined;
  const declared = project?.clusters[name];
  const isComplete = declared && (given ?? declared.kubernetes) !== undefined;
  const stored =
    project && isName(name) && mayReadStore && !isComplete ? await storedSettings(project, name, io) : undefined;
  const settings = declared ?? stored;
  const kubernetes = given ?? declared?.kubernetes ?? stored?.kubernetes;
  if (settings && kubernetes === undefined)
    io.err(`the version of ${name} is not known, so the default decides: set its \`kubernetes\` in postern.yaml\n`);
  const view = settings ? { ...request, declared: { ...request.declared, [name]: settings } } : request;
  return { ...judgingLike(view, settings, kubernetes, project, io), declared: request.declared };
}

function viewOfLine(request: ViewRequest, line: LoggedReview): ViewRequest {
  const isDeclared = Object.hasOwn(request.declared ?? {}, line.cluster);
  return {
    ...request,
    cluster: request.cluster ?? (isDeclared ? line.cluster : undefined),
    now: Date.parse(line.time) || request.now,
  };
}

/** The same for a cluster whose settings and version are known. */
export function judgingLike(
  view: ViewRequest,
  settings: DeclaredCluster | undefined,
  kubernetes: string | undefined,
  project: Project | undefined,
  io: Io,
): JudgingCluster {
  const excluded = settings && project ? namespacesWithoutPolicies(project, settings) : [];
  const ordered = (compiled: CompiledPolicies): CompiledPolicies =>
    inClusterOrder(compiled, settings, project, kubernetes);

  return {
    declared: view.declared,
    view,
    kubernetes,
    webhooks: {
      kubernetes,
      ...webhookSettingsOf(project, settings),
      callsService: settings?.localCopy === true || settings?.service !== undefined,
      excludedNamespaces: [],
      splitsVersions: true,
    },
    enforced: (compiled) =>
      decidingLike(withoutNamespaces(ordered(viewFor(compiled, view, io)), excluded), kubernetes, settings?.celCosts),
  };
}

/** The check of a pull request often has no access to the store, so a failure is only a note. */
async function storedSettings(project: Project, name: string, io: Io): Promise<DeclaredCluster | undefined> {
  try {
    const cluster = await readCluster(await openProjectStore(project, io), name);
    return (
      cluster && {
        ...connectionOf(name, cluster),
        ...storedWebhookSettings(connectionOf(name, cluster)),
        ...(cluster.kubernetes ? { kubernetes: cluster.kubernetes } : {}),
      }
    );
  } catch (error) {
    if (!(error instanceof InputError || error instanceof StoreError || error instanceof BundleError)) throw error;
    io.err(`cannot read ${name} from the store: ${error.message}\n`);
    return undefined;
  }
}
