export { type Backoff, backoffMs, parseRetryAfter, retryAfterOf } from './backoff.ts';
export { isBrokenConnection, RETRIES, type Retry, retryForStatus } from './policy.ts';
export { type RetryOptions, withRetries } from './with-retries.ts';
