/** A signing key in AWS KMS, by cosign's form of address. This module and its SDK are loaded only for such a key. */
import { GetPublicKeyCommand, KMSClient, SignCommand } from '@aws-sdk/client-kms';
import { oneLine } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { digestKeyOf, StoreError } from '#runtime/bundle';
import { awsClientConfig } from '#runtime/store/aws-client.ts';
import type { KeyService } from './key-service.ts';

/** An address has no host, because a pull request could then send the job's credentials there. */
const ADDRESS = /^awskms:\/\/\/(\S+)$/;
const REGION_OF_ARN = /^arn:[\w-]+:kms:([a-z\d-]+):/;

/** For one call, with its retries. */
const TIMEOUT_MS = 10_000;
const MOST_ATTEMPTS = 5;

const KEY_SPEC = 'ECC_NIST_EDWARDS25519';
/** RFC 8410: the DER form of an Ed25519 public key ends with the key itself. */
const KEY_BYTES = 32;

const WRONG_KIND = `It must have the key spec ${KEY_SPEC} and the usage SIGN_VERIFY`;
const NO_REGION = "Set AWS_REGION, or give the key's ARN";
const LOG_IN =
  'Log in to AWS. If AWS_ACCESS_KEY_ID has a token of R2, move that to POSTERN_STORE_ACCESS_KEY_ID and POSTERN_STORE_SECRET_ACCESS_KEY';

/** The names of errors that another attempt can cure. */
const OUTAGE = /^(?:Abort|Timeout)Error$|Throttling|KeyUnavailable|DependencyTimeout|KMSInternal/;

type KmsError = Error & { readonly code?: string; readonly $metadata?: { readonly httpStatusCode?: number } };

/** Opens the key at an address like `awskms:///alias/postern`. Throws `InputError` for any other form. */
export function awsKms(address: string): KeyService {
  const name = `the signing key ${oneLine(address)}`;
  const [, KeyId] = ADDRESS.exec(address) ?? [];
  if (KeyId === undefined)
    throw new InputError(
      `${name} must be like awskms:///alias/postern, with three slashes. For another endpoint, set AWS_ENDPOINT_URL_KMS. For another service, set POSTERN_SIGNING_COMMAND`,
    );

  const [, region] = REGION_OF_ARN.exec(KeyId) ?? [];
  const client = new KMSClient({ ...awsClientConfig(), ...(region && { region }), maxAttempts: MOST_ATTEMPTS });

  const call = async <Output>(action: string, send: (abortSignal: AbortSignal) => Promise<Output>): Promise<Output> => {
    try {
      return await send(AbortSignal.timeout(TIMEOUT_MS));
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

/** Turns an error of the SDK into one that names the key and the fix. `action` is the permission that the call needs. */
function explained(name: string, error: KmsError, action: string, region: string | undefined): Error {
  const isNetworkError = error.code?.startsWith('E') ?? false;
  if (OUTAGE.test(error.name) || isNetworkError || (error.$metadata?.httpStatusCode ?? 0) >= 500)
    return new StoreError(
      'unavailable',
      `${name} cannot be used, because AWS KMS is unavailable or throttles (${error.code ?? error.name}). Try again, or put another trusted key into POSTERN_SIGNING_KEY`,
      error,
    );

  const fixes: Readonly<Record<string, string>> = {
    AccessDeniedException: `Allow this identity ${action} on the key's ARN, in IAM and in the key's policy`,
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
