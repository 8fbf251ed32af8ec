/** Finds out how large a snapshot the function can read. */

import { parseJson, valueAt } from '#engine/values';
import type { Fleet } from '../fleet.ts';

export interface ReadLimit {
  /** Bytes of JSON. Absent if the function has no limit of its own. */
  readonly maxBytes?: number;
}

/** Asks `/formats`, which `runtime/serve/http/operator-routes.ts` answers. `undefined` if it does not. Never rejects. */
export async function askReadLimit(fleet: Fleet): Promise<ReadLimit | undefined> {
  try {
    const body = parseJson((await fleet.call('/formats')).text);
    if (valueAt(body, 'documents') === undefined) return undefined;

    const maxBytes = valueAt(body, 'maxFactsBytes');
    return typeof maxBytes === 'number' ? { maxBytes } : {};
  } catch {
    return undefined;
  }
}
