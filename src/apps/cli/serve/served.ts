/** What `serve` serves, and where when no flag says something else. */
import { isIP } from 'node:net';
import { InputError } from '#engine/diagnostics';
import type { BundleStore } from '#runtime/bundle';
import { isLoopback, withoutBrackets } from '#runtime/http-client/proxy-settings.ts';
import type { Tls } from '#runtime/serve/node';
import type { Arguments } from '../arguments.ts';
import type { ListenAddress, Listeners } from './listeners.ts';

export interface ServedProject {
  readonly store: BundleStore;
  /** Set for a store in memory: its one cluster. */
  readonly clusters?: readonly string[];
  /** The path of reviews, for the user. */
  readonly path: string;
  /** Where clusters call. */
  readonly url?: string | undefined;
  /** Reads the certificate; it resolves to `undefined` for plain HTTP. Without this, the flags must choose. */
  readonly readTls?: () => Promise<Tls | undefined>;
  /** Digests of the tokens for `/status`. */
  readonly statusTokens?: readonly string[];
  readonly unsealingKey?: string;
  readonly refreshSeconds?: number;
  /** Whether violations are recorded. POSTERN_VIOLATIONS overrides it. */
  readonly keepsRecords?: boolean;
  /** Follows the user's files once the server listens. Resolves to how to stop, or rejects with `InputError`. */
  follow?(listeners: Listeners, tls: Tls | undefined): Promise<() => Promise<void>>;
}

export const DEFAULT_URL = 'https://127.0.0.1:8443';

/** Where to listen for the callers of a URL, unless the flags say it. Throws `InputError`. */
export function addressFor(url: string | undefined, args: Arguments<'host' | 'port'>): ListenAddress {
  const called = new URL(url ?? DEFAULT_URL);
  const port = Number(args.text('port') ?? (called.port || 443));
  if (!Number.isInteger(port) || port < 0 || port > 65_535)
    throw new InputError('--port must be a number from 0 to 65535');

  const name = withoutBrackets(called.hostname);
  const loopback = isIP(name) ? name : '127.0.0.1';
  return { host: args.text('host') ?? (isLoopback(name) ? loopback : ''), port };
}
