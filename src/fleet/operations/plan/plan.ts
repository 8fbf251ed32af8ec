/**
 * Makes the plan for one cluster: it observes the cluster, renders what that should have, and compares the two. It
 * reads the store, the cluster and the files, and writes to none of them.
 */

import { join } from 'node:path';
import type { Diagnostic } from '#engine/diagnostics';
import { hasAccess, isWithoutCluster } from '#fleet/project';
import type { Channel, Cluster } from '#runtime/bundle';
import { findNamespaces } from '#snapshots';
import { type Changes, diffCluster } from '../diff/diff.ts';
import { type ClusterTarget, type PresentState, renderTarget } from '../diff/sides.ts';
import { readCluster } from '../documents/clusters.ts';
import { providedScope } from '../facts/send.ts';
import { unservedLookups } from '../facts/unserved.ts';
import type { Fleet } from '../fleet.ts';
import { readExport, secretsPath } from '../gitops/folder.ts';
import { checkExportFolder } from '../gitops/foreign.ts';
import { newFolderWarnings } from '../gitops/new-folder.ts';
import { recoverExport } from '../gitops/recover.ts';
import type { ObjectWrite } from '../installation/own-denials.ts';
import { refuseForeign } from '../objects/objects.ts';
import { findOriginals } from '../objects/originals.ts';
import type { ClusterRequest, PublishedState, RenderInput } from '../render/input.ts';
import { roleNamespaces } from '../render/namespace-roles.ts';
import { conditionWarnings } from './condition-warnings.ts';
import { chooseDefaults } from './defaults.ts';
import { findDeniedObjects } from './denied-objects.ts';
import { refuseEditedCredentials, revertWarnings } from './edited-credentials.ts';
import { type ClusterKnowledge, observeStoreOnly, observeWithAccess, observeWithoutAccess } from './observation.ts';
import { platformWarnings } from './platform-namespaces.ts';
import { readPresentObjects, requireSwitchRights } from './present.ts';
import { readPublished } from './published.ts';
import { secretsFor } from './secrets.ts';

export interface Plan extends ClusterTarget, Pick<RenderInput, 'published'> {
  /** The cluster's document in the store. Absent for a new cluster. */
  readonly before: Cluster | undefined;
  readonly input: RenderInput;
  readonly present: PresentState;
  readonly changes: Changes;
  /**
   * Warnings that `render` cannot give, because they need a look at the cluster or the folder. `diagnostics` has them
   * too.
   */
  readonly advice: readonly Diagnostic[];
}

export interface PlanOptions {
  readonly isDryRun?: boolean;
  /** The user has named the context just now, so it may be another cluster than before. */
  readonly isNewContext?: boolean;
}

/**
 * Plans the sync of one cluster. `channel` is the one that the cluster should follow, and need not be stored yet.
 * Throws `InputError` if a guard refuses.
 */
export async function planCluster(
  fleet: Fleet,
  request: ClusterRequest,
  channel: Channel,
  options: PlanOptions = {},
): Promise<Plan> {
  const before = await readCluster(fleet.store, request.name);
  return planDelivery(fleet, request, before, channel, options);
}

/**
 * Updates a plan after its channel was written. It reads the cluster again only if the routing turns out to be another
 * one, for example because the planned channel had no copy of its last revision in the history.
 */
export async function afterMove(fleet: Fleet, plan: Plan, channel: Channel): Promise<Plan> {
  if (channel === plan.published.channel) return plan;
  const published = await readPublished(
    fleet,
    plan.request,
    plan.published,
    channel,
    plan.observed.installed?.routings,
  );
  const next = renderAgain(plan, { published, now: fleet.now() });
  return next.served.routing === plan.served.routing ? next : planCluster(fleet, plan.request, channel);
}

/** Renders a plan again with changed inputs, and compares it with what was read before. It reads nothing. */
export function renderAgain({ input, present, advice }: Plan, changes: Partial<RenderInput>): Plan {
  const next = { ...input, ...changes };
  return planOf(next, renderTarget(next), present, advice);
}

