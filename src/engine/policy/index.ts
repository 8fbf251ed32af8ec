export { admit } from './admit.ts';
export { allPolicies } from './compiled/all-policies.ts';
export { decidingLike, decidingVersion, statedVersion } from './compiled/deciding-version.ts';
export { callsFunction, expressionsOf, readsName } from './compiled/expressions.ts';
export type {
  CompiledAttestor,
  CompiledBinding,
  CompiledCustomResource,
  CompiledException,
  CompiledExpression,
  CompiledLookup,
  CompiledMutatingPolicy,
  CompiledParamKind,
  CompiledPolicies,
  CompiledPolicy,
  CompiledValidatingBinding,
  CompiledValidatingPolicy,
  CompiledValidation,
  CompiledVariable,
  Help,
  PolicyClass,
} from './compiled/format.ts';
export { PATCH_RESULTS, type PatchResult } from './compiled/format.ts';
export { type EvaluatedCode, languageOf, loadPolicies } from './compiled/load-policies.ts';
export { type PolicySet, withDataOf } from './compiled/policy-set.ts';
export {
  activeExceptions,
  CLUSTERS_ANNOTATION,
  clusterSelectorOf,
  hasGroups,
  paramConflicts,
  paramsOfOthers,
  type Viewpoint,
  viewExpiresAt,
  viewKey,
  viewOf,
  withoutGroups,
} from './compiled/view.ts';
export { accessKey } from './evaluation/authorizer-values.ts';
export { PER_CALL_LIMIT } from './evaluation/budget.ts';
export { PLAIN_SLOT, SLOTS } from './evaluation/environment.ts';
export {
  type AccessAnswer,
  type AccessNeed,
  type AccessResource,
  type Fact,
  type FactRequirements,
  type Facts,
  type ImageAnswer,
  type ImageFact,
  type ImageNeed,
  type Needs,
  NO_FACTS,
  type ObjectNeed,
  type ParamNeed,
  type ValueFilter,
} from './facts/facts.ts';
export { factsReader } from './facts/facts-reader.ts';
export { CannotDecide } from './facts/needs.ts';
export { requirements } from './facts/requirements.ts';
export { isImageWarning, UnaskedRegistry } from './images/image-facts.ts';
export { readsNewestAttestations } from './images/newest-calls.ts';
export { canonicalHost, isImageGlob, parseImage, splitHost } from './images/reference.ts';
export { DEFAULT_ROOT, rootOriginOf, withoutRootOrigin, withRootOrigin } from './images/root-origin.ts';
export { coversImage, registriesOf, scopePattern } from './images/scope.ts';
export { serviceAccountUser } from './library/authorizer.ts';
export { extensionLibraries, isExtension } from './library/extensions.ts';
export { jsonPatch, kubernetesLibraries } from './library/index.ts';
export { parseUrl } from './library/url-parse.ts';
export { comparedTextOf, looksUpByValue, parseFieldPath } from './lookups/by-value.ts';
export { attributesOf } from './matching/attributes.ts';
export type { ServedResource } from './matching/equivalents.ts';
export { exceptionsInPhase, namesPolicy } from './matching/exception-phases.ts';
export {
  exceptsCheck,
  exempts,
  exemptsByName,
  GENERATED_NAMES,
  hasNarrowExceptions,
  isNamedAfter,
  isWholeException,
  keepingNote,
  namesValues,
  notedExceptions,
  scopeOfException,
} from './matching/exceptions.ts';
export { CLAIM_CREATORS, MAX_GENERATE_NAME, withSampleSuffix, workloadByName } from './matching/generated-names.ts';
export { labelReader, type MatchSubject, matcherOf, matchRequest } from './matching/match-request.ts';
export { imageRegex, isPattern, matchesName, regexOfName } from './matching/name-patterns.ts';
export {
  CREATES,
  HASH_LABELS,
  hasUnknownController,
  JOB_SUFFIX,
  type NamedObject,
  NEVER_INHERITING,
  pluralsOf,
  workloadsOf,
} from './matching/ownership.ts';
export { bundledParams, collectParams, isAlwaysBundled, paramKindError } from './matching/params.ts';
export { CONTROLLER_LABELS, RESTORE_LABEL, RESTORED_FORMS } from './matching/restored.ts';
export type { Guard } from './mutating/guard.ts';
export { declaresNeedsPatch, NEEDS_PATCH } from './mutating/may-patch.ts';
export { patchStructs } from './mutating/object-values.ts';
export type {
  Answer,
  Decision,
  DecisionRecord,
  ExceptedMutation,
  Outcome,
  Phase,
  Skipped,
  Undecided,
  Verdict,
} from './outcome.ts';
export { checkOf, checksOf, OTHER_CHECKS, shownCheck } from './validating/checks.ts';
export { CONTAINER_LISTS, containerNames, containersIn, withoutContainers } from './validating/containers.ts';
export { canDeny } from './validating/dispatch-validating.ts';
export { helpText } from './validating/help.ts';
export { deliverableWarning, isDroppedWarning, warningText } from './validating/warnings.ts';
