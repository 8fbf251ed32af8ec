export { decide, type EvaluationInput, type FinalOutcome, isDenial, MAX_STEPS } from './decide.ts';
export { type Engine, type LoadPolicies, loadEngine } from './engine.ts';
export { type DenialContext, explainedDenial } from './explained-denial.ts';
export { PATCHES_ANNOTATION, type PolicyPatch, policyPatches } from './policy-patches.ts';
export {
  PROBE_FORMAT,
  PROBE_REGISTRIES,
  type ProbeReport,
  parseProbeReport,
  parseRegistryReports,
  probeWarnings,
  registryWarnings,
} from './probe-report.ts';
export { quietWarnings, sortedWarnings } from './quiet-warnings.ts';
export { jsonResponse, NOT_FOUND, type Rejection, reject, rejectionResponse } from './rejection.ts';
export { decodeReview, encodeDenial, encodeReview, headOf, type Review, type ReviewHead } from './review.ts';
export { OFFLINE_IMAGES, offlineImages } from './review-images.ts';
