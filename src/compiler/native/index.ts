/**
 * Writes compiled policies as manifests that an API server runs itself: for native copies (native-copies.ts), and for
 * `postern export` (native-files.ts). What only the function knows, such as exceptions and bundled params, becomes
 * plain CEL.
 */
export { conditionOf, regexOfNames, withRequestNames } from './exceptions.ts';
export { withInlineParams } from './inline-params.ts';
export { exceededLimits } from './limits.ts';
export { nativeManifestsOf } from './manifests.ts';
export { type CopyingCluster, MUTATING_COPIES_SINCE, mutatingCopiesOf, whyNoMutatingCopy } from './mutating-copies.ts';
export { type NativeCopies, nativeCopiesOf, outside } from './native-copies.ts';
export { nativeFiles } from './native-files.ts';
export { NOT_OWN_OBJECT, type OwnObjects, unlessOwnObject } from './own-objects.ts';
export { mayDenyFirstConfiguration, NOT_PROBE } from './own-requests.ts';
export { isParamWatch } from './param-watch.ts';
