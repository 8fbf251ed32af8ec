export { addPolicies, requireShipped } from './add.ts';
export { type ControlCoverage, coverageOf, type PoliciesOfProject, policiesFor } from './coverage.ts';
export { enforcePolicies } from './enforce.ts';
export { addKinds, type KindOptions, outdatedKindsOf, takesKinds } from './kinds/add-kinds.ts';
export { kindCaveats, requireCustomKind } from './kinds/custom-kind.ts';
export { recordCopy } from './origin.ts';
export { policiesPage } from './page.ts';
export { byCategory, readShippedPolicies, type ShippedPolicy, shippedPolicy } from './shipped.ts';
export {
  CHECK_CONTROLS_ANNOTATION,
  CONTROLS_ANNOTATION,
  type Controls,
  parseCheckControls,
  parseControls,
  STANDARDS,
  type Standard,
  standardNamed,
} from './standards.ts';
export { addTrustedRoots } from './trusted-root.ts';
export { copiedPolicies, misplacedCopies, outdatedPolicies, updatePolicies } from './update.ts';
