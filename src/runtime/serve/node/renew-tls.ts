/**
 * Gives a running server its renewed TLS certificate, without a restart. The files are polled: the kubelet updates a
 * mounted Secret by swapping a symbolic link above them, which file watchers miss.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Log } from '../telemetry/log-level.ts';
import type { Listening, Tls } from './listen.ts';

const POLL_MS = 5_000;

export interface TlsRenewal {
  /** Reads the files now. Never rejects. */
  check(): Promise<void>;
  stop(): void;
}

/**
 * Reads the files every `POLL_MS`, and gives the server a certificate that has changed. Files that cannot be used, such
 * as a new certificate beside the old key, change nothing and are logged once.
 */
export function renewTls(
  server: Pick<Listening, 'renew'>,
  first: Tls | undefined,
  read: () => Tls | undefined | Promise<Tls | undefined>,
  log: Log,
): TlsRenewal {
  let current = first;
  /** The message that was logged last, so that a lasting failure is logged once. */
  let failure = '';

  const check = async (): Promise<void> => {
    try {
      const next = await read();
      if (next && !isDeepStrictEqual(next, current)) server.renew(next);
      current = next;
      failure = '';
    } catch (error) {
      const message = `the certificate stays as it is: ${String(error)}`;
      if (message !== failure) log({ event: 'error', message });
      failure = message;
    }
  };

  const timer = setInterval(check, POLL_MS).unref();
  return { check, stop: () => clearInterval(timer) };
}
