/** Turns an error of the AWS SDK into a `StoreError`, which says whether to retry. */
import { S3ServiceException } from '@aws-sdk/client-s3';
import { StoreError } from '#runtime/bundle';
import { withoutMisplacedSecret } from '#runtime/logins/misplaced-secrets.ts';
import { isBrokenConnection, RETRIES, type Retry, retryForStatus } from '#runtime/retry';
import { StoreUnavailable } from './retrying.ts';
import { explainS3Failure, type S3Call } from './s3-explanations.ts';

export function storeErrorOf(call: S3Call, error: unknown): StoreError {
  if (error instanceof StoreError) return error;

  const status = statusOf(error);
  const name = nameOf(error);
  const [message = ''] = error instanceof Error ? withoutMisplacedSecret(error).split('\n') : [];
  const meaning = explainS3Failure({ ...call, name, message });
  const why = `${meaning}${status === undefined ? '' : ` (${status} ${name})`}; ${message}`;

  const text = `${call.operation} \`${call.key}\`: ${why}`;
  const isDenied = status === 401 || status === 403 || name === 'CredentialsProviderError';
  if (isDenied && !hasCorrectedClock(error)) return new StoreError('denied', text, error);
  return new StoreUnavailable(text, retryFor(error), error);
}

/**
 * Whether other credentials might get a request through. Servers answer 400 for an expired token or a malformed key,
 * and Node refuses to send a key with a line break.
 */
export function isRefusal(error: unknown): boolean {
  const isInvalidHeader = error instanceof Error && 'code' in error && error.code === 'ERR_INVALID_CHAR';
  return isInvalidHeader || [400, 401, 403].includes(statusOf(error) ?? 0);
}

function retryFor(error: unknown): Retry | undefined {
  if (!(error instanceof S3ServiceException)) {
    // The SDK names a reset `TimeoutError` too.
    const isSilence = ['AbortError', 'TimeoutError'].includes(nameOf(error)) && !isBrokenConnection(error);
    return { schedule: isSilence ? RETRIES.silence : RETRIES.fault };
  }

  // 409: another conditional write of the key is under way. `RequestTimeout` is a 400, for an upload that stalled.
  const status = statusOf(error) ?? 0;
  if (status === 409 || error.name === 'RequestTimeout' || hasCorrectedClock(error)) return { schedule: RETRIES.fault };
  return retryForStatus(status, error.$response?.headers['retry-after']);
}

/** The SDK has learnt the server's time from a refusal, and signs the next request with it. */
function hasCorrectedClock(error: unknown): boolean {
  return error instanceof S3ServiceException && 'clockSkewCorrected' in error.$metadata;
}

/** Whether the object is missing. MinIO also answers 404, as `kms:KeyNotFound`, for one that it cannot decrypt. */
export function isMissingKey(error: unknown): boolean {
  return statusOf(error) === 404 && nameOf(error) !== 'NoSuchBucket' && !/^kms\b/i.test(nameOf(error));
}

export function statusOf(error: unknown): number | undefined {
  return error instanceof S3ServiceException ? error.$metadata.httpStatusCode : undefined;
}

function nameOf(error: unknown): string {
  return error instanceof Error ? error.name : 'failed';
}
