export { type FindStoredObjects, PLUGIN_KINDS, sameToleration } from './cluster-defaults.ts';
export { selectPods } from './strategies.ts';
export { createIntake, type Intake } from './take-in.ts';
export { withGeneratedValues, withStoredIdentity } from './updates.ts';
