/**
 * Turns a routing (the planned webhooks, see routing.ts) and an address into the Kubernetes objects that a cluster
 * gets. This is the last step: it adds each webhook's `clientConfig`, and distributes the webhooks among the
 * configurations.
 *
 * The webhooks keep the order of the routing's entries, because the API server calls mutating ones in that order.
 */

import type { Diagnostic } from '#engine/diagnostics';
import type { FieldPath } from '#engine/kubernetes';
import { allPolicies, type CompiledPolicies, type Phase } from '#engine/policy';
import { encodeBase64, encodeUtf8, memo, memoFor } from '#engine/values';
import type { ClientConfig, ServiceReference, Webhook, WebhookConfiguration } from '#engine/webhook';
import { CACHED_ENTRIES, type Caller, callerText, guardOfEntry, policiesOfEntry } from '#engine/webhook';
import { accessVariants } from './access-variants.ts';
import { nameWith } from './parts.ts';
import { providerLabels } from './providers.ts';
import { caBundleLengthOf } from './room.ts';
import { planRouting, type Routing, type RoutingOptions } from './routing.ts';
import { type RoutingEntry, webhooksOf } from './routing-entry.ts';

/**
 * Where the API server finds postern: the URL of the cluster, `https://host/v1/clusters/<cluster>/<token>`, or a
 * Service with the path of that URL.
 */
export type WebhookTarget = { readonly url: string } | { readonly service: ServiceReference };

export type WebhookAddress = WebhookTarget & {
  /** Certificates in PEM. Absent: those that the API server's own system trusts. */
  readonly caBundle?: string;
  /** The name of the configurations, without their prefixes; `postern` by default. */
  readonly name?: string;
  /**
   * The id of the routing, for the URLs. Without it, the function answers with the channel's revision even if these
   * webhooks do not send all requests that its policies match.
   */
  readonly routing?: string;
  /** Says in the URLs that these are the webhooks of a trial, whose facts are files. Not with `routing`. */
  readonly isTrial?: true;
  /** The `suffix` of each URL that names the routing. */
  readonly suffix?: string | undefined;
};

export type WebhookOptions = WebhookAddress & Omit<RoutingOptions, 'service'>;

export interface GeneratedWebhooks {
  readonly documents: readonly CommentedDocument[];
  /** What the policies say but a webhook cannot do, and what the provider refuses. */
  readonly diagnostics: readonly Diagnostic[];
}

/** A configuration, with comments for those who read it as YAML. */
export interface CommentedDocument {
  readonly object: WebhookConfiguration;
  readonly comments: readonly { readonly path: FieldPath; readonly text: string }[];
}

const KINDS = { mutate: 'MutatingWebhookConfiguration', validate: 'ValidatingWebhookConfiguration' } as const;

/**
 * Plans a routing for one set of policies, and returns its configurations without the empty ones. The order of the
 * webhooks depends only on the policies.
 */
export function webhookConfigurations(compiled: CompiledPolicies, options: WebhookOptions): GeneratedWebhooks {
  const { routing, diagnostics } = planRouting([compiled], {
    ...options,
    caBundleLength: caBundleLengthOf(options.caBundle),
  });
  return {
    documents: configurationsOf(routing, options, compiled).filter(({ object }) => object.webhooks?.length),
    diagnostics,
  };
}

/**
 * The name of the mutating configuration with `mutateFirst`. A dash sorts before the digits, so it also precedes
 * `0500-…`.
 */
export const firstName = (name: string): string => `0-${name}`;

/**
 * The name of the *late* mutating configuration, which sees what the webhooks of others have added (`lateMembers` in
 * prefilter.ts). k8s: configurations run in the order of their names, and this one must be the last.
 */
export const lateName = (name: string): string => `zzz-${name}`;

/**
 * Builds the configurations of a routing. With the default name, they are:
 *
 *   MutatingWebhookConfiguration    postern      (`0-postern` with `mutateFirst`)
 *   ValidatingWebhookConfiguration  postern
 *   MutatingWebhookConfiguration    zzz-postern  (only if a prefilter needs it, or with `withLate`)
 *
 * The first two are returned even if they have no webhooks. With `compiled`, each webhook gets a comment that names its
 * policies.
 */
