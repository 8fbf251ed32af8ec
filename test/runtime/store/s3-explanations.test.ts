/** The failures that the MinIO of test/e2e/own-bucket.long.test.ts cannot give. */
import { expect, it } from 'vitest';
import { explainS3Failure } from '#runtime/store/s3-explanations.ts';

it.each([
  ['Error', 'getaddrinfo ENOTFOUND bundles.minio.test', /PATH_STYLE=true$/],
  ['Error', "Hostname/IP does not match certificate's altnames: Host: bundles.minio.test. is not", /PATH_STYLE=true$/],
  ['Error', 'getaddrinfo ENOTFOUND minio.test', /^the request to S3 failed$/],
  ['Error', 'getaddrinfo ENOTFOUND bundles.s3.eu-west-1.amazonaws.com', /^the request to S3 failed$/],
  ['Error', 'unable to verify the first certificate', /AWS_CA_BUNDLE/],
  ['AccessDenied', 'role/ci is not authorized to perform: kms:GenerateDataKey', /^the KMS key.*GenerateDataKey$/],
  ['AccessDenied', 'role/kms-admin is not authorized to perform: s3:PutObject', /^the credentials.*s3:PutObject/],
  ['Error', '@aws-sdk XML parse error: unexpected content.', /scheme and the port/],
  ['Error', 'write EPROTO SSL routines:ssl3_get_record:wrong version number', /scheme and the port/],
  ['KMS.DisabledException', 'key/1 is disabled', /must be enabled/],
])('%s: %s', (name, message, fix) => {
  expect(explainS3Failure({ operation: 'put', bucket: 'bundles', prefix: '', key: 'a', name, message })).toMatch(fix);
});
