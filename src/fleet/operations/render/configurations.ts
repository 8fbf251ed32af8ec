/** The webhook configurations of a connected cluster: its routing, its address, and the probe entry. */

import {
  type CommentedDocument,
  configurationsOf,
  type ProbeKind,
  probeWebhook,
  providerLabels,
  type Routing,
  type Webhook,
  type WebhookAddress,
  type WebhookConfiguration,
} from '#compiler/webhook';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import { type Connection, serviceReference } from '../documents/connection.ts';
import { urlOf } from '../fleet.ts';
import { PREFLIGHT, reviewPath } from '../objects/installed.ts';
import type { ClusterRequest, RenderInput } from './input.ts';
import { vacatedConfiguration } from './mutation-order.ts';

interface Caller extends Pick<RenderInput, 'project' | 'certificate'>, Pick<ClusterRequest, 'name' | 'settings'> {
  readonly token: string;
}

/**
 * Builds the address that a cluster's webhooks call: the function's URL, or a Service. Throws `InputError` for a
 * project without `url`.
 */
export function addressOf(
  { name, settings, project, certificate, token }: Caller,
  { service }: Connection,
  routing: string,
): WebhookAddress {
  const path = reviewPath(name, token);
  const caBundle = settings.localCopy ? settings.localCertificate : certificate;
  return {
    ...(service === undefined
      ? { url: `${urlOf(project)}${path}` }
      : { service: { ...serviceReference(service), path } }),
    ...(caBundle === undefined ? {} : { caBundle }),
    routing,
  };
}

/** Builds the cluster's webhook configurations, in the order in which to apply them: see `validatesFirst`. */
export function orderedConfigurations(
  input: RenderInput,
  routing: Routing,
  address: WebhookAddress,
  connection: Connection,
): readonly CommentedDocument[] {
  const { wanted, running } = input.published.views;
  const view = viewOf(wanted.compiled, connection);
  const configurations = clusterConfigurations(routing, address, view, connection.record.hasLate);
  // The usual order is mutating, validating, late. Reversed, the validating one comes before the main mutating one, and
  // the late one, if there is one, before both.
  const ordered = running && validatesFirst(running, view) ? configurations.toReversed() : configurations;

  // `mutateFirst` renames the mutating configuration. The one with the former name is emptied last.
  return connection.record.hasSwitchedOrder ? [...ordered, vacatedConfiguration(input, connection)] : ordered;
}

/**
 * Builds the configurations of `configurationsOf`, in that order, and adds the probe's webhook to the validating one. A
 * mutating one can be without entries: applying it then removes the old ones. `withLate` adds the second mutating
 * configuration, which runs after other tools' webhooks, even if it has no entries.
 *
 * state/drift.ts compares installed webhooks with this result. So if it changes for the same routing, `status` reports
 * each cluster's webhooks as edited until the next sync.
 */
export function clusterConfigurations(
  routing: Routing,
  address: WebhookAddress,
  view?: CompiledPolicies,
  withLate = false,
): readonly CommentedDocument[] {
  return configurationsOf(routing, address, view, withLate).map(({ object, comments }) => {
    if (object.kind === 'MutatingWebhookConfiguration') return { object, comments };
    const { webhooks = [] } = object;
    const comment = {
      path: ['webhooks', webhooks.length],
      text: 'Only the probes of `postern doctor`, `status` and `sync` reach this webhook.',
    };
    return {
      object: { ...object, webhooks: [...webhooks, probeEntry('installed', address, timeoutOf(routing))] },
      comments: [...comments, comment],
    };
  });
}

/**
 * Builds a configuration that gets only probes. It tests an address, a token and a routing before any real request
 * depends on them.
 */
export function preflightConfiguration(address: WebhookAddress, { timeoutSeconds }: Connection): WebhookConfiguration {
  return {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: PREFLIGHT, labels: providerLabels(address) },
    webhooks: [probeEntry('preflight', address, timeoutSeconds)],
  };
}

/**
 * Builds the webhook for one kind of probe. A probe waits as long as real requests do, so that it proves that their
 * timeout is enough.
 */
export function probeEntry(kind: ProbeKind, address: WebhookAddress, timeoutSeconds: number | undefined): Webhook {
  return { ...probeWebhook(kind, address), ...(timeoutSeconds !== undefined && { timeoutSeconds }) };
}

/** Returns the timeout of a routing's webhooks in seconds, or `undefined` if it has none. */
export function timeoutOf({ entries }: Routing): number | undefined {
  return entries[0]?.webhook.timeoutSeconds;
}

/**
 * Whether the validating configuration must be applied first: that is so if mutations are only removed.
 *
 * A validation may require what a mutation adds. So a mutation must be installed before that validation is, and be
 * removed only after it.
 */
function validatesFirst(before: CompiledPolicies, after: CompiledPolicies): boolean {
  const names = ({ mutating }: CompiledPolicies): readonly string[] =>
    mutating.flatMap(({ bindings }) => bindings.map(({ name }) => name));
  const old = names(before);
  const current = names(after);
  return current.length < old.length && current.every((name) => old.includes(name));
}
