/**
 * Changes that take two syncs in a cluster that the command cannot reach. The first one delivers what is safe now, and
 * says what it waits for. Waiting is a state, not a failure.
 */

import { type FactsScope, holdsScope, isEmptyScope } from '#runtime/facts';
import type { MadeRouting } from '../bundles/routings.ts';
import { type Connection, canDeploySender, connectionOf } from '../documents/connection.ts';
import { exceedsLastState } from '../facts/narrow-sources.ts';
import { providedScope } from '../facts/send.ts';
import { FACTS } from '../gitops/folder.ts';
import { NO_SENDER_FIX } from '../hints.ts';
import { isSuspended } from '../objects/suspend.ts';
import type { AcceptedCredentials } from './credentials.ts';
import { type Preconditions, type RenderInput, wantedSettings } from './input.ts';
import { copyStageOf } from './local-copy.ts';
import { waitsForNativeCopies } from './mutation-order.ts';

export interface Stage {
  /**
   * Each completes "it waits for …". Empty when this sync finishes the change. Otherwise the export has a file
   * `WAITING`, for which `sync --refresh` syncs the cluster again, unless it `staysSuspended`. A text here holds nothing
   * back by itself.
   */
  readonly waitsFor: readonly string[];
  /** The function does not have the facts of the new webhooks yet. */
  readonly lacksFacts: boolean;
  /** The webhooks fail open until a probe has passed. */
  readonly lacksProof: boolean;
  /** The files keep the webhooks of the last export until the function has those facts. */
  readonly keepsWebhooks: boolean;
  /** Those webhooks are suspended. Only a user's next sync ends that, because `sync --refresh` never does. */
  readonly staysSuspended: boolean;
  /** Why no later sync can finish the change. The rest is delivered, and the cluster then fails with this reason. */
  readonly obstacle?: string | undefined;
}

const NEEDS_PROOF = 'it fails open until a probe has passed';
const STAYS_SUSPENDED = ' (its webhooks stay suspended, and admit everything, until you sync again after that)';

/** Decides what a sync must leave to a later one, and what that waits for. */
export function stageOf(
  input: RenderInput,
  connection: Connection,
  credentials: AcceptedCredentials,
  { id, routing: { facts } }: MadeRouting,
): Stage {
  const { request, given } = input;
  const needed = providedScope([{ facts }], connection.secretParams);
  const lacksFacts = !isEmptyScope(needed) && !isProvided(input, id, needed);
  // `nextConnection` leaves `failClosed` out until a probe has passed.
  const lacksProof = wantedSettings(input).failClosed && !connection.failClosed;

  const staysSuspended = lacksFacts && given.lastRendered !== undefined && isSuspended(given.lastRendered.installed);

  const waitsFor = [
    lacksFacts && factsText(input, connection, credentials) + (staysSuspended ? STAYS_SUSPENDED : ''),
    lacksProof && connection.sender && `its sender's report, because ${NEEDS_PROOF}`,
    credentials.waitsFor,
    given.heldBack?.waitsFor,
    copyStageOf(input).waitsFor,
    waitsForNativeCopies(input) && 'its new native policies to be applied, before `mutateFirst` takes effect',
  ];
  return {
    waitsFor: waitsFor.filter((text) => typeof text === 'string'),
    lacksFacts,
    lacksProof,
    keepsWebhooks: lacksFacts && arePresentWebhooksSafer(given, needed),
    staysSuspended,
    // A default must not fail a sync.
    obstacle:
      lacksProof && !connection.sender && request.settings.failClosed === true
        ? `${NEEDS_PROOF}, and nothing probes it: set \`sender: true\` or \`failClosedWithoutProof: true\``
        : undefined,
  };
}

/** Joins the texts of `Stage.waitsFor` into "waits for a, and for b". */
export function waitingText(waitsFor: readonly string[]): string {
  return `waits for ${waitsFor.join(', and for ')}`;
}

/** Whether the function has the `needed` facts of a routing, as far as this command can tell. */
function isProvided(
  {
    request,
    published: {
      documents: { before },
      views: { wanted },
    },
    given: { facts },
    observed: { snapshot },
  }: RenderInput,
  routing: string,
  needed: FactsScope,
): boolean {
  if (facts === 'any') return true;
  if (!facts || facts.isStale) return false;
  if (snapshot?.kind === 'stored' && exceedsLastState(snapshot.sources, wanted)) return false;

  // With live facts, the last export wrote the rights for this routing and held its webhooks back. Only the function
  // can tell whether those rights have arrived. So assume that they have: the delivery's probe then checks it.
  const hasWrittenRights =
    before?.facts?.source === 'live' && connectionOf(request.name, before).record.unwritten === routing;
  return hasWrittenRights || holdsScope(facts.scope, needed);
}

/**
 * Whether to keep the exported webhooks while facts are missing. Webhooks that need the same facts are no better off,
 * so they are replaced. That way an exception still arrives in an outage, when every snapshot grows stale.
 */
function arePresentWebhooksSafer({ lastRendered: last }: Preconditions, needed: FactsScope): boolean {
  if (!last || last.installed.configurations.length === 0) return false;
  return isSuspended(last.installed) || !last.routing || !holdsScope(last.routing.facts, needed);
}

function factsText({ project, published }: RenderInput, { facts }: Connection, { keys }: AcceptedCredentials): string {
  if (facts === 'live' && published.documents.last?.facts?.source === 'live')
    return `the rights in ${FACTS} to be applied, because the function lacks facts`;
  return canDeploySender(project, keys !== undefined)
    ? `its sender, which ${FACTS} deploys, because the function lacks facts`
    : `a snapshot, because the function lacks facts: ${NO_SENDER_FIX}`;
}
