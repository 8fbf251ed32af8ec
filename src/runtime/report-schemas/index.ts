/** The schemas of what a sender stores, besides its snapshot (`#runtime/facts`). The function and the commands read by the same ones. */
export { type Audit, auditIn, EFFECTS, GAP_CODES, RESULTS } from './audit.ts';
export { type CopyNotice, copyNoticeIn, copyNoticeText } from './copy-notice.ts';
export { type Inventory, inventoryIn, type Listed } from './inventory.ts';
export {
  type ForeignPolicies,
  type ForeignPolicy,
  type Neighbour,
  type PolicyTerms,
  PROVIDERS,
  type Proof,
  type SenderReport,
  type SenderStatus,
  senderReportIn,
  senderReportText,
} from './probe.ts';
