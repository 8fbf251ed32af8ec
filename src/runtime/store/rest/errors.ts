/** The errors of a REST store: what failed, how to fix it, and whether a retry can help. */
import { StoreError } from '#runtime/bundle';
import { withoutMisplacedSecret } from '#runtime/logins/misplaced-secrets.ts';
import { isBrokenConnection, RETRIES, retryForStatus } from '#runtime/retry';
import { StoreUnavailable } from '../retrying.ts';
import type { StoreProtocol } from './protocol.ts';
import { type RestResponse, TransferTimeout } from './transfer.ts';

export interface StoreCall {
  readonly operation: 'get' | 'put' | 'list';
  /** The object's key, or the prefix of a listing. */
  readonly key: string;
}

/** A proxy can answer with a whole page, and Azure's login lists each source that it has tried. */
const MAX_DETAIL_LENGTH = 1_000;

/** Builds the error for a response that the call cannot use. */
export function responseError(protocol: StoreProtocol, call: StoreCall, response: RestResponse): StoreError {
  const { status, headers } = response;
  const { kind, message } = protocol.parseFailure(response);
  const explain = (reason: string): string => describe(call, `${reason} (${status})`, message);

  if (status === 401) return new StoreError('denied', explain(`the login is refused: ${protocol.loginAdvice}`));
  if (status === 403) {
    const role = protocol.roles[call.operation === 'put' ? 'write' : 'read'];
    const reason = `the identity needs the role \`${role}\` on ${protocol.bucket}, and a network that it allows`;
    return new StoreError('denied', explain(reason));
  }

  const reason =
    kind === 'missing-bucket' ? `${protocol.bucket} does not exist` : `the request to ${protocol.service} failed`;
  return new StoreUnavailable(explain(reason), retryForStatus(status, headers['retry-after']));
}

/** Builds the error for a request without a whole response. */
export function transferError({ service }: StoreProtocol, call: StoreCall, cause: unknown): StoreError {
  if (cause instanceof StoreError) return cause;

  const schedule = cause instanceof TransferTimeout ? RETRIES.silence : RETRIES.fault;
  return new StoreUnavailable(describe(call, `the request to ${service} failed`, cause), { schedule }, cause);
}

/** The cause is not attached: a library's error can hold its request, with the credentials. */
export function loginError({ service, loginAdvice }: StoreProtocol, call: StoreCall, cause: unknown): StoreError {
  const message = describe(call, `cannot sign in to ${service}: ${loginAdvice}`, cause);
  if (isBrokenConnection(cause)) return new StoreUnavailable(message, { schedule: RETRIES.fault });
  return new StoreError('denied', message);
}

function describe({ operation, key }: StoreCall, reason: string, cause: unknown): string {
  const detail = withoutMisplacedSecret(cause).slice(0, MAX_DETAIL_LENGTH);
  return `${operation} \`${key}\`: ${reason}; ${detail.replace(/\s+/g, ' ').trim()}`;
}
