export { checkObjects } from './check.ts';
export { admission } from './checked-admission.ts';
export { matchesDependents, objectsInCluster, PLUGIN_RESOURCES, pluginObjects } from './cluster-objects.ts';
export { COMPARISON_REPORTS, compare } from './compare.ts';
export { exceptionsOf } from './draft-documents.ts';
export {
  type DraftOptions,
  draftExceptions,
  draftsFor,
  draftsOfViolators,
  requireExpiry,
} from './draft-exceptions.ts';
export { type DraftFiles, draftsText, writeDrafts } from './draft-output.ts';
export { NOT_DECODED } from './error-texts.ts';
export { explainObjects } from './explain.ts';
export { failuresText, fleetExitCode, type InCluster, inClusters } from './fleet-check.ts';
export { checkCluster, FLEET_FORMATS, printFleetCheck } from './fleet-report.ts';
export { withoutFreeText } from './free-text.ts';
export { judgeFor, type PolicySet } from './judge.ts';
export { judgeBoth } from './judge-both.ts';
export { LEFT_OUT, refuseLeftOut, withoutPrivateValues } from './left-out.ts';
export { leftOutEngine, refuseRead } from './left-out-engine.ts';
export {
  type LoggedReview,
  loggedLines,
  readLogLine,
  storedSubjectsOfLine,
  subjectOfLine,
  subjectsOfLine,
  withoutObject,
} from './log-line.ts';
export { MISSING_FACTS } from './missing-facts.ts';
export { meantPath } from './misspelt-path.ts';
export { reportEntry } from './open-reports.ts';
export { checkOutage, findRefusals, type OutageOptions, printFleetOutage } from './outage.ts';
export { type PolicyClasses, policyClasses } from './policy-classes.ts';
export { printManifests } from './print-manifests.ts';
export { readPolicies } from './read-policies.ts';
export { withRegistries } from './registries.ts';
export { REPORTS } from './reports.ts';
export { openRepository } from './repository.ts';
export { type Finding, isSkipped, type Judged, type ObjectToJudge, type Result, resultOf, skipped } from './results.ts';
export { storedRules, unjudgedRequests } from './stored-requests.ts';
export { type LiveCluster, openTargets, requireTargetOptions, type TargetOptions, type Targets } from './targets.ts';
export { type Workload, workloadOf, workloadText } from './workloads.ts';
export { dependsOnWriter } from './writers.ts';
