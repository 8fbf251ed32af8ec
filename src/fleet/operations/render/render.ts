/**
 * What a cluster should have: its document and its objects, from its declaration, its channel and what was observed. It
 * does no I/O, and has every guard that needs none. So a plan fails exactly when the sync would.
 */

import { referenceOf, referenceText } from '#cluster-client';
import { PREFILTER_SINCE } from '#compiler/webhook';
import { viewOf } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { wayOf } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { holdsScope, joinScopes } from '#runtime/facts';
import { reportAccessOf } from '../audit/report-rights.ts';
import type { ClusterRecord, Connection } from '../documents/connection.ts';
import { canDeploySender, connectionOf, isAudited } from '../documents/connection.ts';
import { servesPriority } from '../facts/priority.ts';
import { providedScope } from '../facts/send.ts';
import { holdBackWrites } from '../gitops/changed-objects.ts';
import {
  hasSenderManifests,
  type Installation,
  installedObjects,
  installedReferences,
  installedSecrets,
} from '../installation/installation.ts';
import { nativeCopiesAt } from '../installation/native-copies.ts';
import { isLate } from '../objects/installed.ts';
import { indexObjects, joinReferences } from '../objects/objects.ts';
import { tokenDigest } from '../tokens.ts';
import { addressOf, orderedConfigurations, preflightConfiguration } from './configurations.ts';
import { nextConnection } from './connection.ts';
import { type AcceptedCredentials, renderCredentials } from './credentials.ts';
import { factsField, factsSource } from './facts.ts';
import { lacksSecretParams, refuseUnworkable, renderingWarnings } from './guards.ts';
import type { RenderInput } from './input.ts';
import { copyStageOf, copyWarnings, heldAddress, reserveOf } from './local-copy.ts';
import { isReportedBySender, unseenNamespaces, withApplicableRoles } from './namespace-roles.ts';
import { type ClusterRoutings, coveredPrevious, routingsOf, withoutFilters } from './routings.ts';
import { separateCallsWarning } from './separate-calls.ts';
import { type Stage, stageOf } from './stages.ts';
import type { WantedFacts, WantedState } from './wanted.ts';

/**
 * The fallbacks when a cluster's version is unknown: the first versions with match conditions, and with a prefilter.
 * Webhooks for a version are valid in all later ones.
 */
const ASSUMED_VERSIONS = { unfiltered: '1.29', filtered: `1.${PREFILTER_SINCE}` };

/**
 * Computes all that a cluster should have after this sync. Throws `InputError` if a guard refuses.
 *
 * One sync can render a cluster several times, so equal inputs must give equal results: take the time and random values
 * only from `input`.
 */
export function renderCluster(input: RenderInput): WantedState {
  const { request, published, observed, now } = input;
  const { name, settings } = request;
  const kubernetes = observed.kubernetes ?? settings.kubernetes ?? published.documents.before?.kubernetes;
  refuseUnworkable(input, kubernetes);

  // Choose the credentials, the routing and the Pods. `made` is the newest routing, with its id.
  const credentials = renderCredentials(input);
  const next = nextConnection(input, credentials);
  const version = kubernetes ?? (next.prefilter ? ASSUMED_VERSIONS.filtered : ASSUMED_VERSIONS.unfiltered);
  const hasSender = getsSender(input, next, credentials, version);
  const design = designOf(input, hasSender ? withSender(next) : next, credentials, version);
  const { made, retired } = design;

  // See how much of that is safe in this sync, and make the cluster's document.
  const stage = stageOf(input, design.connection, credentials, made);
  const connection = { ...design.connection, record: recordOf(input, design) };
  const document = clusterDocument(input, { ...design, connection }, credentials, kubernetes);

  // Choose the address that the webhooks call.
  const copy = copyStageOf(input);
  const reserve = copy.hasCopy ? reserveOf(input, document, stage.keepsWebhooks) : undefined;
  const declaredAddress = addressOf({ ...input, ...request, token: input.secrets.token }, connection, made.id);
  const endpoint = copy.heldEndpoint ? heldAddress(input, copy.heldEndpoint, made.id) : declaredAddress;
  const suffix = connection.record.suffixes?.at(-1);
  const address = { ...endpoint, ...(suffix && { suffix }) };
  // While the webhooks stay at their old address, an extra configuration lets the sender probe the new one.
  const preflight = copy.heldEndpoint
    ? [{ object: preflightConfiguration(declaredAddress, connection), comments: [] }]
    : [];

  // Make the objects.
  const { digest, labels } = published.views.wanted;
  const wanted = {
    ...stage,
    document,
    connection,
    retired,
    hasLostRoutings: hasLostRoutings(input, credentials),
    served: { routing: made.id, revision: published.channel.revision, digest, labels },
    address,
    callsCopy: copy.callsCopy,
    reserve,
    facts: wantedFacts(input, { ...design, installation: { ...design.installation, reserve } }, stage),
    configurations: [...orderedConfigurations(input, made.routing, address, connection), ...preflight],
    nativeCopies: nativeCopiesAt(now, name, document, published.views.wanted),
    lacksSecrets: lacksSecretParams(input, made.routing),
  };
  const diagnostics = [
    ...renderingWarnings(input, wanted, made),
    ...copyWarnings(input, copy, reserve),
    ...separateCallsWarning(input, connection, version),
  ];
  return { ...wanted, diagnostics };
}