/** Whether the credentials for live facts must be fetched from the cluster. */
export function needsCredentials({ request, facts, document, changes }: Plan): boolean {
  if (facts.source !== 'live' || !hasAccess(request.delivery)) return false;

  // Applying the account or its Secret can give it another token.
  const mayGetNewToken = changes.rights.apply.length > 0;
  return !document.facts || mayGetNewToken || request.delivery.kind === 'by-hand';
}

function planDelivery(
  fleet: Fleet,
  request: ClusterRequest,
  before: Cluster | undefined,
  channel: Channel,
  options: PlanOptions,
): Promise<Plan> {
  if (isWithoutCluster(request.delivery)) return planWithoutCluster(fleet, request, before, channel);

  switch (request.delivery.kind) {
    case 'apply':
    case 'by-hand':
      return planWithAccess(fleet, request, before, channel, options);
    case 'export':
      return planExport(fleet, request, request.delivery.folder, before, channel);
  }
}

/** Plans for a cluster that this machine can reach. */
async function planWithAccess(
  fleet: Fleet,
  request: ClusterRequest,
  before: Cluster | undefined,
  channel: Channel,
  { isDryRun = false, isNewContext }: PlanOptions,
): Promise<Plan> {
  const client = fleet.cluster(request.settings.context ?? request.name);
  const known = await observeWithAccess(fleet, request, before, isNewContext);

  // The former owner knows the token in use, and would still take the cluster for its own.
  const needsNewToken = known.isTakenOver && request.credentials.kind === 'derived';
  let input = await inputOf(
    fleet,
    needsNewToken ? { ...request, rotates: true } : request,
    { before, last: before },
    channel,
    known,
    isDryRun,
  );
  let target = renderTarget(input);

  // Render again if the cluster lacks a namespace.
  const named = await findNamespaces(client, roleNamespaces(target.facts.objects));
  const absentNamespaces = [...named.keys()].filter((name) => named.get(name) === false);
  if (absentNamespaces.length > 0) {
    input = { ...input, given: { ...known.given, absentNamespaces } };
    target = renderTarget(input);
  }

  // Compare with what the cluster has.
  const present = await readPresentObjects(fleet, target, before, isDryRun);
  const { excepted, warnings } = await findDeniedObjects(fleet, input, target, present);
  const plan = planOf(input, target, { ...present, excepted }, [
    ...(await adviceFor(fleet, target, isDryRun)),
    ...warnings,
  ]);

  const { rights, webhooks, native } = plan.changes;
  refuseForeign([...rights.foreign, ...webhooks.foreign, ...native.foreign]);
  if (!isDryRun && request.delivery.kind === 'apply') await requireSwitchRights(client, target, webhooks);
  // A kubeconfig that is of no use for live facts is refused in a dry run too, and before the account is created.
  if (needsCredentials(plan)) await client.endpoint();
  return plan;
}

/** Plans `connect` or `rotate` from the store alone. There are no objects to compare with. */
async function planWithoutCluster(
  fleet: Fleet,
  request: ClusterRequest,
  before: Cluster | undefined,
  channel: Channel,
): Promise<Plan> {
  const known = await observeStoreOnly(fleet, request.name, before);
  const input = await inputOf(fleet, request, { before, last: before }, channel, known, false);
  return planOf(input, renderTarget(input), { document: before }, []);
}

