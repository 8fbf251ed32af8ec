/** What a deployed function answers while a setting is missing or wrong. A crash would tell its caller nothing. */
import { reject, rejectionResponse } from '#runtime/admission';
import type { App, AppOptions, Log } from '#runtime/serve';
import { SettingError } from './variables.ts';

/**
 * An app that answers 503 to everything, and logs an error each time. `place` is where the platform has its settings.
 * Throws `error` again unless it is a `SettingError`.
 */
export function misconfiguredApp(
  error: unknown,
  place: string,
  log: Log,
  tracer?: AppOptions['tracer'],
): Pick<App, 'fetch' | 'warm'> {
  if (!(error instanceof SettingError)) throw error;

  const message = `${error.message}. Set it under ${place}, and deploy again`;
  return {
    warm: async () => undefined,
    fetch(request) {
      tracer?.hideToken(request.url);
      log({ event: 'error', message });
      // With `Retry-After`, the API server would repeat the call until its timeout.
      return rejectionResponse(reject(503, message));
    },
  };
}
