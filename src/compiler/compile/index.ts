export { parseUrl } from '#engine/policy';
export { classesIn, withClasses } from './annotations/classes.ts';
export { withDefaultHelp } from './annotations/help.ts';
export { type Compilation, compilePolicies } from './compile-policies.ts';
export {
  exceptionConditionName,
  exceptionOfCondition,
  exceptionVariableName,
  FURTHER_EXCEPTIONS,
  importedExceptionsOf,
  variablesReading,
  withoutImportedExceptions,
  withoutScopeComment,
  withScopeComment,
} from './exceptions/imported.ts';
export { type Assist, assistFor, type Hover } from './expressions/assist.ts';
export { compileExpression } from './expressions/compile-expression.ts';
export { extensionsOf, whyNotNative } from './expressions/extension-calls.ts';
export { offsetToRange } from './expressions/place.ts';
export { expressionCompiler, type WrittenExpression } from './expressions/policy-expressions.ts';
export { type ExpressionQuery, findComparison, queryExpressions, readPath } from './expressions/queries.ts';
export { listWrittenExpressions } from './expressions/written-expressions.ts';
export { formatFieldPath } from './fields/paths.ts';
export type { KnownParams } from './fields/reads.ts';
export { canTrigger, repairableFields } from './fields/repairs.ts';
export { customResource, isDefinition } from './kinds/custom-resources.ts';
export { BUILTIN_GROUPS, type MatchedKinds, matchedKinds } from './kinds/matched-kinds.ts';
export { type ServedKind, servedResources } from './kinds/mutated-kinds.ts';
export { factsReadBy } from './lookups/facts-read.ts';
export { isPolicyDocument, type PolicyDocument } from './policy-document.ts';
export { type PolicySpec, specOf } from './spec.ts';
export { upgradeLimits } from './upgrade/limits.ts';
export { paramReferences, refersTo } from './used-documents.ts';
export { type Faults, faultsOf } from './validation/faults.ts';
export { checkMetadata } from './validation/index.ts';
export { checkRule, checkSelector } from './validation/match-resources.ts';
export { checkMatchConditions } from './validation/policy-fields.ts';
export { lowestVersion, lowestVersionOfExpression } from './versions/lowest-version.ts';
export { clusterWarnings } from './warnings/cluster-warnings.ts';
export { findSubresourceOperation } from './warnings/rule-warnings.ts';
export { upgradeWarnings } from './warnings/upgrade-warnings.ts';
