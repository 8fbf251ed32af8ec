/**
 * Finds out whether a cluster may get guards (#compiler/webhook/mixed-entries.ts). An older function would answer their
 * URLs, but could let a mutation with `Fail` be skipped. So the server must first report their store format.
 */
import type { ClusterClient } from '#cluster-client';
import { hasGuards } from '#compiler/webhook';
import { type Channel, FIRST_FORMAT } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { askFunction, type FunctionAnswer } from '../documents/deployed.ts';
import type { Fleet } from '../fleet.ts';
import { probeCluster } from '../observe/probe.ts';
import { type RenderInput, wantedSettings } from '../render/input.ts';

/** A function that hangs must not hold up a rollback. */
const ASK_MS = 3_000;

/** Says why the cluster gets no guards. `undefined` if it may get them, or has no use for them. */
export async function whyNoGuards(
  fleet: Fleet,
  input: RenderInput,
  client: ClusterClient | undefined,
): Promise<RenderInput['lacksGuards']> {
  if (!couldUseGuards(input)) return undefined;

  const newest = input.published.pins.at(-1);
  const routing = newest && (await unlessLost(fleet.archive.routing(newest.routing)));
  const hasThem = routing !== undefined && hasGuards(routing.entries);
  if (hasThem && input.request.noPublish) return undefined;

  const format = await reportedFormat(fleet, input, client);
  if (format === undefined) return hasThem ? undefined : 'not-reported';
  return format < FIRST_FORMAT.guards ? 'too-old' : undefined;
}

/** Most projects have no mutations of both failure policies, and their plans ask nobody. */
function couldUseGuards(input: RenderInput): boolean {
  const { failClosed, mutateFirst } = wantedSettings(input);
  const { wanted, stable, candidate, rollback } = input.published.views;
  const reinvoked = [wanted, stable, candidate, rollback]
    .flatMap((view) => view?.compiled.mutating ?? [])
    .filter(({ reinvocationPolicy }) => reinvocationPolicy === 'IfNeeded');
  const failurePolicies = new Set(reinvoked.map(({ failurePolicy }) => failurePolicy === 'Ignore'));
  return failClosed && mutateFirst && failurePolicies.size > 1;
}

/** A command plans all clusters of a channel with one `Channel` object, so it asks the function once for them. */
const answers = new WeakMap<Channel, Promise<FunctionAnswer>>();

/** Returns the store format of the server that the cluster's webhooks call, or `undefined` if that has not said it. */
async function reportedFormat(
  fleet: Fleet,
  { request: { settings }, published: { channel }, observed, presentCopy }: RenderInput,
  client: ClusterClient | undefined,
): Promise<number | undefined> {
  // Until the local copy exists, a probe reaches the function in its place.
  if (settings.localCopy && !presentCopy) return undefined;

  if (settings.service === undefined && !presentCopy) {
    const answer = answers.get(channel) ?? askFunction(fleet, { timeoutMs: ASK_MS });
    answers.set(channel, answer);
    const { format } = await answer;
    if (format !== undefined) return format;
  }

  const probed = client ? await probeCluster(client, 'installed') : observed.probed;
  return probed?.kind === 'answered' ? (probed.report.format ?? 0) : undefined;
}
