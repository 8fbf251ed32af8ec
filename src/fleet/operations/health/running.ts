/** What the function says about the clusters that it serves. */

import { type JsonObject, objectAt, parseJson, stringAt, valueAt } from '#engine/values';
import type { FailedCall } from '../documents/deployed.ts';
import type { Fleet } from '../fleet.ts';
import { describeCallFailure } from '../observe/call-failure.ts';

/**
 * One cluster in the instance of the function that answered. `status -o json` prints it as `running`, so its fields
 * must keep their names.
 */
export interface RunningCluster {
  readonly revision?: number;
  /** When the instance last checked the store with success, RFC 3339. Empty if it has not said. */
  readonly checkedAt: string;
  /** When the facts in use were read. */
  readonly factsTime: string;
  /** Why the last look at the store failed. */
  readonly failure?: string;
}

/** What the function runs for each cluster, by name, or why it does not say. */
export type FunctionStatus =
  | { readonly kind: 'answered'; readonly clusters: ReadonlyMap<string, RunningCluster> }
  | FailedCall;

/** Calls the function's `/status`. Never rejects. */
export async function readFunctionStatus({ project, statusToken: token, call }: Fleet): Promise<FunctionStatus> {
  if (project.url === undefined) return failed('postern.yaml has no `url`');
  if (token === '') return failed('there is no status token: set POSTERN_STATUS_TOKEN');

  try {
    const headers = { authorization: `Bearer ${token}` };
    const { status, text } = await call('/status', { headers });
    // The function answers a wrong token with 404, as it does an unknown path, and never with 401 or 403
    // (`runtime/serve/http/operator-routes.ts`).
    if (status !== 200) return failed(`${project.url}/status answers ${status}; is the status token right?`);

    const clusters = objectAt(parseJson(text), 'clusters') ?? {};
    const rows = Object.keys(clusters).map((name) => [name, readRunning(objectAt(clusters, name) ?? {})] as const);
    return { kind: 'answered', clusters: new Map(rows) };
  } catch (error) {
    return failed(`${project.url} does not answer: ${describeCallFailure(error)}`);
  }
}

function failed(failure: string): FailedCall {
  return { kind: 'failed', failure };
}

function readRunning(cluster: JsonObject): RunningCluster {
  const revision = valueAt(cluster, 'revision');
  const checkedAt = stringAt(cluster, 'checkedAt');
  const failedAt = stringAt(cluster, 'lastFailure', 'at');
  // A failure is over once a later check has passed. Both times are RFC 3339 in UTC, so they compare as text.
  const isFailing = failedAt !== '' && failedAt >= checkedAt;

  return {
    ...(typeof revision === 'number' ? { revision } : {}),
    checkedAt,
    factsTime: stringAt(cluster, 'facts', 'time'),
    ...(isFailing ? { failure: stringAt(cluster, 'lastFailure', 'message') } : {}),
  };
}
