/**
 * Turns compiled policies into a cluster's webhook configurations, and answers questions about those configurations.
 *
 * The central value is a *routing*: the webhooks without address, token and CA. It consists of *entries*, each a set of
 * bindings that the function (postern's server) evaluates in one call. A *view* is the compiled policies as one cluster
 * sees them. docs/maintainers/architecture.md#terms-of-the-code has the other terms.
 *
 * routing.ts plans a routing in the first four of these steps:
 *
 *   1. terms.ts: the requests that each binding matches.
 *   2. layout.ts, entries.ts and order/: which bindings share an entry, and the order of mutating entries.
 *   3. plain-entry.ts and filter.ts: one webhook for each entry.
 *   4. prefilter.ts, room.ts and parts.ts, or else unfiltered-parts.ts: the webhooks that replace it.
 *   5. generate.ts: the Kubernetes objects, with the address.
 *
 * covers.ts and outage.ts compare a stored routing with the policies of a later time. explain.ts says which webhooks
 * get one request.
 */
export type {
  ServiceReference,
  Webhook,
  WebhookConfiguration,
} from '#engine/webhook';
export { heaviestChains } from './call-chains.ts';
export { uncoveredBindings } from './covers.ts';
export { type EntryExplanation, explainWebhooks, mayBeCalled, refusingPolicies } from './explain.ts';
export {
  type CommentedDocument,
  configurationsOf,
  firstName,
  type GeneratedWebhooks,
  lateName,
  type WebhookAddress,
  type WebhookOptions,
  webhookConfigurations,
} from './generate.ts';
export { PREFILTER_SINCE } from './generation-warnings.ts';
export { type MissedResource, missedByRules } from './missed-rules.ts';
export { hasGuards } from './mixed-entries.ts';
export { canAnyTwoMeet, findSelectingByLabelOf, listPredecessors } from './order/dependencies.ts';
export { footprintOf, pathsOverlap } from './order/footprint.ts';
export { inversionsIn, lateNamespaceSelectorsIn } from './order/inversions.ts';
export { inWebhookOrder } from './order/webhook-order.ts';
export {
  type CopiedMutation,
  type DenyCount,
  denyBindingsIn,
  exceptionsLeftOut,
  LEFT_OUT_FIX,
  leftOutWarnings,
  type Outage,
  outageInPhase,
  outageOf,
  UNFILTERED_EFFECT,
  WIDENED,
} from './outage.ts';
export { keptConditions, OWN_NAMESPACE_PREFIX, part } from './parts.ts';
export { type PatchDependency, patchDependencies } from './patch-dependencies.ts';
export { PROBE_WEBHOOK, type ProbeKind, probeObject, probeWebhook } from './probe-entry.ts';
export { AKS_LABEL, NO_AKS_EXEMPTIONS, PROVIDER_FACTS, type Provider, providerLabels } from './providers.ts';
export { replacementBy } from './replacement.ts';
export { caBundleLengthOf } from './room.ts';
export {
  DEFAULT_TIMEOUT_SECONDS,
  excludedNamespacesOf,
  planRouting,
  type Routing,
  type RoutingOptions,
  SYSTEM_NAMESPACES,
} from './routing.ts';
export { type RoutingEntry, scopedRules, webhooksOf } from './routing-entry.ts';
export { closingView, filterIn, subjectsOf } from './subjects.ts';
export { REQUEST_SECONDS, TIMEOUTS_ADD_UP, timeoutWarnings } from './timeouts.ts';
