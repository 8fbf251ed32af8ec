export {
  type Bundle,
  bundleFormatOf,
  decodeBundle,
  type EncodedBundle,
  encodeBundle,
  MAX_BUNDLE_BYTES,
  statedFormat,
} from './bundle.ts';
export { canonicalJson } from './canonical.ts';
export { FIRST_FORMAT } from './capabilities.ts';
export {
  BUNDLE_FORMATS,
  type Candidate,
  type Channel,
  decodeChannel,
  digestFor,
  encodeChannel,
  isCanary,
  MAX_DOCUMENT_BYTES,
  moveChannel,
  nextRevision,
  publish,
  readChannel,
  readRevision,
  type StoredChannel,
  storeBundle,
  storeImmutable,
} from './channel.ts';
export {
  type Cluster,
  type ClusterRouting,
  decodeCluster,
  encodeCluster,
  isOlder,
  type LiveFacts,
  type RemovedCluster,
  type Revision,
  snapshotSigners,
  timeAfter,
} from './cluster.ts';
export { type Access, CLUSTER_KEY_FILES, CLUSTER_RIGHTS, type ClusterRight, prefixesFor } from './cluster-rights.ts';
export { digestOf, isDigest } from './digest.ts';
export {
  DOCUMENT_FORMAT,
  fieldsOfDocument,
  OLDEST_PEER_FORMAT,
  parseDocument,
  parseObject,
  readFields,
  toBytes,
} from './document.ts';
export { fromBase64, fromPem, toPem } from './encoding.ts';
export { BundleError, type BundleErrorCode, StoreError, type StoreErrorCode } from './errors.ts';
export { isName, MINOR_VERSION, NAME } from './fields.ts';
export { hasGeneratedName, renamed, withoutGeneratedName } from './generated-records.ts';
export { gunzip, gunzipText, gunzipTextInChunks, gzip, unpackedSize } from './gzip.ts';
export { HEAD_SETTLE_MS, readHeadId, withHead } from './head.ts';
export {
  auditKey,
  bundleKey,
  channelKey,
  clusterKey,
  copyNoticeKey,
  FOLDERS,
  factsBaseKey,
  factsKey,
  HEAD_KEY,
  inventoryKey,
  isChannelKey,
  isUnsigned,
  probeKey,
  retiredKey,
  routingKey,
  violationsKey,
  waitKey,
} from './keys.ts';
export { type Pin, pinFor, publishedPin, type Served, servedFor, urlRoutingOf } from './pins.ts';
export { type PatchRecord, patchIdentity, type RequestRecord, type Violation, violationIdentity } from './records.ts';
export { decodeRetired, encodeRetired, LOST_ROUTINGS } from './retired.ts';
export { createSealingKey, seal, unseal } from './sealing.ts';
export {
  ANSWER_HEADER,
  contentDigest,
  fromEntityTag,
  MAX_RETIRED_KEYS,
  MAX_ROUTED_BYTES,
  MAX_ROUTED_DOCUMENT_BYTES,
  RETIRED_HEADER,
  STORE_PATH,
  signatureHeaders,
  toEntityTag,
  verifyRequest,
} from './signed-request.ts';
export {
  createSigningKey,
  digestKeyOf,
  isDigestKey,
  isPublicKey,
  isSigned,
  isSignedBy,
  readSigningKey,
  type Signer,
  signedStore,
  signersOf,
  verifiedDocument,
} from './signing.ts';
export { isInRanges, SOURCE_RANGES } from './source-ranges.ts';
export {
  abortable,
  type BundleStore,
  checkedKey,
  checkSize,
  type GetOptions,
  type GetResult,
  type PutResult,
} from './store.ts';
export { isInEffect, type PolicySuspension } from './suspensions.ts';
export {
  decodeViolations,
  encodeViolations,
  joinRecords,
  MAX_VIOLATIONS_BYTES,
  parseViolations,
  VIOLATION_SLOTS,
  type ViolationBatch,
  violationsText,
} from './violations.ts';
