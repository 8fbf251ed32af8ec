/** Keeps a cloud's access token while it is valid. A login can take seconds: Azure's runs `az` each time. */
import { timeSince } from '#engine/values';
import { abortable } from '#runtime/bundle';

export interface AccessToken {
  readonly token: string;
  /** Milliseconds since the epoch. */
  readonly expiresAt: number;
}

export type Login = () => Promise<AccessToken>;

export interface TokenCache {
  /** Requests at the same time share one login. One that failed is not kept. */
  get(): Promise<string>;
  /** Forgets a token that the store has refused. */
  clear(): void;
  /** Doubts a token that lacks a permission, as the credentials may have changed. It is used until a login works. */
  doubt(): void;
}

/** Less than the five minutes before which the clouds hand out their cached token again. */
const RENEWAL_MARGIN_MS = 120_000;

/** A login that hangs must not hold up all later requests. */
const LOGIN_TIMEOUT_MS = 30_000;

/** A missing permission is refused each time, and must not cause as many logins. */
const DOUBT_PAUSE_MS = 30_000;

export function createTokenCache(login: Login): TokenCache {
  let current: AccessToken | undefined;
  let pending: Promise<AccessToken> | undefined;
  let triedAt = 0;

  const signIn = async (): Promise<string> => {
    triedAt = Date.now();
    pending ??= abortable(login(), AbortSignal.timeout(LOGIN_TIMEOUT_MS)).finally(() => {
      pending = undefined;
    });
    current = await pending;
    return current.token;
  };

  return {
    async get() {
      return current && Date.now() < current.expiresAt - RENEWAL_MARGIN_MS ? current.token : signIn();
    },
    doubt() {
      if (timeSince(triedAt, Date.now()) >= DOUBT_PAUSE_MS) signIn().catch(() => undefined);
    },
    clear() {
      current = undefined;
    },
  };
}
