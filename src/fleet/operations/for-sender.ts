/**
 * Exports the operations that the sender uses: it reads documents, observes its cluster, and sends facts and audits.
 * The sender does not import `index.ts`, which would load the code of plans and deliveries into its Pod.
 */
export { auditViews, type EnforcedView, loadViewPolicies } from './audit/audit-views.ts';
export { AUDIT_INTERVAL_MS, type Audit, readAudit, storeAudit } from './audit/document.ts';
export { type AuditFinding, type AuditGap, asFinding, firstEndOfExceptions } from './audit/findings.ts';
export { isComplete, nextHistory } from './audit/history.ts';
export { type AuditReader, auditReader } from './audit/reader.ts';
export {
  REPORT_NAME,
  REPORT_RESOURCES,
  REPORTS_GROUP,
  type ReportAccess,
  reportAccessOf,
} from './audit/report-rights.ts';
export { isNeededByAudit } from './audit/rights.ts';
export { type ScanRequest, scanCluster } from './audit/scan.ts';
export { auditScope, readSurroundings, withShadowGaps } from './audit/surroundings.ts';
export { createArchive } from './bundles/archive.ts';
export { existingChannel, iso } from './documents/channels.ts';
export { existingCluster } from './documents/clusters.ts';
export {
  connectionOf,
  contextOf,
  DEFAULT_OWNER_LABEL,
  isAudited,
  SENDER_MEMORY_MIB,
  senderKeyOf,
} from './documents/connection.ts';
export { readCopyNotice, readReport } from './documents/reports.ts';
export { askReadLimit, type ReadLimit } from './facts/read-limit.ts';
export { GRACE_MS, type SendOptions, type SentFacts, sendFacts, sendFactsOnce } from './facts/send.ts';
export { type Fleet, openFleet, requireSigner, urlOf } from './fleet.ts';
export { rebuiltFix } from './hints.ts';
export { foreignPolicies } from './objects/foreign-policies.ts';
export {
  configurationAsJson,
  type Installed,
  mutatingCopiesIn,
  validatingCopiesIn,
  WEBHOOK_RESOURCES,
} from './objects/installed.ts';
export { defaultingLimitRanges, seesFreshSidecars } from './objects/neighbours.ts';
export { isRecent } from './observe/by-sender.ts';
export { observe, uidOf } from './observe/directly.ts';
export { probeCluster, probeRegistries } from './observe/probe.ts';
export { checkAfterWrite, checkKey } from './publish/gate.ts';
export { guardSealedSecrets } from './publish/sealed-secrets.ts';
export { tokenDigest } from './tokens.ts';
