/** A signing key in AWS KMS, by cosign's form of address. This module and its SDK are loaded only for such a key. */
import { once } from 'node:events';
import { GetPublicKeyCommand, KMSClient, SignCommand } from '@aws-sdk/client-kms';
import { oneLine } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { digestKeyOf, StoreError } from '#runtime/bundle';
import { withoutMisplacedSecret } from '#runtime/logins/misplaced-secrets.ts';
import { RETRIES, withRetries } from '#runtime/retry';
import { awsClientConfig } from '#runtime/store/aws-client.ts';
import type { KeyService } from './key-service.ts';

/** An address has no host, because a pull request could then send the job's credentials there. */
const ADDRESS = /^awskms:\/\/\/(\S+)$/;
const REGION_OF_ARN = /^arn:[\w-]+:kms:([a-z\d-]+):/;

/** For one call, with its login and its retries. */
const TIMEOUT_MS = 10_000;
const MOST_ATTEMPTS = 5;

const KEY_SPEC = 'ECC_NIST_EDWARDS25519';
/** RFC 8410: the DER form of an Ed25519 public key ends with the key itself. */
const KEY_BYTES = 32;

const WRONG_KIND = `It must have the key spec ${KEY_SPEC} and the usage SIGN_VERIFY`;
const NO_REGION = "Set AWS_REGION, or give the key's ARN";
const LOG_IN =
  'Log in to AWS. If AWS_ACCESS_KEY_ID has a token of R2, move that to POSTERN_STORE_ACCESS_KEY_ID and POSTERN_STORE_SECRET_ACCESS_KEY';
const LOGIN_FILE_FIX = 'Check the variable that names that file, such as AWS_WEB_IDENTITY_TOKEN_FILE';
const OUTAGE_FIX = 'Try again, or put another trusted key into POSTERN_SIGNING_KEY';

/** The names of errors that another attempt can cure. */
const OUTAGE = /^(?:Abort|Timeout)Error$|Throttling|KeyUnavailable|DependencyTimeout|KMSInternal/;

/** The `code` of a timeout, which is a DOMException, is a number. */
type KmsError = Error & { readonly code?: string | number; readonly $metadata?: { readonly httpStatusCode?: number } };

/** Opens the key at an address like `awskms:///alias/postern`. Throws `InputError` for any other form. */
export function awsKms(address: string): KeyService {
  const name = `the signing key ${oneLine(address)}`;
  const [, KeyId] = ADDRESS.exec(address) ?? [];
  if (KeyId === undefined)
    throw new InputError(
      `${name} must be like awskms:///alias/postern, with three slashes. For another endpoint, set AWS_ENDPOINT_URL_KMS. For another service, set POSTERN_SIGNING_COMMAND`,
    );

  const [, region] = REGION_OF_ARN.exec(KeyId) ?? [];
  const client = new KMSClient({ ...clientOptions(), ...(region && { region }), maxAttempts: MOST_ATTEMPTS });

  const call = async <Output>(action: string, send: (abortSignal: AbortSignal) => Promise<Output>): Promise<Output> => {
    const deadline = AbortSignal.timeout(TIMEOUT_MS);
    await logIn(name, client, deadline);

    try {
      return await send(deadline);
    } catch (error) {
      throw explained(name, error as KmsError, action, await client.config.region().catch(() => undefined));
    }
  };

  return {
    name,
    async sign(Message) {
      const command = new SignCommand({ KeyId, Message, MessageType: 'RAW', SigningAlgorithm: 'ED25519_SHA_512' });
      const { Signature } = await call('kms:Sign', (abortSignal) => client.send(command, { abortSignal }));
      return Signature ?? new Uint8Array();
    },
    async publicKey() {
      const command = new GetPublicKeyCommand({ KeyId });
      const { KeySpec, PublicKey } = await call('kms:GetPublicKey', (abortSignal) =>
        client.send(command, { abortSignal }),
      );
      if (KeySpec !== KEY_SPEC || !PublicKey)
        throw new InputError(`${name} has the key spec ${KeySpec}. ${WRONG_KIND}`);
      return digestKeyOf(Buffer.from(PublicKey.subarray(-KEY_BYTES)).toString('base64url'));
    },
  };
}

/**
 * Limits each request of a login, such as one to STS, because one that hangs would keep the command from ending. The
 * SDK would repeat it after the deadline, so `logIn` has the retries.
 */
function clientOptions(): object {
  const config = awsClientConfig();
  const requestHandler = { ...config.requestHandler, requestTimeout: TIMEOUT_MS, throwOnRequestTimeout: true };
  return { ...config, clientConfig: { requestHandler, maxAttempts: 1 } };
}

/**
 * Gets the client's credentials, which it then keeps. Inside a call, the SDK would ignore the `deadline` for that, and
 * its errors would look like those of KMS. Rejects with `InputError`, or with `StoreError` `unavailable`.
 */
async function logIn(name: string, client: KMSClient, deadline: AbortSignal): Promise<void> {
  const timeout = once(deadline, 'abort').then(() => Promise.reject(deadline.reason));
  const afterError = (error: unknown) => (isOutage(error as KmsError) ? { schedule: RETRIES.fault } : undefined);

  try {
    await Promise.race([withRetries(() => client.config.credentials(), { afterError, signal: deadline }), timeout]);
  } catch (error) {
    const cause = deadline.aborted
      ? `no answer within ${TIMEOUT_MS / 1000} seconds`
      : oneLine(withoutMisplacedSecret(error));
    const failure = `${name} cannot be used, because the login to AWS has failed (${cause})`;
    if (isOutage(error as KmsError)) throw new StoreError('unavailable', `${failure}. ${OUTAGE_FIX}`);
    throw new InputError(`${failure}. ${isFileError(error as KmsError) ? LOGIN_FILE_FIX : LOG_IN}`);
  }
}

/** Node's errors of files have a `path`. Their codes begin with E, like those of the network. */
function isFileError(error: KmsError): boolean {
  return 'path' in error || error.code === 'EISDIR';
}

function isOutage(error: KmsError): boolean {
  const isNetworkError = String(error.code).startsWith('E') && !isFileError(error);
  return OUTAGE.test(error.name) || isNetworkError || (error.$metadata?.httpStatusCode ?? 0) >= 500;
}

/** Turns an error of the SDK into one that names the key and the fix. `action` is the permission that the call needs. */
function explained(name: string, error: KmsError, action: string, region: string | undefined): Error {
  if (isOutage(error))
    return new StoreError(
      'unavailable',
      `${name} cannot be used, because AWS KMS is unavailable or throttles (${error.code ?? error.name}). ${OUTAGE_FIX}`,
      error,
    );

  const fixes: Readonly<Record<string, string>> = {
    AccessDeniedException: `That is right for a role that only reads, such as that of pull requests. Only if this identity is meant to sign, allow it ${action} on the key's ARN, in IAM and in the key's policy`,
    NotFoundException: `It was sought in ${region}. ${NO_REGION}`,
    InvalidArnException: 'Correct its ARN',
    DisabledException: 'It is disabled: run `aws kms enable-key`',
    KMSInvalidStateException: 'Cancel its deletion and enable it, or import its key material',
    InvalidKeyUsageException: WRONG_KIND,
    UnsupportedOperationException: WRONG_KIND,
  };
  const fix = region === undefined ? NO_REGION : (fixes[error.name] ?? LOG_IN);
  return new InputError(`${name} cannot be used (${error.name}: ${oneLine(error.message)}). ${fix}`, { cause: error });
}
