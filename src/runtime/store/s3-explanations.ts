/** What the usual failures of S3 mean, and how to fix them. */

export interface S3Call {
  readonly operation: 'get' | 'list' | 'put';
  readonly bucket: string;
  readonly prefix: string;
  readonly key: string;
}

/** A call, with the name of its error and the first line of the message. */
interface Failure extends S3Call {
  readonly name: string;
  readonly message: string;
}

type Test = (failure: Failure) => boolean;

/** Tests the name of an error, or its message where the SDK gives it no name. */
function named(...names: readonly string[]): Test {
  return ({ name, message }) => names.includes(name) || names.includes(message);
}

/** A refused KMS key is an `AccessDenied` too, whose message names the action, such as `kms:Decrypt`. */
const isAboutKms: Test = ({ name, message }) => /\bKMS\b|\bkms:/.test(`${name} ${message}`);

function denies(operation: S3Call['operation']): Test {
  return (failure) => failure.name === 'AccessDenied' && failure.operation === operation && !isAboutKms(failure);
}

/** Whether DNS or the certificate lacks `<bucket>.<host>`. AWS and R2 have that name for every bucket. */
const lacksVirtualHost: Test = ({ bucket, message }) => {
  const [, host = ''] = /(?:ENOTFOUND|EAI_AGAIN|altnames: Host:) (\S+)/.exec(message) ?? [];
  return host.startsWith(`${bucket}.`) && !/\.(?:amazonaws|cloudflarestorage)\.com\b/.test(host);
};

const EXPLANATIONS: readonly (readonly [Test, string])[] = [
  [
    ({ bucket, prefix }) => `${bucket}${prefix}`.includes('?'),
    "the store's address takes no query: remove it, and set AWS_REGION, AWS_ENDPOINT_URL_S3 or POSTERN_S3_PATH_STYLE",
  ],
  [lacksVirtualHost, 'the server has no host name for the bucket: set POSTERN_S3_PATH_STYLE=true'],
  [
    ({ message }) => /self.signed certificate|unable to (?:verify the first|get (?:local )?issuer) cert/.test(message),
    "the server's CA is not trusted: set AWS_CA_BUNDLE or NODE_EXTRA_CA_CERTS to a PEM file with it",
  ],
  [
    ({ message }) => /XML parse error|wrong version number/.test(message),
    'the answer is not from S3: check any proxy, and the scheme and the port in AWS_ENDPOINT_URL_S3',
  ],
  [
    isAboutKms,
    "the KMS key of the bucket or of POSTERN_S3_ENCRYPTION cannot be used: it must be enabled in the bucket's region, and the credentials need kms:Decrypt on it, and to write kms:GenerateDataKey",
  ],
  [
    denies('get'),
    'the credentials do not allow it: they need s3:GetObject, and s3:ListBucket to learn that an object is missing',
  ],
  [denies('list'), 'the credentials do not allow it: they need s3:ListBucket on the bucket'],
  [
    // S3 does not say which condition of a policy has failed.
    denies('put'),
    'the credentials do not allow it: they need s3:PutObject. If a policy demands a header for encryption, set POSTERN_S3_ENCRYPTION to AES256 or aws:kms=<key ARN>, as it says',
  ],
  [
    // A server without virtual hosts takes the first part of the key for the bucket.
    named('NoSuchBucket'),
    'the bucket does not exist, or a server other than AWS needs POSTERN_S3_PATH_STYLE=true',
  ],
  [named('PermanentRedirect', 'AuthorizationHeaderMalformed'), 'the bucket is in another region; set AWS_REGION'],
  [named('InvalidAccessKeyId'), 'the access key does not exist'],
  [named('SignatureDoesNotMatch'), 'the secret access key is wrong'],
  [named('ExpiredToken'), 'the session has ended: renew the credentials'],
  [named('RequestTimeTooSkewed'), 'the clock of this machine is wrong'],
  [
    named('CredentialsProviderError'),
    'there are no credentials: run `aws configure`, or put an access key (for R2 of an API token) into POSTERN_STORE_ACCESS_KEY_ID and POSTERN_STORE_SECRET_ACCESS_KEY',
  ],
  [
    (failure) => failure.name === 'NotImplemented' && !isAboutKms(failure),
    'the server lacks a feature of S3, probably conditional writes',
  ],
  [named('TimeoutError', 'AbortError'), 'S3 takes too long'],
  [named('Region is missing'), 'set AWS_REGION to the region of the bucket'],
  [named('Invalid URL'), 'AWS_ENDPOINT_URL is not a URL'],
];

/** Returns each explanation that fits. */
export function explainS3Failure(failure: Failure): string {
  const fitting = EXPLANATIONS.filter(([fits]) => fits(failure)).map(([, text]) => text);
  return fitting.join('; ') || 'the request to S3 failed';
}
