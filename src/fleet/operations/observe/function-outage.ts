/** Tells from this machine whether the function is down. */

import { InputError } from '#engine/diagnostics';
import type { FailedCall } from '../documents/deployed.ts';
import type { Fleet } from '../fleet.ts';
import { describeCallFailure, explainPlatformError } from './call-failure.ts';

/** Why the function does not answer; `undefined` when it does, and when this machine cannot ask. It needs no token. */
export async function functionOutage({ project, call }: Fleet): Promise<FailedCall | undefined> {
  try {
    const { status, text } = await call('/healthz');
    // The front end of Cloud Run answers that path itself, with 404. Functions of store format 1 have only that one.
    if (status === 200 || (status === 404 && (await call('/formats')).status === 200)) return undefined;

    const cause = explainPlatformError(text);
    return { kind: 'failed', failure: `${project.url}/healthz answers ${status}${cause ? `: ${cause}` : ''}` };
  } catch (error) {
    // This machine could not even try, for example because the project has no `url`.
    if (error instanceof InputError) return undefined;
    return { kind: 'failed', failure: `${project.url} does not answer: ${describeCallFailure(error)}` };
  }
}
