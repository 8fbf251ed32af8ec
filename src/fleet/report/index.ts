export { type AskedObject, askedObject, relationOf } from './asked-object.ts';
export {
  type ExemptionList,
  type ExemptionRow,
  exemptionList,
  exemptionNotes,
  exemptionTable,
  policiesText,
} from './exemptions.ts';
export { exemptionsSection } from './exemptions-page.ts';
export { EFFECT_WORDS, gapTexts, type ImpactRow, impactRows, impactSentences, omittedAuditsTexts } from './impact.ts';
export { eventsOf, type ObjectEvent } from './object-events.ts';
export { reportPage } from './page.ts';
export type { PatchSummary, WorkloadPatches } from './patch-summary.ts';
export { prometheusText } from './prometheus.ts';
export { countByAction, countRequests, type RequestCount } from './request-count.ts';
export { countExceptedApart, countOnce, type ShownAction, type ShownCount, showAction } from './shown-action.ts';
export {
  type FilteredAudit,
  type PolicyInfo,
  type Standing,
  type StandingRow,
  selected,
  standingOf,
  standingRows,
  totalResults,
  violationsIn,
} from './standing.ts';
export { standingSection } from './standing-page.ts';
export {
  lacksAudits,
  shadowHeadline,
  standingHeadline,
  standingNotes,
  standingTables,
  type Table,
} from './standing-tables.ts';
export {
  type ClusterViolations,
  type ObjectViolation,
  requestText,
  type Summary,
  summaryOf,
  violationRows,
  warningPolicies,
} from './summary.ts';