/** The choices from which a cluster's document and objects are built. */
interface Design extends ClusterRoutings {
  readonly connection: Connection;
  readonly installation: Installation;
}

/** Chooses a cluster's routings, and what postern installs in it for facts, audits and a local copy. */
function designOf(
  input: RenderInput,
  connection: Connection,
  credentials: AcceptedCredentials,
  kubernetes: string,
): Design {
  const { request, project, certificate, published } = input;
  const { name, settings } = request;
  const routed = routingsOf(input, connection, kubernetes);
  const audited = [published.views.wanted, published.views.candidate, coveredPrevious(published, connection)];

  const installation: Installation = {
    project,
    name,
    settings,
    source: factsSource(input, connection, routed.routings),
    credentials,
    certificate,
    made: connection.record.rights,
    reports: reportAccessOf(settings.reports, connection.record),
    audited: isAudited(settings) ? audited.flatMap((view) => (view ? viewOf(view.compiled, view) : [])) : undefined,
    hasPriority: servesPriority(kubernetes),
    kubernetes,
    hasCopy: copyStageOf(input).hasCopy,
  };
  return { ...routed, connection, installation };
}

function withSender(connection: Connection): Connection {
  return { ...connection, record: { ...connection.record, hasSender: true } };
}

/**
 * Whether a cluster gets a sender: because one is declared, or because the newest routing needs its facts. That routing
 * leaves out the sender's namespace, so this must be known before its prefilter is compiled.
 */
function getsSender(
  input: RenderInput,
  connection: Connection,
  credentials: AcceptedCredentials,
  kubernetes: string,
): boolean {
  const { request, project } = input;
  if (request.settings.sender && canDeploySender(project, credentials.keys !== undefined)) return true;
  if (project.image === undefined && wayOf(request.delivery).deploysPods) return false;

  // Make a routing without its prefilter, only to see whether it needs facts.
  const { installation, routings } = designOf(withoutFilters(input), connection, credentials, kubernetes);
  return hasSenderManifests(installation) && routings.at(-1)?.facts !== undefined;
}

/**
 * Completes `connection.record`, in which commands remember things about a cluster from one sync to the next. This adds
 * what depends on the routing, the sender and the objects. `RECORD` in documents/connection.ts explains each field.
 */
function recordOf(
  {
    request,
    published: {
      documents: { before },
    },
    observed,
  }: RenderInput,
  design: Design,
): ClusterRecord {
  const { connection, made, routings, installation } = design;
  const { source, credentials } = installation;

  const hasLate =
    made.routing.entries.some(({ parts }) => parts?.some((part) => part.isLate)) ||
    observed.installed?.configurations.some(isLate);
  // The newest routing is in no exported file if it is new, or if the last export held it back.
  const isInNoFile =
    connectionOf(request.name, before).record.unwritten === made.id ||
    !before?.routings?.some(({ routing }) => routing === made.id);
  const objects = installedReferences(installation, providedScope(routings, connection.secretParams));
  const usesKey = source === 'snapshot' || connection.sender;

  return {
    ...connection.record,
    ...(made.routing.prefilter && { recipe: made.recipe }),
    ...(hasLate && { hasLate }),
    ...(usesKey && credentials.derivedKey && { factsSalt: credentials.derivedKey.salt }),
    ...(connection.sender && { senderKey: credentials.senderKey }),
    // deliver/write-files.ts removes this mark when it writes the routing's webhooks.
    ...(wayOf(request.delivery).stagesFacts && isInNoFile && routings.at(-1)?.facts && { unwritten: made.id }),
    // Objects that are no longer wanted stay listed until a delivery has deleted them.
    rights: joinReferences(objects, connection.record.rights),
  };
}

