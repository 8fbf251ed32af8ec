/** Connect, rotate and sync: one plan for a cluster, with every guard. It reads the store and the cluster, and writes to neither. */

import { relative } from 'node:path';
import { clusterWarnings } from '#compiler/compile';
import type { CommentedDocument, WebhookAddress } from '#compiler/webhook';
import { type Diagnostic, InputError } from '#engine/diagnostics';
import { type Labels, minorOf } from '#engine/kubernetes';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import { isExcluded } from '#engine/webhook';
import type { DeclaredCluster } from '#fleet/project';
import { type Channel, type Cluster, type ClusterRouting, clusterFormatOf, urlRoutingOf } from '#runtime/bundle';
import { isSecret } from '#runtime/facts';
import { type Recipe, unlessLost, type View } from '../archive/archive.ts';
import type { MadeRouting } from '../archive/routings.ts';
import { viewsToAudit } from '../audit/audit-views.ts';
import { providedScope } from '../facts/send.ts';
import type { Fleet } from '../fleet.ts';
import { type Installed, isLate, reviewPath } from '../objects/installed.ts';
import { type Observed, observe, refuseOtherCluster } from '../proof/observe.ts';
import type { Witness } from '../proof/witness.ts';
import { firstLabels, isSameLabels, refuseConflicts, wantedView } from '../revisions/views.ts';
import { existingChannel, rollbackTarget } from '../stored/channels.ts';
import { readCluster } from '../stored/clusters.ts';
import { type ClusterRecord, type Connection, connectionOf, isAudited } from '../stored/connection.ts';
import { formatForSettings, requireDeployed } from '../stored/deployed.ts';
import { derivedProbeToken, tokenDigest } from '../tokens.ts';
import { type ChosenFacts, chooseFacts, NO_FACTS } from './choose-facts.ts';
import { keptRoutings, newestRouting, type RoutingChoice, routingForExport } from './choose-routings.ts';
import { chooseSenderKey } from './choose-sender.ts';
import { type ChosenToken, chooseToken } from './choose-token.ts';
import { addressOf, clusterConfigurations, validatesFirst } from './configurations.ts';
import { platformWarnings } from './platform-namespaces.ts';
import { withProber } from './with-prober.ts';

export interface ConnectionRequest {
  readonly name: string;
  readonly settings: DeclaredCluster;
  /** Who applies the webhooks: the user from a `file`, `sync` itself, or a GitOps tool after an `export`, which has no access to the cluster. */
  readonly mode: 'file' | 'sync' | 'export';
  /** Makes a new token. */
  readonly rotates?: boolean;
  /** The webhooks need not cover the previous revision. */
  readonly forgets?: boolean;
  /** The user has named the context just now, so it may be another cluster than before. */
  readonly isNewContext?: boolean;
  /** The cluster's channel, where the caller has it, or has planned to move it. The caller has then checked the function's version. */
  readonly channel?: Channel;
  /** What earlier files say of a cluster that the store has lost. */
  readonly recovered?: Pick<Cluster, 'tokens' | 'facts' | 'connection'> | undefined;
  /** For an export: the folder of the files, and the cluster's sender if that has reported lately. */
  readonly out?: string;
  readonly sender?: Witness | undefined;
}

export interface ConnectionPlan {
  readonly request: ConnectionRequest;
  readonly before: Cluster | undefined;
  readonly observed: Observed | undefined;
  /** The cluster's next document, without `facts` and `connection`. */
  readonly document: Cluster;
  readonly retired: readonly ClusterRouting[];
  /** The cluster may have had routings that the store does not know. */
  readonly hasLostRoutings: boolean;
  readonly connection: Connection;
  readonly facts: ChosenFacts;
  /** What the cluster enforces once it has the webhooks. */
  readonly served: { readonly routing: string; readonly revision: number } & Required<View>;
  readonly token: string;
  readonly probeToken: string;
  readonly address: WebhookAddress;
  /** In the order in which to apply them. */
  readonly configurations: readonly CommentedDocument[];
  /** Bindings name Secrets, and the cluster does not allow that. */
  readonly lacksSecrets: boolean;
  readonly diagnostics: readonly Diagnostic[];
}

/** The cluster as it is before the plan. */
interface Known {
  readonly before: Cluster | undefined;
  /** `before`, or what earlier files say of a cluster that the store has lost. */
  readonly last: ConnectionRequest['recovered'];
  readonly connection: Connection;
  readonly context: string;
  readonly observed: Observed | undefined;
  /** The routings in its webhooks, if this command or its sender has seen them. */
  readonly inUse: Installed['routings'] | undefined;
  /** Its minor version, if anybody knows it. */
  readonly kubernetes: string | undefined;
}

