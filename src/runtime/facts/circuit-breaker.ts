/**
 * Fails calls to a cluster's API at once if their resource has stopped answering. Live facts use one breaker for each
 * cluster (`serve/decider/fact-sources.ts`).
 *
 * A resource whose conversion webhook or aggregated API hangs answers no call. Reviews that wait for it would take all
 * connections and turns of their cluster, so that those which need other facts fail too.
 */
import type { CallApi } from './api-client.ts';

/** How many calls may try a silent resource at a time. The others fail at once, as they would at their deadline. */
const TRIAL_CALLS = 2;
/** A call that fails sooner than this says nothing about its resource. */
const LEAST_TIMEOUT_MS = 1_000;
/** A call that fails after this share of its timeout counts as timed out, because timers are not exact. */
const TIMEOUT_SHARE = 0.9;

/**
 * Wraps `callApi` in a circuit breaker for each resource. A resource counts as silent once a call has got no byte in
 * its whole timeout, and until any call for it is answered. `now` gives milliseconds.
 */
export function withCircuitBreaker(callApi: CallApi, now: () => number): CallApi {
  /** The number of trial calls under way, for each silent resource. */
  const silent = new Map<string, number>();

  return async (call) => {
    const resource = resourceOf(call.path);
    const trials = silent.get(resource);
    const isTrial = trials !== undefined;
    if (isTrial && trials >= TRIAL_CALLS) throw new Error(`the last calls for ${resource} have timed out`);
    if (isTrial) silent.set(resource, trials + 1);

    const startedAt = now();
    let isAnswered = false;
    const onData = (bytes: number): void => {
      isAnswered = true;
      call.onData?.(bytes);
    };

    try {
      const reply = await callApi({ ...call, onData });
      isAnswered = true;
      return reply;
    } finally {
      // Any answer ends the silence. Otherwise a trial call gives its place back, and a first timeout marks the
      // resource as silent.
      const hasTimedOut = now() - startedAt >= Math.max(call.timeoutMs * TIMEOUT_SHARE, LEAST_TIMEOUT_MS);
      const runningTrials = silent.get(resource);
      if (isAnswered) silent.delete(resource);
      else if (runningTrials !== undefined && isTrial) silent.set(resource, Math.max(0, runningTrials - 1));
      else if (runningTrials === undefined && hasTimedOut) silent.set(resource, 0);
    }
  };
}

/**
 * Returns the resource of an API path: `example.com/v1/limits` for
 * `/apis/example.com/v1/namespaces/shop/limits/all?limit=1`.
 */
function resourceOf(path: string): string {
  const [, root, ...segments] = path.replace(/\?.*/, '').split('/');
  const version = segments.splice(0, root === 'api' ? 1 : 2);
  const isInNamespace = segments[0] === 'namespaces' && segments.length > 2;
  return [...version, segments[isInNamespace ? 2 : 0]].join('/');
}
