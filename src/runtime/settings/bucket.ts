/** S3 buckets as stores, with the settings of the environment. */
import type { S3ClientConfig } from '@aws-sdk/client-s3';
import type { BundleStore } from '#runtime/bundle';
import { requireConditionalWrites } from '#runtime/store/conditional-writes.ts';
import { type Encryption, s3Store } from '#runtime/store/s3.ts';
import { readVariableText, SettingError } from './variables.ts';

/** A bucket; region and endpoint are those of the AWS SDK. */
export function bucketStore(bucket: string, prefix: string, variables: object): BundleStore {
  const client = {
    forcePathStyle: readVariableText(variables, 'POSTERN_S3_PATH_STYLE') === 'true',
    ...ownKey(variables),
  };
  const encryption = readEncryption(variables);
  return requireConditionalWrites(s3Store({ bucket, prefix, client, encryption, caBundle: caBundleOf(variables) }));
}

/** A bucket of Cloudflare R2 through its S3 API. R2 always encrypts, and takes no header for that. */
export function r2BucketStore(account: string, bucket: string, variables: object): BundleStore {
  const endpoint = `https://${account}.r2.cloudflarestorage.com`;
  // The SDK refuses an endpoint together with these two, which a profile for AWS can have.
  const client = { endpoint, region: 'auto', useFipsEndpoint: false, useDualstackEndpoint: false };
  return s3Store({ bucket, client: { ...client, ...ownKey(variables) }, caBundle: caBundleOf(variables) });
}

function caBundleOf(variables: object): string | undefined {
  return readVariableText(variables, 'AWS_CA_BUNDLE') || undefined;
}

/** Reads `POSTERN_S3_ENCRYPTION`: a value of the header `x-amz-server-side-encryption`, for KMS with `=<key>` or not. */
function readEncryption(variables: object): Encryption {
  const text = readVariableText(variables, 'POSTERN_S3_ENCRYPTION');
  if (text === '') return {};
  if (text === 'AES256') return { ServerSideEncryption: text };

  const [, kind, key] = /^([\w:]+)(?:=([!-~]+))?$/.exec(text) ?? [];
  if (kind === 'aws:kms' || kind === 'aws:kms:dsse') return { ServerSideEncryption: kind, SSEKMSKeyId: key };
  throw new SettingError('POSTERN_S3_ENCRYPTION must be AES256, aws:kms[=<key ARN>] or aws:kms:dsse[=<key ARN>]');
}

/**
 * The access key of the store. Without one, the AWS SDK looks for credentials. Throws for half a key. The store asks
 * again after a refusal, and then gets what `variables` has by then (secret-files.ts).
 */
function ownKey(variables: object): Pick<S3ClientConfig, 'credentials'> {
  const first = readOwnKey(variables);
  return first ? { credentials: async () => readOwnKey(variables) ?? first } : {};
}

function readOwnKey(variables: object): Record<'accessKeyId' | 'secretAccessKey', string> | undefined {
  const accessKeyId = readVariableText(variables, 'POSTERN_STORE_ACCESS_KEY_ID');
  const secretAccessKey = readVariableText(variables, 'POSTERN_STORE_SECRET_ACCESS_KEY');
  if (!accessKeyId !== !secretAccessKey)
    throw new SettingError('POSTERN_STORE_ACCESS_KEY_ID and POSTERN_STORE_SECRET_ACCESS_KEY must be set together');
  return accessKeyId ? { accessKeyId, secretAccessKey } : undefined;
}

/** The bucket that `POSTERN_BUCKET` and `POSTERN_PREFIX` name. Its documents are not checked yet. Throws when there is none. */
export function openBucket(variables: object): BundleStore {
  const bucket = readVariableText(variables, 'POSTERN_BUCKET');
  if (bucket === '') throw new SettingError('POSTERN_BUCKET must name the bucket of the bundles');
  return bucketStore(bucket, readVariableText(variables, 'POSTERN_PREFIX').replace(/\/$/, ''), variables);
}