export function configurationsOf(
  routing: Routing,
  address: WebhookAddress,
  compiled?: CompiledPolicies,
  withLate = false,
): readonly CommentedDocument[] {
  const installed = routing.entries.flatMap(installedWebhooks);

  const configuration = (phase: Phase, name: string, isLate?: true): CommentedDocument => {
    const members = installed.filter(({ entry, webhook }) => entry.phase === phase && webhook.isLate === isLate);
    const webhooks = members.map((member) => withClientConfig(member, address));
    // fleet/operations also writes this metadata without coming here: `withEntries` (which drops any other label),
    // `preflightConfiguration` and `vacatedConfiguration`.
    const metadata = { name, labels: providerLabels(address) };
    return {
      object: { apiVersion: 'admissionregistration.k8s.io/v1', kind: KINDS[phase], metadata, webhooks },
      comments: compiled ? webhookComments(members, compiled) : [],
    };
  };

  const { name = 'postern' } = address;
  const documents = [
    configuration('mutate', routing.mutateFirst ? firstName(name) : name),
    configuration('validate', name),
  ];
  if (withLate || installed.some(({ webhook }) => webhook.isLate))
    documents.push(configuration('mutate', lateName(name), true));
  return documents;
}

/** Adds the address to a webhook, and removes the fields that only a routing has. */
function withClientConfig({ entry, path, webhook }: InstalledWebhook, address: WebhookAddress): Webhook {
  const { name, isLate: _, pair, role, ...fields } = webhook;
  const caller = {
    entry: role === 'guard' ? guardOfEntry(path) : path,
    failsOpen: fields.failurePolicy === 'Ignore',
    ...(role === 'guarded' && { isGuarded: true as const }),
    // With `pair`, a request that reaches both a closed and an open webhook is not counted twice.
    ...(pair && { pair }),
  };
  return { name, clientConfig: clientConfig(address, entry.phase, caller), ...fields };
}

function webhookComments(
  webhooks: readonly InstalledWebhook[],
  compiled: CompiledPolicies,
): CommentedDocument['comments'] {
  return webhooks.map(({ entry, webhook }, index) => ({
    path: ['webhooks', index],
    text: commentOf({ ...entry, webhook }, compiled),
  }));
}

/** One item of a configuration's `webhooks`, still without its `clientConfig`. */
interface InstalledWebhook {
  readonly entry: RoutingEntry;
  /** The name of the entry in the URL, with the answers of its access checks. */
  readonly path: string;
  readonly webhook: ReturnType<typeof webhooksOf>[number];
}

/** Lists the webhooks of an entry: each of its parts, once for each combination of answers to its access checks. */
function installedWebhooks(entry: RoutingEntry): readonly InstalledWebhook[] {
  return webhooksOf(entry).flatMap((webhook) =>
    accessVariants(entry.carried).map(({ word, conditions }) => {
      if (word === '') return { entry, path: entry.name, webhook };

      const name = nameWith(webhook.name, word);
      const matchConditions = [...(webhook.matchConditions ?? []), ...conditions];
      return { entry, path: `${entry.name}.${word}`, webhook: { ...webhook, name, matchConditions } };
    }),
  );
}

/** Caches certificates in base64. All webhooks of a fleet have one certificate, or one for each local copy. */
const encoded = memo<string>(8);

/**
 * Builds a webhook's `clientConfig`. The phase and the caller are appended to the address, as in
 * `<url>/validate/routing-<id>.open.<entry>`.
 *
 * The function reads the last segment with `parseCaller`. Without a routing id, that segment is only the entry's name,
 * and is left out if the name is empty.
 */
export function clientConfig(address: WebhookAddress, phase: Phase, caller: Caller): ClientConfig {
  const { caBundle, routing, suffix, isTrial } = address;
  const named = { ...caller, suffix, ...(isTrial && { isTrial }), ...(routing === undefined ? {} : { routing }) };
  const last = callerText(named, { isForService: !('url' in address) });
  const path = last === '' ? phase : `${phase}/${last}`;

  const trust = caBundle === undefined ? {} : { caBundle: encoded(caBundle, () => encodeBase64(encodeUtf8(caBundle))) };
  if ('url' in address) return { url: `${address.url.replace(/\/$/, '')}/${path}`, ...trust };
  const { service } = address;
  return { service: { ...service, path: `${(service.path ?? '').replace(/\/$/, '')}/${path}` }, ...trust };
}

const policiesByEntry = memoFor<CompiledPolicies>(CACHED_ENTRIES);

/**
 * Writes the YAML comment above a webhook, such as:
 *
 *   Policies: require-team.
 *   While postern does not answer, requests are admitted.
 */
function commentOf({ phase, name, webhook, parts }: RoutingEntry, compiled: CompiledPolicies): string {
  const { validating, mutating } = policiesByEntry(compiled, `${phase} ${name}`, () =>
    policiesOfEntry(compiled, phase, name),
  );
  const names = allPolicies({ validating, mutating })
    .map((policy) => policy.name)
    .sort();
  const purpose = names.length > 0 ? `Policies: ${names.join(', ')}.` : 'For the previous revision or the canary only.';

  const requests = parts ? 'requests that its conditions send here' : 'requests';
  const outcome = webhook.failurePolicy === 'Fail' ? 'refused' : 'admitted';
  return `${purpose}\nWhile postern does not answer, ${requests} are ${outcome}.`;
}
