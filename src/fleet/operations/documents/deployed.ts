/**
 * Checks that the deployed function reads what this command writes. A function refuses documents of a newer store
 * format than it knows, so it must be upgraded first.
 */

import { InputError } from '#engine/diagnostics';
import { isList, parseJson, stringAt, stringsAt, valueAt } from '#engine/values';
import type { Project } from '#fleet/project';
import { channelKey, OLDEST_PEER_FORMAT } from '#runtime/bundle';
import type { StoreReport } from '#runtime/serve/http/store-report.ts';
import type { Fleet } from '../fleet.ts';

/** The first release whose programs read `OLDEST_PEER_FORMAT`. */
export const OLDEST_PEER_RELEASE = '0.14.0';

/** Stands for the format of a function that has answered with its own 404. */
const NOT_FOUND = 0;

/**
 * Throws `InputError` if the function has answered with a store format that is too old. A function that does not
 * answer passes, so that a change can arrive in an outage.
 */
export function refuseOlderFunction({ url }: Project, { format }: FunctionAnswer): void {
  if (format === undefined || format >= OLDEST_PEER_FORMAT) return;

  const steps = 'Run `postern init --upgrade .`, deploy the function, and run this again';
  throw new InputError(
    format === NOT_FOUND
      ? `deploy first, or correct \`url\`: the function at ${url} answers 404 for /formats. Either the path of that address is wrong, or the function is very old. If the path is right: ${steps}`
      : `deploy first: the function at ${url} is older than ${OLDEST_PEER_RELEASE}, and cannot read what this command writes. ${steps}`,
  );
}

/**
 * Warns if the function has not answered, and the project's channel does not yet show that it is new enough. The flag
 * `--deployed` says that it is. Rejects with `StoreError`.
 */
export async function unconfirmedFormatWarnings(fleet: Fleet, { failure }: FunctionAnswer): Promise<readonly string[]> {
  if (failure === undefined || fleet.isDeployed) return [];

  const got = await fleet.store.get(channelKey(fleet.project.channel), { isUnverified: true });
  const stated = got.kind === 'object' ? /^\{"channel":(\d+)/m.exec(new TextDecoder().decode(got.bytes)) : null;
  if (!stated || Number(stated[1]) >= OLDEST_PEER_FORMAT) return [];
  return [
    `not checked whether the function is ${OLDEST_PEER_RELEASE} or newer (${failure}). An older one cannot read what this command writes. If it is that new, \`--deployed\` hides this warning`,
  ];
}

/** A call to the function that has given no usable answer. */
export interface FailedCall {
  readonly kind: 'failed';
  /** The reason, for messages. */
  readonly failure: string;
}

/**
 * What the function says at `/formats`, or why it does not say. `format` is the newest store format that it reads.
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

    // The function's own message tells its 404, as for a wrong path in `url`, from that of a platform or a proxy.
    if (status === 404 && stringAt(body, 'message') === 'postern: not found')
      return { kind: 'answered', format: NOT_FOUND };
    return { kind: 'failed', failure: `it answers ${status}` };
  } catch (error) {
    return { kind: 'failed', failure: error instanceof Error ? error.message : String(error) };
  }
}
