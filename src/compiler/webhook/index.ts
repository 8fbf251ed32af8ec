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
export { footprintOf, overlap } from './order/footprint.ts';
export { inversionsIn } from './order/inversions.ts';
export { inWebhookOrder } from './order/webhook-order.ts';
export { type DenyCount, denyBindingsIn, type Outage, outageInPhase, outageOf, WIDENED } from './outage.ts';
export { keptConditions, part } from './parts.ts';
export { patchDependencies } from './patch-dependencies.ts';
export { PROBE_WEBHOOK, type ProbeKind, probeObject, probeWebhook } from './probe-entry.ts';
export { AKS_LABEL, NO_AKS_EXEMPTIONS, PROVIDERS, type Provider } from './providers.ts';
export { replacementBy } from './replacement.ts';
export { caBundleLengthOf } from './room.ts';
export {
  DEFAULT_TIMEOUT_SECONDS,
  excludedNamespacesOf,
  planRouting,
  type Routing,
  type RoutingOptions,
} from './routing.ts';
export { type RoutingEntry, webhooksOf } from './routing-entry.ts';
export { filterIn, subjectsOf } from './subjects.ts';
export { REQUEST_SECONDS, timeoutWarnings } from './timeouts.ts';
