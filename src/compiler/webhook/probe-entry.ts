/**
 * The webhook and the object of a *probe*: a server-side dry run that tests whether the API server reaches the
 * function.
 *
 * The object is an IngressClass that only the probe's webhook selects. It needs no namespace, few policies match it,
 * and only administrators may create one. That matters, because a failed call shows the URL with its token.
 *
 * The fleet's code adds the webhook to a validating configuration, and sends the object. It is not an entry of the
 * routing. The function recognises the call by `PROBE` in the URL. The webhook's rule and selector must match the
 * object.
 */
import type { JsonObject } from '#engine/values';
import { PROBE, type Webhook } from '#engine/webhook';
import { clientConfig, type WebhookAddress } from './generate.ts';
import { DEFAULT_TIMEOUT_SECONDS } from './routing.ts';

/**
 * `installed` probes the configuration in use. `preflight` probes a temporary one, before the one in use is changed.
 */
export type ProbeKind = 'installed' | 'preflight';

export const PROBE_WEBHOOK = 'probe.policy.admission.k8s.io';
const LABEL = 'postern/probe';

/** Builds the probe's webhook. It always fails closed, so that the API server's error says why a call fails. */
export function probeWebhook(kind: ProbeKind, address: WebhookAddress): Webhook {
  return {
    name: PROBE_WEBHOOK,
    clientConfig: clientConfig(address, 'validate', { entry: PROBE, failsOpen: false }),
    rules: [
      { operations: ['CREATE'], apiGroups: ['networking.k8s.io'], apiVersions: ['v1'], resources: ['ingressclasses'] },
    ],
    matchPolicy: 'Equivalent',
    objectSelector: { matchLabels: { [LABEL]: kind } },
    failurePolicy: 'Fail',
    timeoutSeconds: DEFAULT_TIMEOUT_SECONDS,
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  };
}

/**
 * Builds the IngressClass that a probe creates in a dry run. `question` is the key of an annotation that asks the
 * function for more than its usual report.
 */
export function probeObject(kind: ProbeKind, question?: string): JsonObject {
  const annotations = question !== undefined && { annotations: { [question]: 'true' } };
  // Native copies spare the probe by this name and its resource (../native/own-requests.ts).
  const metadata = { name: 'postern-probe', labels: { [LABEL]: kind }, ...annotations };
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IngressClass',
    metadata,
    spec: { controller: 'postern.invalid/probe' },
  };
}
