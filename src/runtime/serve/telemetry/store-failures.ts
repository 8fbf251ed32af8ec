/** Makes failed reads of the store visible, also in an instance that knows no cluster yet. */
import type { BundleStore } from '#runtime/bundle';
import { type Rejection, reject } from '#runtime/review';
import { createTokenAlarm } from '../http/token-alarm.ts';
import type { AppOptions } from '../options.ts';

/** A store that logs its failed reads, at most once a minute for each of its folders: anybody can cause reads. */
export function withFailureLog({ store, log, now = Date.now }: AppOptions): BundleStore {
  const { listEtags } = store;
  let message = '';
  const alarm = createTokenAlarm(now, (_folder, count) => log({ event: 'store-failure', count, message }));
  const failed = (key: string, error: unknown): never => {
    message = error instanceof Error ? error.message : String(error);
    alarm.rejected(key.slice(0, key.indexOf('/')));
    throw error;
  };
  return {
    ...store,
    get: (key, options) => store.get(key, options).catch((error: unknown) => failed(key, error)),
    list: (prefix) => store.list(prefix).catch((error: unknown) => failed(prefix, error)),
    ...(listEtags && { listEtags: (prefix) => listEtags(prefix).catch((error: unknown) => failed(prefix, error)) }),
  };
}

/**
 * The answer while no token can be checked, so anybody gets it. It has the provider's error code for `doctor`, and not the provider's
 * message, which follows a semicolon and can name roles and hosts.
 */
export function unreadable(failure: string): Rejection {
  const [, why = 'the log says why'] = /^get `[^`]*`: ([^;]*)/.exec(failure) ?? [];
  return reject(503, `the documents of the cluster cannot be read: ${why}`, 1);
}
