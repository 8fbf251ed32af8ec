/** The newest routing of a cluster, and the older ones that it may still be using. */

import { caBundleLengthOf, type RoutingOptions } from '#compiler/webhook';
import { activeExceptions, viewOf } from '#engine/policy';
import { DAY_MS } from '#engine/values';
import { wayOf } from '#fleet/project';
import { type ClusterRouting, urlRoutingOf } from '#runtime/bundle';
import { type FactsScope, holdsScope, isEmptyScope, isSecret, joinScopes, scopeOf } from '#runtime/facts';
import type { LoadedView, MakeRouting } from '../bundles/archive.ts';
import { covers, type MadeRouting } from '../bundles/routings.ts';
import { iso } from '../documents/channels.ts';
import { type Connection, connectionOf, routingOptionsOf } from '../documents/connection.ts';
import { ownObjectsOf } from '../installation/own-objects.ts';
import { MOST_ROUTINGS } from '../rollout/pins.ts';
import { isSameView } from '../rollout/views.ts';
import { usesSnapshots } from './facts.ts';
import type { PublishedState, RenderInput } from './input.ts';
import { copyStageOf } from './local-copy.ts';

export interface ClusterRoutings {
  readonly made: ReturnType<MakeRouting>;
  /** The routings that the cluster's document gets, each with its pin. The newest is last. */
  readonly routings: readonly ClusterRouting[];
  /** The routings that this sync removes from the cluster's document. */
  readonly retired: readonly ClusterRouting[];
}

/** How long after it was written a file may still be applied, although the cluster is not seen to use it. */
const EXPORTED_MS = 30 * DAY_MS;

/**
 * Makes a cluster's newest routing, and decides which older ones stay. One stays if the cluster is seen to use it, or
 * if it is among the last `MOST_ROUTINGS` and `mayStillCall` says so.
 */
export function routingsOf(input: RenderInput, connection: Connection, kubernetes: string): ClusterRoutings {
  const made = routingCovering(input, connection, kubernetes, previousWithFacts(input, connection, kubernetes));

  const { pins, restored } = input.published;
  const isNewest = (pin: ClusterRouting): boolean => urlRoutingOf(pin) === made.id;
  const newest = withExportTime(input, newestPin(input, made, pins.find(isNewest)));

  const older = [...restored, ...pins].filter((pin) => !isNewest(pin));
  // The newest routing takes one of the places.
  const recent = older.slice(1 - MOST_ROUTINGS);
  const stays = (pin: ClusterRouting): boolean =>
    input.observed.installed?.routings.includes(urlRoutingOf(pin)) === true ||
    (recent.includes(pin) && mayStillCall(input, pin, made.id));
  return { made, routings: [...older.filter(stays), newest], retired: older.filter((pin) => !stays(pin)) };
}

/** The previous revision, unless the user has given up the rollback to it. */
export function coveredPrevious(
  { views: { rollback } }: PublishedState,
  { record }: Connection,
): LoadedView | undefined {
  return rollback?.digest === record.forgotten ? undefined : rollback;
}

/**
 * Returns an input for asking which facts a routing needs. Filters do not change those, and take seconds to compile.
 */
export function withoutFilters(input: RenderInput): RenderInput {
  return { ...input, skipsFilters: true };
}

/**
 * Returns the previous revision for the routing to cover, unless it alone needs facts that the function never got.
 * Suppose that revision 4 added a look-up whose facts never arrived, and revision 5 withdraws it. If the routing
 * covered revision 4, the sync of revision 5 would wait for those very facts.
 */
function previousWithFacts(input: RenderInput, connection: Connection, kubernetes: string): LoadedView | undefined {
  const { published, given } = input;
  const previous = coveredPrevious(published, connection);
  if (!previous || given.facts === 'any') return previous;

  const factsWith = (view: LoadedView | undefined): FactsScope =>
    routingCovering(withoutFilters(input), connection, kubernetes, view).routing.facts;
  const provided = given.facts?.scope ?? joinScopes([]);
  const needed = factsWith(previous);
  if (holdsScope(provided, needed)) return previous;

  // The sync has to wait for the facts of the other views in any case.
  const providedSoon = joinScopes([provided, factsWith(undefined)]);
  return holdsScope(providedSoon, needed) ? previous : undefined;
}

/**
 * Makes a routing for the wanted view. It also covers the stable view, the canary or shadow, and `previous`, so that
 * neither a promotion nor one rollback has to wait for the cluster. Such an extra view is left out if it needs a Secret
 * and the cluster lacks `secretParams`.
 */
