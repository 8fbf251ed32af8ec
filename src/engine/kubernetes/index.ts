export type {
  AdmissionRequest,
  AdmissionReview,
  GroupVersionKind,
  GroupVersionResource,
  Operation,
  Status,
  UserInfo,
} from './admission-review.ts';
export { defaultingSchema, withDefaults } from './custom-defaults.ts';
export { DEPLOYER_LABELS } from './deployer-labels.ts';
export { type FieldPath, fieldText } from './field-path.ts';
export {
  apiGroupOf,
  apiVersionOf,
  kindText,
  type ObjectKind,
  objectKindText,
  parseApiVersion,
  resourceText,
  sameKind,
  sameResource,
  sortedKinds,
} from './group-version.ts';
export {
  dns1035Label,
  dns1123Label,
  dns1123Subdomain,
  labelValue,
  maskTrailingDash,
  pathSegmentName,
  qualifiedName,
} from './names.ts';
export { nearest } from './near-name.ts';
export type {
  AuditAnnotation,
  FailurePolicy,
  LabelSelector,
  LabelSelectorRequirement,
  MatchCondition,
  MatchPolicy,
  MatchResources,
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  MutationSpec,
  NamedRule,
  ParamKind,
  ParamRef,
  PatchType,
  ReinvocationPolicy,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  Validation,
  VariableSpec,
} from './policy-types.ts';
export { POLICY_GROUP } from './policy-types.ts';
export { PRERELEASES, prereleaseOf } from './prereleases.ts';
export {
  addBounded,
  addQuantities,
  approximateQuantity,
  canonicalQuantity,
  compareQuantities,
  parseQuantity,
  promoteQuantity,
  type Quantity,
  type QuantityRules,
  quantityInteger,
  quantityOf,
  quantitySign,
  subtractBounded,
  subtractQuantities,
} from './quantity.ts';
export { receivedFields } from './received-fields.ts';
export { type RuleSubject, resourceCovers, ruleCovers, ruleNames, splitResource } from './resource-rules.ts';
export {
  BUILTIN_RESOURCES,
  builtinResource,
  excludedFromPolicies,
  hasGoTypes,
  hasMetadata,
} from './resources.ts';
export { parseSelectorText, selectorText } from './selector-text.ts';
export { type Labels, labelsOf, NAMESPACE_NAME, parseSelector, type Selector, selectorMatches } from './selectors.ts';
export { forbidden, groupResourceText, internalError, notFound, serviceUnavailable } from './status.ts';
export { withApiDefaults } from './types/api-defaults.ts';
export { withOneAccount } from './types/depending-defaults.ts';
export { type GoShape, isStructShape, shapeAtKey, shapeOfKind } from './types/go-shapes.ts';
export { linkNative, type NativeSchema, type NativeType, nativeStruct, type StoredNative } from './types/go-types.ts';
export { readManifest, roundTrip, statedKind } from './types/round-trip.ts';
export {
  type ClusterVersion,
  clusterVersion,
  DEFAULT_VERSION,
  DIFFERENCES,
  EXACT_VERSIONS,
  type ExactVersion,
  exactVersion,
  functionSince,
  KNOWN_VERSIONS,
  type KnownVersion,
  kindSince,
  knownVersion,
  minorOf,
  NEWEST_VERSION,
  SUPPORTED_VERSIONS,
  type VersionRules,
  versionRulesOf,
} from './versions.ts';
export {
  findTemplateKind,
  guessTemplatePath,
  POD_KIND,
  TEMPLATE_KINDS,
  type TemplateKind,
  WORKLOAD_KINDS,
} from './workloads.ts';