/** Builds the content of `clusters/<cluster>.json`. `kubernetes` is the known version, never the assumed one. */
function clusterDocument(
  input: RenderInput,
  { connection, routings, installation }: Design,
  { tokens, keys }: AcceptedCredentials,
  kubernetes: string | undefined,
): Cluster {
  const {
    request: { settings, credentials },
    published,
    secrets,
  } = input;
  const { celCosts, sourceRanges } = settings;
  const { revision, createdAt } = published.channel;
  const facts = factsField(input, installation);

  return {
    channel: published.channelName,
    ...(kubernetes && { kubernetes }),
    ...(celCosts && { celCosts }),
    tokens,
    // Keys make the document format 5, so it has them only if something uses them.
    ...(keys && (credentials.kind === 'joined' || hasSenderManifests(installation)) && { keys }),
    ...(sourceRanges && { sources: { ranges: sourceRanges, probeToken: tokenDigest(secrets.probeToken) } }),
    routings,
    pinnedFor: { revision, createdAt },
    ...(facts && { facts }),
    connection,
  };
}

/** Builds the accounts, roles and Pods of a cluster, with rights for just the facts that its routings need. */
function wantedFacts(
  input: RenderInput,
  { connection, made, routings, installation }: Design,
  stage: Stage,
): WantedFacts {
  const { request, project, published, given } = input;
  const { source } = installation;
  const { stagesFacts, deploysPods } = wayOf(request.delivery);
  // An export grants rights only for the routings in its files: a cluster that still has older webhooks also has the
  // older files' rights. A sync with access grants them for all routings of the document.
  const inFiles = [made.id, ...(stage.keepsWebhooks ? (given.lastRendered?.installed.routings ?? []) : [])];
  const served = stagesFacts ? routings.filter(({ routing }) => inFiles.includes(routing)) : routings;
  const needed = providedScope(served, connection.secretParams);
  const previouslyNeeded = providedScope(published.documents.before?.routings ?? [], connection.secretParams);

  const withAllRoles = installedObjects(installation, needed);
  const unseen = unseenNamespaces(input, source, withAllRoles);
  const applicable = (all: readonly JsonObject[]) =>
    withApplicableRoles(all, unseen, isReportedBySender(input, source));
  const objects = holdBackWrites(applicable(withAllRoles), given.heldBack?.writes ?? []);

  // With live facts, the function may read what the stored document's routings need until the new document replaces it.
  // So if rights are taken away, `interim` has the same objects with both the old and the new rights.
  const narrowsRights =
    source === 'live' && published.documents.before?.facts?.source === 'live' && !holdsScope(needed, previouslyNeeded);
  const kept = indexObjects(objects);
  const withOldRights = narrowsRights
    ? applicable(installedObjects(installation, joinScopes([previouslyNeeded, needed])))
    : undefined;
  return {
    source,
    objects,
    unseenNamespaces: unseen,
    secrets: installedSecrets(installation),
    hasSender: hasSenderManifests(installation),
    areDelivered: source === 'live' || (project.image !== undefined && deploysPods),
    interim: withOldRights?.filter((object) => kept.has(referenceText(referenceOf(object)))),
  };
}

/**
 * Whether the cluster's document may lack routings that the cluster has had. A document before format 3 dropped its old
 * ones. If there is no document, the cluster's files or its token show that one was lost.
 */
function hasLostRoutings(
  {
    request,
    published: {
      documents: { before, last },
    },
    observed,
  }: RenderInput,
  { tokens }: AcceptedCredentials,
): boolean {
  // Each record since format 3 has `firstLabels`.
  if (before) return before.routings !== undefined && !connectionOf(request.name, before).record.firstLabels;
  return last !== undefined || observed.installed?.tokenDigests.some((digest) => tokens.includes(digest)) === true;
}