function routingCovering(
  input: RenderInput,
  connection: Connection,
  kubernetes: string,
  previous: LoadedView | undefined,
): ClusterRoutings['made'] {
  const { published, now, makeRouting } = input;
  const { name } = input.request;
  const {
    views: { wanted, stable, candidate },
    recipe,
  } = published;
  const { labels } = wanted;

  const extraViews: LoadedView[] = [];
  for (const view of [stable, previous, candidate]) {
    if (!view || [wanted, ...extraViews].some((covered) => isSameView(covered, view))) continue;
    if (connection.secretParams || !scopeOf(viewOf(view.compiled, view)).params.some(isSecret)) extraViews.push(view);
  }

  const skipsFilters = connection.prefilter === true && input.skipsFilters === true;
  // Exceptions shape the webhooks only through a prefilter or the order of mutations. Leave out the rest, so that they
  // do not cause the routing to be made again.
  const compilesPrefilter = connection.prefilter && !skipsFilters;
  const exceptions = activeExceptions(wanted.compiled, { cluster: name, labels, now })
    .filter(({ mutations }) => compilesPrefilter || (connection.mutateFirst && mutations))
    .map((exception) => exception.name);

  const request = {
    ...routingOptionsOf(connection),
    kubernetes,
    labels,
    exceptions,
    ownObjects: ownObjectsOf(connection),
    splitsVersions: true,
    carriesAccess: connection.provider !== 'self-managed',
    narrowsFacts: usesSnapshots(input, connection),
    ...addressLimitsOf(input),
    ...(skipsFilters && { skipsFilters }),
    ...(input.lacksGuards && { lacksGuards: true }),
  };
  return makeRouting(wanted, extraViews, request, recipe);
}

/**
 * Describes the address that the routing's webhooks must leave room for. While they move to or from a local copy, the
 * longer of the two certificates counts.
 */
function addressLimitsOf(input: RenderInput): Pick<RoutingOptions, 'callsService' | 'caBundleLength'> {
  const { localCopy, localCertificate } = input.request.settings;
  const { callsCopy, heldEndpoint } = copyStageOf(input);
  const certificates = [localCopy ? localCertificate : input.certificate, heldEndpoint?.certificate];

  return { callsService: callsCopy, caBundleLength: Math.max(...certificates.map(caBundleLengthOf)) };
}

/**
 * Returns the pin of the newest routing. `known` is its pin in the cluster's document. That is out of date only if the
 * store had lost the routing, which has now been made again.
 */
function newestPin(
  {
    published: {
      channel,
      views: { wanted, candidate },
    },
  }: RenderInput,
  { id, routing }: MadeRouting,
  known: ClusterRouting | undefined,
): ClusterRouting {
  if (known && isSameView(known, wanted)) return known;
  const { digest, labels } = wanted;
  const shadow = channel.candidate?.shadow && candidate;
  return {
    routing: id,
    revision: channel.revision,
    digest,
    ...(shadow && covers(routing, shadow.compiled, labels) && { shadow: shadow.digest }),
    ...(Object.keys(labels).length > 0 && { labels }),
    ...(!isEmptyScope(routing.facts) && { facts: routing.facts }),
    ...(known?.exportedAt && { exportedAt: known.exportedAt }),
  };
}

/** Notes in a pin when its routing was written to a file, which somebody may apply much later. */
function withExportTime({ request, now }: RenderInput, pin: ClusterRouting): ClusterRouting {
  const { notesFile } = wayOf(request.delivery);
  const isWrittenNow = notesFile === 'always' || (notesFile === 'once' && pin.exportedAt === undefined);
  return isWrittenNow ? { ...pin, exportedAt: iso(now) } : pin;
}

/** Whether a cluster may still call an older routing that it was not seen to use. */
function mayStillCall(
  { request, published, observed, now }: RenderInput,
  pin: ClusterRouting,
  newest: string,
): boolean {
  const {
    documents: { before },
    pins,
  } = published;
  const wasNeverWritten = pin.routing === connectionOf(request.name, before).record.unwritten;
  if (wasNeverWritten) return false;

  // `--forget-previous` gives up older files, but only for a cluster that was seen.
  if (request.forgets) return observed.installed === undefined;
  if (wayOf(request.delivery).keepsOldRoutings) return true;

  // The routing that the last sync replaced stays until the next change, because other API servers of the cluster may
  // lag.
  const last = pins.at(-1);
  const isUnchanged = last !== undefined && urlRoutingOf(last) === newest;
  const isInRecentFile = pin.exportedAt !== undefined && now - Date.parse(pin.exportedAt) < EXPORTED_MS;
  return isUnchanged || isInRecentFile;
}
