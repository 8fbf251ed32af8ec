/**
 * Checks that the deployed function can read a store format, before a command writes a document in it. A function
 * refuses documents of a newer format than it knows, so it must be upgraded first.
 */

import { InputError } from '#engine/diagnostics';
import { isList, parseJson, stringAt, stringsAt, valueAt } from '#engine/values';
import type { DeclaredCluster, Project } from '#fleet/project';
import { channelFormatOf, clusterFormatOf, FIRST_FORMAT, readChannel } from '#runtime/bundle';
import type { StoreReport } from '#runtime/serve/http/store-report.ts';
import type { Fleet } from '../fleet.ts';
import { readClusters } from './clusters.ts';

const STEPS = 'Run `postern init --upgrade .`, deploy the function, and run this again';

/** The oldest format that a function must read to serve the webhooks of a cluster with these settings. */
export function formatForSettings(project: Project, { prefilter = project.prefilter }: DeclaredCluster): number {
  return prefilter ? FIRST_FORMAT.prefilters : FIRST_FORMAT.routings;
}

/**
 * Returns the "deploy first" message if the format `needed` must not be written, and otherwise `undefined`. The
 * function's own answer decides. Without one, `--deployed` allows it, and so does a store that has the format already.
 */
export async function reasonToDeploy(fleet: Fleet, needed: number): Promise<string | undefined> {
  const answer = await askFunction(fleet);
  if (answer.kind === 'answered')
    return answer.format >= needed ? undefined : olderFunctionText(fleet.project, answer.format);
  if (fleet.isDeployed) return undefined;

  const clusters = [...(await readClusters(fleet.store)).clusters.values()];
  // Without clusters nothing depends on the function. With one in this format, it has been deployed.
  if (clusters.length === 0 || clusters.some((cluster) => clusterFormatOf(cluster) >= needed)) return undefined;

  for (const name of new Set(clusters.map(({ channel }) => channel))) {
    const found = await readChannel(fleet.store, name);
    // A channel that was written in this format shows the same, but only from format 3 on.
    if (found && channelFormatOf(found.channel) >= Math.max(needed, FIRST_FORMAT.labels)) return undefined;
  }
  return `deploy first: the store is of an older postern, and the function cannot be asked for its version (${answer.failure}). ${STEPS}; add --deployed if this machine cannot reach it`;
}

/** Throws `InputError` unless the format `needed` may be written. `reasonToDeploy` decides that. */
export async function requireDeployed(fleet: Fleet, needed: number): Promise<void> {
  const reason = await reasonToDeploy(fleet, needed);
  if (reason !== undefined) throw new InputError(reason);
}

/** Unlike `requireDeployed`, this passes if the function does not answer, so that a change can arrive in an outage. */
export async function refuseOlderFunction(fleet: Fleet, needed: number): Promise<void> {
  const answer = await askFunction(fleet);
  if (answer.kind === 'answered' && answer.format < needed)
    throw new InputError(olderFunctionText(fleet.project, answer.format));
}

/** Words the stop for a function that reads only up to `format`. Format 1 is inferred from a 404, which has two causes. */
export function olderFunctionText({ url }: Project, format?: number): string {
  if (format === 1)
    return `deploy first, or correct \`url\`: the function at ${url} answers 404 for /formats. Either the path of that address is wrong, or the function is very old. If the path is right: ${STEPS}`;
  return `deploy first: the function at ${url} is older than this command. ${STEPS}`;
}

/** A call to the function that has given no usable answer. */
export interface FailedCall {
  readonly kind: 'failed';
  /** The reason, for messages. */
  readonly failure: string;
}

/**
 * What the function says at `/formats`, or why it does not say. `format` is the newest store format that it reads. An
 * older function lacks `keys` and `head`.
 */
export type FunctionAnswer = Pick<StoreReport, 'keys' | 'head'> &
  (
    | { readonly kind: 'answered'; readonly format: number; readonly failure?: undefined }
    | (FailedCall & { readonly format?: undefined })
  );

interface AskOptions {
  /** Also asks for `head`, which costs the function a read of its store. */
  readonly withHead?: boolean;
  readonly timeoutMs?: number;
}

/** Calls `/formats`. Never rejects. */
export async function askFunction(fleet: Fleet, { withHead, ...options }: AskOptions = {}): Promise<FunctionAnswer> {
  try {
    const { status, text } = await fleet.call(withHead ? '/formats?head' : '/formats', options);
    const body = text.startsWith('{') ? parseJson(text) : null;
    const format = valueAt(body, 'documents');

    if (typeof format === 'number') {
      const keys = isList(valueAt(body, 'keys')) ? stringsAt(body, 'keys') : undefined;
      const head = valueAt(body, 'head');
      return { kind: 'answered', format, keys, head: typeof head === 'string' ? head : undefined };
    }

    // A function of store format 1 has no `/formats`. Its own message tells its 404 from that of a platform or a proxy.
    if (status === 404 && stringAt(body, 'message') === 'postern: not found') return { kind: 'answered', format: 1 };
    return { kind: 'failed', failure: `it answers ${status}` };
  } catch (error) {
    return { kind: 'failed', failure: error instanceof Error ? error.message : String(error) };
  }
}