/** The revision that the cluster should run. */
interface Target {
  readonly channelName: string;
  readonly channel: Channel;
  /** The cluster's labels in revisions that do not name it. */
  readonly first: Labels;
  readonly wanted: Required<View>;
  readonly compiled: CompiledPolicies;
  /** What a rollback would go back to. */
  readonly previous: Channel | undefined;
}

interface Routed extends Pick<ConnectionPlan, 'connection' | 'facts' | 'retired'> {
  readonly made: MadeRouting;
  readonly routings: readonly ClusterRouting[];
}

const OLDEST_MINOR = 25;
/** The fallback when a cluster's version is unknown: webhooks for this version are valid in all later ones. */
const ASSUMED_VERSION = '1.29';

/** Throws `InputError` when a guard refuses. */
export async function planConnection(fleet: Fleet, request: ConnectionRequest): Promise<ConnectionPlan> {
  const { name, rotates = false } = request;
  const known = await lookAtCluster(fleet, request);
  const target = await findTarget(fleet, request, known);
  const chosen = await chooseToken(fleet, name, known.last, known.observed?.installed.tokens, rotates);
  const probeToken = await derivedProbeToken(fleet.signer, name, chosen.salt);
  const routed = await route(fleet, request, known, target, nextConnection(fleet, request, known, target, chosen));
  const { connection, made, facts } = routed;
  const secrets = secretsWarning(fleet, request, made);
  const document = nextDocument(request, known, target, routed, chosen.tokens, probeToken);
  if (!target.channel.labels && clusterFormatOf(document) > 2) await requireDeployed(fleet, 3);
  const view = viewOf(target.compiled, connection);
  const address = await addressOf(fleet, connection, reviewPath(name, chosen.token), made.id);
  return {
    request,
    before: known.before,
    observed: known.observed,
    document,
    retired: routed.retired,
    hasLostRoutings: hasLostRoutings(known, chosen.tokens),
    connection: { ...connection, record: { ...connection.record, ...recordOfRouted(request, known, routed) } },
    facts,
    served: { routing: made.id, revision: target.channel.revision, ...target.wanted },
    token: chosen.token,
    probeToken,
    address,
    configurations: await orderedConfigurations(fleet, known, routed, address, view),
    lacksSecrets: secrets.length > 0,
    diagnostics: [
      ...made.diagnostics,
      ...(known.kubernetes ? clusterWarnings(view, known.kubernetes) : []),
      ...secrets,
      ...(facts.warnings ?? []),
      ...systemWarning(connection),
      ...(known.observed ? await platformWarnings(fleet.cluster(known.context), connection, known.observed) : []),
      ...keptForRollback(made, view),
    ],
  };
}

/** Reads the cluster's document and, except for an export, the cluster. Refuses another cluster than before, and one that is too old. */
async function lookAtCluster(fleet: Fleet, request: ConnectionRequest): Promise<Known> {
  const { name, settings, mode, sender } = request;
  const before = await readCluster(fleet.store, name);
  const last = before ?? request.recovered;
  const connection = connectionOf(name, last);
  const context = settings.context ?? name;
  const observed = mode === 'export' ? undefined : await observe(fleet.cluster(context), name);
  if (observed && !request.isNewContext) refuseOtherCluster(name, { ...connection, context }, observed);
  const kubernetes = (observed ?? sender?.proof)?.kubernetes ?? settings.kubernetes ?? before?.kubernetes;
  if (kubernetes !== undefined && minorOf(kubernetes) < OLDEST_MINOR)
    throw new InputError(
      `\`${name}\` runs Kubernetes ${kubernetes}, and 1.${OLDEST_MINOR} is the oldest that postern supports: upgrade the cluster first`,
    );
  return { before, last, connection, context, observed, inUse: (observed ?? sender)?.installed?.routings, kubernetes };
}

async function findTarget(fleet: Fleet, request: ConnectionRequest, { before }: Known): Promise<Target> {
  const { name, settings } = request;
  const { channel: channelName = fleet.project.channel, labels: declaredLabels = {} } = settings;
  if (!request.channel) await requireDeployed(fleet, formatForSettings(fleet.project, settings));
  const channel = request.channel ?? (await existingChannel(fleet.store, channelName)).channel;
  const first = before?.channel === channelName ? firstLabels(name, before) : declaredLabels;
  const wanted = wantedView(channel, name, first);
  const compiled = await fleet.archive.policies(wanted.digest);
  refuseConflicts(compiled, name, wanted.labels);
  return { channelName, channel, first, wanted, compiled, previous: await rollbackTarget(fleet, channelName, channel) };
}

