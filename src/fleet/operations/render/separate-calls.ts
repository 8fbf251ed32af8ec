/** Warns of a cluster whose mutations would share a call, if its function were known to be new enough. */
import { hasGuards } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import type { Connection } from '../documents/connection.ts';
import type { RenderInput } from './input.ts';
import { routingsOf, withoutFilters } from './routings.ts';

/** `kubernetes` is the version for which the cluster's routing is made. */
export function separateCallsWarning(
  input: RenderInput,
  connection: Connection,
  kubernetes: string,
): readonly Diagnostic[] {
  const { lacksGuards, request } = input;
  if (!lacksGuards || request.noPublish) return [];

  const { made } = routingsOf({ ...withoutFilters(input), lacksGuards: undefined }, connection, kubernetes);
  if (!hasGuards(made.routing.entries)) return [];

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