/** Plans for a cluster that gets its manifests as files in the folder `out`. It needs no access to the cluster. */
async function planExport(
  fleet: Fleet,
  request: ClusterRequest,
  out: string,
  before: Cluster | undefined,
  channel: Channel,
): Promise<Plan> {
  const { name } = request;
  const exported = await readExport(fleet, join(out, name), secretsPath(fleet.project, name));
  const advice = [
    ...(await checkExportFolder(fleet, out, name, exported)),
    ...newFolderWarnings(fleet.project, name, before, out, exported),
  ];

  const last = before ?? (await recoverExport(fleet, request, exported));
  const known = await observeWithoutAccess(fleet, request, before, exported);
  const unmet = before ? await conditionWarnings(fleet, name, before, known.observed) : [];
  const input = await inputOf(fleet, request, { before, last }, channel, known, false);
  refuseEditedCredentials(input);

  const target = renderTarget(input);
  const { foreign: reported } = known.observed;
  const source = { reported, context: target.connection.context };
  const { found = [], needed = [] } = reported ? await findOriginals(source, fleet.archive, target.served) : {};
  const originals = [...found.map((text) => `once its files are applied, ${text}`), ...needed];

  const present = { document: before, ...known.given.lastRendered, exported };
  const { denied, excepted, warnings } = await findDeniedObjects(fleet, input, target, present);
  const plan = planOf(input, target, { ...present, excepted }, [
    ...advice,
    ...warnings,
    ...unmet,
    ...revertWarnings(input),
    ...originals.map((message): Diagnostic => ({ severity: 'warning', code: 'native-twin', message })),
  ]);

  // Only a report shows that the files were applied. Without one, an automatic second sync could come too early.
  const canWait = excepted.length > 0 && known.observed.installed !== undefined;
  return holdBackObjects(
    plan,
    denied,
    canWait ? "its new policies to be applied, which admit postern's objects" : undefined,
  );
}

/** Keeps some changes of postern's own objects out of an export's files. `waitsFor` completes "it waits for …". */
export function holdBackObjects(plan: Plan, writes: readonly ObjectWrite[], waitsFor: string | undefined): Plan {
  if (writes.length === 0) return plan;

  const { given } = plan.input;
  const heldBack = { writes: [...(given.heldBack?.writes ?? []), ...writes], waitsFor };
  return renderAgain(plan, { given: { ...given, heldBack } });
}

async function inputOf(
  fleet: Fleet,
  request: ClusterRequest,
  documents: Pick<PublishedState, 'before' | 'last'>,
  channel: Channel,
  known: ClusterKnowledge,
  isDryRun: boolean,
): Promise<RenderInput> {
  const { observed, given, presentCopy } = known;
  const published = await readPublished(fleet, request, documents, channel, observed.installed?.routings);
  const secrets = await secretsFor(fleet, request, documents.last, observed, isDryRun);
  return {
    request,
    project: fleet.project,
    observed,
    given,
    presentCopy,
    published,
    secrets,
    defaults: await chooseDefaults(fleet, request, documents.before, known, secrets),
    certificate: await fleet.certificate(),
    now: fleet.now(),
    makeRouting: fleet.archive.makeRouting,
    testedObjects: await fleet.testedObjects?.(),
  };
}

function planOf(input: RenderInput, target: ClusterTarget, present: PresentState, advice: readonly Diagnostic[]): Plan {
  const { published } = input;
  const diagnostics = [...target.diagnostics, ...advice];
  return {
    ...target,
    input,
    published,
    before: published.before,
    present,
    changes: diffCluster(target, present),
    advice,
    diagnostics,
  };
}

/**
 * Returns the warnings that need a look at the cluster. Throws `InputError`, `StoreError` or `BundleError`. An export
 * does not get them: `planExport` has its own.
 */
async function adviceFor(
  fleet: Fleet,
  { request, connection, observed, document, served }: ClusterTarget,
  isDryRun: boolean,
): Promise<readonly Diagnostic[]> {
  const client = fleet.cluster(connection.context);
  const warning = (code: string, message: string): Diagnostic => ({ severity: 'warning', code, message });
  const unserved = await unservedLookups(client, providedScope(document.routings ?? [], connection.secretParams));

  const isByHand = request.delivery.kind === 'by-hand';
  const source = { client, context: connection.context };
  const { found = [], needed = [] } = isByHand ? {} : await findOriginals(source, fleet.archive, served);
  const originals = [...found.map((text) => (isDryRun ? `after this sync, ${text}` : text)), ...needed];
  return [
    ...unserved.map((message) => warning('unserved-look-up', message)),
    ...(await platformWarnings(client, connection, observed)),
    ...originals.map((message) => warning('native-twin', message)),
  ];
}