/** The declared settings, over what was detected, with the record of what is known about the cluster. */
function nextConnection(
  { project }: Fleet,
  { settings, mode, rotates, forgets, out, sender }: ConnectionRequest,
  { connection: known, context, observed, inUse }: Known,
  { first, wanted: { labels }, previous }: Target,
  { tokens, salt }: ChosenToken,
): Connection {
  const {
    channel: _channel,
    kubernetes: _kubernetes,
    celCosts: _celCosts,
    labels: _labels,
    failClosedWithoutProof: _withoutProof,
    pod: _pod,
    failClosed,
    prefilter = project.prefilter,
    timeoutSeconds = project.timeoutSeconds,
    ...given
  } = settings;
  const [applied, second] = inUse ?? [];
  const {
    hasSender: _hasSender,
    senderKey: _senderKey,
    out: _out,
    unwritten: _unwritten,
    ownerLabel: _ownerLabel,
    ...record
  } = known.record;
  const { uid, provider = known.provider } = observed ?? sender?.proof ?? {};
  // An export gets here with `failClosed` only after its proof. Whoever applies a file by hand has asked for it.
  const mayFailClosed = mode === 'export' ? failClosed : mode === 'file' && (failClosed || prefilter);
  return {
    provider,
    facts: known.facts,
    ...given,
    context,
    ...(!isSameLabels(labels, {}) && { labels }),
    ...(failClosed ? { failClosed } : {}),
    ...(prefilter ? { prefilter } : {}),
    ...(timeoutSeconds === undefined ? {} : { timeoutSeconds }),
    ...((rotates || known.isRotating) && tokens.length > 1 ? { isRotating: true } : {}),
    record: {
      ...record,
      firstLabels: first,
      salt,
      ...(isAudited(settings) && project.ownerLabel !== undefined && { ownerLabel: project.ownerLabel }),
      ...(uid ? { uid } : {}),
      ...(out === undefined ? {} : { out: relative(project.folder, out) || '.' }),
      ...(applied !== undefined && second === undefined ? { applied } : {}),
      ...(mayFailClosed ? { mayFailClosed: true } : {}),
      ...(forgets && previous !== undefined ? { forgotten: previous.digest } : {}),
    },
  };
}

/**
 * Chooses the routings and the source of their facts. The two depend on each other: a routing may need a sender, and the sender's
 * namespace must then be left out of the routing. So a cluster that gets a sender is routed a second time.
 */
async function route(
  fleet: Fleet,
  request: ConnectionRequest,
  { before, last, observed, inUse, kubernetes = ASSUMED_VERSION }: Known,
  { channelName, channel, wanted, previous }: Target,
  settled: Connection,
): Promise<Routed> {
  const { name, mode, rotates = false, forgets = false } = request;
  const covered = previous?.digest === settled.record.forgotten ? undefined : previous;
  const audited =
    settled.sender && isAudited(settled)
      ? await viewsToAudit(fleet, name, wanted, [channel.candidate, covered])
      : undefined;
  const routeFor = async (connection: Connection): Promise<Routed> => {
    const choice: RoutingChoice = {
      name,
      before,
      connection,
      wanted,
      kubernetes,
      channelName,
      channel,
      installed: observed?.installed,
      inUse,
      isExported: mode !== 'sync',
      forgets,
    };
    const made = await (mode === 'export' ? routingForExport : newestRouting)(fleet, choice, covered);
    const kept = await keptRoutings(fleet, choice, made);
    const scope = providedScope(kept.routings, connection.secretParams);
    const facts = kept.routings.some((one) => one.facts)
      ? await chooseFacts(fleet, name, last, connection, scope, {
          hasAccess: observed !== undefined,
          rotates,
          kubernetes,
        })
      : NO_FACTS;
    const key = connection.sender && (await chooseSenderKey(fleet, name, last, connection, rotates));
    return {
      connection: withRouting(connection, made, observed),
      made,
      facts: key ? withProber(fleet.project, name, facts, key, audited) : facts,
      ...kept,
    };
  };
  const plain = await routeFor(settled);
  return getsSender(fleet, request, plain)
    ? routeFor({ ...settled, record: { ...settled.record, hasSender: true } })
    : plain;
}

/** What later commands must know of the routing and the sender. */
function recordOfRouted(
  { mode }: ConnectionRequest,
  { before, connection }: Known,
  { made, routings, facts }: Routed,
): ClusterRecord {
  const isNew =
    connection.record.unwritten === made.id || !before?.routings?.some(({ routing }) => routing === made.id);
  return {
    ...(facts.salt && { factsSalt: facts.salt }),
    ...(facts.prober && { senderKey: facts.prober.key }),
    ...(mode === 'export' && isNew && routings.at(-1)?.facts && { unwritten: made.id }),
  };
}

