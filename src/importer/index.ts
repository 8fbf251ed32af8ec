/**
 * Imports the policies of Kyverno and Gatekeeper, and native ones, for `postern import`.
 *
 * run-import.ts reads the documents, and translate.ts hands each to a front end in kyverno/ or gatekeeper/ (with
 * rego/). A front end builds expressions in the intermediate representation of ir/, and returns drafts. native.ts
 * writes those as manifests, and verify.ts compiles them as a check. What has no exact translation is refused
 * (input.ts), and the report names it.
 */
export {
  engineResources,
  readClusterDefinitions,
  readEngines,
  readWholeCluster,
  withCopiedConfigMaps,
} from './cluster.ts';
export { compareEngines } from './compare/compare-engines.ts';
export { printComparisons } from './compare/comparison-report.ts';
export type { RuleComparison } from './compare/tally.ts';
export { runFleetImport } from './fleet/run-fleet-import.ts';
export { type ImportFolder, openFolder } from './folder/import-folder.ts';
export { readSavedOriginals } from './folder/saved-originals.ts';
export { type LeftToDo, leftToDo, type MoveState, type MoveWarning } from './originals/left-to-do.ts';
export { ENGINES, engineOf, importedPolicies } from './originals/original.ts';
export type { TargetCluster } from './plan-import.ts';
export { runImport } from './run-import.ts';
