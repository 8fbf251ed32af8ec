/** Exports the operations on a fleet that commands use. The sender imports `for-sender.ts` instead. */

export type { ChangeEffect } from './audit/changes.ts';
export type { Audit } from './audit/document.ts';
export type { AuditFinding, AuditGap } from './audit/findings.ts';
export { isComplete } from './audit/history.ts';
export { type ClusterImpact, fleetImpact } from './audit/impact.ts';
export { readInventory } from './audit/inventory.ts';
export { inventoryReader } from './audit/inventory-reader.ts';
export { type AuditState, type ClusterAudit, readAudits } from './audit/standing.ts';
export { unlessLost } from './bundles/archive.ts';
export { fetchBundle, type OpenBundle } from './bundles/bundles.ts';
export { neededReissue } from './certificates/new-host.ts';
export { beginRenewal, continueRenewal } from './certificates/renewal.ts';
export type { Preparation } from './deliver/prepare.ts';
export { END_SUSPENSION } from './diff/settings.ts';
export {
  candidateText,
  channelNames,
  existingChannel,
  iso,
  policiesOf,
  revisionIfKept,
  revisionOf,
} from './documents/channels.ts';
export {
  changeCluster,
  clusterNames,
  existingCluster,
  readCluster,
  readClusters,
  type StoredClusters,
} from './documents/clusters.ts';
export { contextOf, declaredIn, wantedLabelsOf } from './documents/connection.ts';
export { connectionSummary, hasOwnFailMode } from './documents/connection-summary.ts';
export { askFunction, refuseOlderFunction } from './documents/deployed.ts';
export { type SentFacts, sendFacts } from './facts/send.ts';
export { DISK, type Fleet, openFleet } from './fleet.ts';
export type { HealthFinding } from './health/checks.ts';
export { type Diagnosis, diagnose } from './health/doctor.ts';
export type { Exemption } from './health/exemption.ts';
export { outageAdvice } from './health/function-checks.ts';
export { type FleetMatrix, type MatrixCell, type MatrixRow, policyMatrix } from './health/matrix.ts';
export { type ClusterExemptions, readExemptions } from './health/read-exemptions.ts';
export { reminders } from './health/reminders.ts';
export { type FleetStatus, fleetStatus } from './health/status.ts';
export { verifyStore } from './health/verify.ts';
export {
  connectCommand,
  deliverFix,
  endTokenFix,
  firstClusterFix,
  fixFor,
  leavingFix,
  publishCommand,
  rolesCommand,
  syncCommand,
} from './hints.ts';
export { type Joined, joinCluster } from './join/join.ts';
export { planKeyRemoval } from './keys/remove.ts';
export { type KeyReport, needsText, readKeyReport } from './keys/report.ts';
export { type ResignPlan, resignStore } from './keys/resign.ts';
export { usesOnlyHandWritten } from './objects/hand-written.ts';
export { allWebhooks } from './objects/installed.ts';
export { manifestText } from './objects/manifest-text.ts';
export { namespaceObjectsFor } from './objects/objects.ts';
export { type Suspension, suspendCluster } from './objects/suspend.ts';
export { tokenSecretIn } from './objects/token-secret.ts';
export { findOpenShiftExclusions } from './observe/openshift.ts';
export { throughGate } from './publish/gate.ts';
export type { BundleToPublish, Intent } from './publish/intent.ts';
export { makeMove } from './publish/make-move.ts';
export { applyMove, type MovePlan, NEVER, planMove } from './publish/move.ts';
export { type NativePolicies, nativePolicies } from './publish/native-policies.ts';
export { openDenials } from './publish/open-denials.ts';
export { outdatedFilters } from './publish/outdated-filters.ts';
export { signStore } from './publish/sign-store.ts';
export { resumePolicy, type SuspensionResult, suspendPolicy } from './publish/suspend-policy.ts';
export { planRoles, syncRoles } from './roles/roles.ts';
export { changesBetween } from './rollout/changes.ts';
export { formatChangesByPolicy } from './rollout/changes-by-policy.ts';
export { bindingText } from './rollout/gains.ts';
export { type HistoryEntry, readHistory, type UnreadableRevision } from './rollout/history.ts';
export { noteReserve, readReserve } from './rollout/reserve.ts';
export { describeSuspension, suspensionLines, suspensionsIn } from './rollout/suspensions.ts';
export { describeEndings } from './rollout/time-warnings.ts';
export { otherOwnerWarning } from './state/owner.ts';
export { connectCluster, endOldToken, rotateToken, rotateWithoutCluster } from './sync/by-hand.ts';
export { disconnectCluster, refuseReportedWebhooks, uninstallCluster } from './sync/disconnect.ts';
export {
  type DirectCluster,
  type FinishedMove,
  finishMove,
  listDirectClusters,
  listSuspendedExports,
} from './sync/finish-move.ts';
export type { SyncRequest } from './sync/plan-channels.ts';
export { refreshRequest } from './sync/refresh.ts';
export { renewUrls } from './sync/renew-urls.ts';
export { undeclaredClusters } from './sync/select-clusters.ts';
export { type SyncResult, syncFleet } from './sync/sync.ts';
export { suspendClusters } from './target/target.ts';
export { newToken, tokenDigest } from './tokens.ts';
