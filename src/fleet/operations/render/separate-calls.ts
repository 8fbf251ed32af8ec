/** Finds, and warns of, a cluster whose mutations would share a call, if its function were known to be new enough. */
import { hasGuards } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import { wayOf } from '#fleet/project';
import type { Connection } from '../documents/connection.ts';
import type { RenderInput } from './input.ts';
import { routingsOf, withoutFilters } from './routings.ts';

/** Whether only the server's version keeps mutations apart. `kubernetes` is the version that the routing is made for. */
export function wouldShareCalls(input: RenderInput, connection: Connection, kubernetes: string): boolean {
  if (!input.lacksGuards) return false;

  const { made } = routingsOf({ ...withoutFilters(input), lacksGuards: undefined }, connection, kubernetes);
  return hasGuards(made.routing.entries);
}

/** For a cluster of which `wouldShareCalls` is true. */
export function separateCallsWarning({ lacksGuards, request }: RenderInput): readonly Diagnostic[] {
  if (request.noPublish) return [];

  const server = request.settings.localCopy ? 'local copy' : 'function';
  const cause = lacksGuards === 'too-old' ? 'is too old to share one' : 'has not reported that it can share one';
  const step = request.settings.localCopy
    ? 'once the local copy runs the `image` of this version'
    : "once this version of the function answers this machine or the cluster's webhooks";
  return [
    {
      severity: 'warning',
      code: 'separate-calls',
      message: `mutations with \`failurePolicy: Fail\` and with \`Ignore\` make separate calls, because the ${server} ${cause}`,
      help: `run this command again ${step} (docs/operate/upgrade.md)`,
    },
  ];
}

/**
 * For a cluster of which `wouldShareCalls` is true: completes "it waits for …" if an export delivers a newer local
 * copy. Nobody watches such a sync, so the workflow must know that another one is due.
 */
export function awaitedCopyText({ lacksGuards, request }: RenderInput): string | undefined {
  const isAwaited = lacksGuards === 'too-old' && request.settings.localCopy && !wayOf(request.delivery).appliesAtOnce;
  return isAwaited ? 'its local copy to run the `image` of this version, before its mutations share a call' : undefined;
}
