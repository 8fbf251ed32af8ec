/**
 * Predicts what policies say to manifests, or to the objects that a cluster has stored. To "judge" an object is to make
 * that prediction. `check`, `diff`, the plan's impact and the sender's audit all use it.
 *
 * 1. `targets.ts` opens the "subjects", the objects to judge: from files (`repository/`) or a cluster (`stored/`).
 * 2. `judge/` simulates the requests that each subject causes, and gives one result (`results.ts`).
 * 3. `reports/` prints the results, or `drafts/` turns them into exceptions.
 */
export { checkObjects } from './check.ts';
export { COMPARISON_REPORTS, comparePolicySets } from './compare.ts';
export { exceptionsOf } from './drafts/documents.ts';
export {
  draftExceptions,
  draftsFor,
  draftsOfViolators,
  type ExceptionDraftOptions,
  requireExpiry,
} from './drafts/draft-exceptions.ts';
export { type DraftFiles, draftsText, writeDrafts } from './drafts/output.ts';
export { explainObjects } from './explain.ts';
export { failuresText, fleetExitCode, type InCluster, inClusters } from './fleet-check.ts';
export { admitAndCheckPatch } from './judge/checked-admission.ts';
export { NOT_DECODED } from './judge/error-texts.ts';
export { type JudgePolicies, judgeFor } from './judge/judge.ts';
export { judgeAll } from './judge/judge-all.ts';
export { judgeBoth } from './judge/judge-both.ts';
export { MISSING_FACTS } from './judge/missing-facts.ts';
export { distinctPatchChanges, type PatchChange } from './judge/patch-changes.ts';
export {
  type LoggedReview,
  loggedLines,
  readLogLine,
  storedSubjectsOfLine,
  subjectOfLine,
  subjectsOfLine,
  withoutObject,
} from './log-line.ts';
export { findRefusals, type OutageOptions } from './outage/find-refusals.ts';
export { checkOutage, printFleetOutage } from './outage/report.ts';
export { readPolicies } from './read-policies.ts';
export { withRegistries } from './registries.ts';
export { checkCluster, FLEET_FORMATS, printFleetCheck } from './reports/fleet-report.ts';
export { reportEntry } from './reports/open-reports.ts';
export { type PatchLine, patchLineOf, patchRows } from './reports/patch-rows.ts';
export { type PolicyClasses, policyClasses } from './reports/policy-classes.ts';
export { printManifests } from './reports/print-manifests.ts';
export { REPORTS } from './reports/reports.ts';
export { openRepository } from './repository/repository.ts';
export {
  findingsAndExcepted,
  isSkipped,
  type Judged,
  type ObjectFinding,
  type ObjectResult,
  type ObjectToJudge,
  reportCopy,
  skipped,
  verdictOfFindings,
} from './results.ts';
export {
  listInPages,
  matchesDependents,
  objectsInCluster,
  PLUGIN_RESOURCES,
  readAdmissionPluginObjects,
} from './stored/cluster-objects.ts';
export { withoutFreeText } from './stored/free-text.ts';
export { LEFT_OUT, refuseMissingInventoryField, withoutPrivateValues } from './stored/left-out.ts';
export { leftOutEngine, refuseRead } from './stored/left-out-engine.ts';
export { meantPath } from './stored/misspelt-path.ts';
export { believingRealPods } from './stored/real-pods.ts';
export { storedRules, unjudgedRequests } from './stored/stored-requests.ts';
export { type StoredWorkload, workloadOf, workloadText } from './stored/workloads.ts';
export { dependsOnWriter } from './stored/writers.ts';
export { type ClusterToCheck, openTargets, requireTargetOptions, type TargetOptions, type Targets } from './targets.ts';
