import type { Connections } from './connections.ts';

/** Why an image is not verified. INVARIANT: a message has no credential, no URL with a query, and no body of a response. */
export class ImageFailure extends Error {}

/** An outage of a registry: the only failure that `onUnavailable: Allow` passes. */
export class Unavailable extends ImageFailure {}

/** A host has not answered within the time that the review had for it. */
export class TimedOut extends Unavailable {}

/** The work for an image or a review would exceed a bound in `limits.ts`. */
export class LimitExceeded extends ImageFailure {}

/** A host does not accept the login, or demands one. */
export class LoginRefused extends ImageFailure {
  readonly status: number;

  constructor(message: string, status: number) {
    super(message);
    this.status = status;
  }
}

/** A registry refers to a host that the function may not call. */
export class UnlistedHost extends ImageFailure {}

/** What Cloudflare answers to a Worker when the TLS handshake with a host fails, and when its certificate is invalid. */
const TLS_STATUSES: readonly number[] = [525, 526];

export function isOutageStatus(status: number): boolean {
  return status === 408 || status === 429 || (status >= 500 && !TLS_STATUSES.includes(status));
}

export function untrustedFailure(host: string, code: string): ImageFailure {
  const fix = 'for a private certificate authority, see docs/guides/images.md';
  return new ImageFailure(`the TLS certificate of ${host} is not trusted (${code}): ${fix}`);
}

export function timeoutFailure(host: string, connections: Connections): ImageFailure {
  return connections.isStarved(host)
    ? new ImageFailure('the images of this request need more requests than the Worker can send in time')
    : new TimedOut(`${host} did not answer in time`);
}

/** The failure for a status that is neither a success nor a redirect. */
export function statusFailure(host: string, status: number): ImageFailure {
  if (isOutageStatus(status)) return new Unavailable(`${host} answers ${status}`);
  if (TLS_STATUSES.includes(status)) return untrustedFailure(host, String(status));
  if (!isLoginRefusal(status)) return new ImageFailure(`${host} answers ${status}`);

  const identity = "or, for a cloud's registry, POSTERN_REGISTRY_IDENTITY and the rights of that identity";
  return new LoginRefused(
    `${host} answers ${status}: check its credentials in POSTERN_REGISTRY_AUTH ${identity}`,
    status,
  );
}

export function isLoginRefusal(status: number): boolean {
  return status === 401 || status === 403;
}

/** A text that somebody else wrote, as one short line of ASCII. */
export function excerpt(text: unknown): string {
  return String(text)
    .slice(0, 200)
    .replace(/[^ -~]/g, '?');
}