/** Notes in the record what later runs must know of the newest routing. */
function withRouting(
  connection: Connection,
  { routing, recipe }: MadeRouting & { readonly recipe?: Recipe },
  observed: Observed | undefined,
): Connection {
  const { recipe: _, ...record } = connection.record;
  const hasLate =
    routing.entries.some(({ parts }) => parts?.some(({ isLate }) => isLate)) ||
    observed?.installed.configurations.some(isLate);
  return {
    ...connection,
    record: { ...record, ...(routing.prefilter && recipe && { recipe }), ...(hasLate && { hasLate }) },
  };
}

function nextDocument(
  { settings: { celCosts, sourceRanges } }: ConnectionRequest,
  { kubernetes }: Known,
  { channelName, channel: { revision, createdAt } }: Target,
  { routings }: Routed,
  tokens: readonly string[],
  probeToken: string,
): Cluster {
  return {
    channel: channelName,
    ...(kubernetes ? { kubernetes } : {}),
    ...(celCosts ? { celCosts } : {}),
    tokens,
    ...(sourceRanges && { sources: { ranges: sourceRanges, probeToken: tokenDigest(probeToken) } }),
    routings,
    pinnedFor: { revision, createdAt },
  };
}

/** A document before format 3 dropped its old routings. Without a document, the cluster's files or token show that there was one. */
function hasLostRoutings({ before, last, connection, observed }: Known, tokens: readonly string[]): boolean {
  if (before) return before.routings !== undefined && !connection.record.firstLabels;
  return last !== undefined || observed?.installed.tokens.some((one) => tokens.includes(tokenDigest(one))) === true;
}

/** In the order in which to apply them: see `validatesFirst`. */
async function orderedConfigurations(
  { archive }: Fleet,
  { observed }: Known,
  { made, routings, connection }: Routed,
  address: WebhookAddress,
  view: CompiledPolicies,
): Promise<readonly CommentedDocument[]> {
  const configurations = clusterConfigurations(made.routing, address, view, connection.record.hasLate);
  const inUse = routings.find((one) => observed?.installed.routings.includes(urlRoutingOf(one)));
  const old = inUse && (await unlessLost(archive.policies(inUse.digest)));
  return old && validatesFirst(viewOf(old, inUse), view) ? configurations.toReversed() : configurations;
}

/** Whether a sender in the cluster probes, or the newest routing depends on one. `sync` deploys one only with an `image`. */
function getsSender({ project }: Fleet, { mode }: ConnectionRequest, { facts, routings }: Routed): boolean {
  if (facts.prober?.objects.length) return true;
  const isDeployed =
    facts.source === 'snapshot' && facts.objects.length > 0 && (project.image !== undefined || mode === 'file');
  return isDeployed && routings.at(-1)?.facts !== undefined;
}

function systemWarning({ excludedNamespaces, failClosed, prefilter }: Connection): readonly Diagnostic[] {
  if (!excludedNamespaces || isExcluded(excludedNamespaces, 'kube-system')) return [];
  const effect =
    failClosed || prefilter
      ? 'the cluster cannot repair itself while the function is down'
      : 'policies apply to its Pods';
  return [
    {
      severity: 'warning',
      code: 'kube-system',
      message: `\`excludedNamespaces\` replaces the default and lacks kube-system, so ${effect}`,
      help: 'add kube-system and kube-node-lease',
    },
  ];
}

/** It is an error wherever the webhooks would refuse requests, or would be applied without a person who reads the warning. */
function secretsWarning(
  { project }: Fleet,
  { name, mode, settings }: ConnectionRequest,
  { routing }: MadeRouting,
): readonly Diagnostic[] {
  if (!routing.facts.params.some(isSecret)) return [];
  if (settings.secretParams && project.sealingKey !== undefined) return [];
  if (settings.secretParams)
    throw new InputError('Secrets as params need a `sealingKey` in postern.yaml: use a ConfigMap instead');
  const message = `bindings with a Secret as their param cannot be decided in \`${name}\``;
  const help = 'allow it with `secretParams: true` in postern.yaml, or with `postern connect --secret-params`';
  if (settings.failClosed || mode !== 'file') throw new InputError(`${message}: ${help}`);
  return [{ severity: 'warning', code: 'secret-params', message, help }];
}

function keptForRollback({ routing }: MadeRouting, { mutating }: CompiledPolicies): readonly Diagnostic[] {
  if (mutating.some(({ bindings }) => bindings.length > 0) || !routing.entries.some(({ phase }) => phase === 'mutate'))
    return [];
  const message =
    'no mutating policy is in force; its webhook stays for a rollback or a canary, and goes with the next revision';
  return [
    {
      severity: 'warning',
      code: 'kept-for-rollback',
      message,
      help: '`--forget-previous` gives up the rollback, and removes it now',
    },
  ];
}
