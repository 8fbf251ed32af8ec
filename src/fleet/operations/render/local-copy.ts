/**
 * How a cluster changes to a local copy and back without a gap, and whether the copy's reserve is current. The webhooks
 * move only after the API server has reached their new address, and the copy stays until no webhook calls it.
 */
import { oneLine } from '#authoring/output';
import type { WebhookAddress } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import { type Cluster, canonicalJson, isDigest } from '#runtime/bundle';
import { serviceReference } from '../documents/connection.ts';
import { urlOf } from '../fleet.ts';
import { type Endpoint, type Installed, reviewPath, serviceAddress, webhookEndpointOf } from '../objects/installed.ts';
import { isSuspended } from '../objects/suspend.ts';
import { type CopyReserve, MAX_RESERVE_BYTES, stampOf } from '../pods/copy-reserve.ts';
import { LOCAL_SERVICE } from '../pods/local-copy.ts';
import type { RenderInput } from './input.ts';

const COPY_ADDRESS = serviceAddress(serviceReference(LOCAL_SERVICE));

export interface CopyStage {
  /** Whether the cluster's objects have a copy. */
  readonly hasCopy: boolean;
  /** Whether its webhooks call the local copy. */
  readonly callsCopy: boolean;
  /** Where its webhooks stay until the declared address has answered a probe. */
  readonly heldEndpoint?: Endpoint;
  /** What a later sync needs in order to finish the change. It completes "it waits for …". */
  readonly waitsFor?: string;
}

/**
 * Decides whether this sync deploys the local copy, whether the webhooks call it, and what the next step waits for.
 *
 * For an exported cluster with a sender, each step takes a sync:
 *
 * - To a copy: (1) deploy it, while the webhooks stay at `heldEndpoint`; (2) point them at it, once the sender has
 *   probed it.
 * - Back: (1) have the sender probe the new address; (2) point the webhooks there; (3) remove the copy, once the sender
 *   reports that no webhook calls it.
 */
export function copyStageOf(input: RenderInput): CopyStage {
  const { request, project, observed, given, presentCopy } = input;
  const { localCopy = false, service, sender = false } = request.settings;
  if (!localCopy && !presentCopy) return { hasCopy: false, callsCopy: false };

  const declared = localCopy ? LOCAL_SERVICE : service;
  const wanted = declared === undefined ? urlOf(project) : serviceAddress(serviceReference(declared));
  // Drop an unwanted copy at once in two cases: the user's own server takes over its Service, so the address stays the
  // same, or the project has no `image` with which to render the copy's Pods.
  if (!localCopy && (wanted === COPY_ADDRESS || project.image === undefined))
    return { hasCopy: false, callsCopy: false };

  // Only an export holds webhooks back. A command with access probes the new address itself, before it applies them.
  const inFiles = given.lastRendered?.installed;
  const isMoving = inFiles && !isSuspended(inFiles) && callsCopy(inFiles) !== localCopy;
  const heldEndpoint = isMoving ? webhookEndpointOf(inFiles.configurations) : undefined;
  const waitsFor = heldEndpoint && missingProof(input, wanted);
  if (heldEndpoint && waitsFor) return { hasCopy: true, callsCopy: !localCopy, heldEndpoint, waitsFor };
  if (localCopy) return { hasCopy: true, callsCopy: true };

  // The copy is no longer wanted, but stays while it may be called. If the cluster's sender is silent, assume that it
  // is. Without a sender, only the files can tell.
  const mayBeCalled = callsCopy(inFiles) || (observed.installed ? callsCopy(observed.installed) : sender);
  if (!mayBeCalled) return { hasCopy: false, callsCopy: false };
  return {
    hasCopy: true,
    callsCopy: false,
    waitsFor: 'its webhooks to leave the local copy, before a sync removes that',
  };
}

function callsCopy(installed: Installed | undefined): boolean {
  return (
    installed?.configurations.some((configuration) => webhookEndpointOf([configuration])?.address === COPY_ADDRESS) ===
    true
  );
}

/**
 * Says what must happen before the webhooks of an export may call `address`, to complete "it waits for …". `undefined`
 * if they may call it now.
 */
function missingProof(
  { request: { settings }, observed, presentCopy }: RenderInput,
  address: string,
): string | undefined {
  if (!settings.sender)
    return presentCopy
      ? undefined
      : 'its local copy. No sender tells when that is ready, so the next sync moves the webhooks';

  const { preflight } = observed;
  // Without `presentCopy`, the report is about a copy that was removed since.
  if (presentCopy && preflight?.address === address && preflight.failure === undefined) return undefined;

  // A sender that has never reported may not be running, so a change away from a copy goes ahead without its probe.
  if (!observed.sender && !settings.localCopy) return undefined;

  const target = settings.localCopy ? 'the local copy' : address;
  return `its sender to report that ${target} answers, before the webhooks move there`;
}

/** The address of webhooks that stay at an endpoint, with the newest token and routing. */
export function heldAddress(
  { request, secrets }: RenderInput,
  { address, certificate }: Endpoint,
  routing: string,
): WebhookAddress {
  const path = reviewPath(request.name, secrets.token);
  return {
    ...(address.includes('://') ? { url: `${address}${path}` } : { service: { ...serviceReference(address), path } }),
    ...(certificate !== undefined && { caBundle: certificate }),
    routing,
  };
}

export interface WantedReserve extends CopyReserve {
  /**
   * Set if the reserve is out of date: the `source` that `stampOf` needs for the new one. A reserve holds the cluster's
   * signed document, so only a delivery can make it, after it has stored that.
   */
  readonly dueFor?: string;
}

/**
 * Returns the local copy's reserve, with `dueFor` if it was made for another document, routing, bundle or public key.
 * With `keepsWebhooks` it is never due, because it must match the webhooks that stay.
 */
export function reserveOf(
  { project, published, secrets, presentCopy, freshReserve }: RenderInput,
  document: Cluster,
  keepsWebhooks: boolean,
): WantedReserve {
  const { text = '', stamp = '' } = freshReserve ?? presentCopy ?? {};
  // The connection and the older routings are left out of `source`: they can change without any effect on a verdict.
  const { connection: _, routings = [], tokens, ...decisiveFields } = document;
  // Leave out the tokens that are derived from the signing key, so that a plan without that key gets the same `source`.
  // For a joined cluster, that is only the token of the command's own probes.
  const clusterTokens = tokens.filter((token) => !secrets.tokens.includes(token));
  const source = canonicalJson([
    project.publicKeys,
    decisiveFields,
    clusterTokens,
    routings.at(-1)?.routing ?? '',
    published.views.wanted.digest,
  ]);

  const isCurrent = keepsWebhooks || stamp === stampOf(source, text);
  return isCurrent ? { text, stamp } : { text, stamp: 'due', dueFor: source };
}

/** Warns if the copy's reserve is too large, or if the last probe of the webhooks' new address has failed. */
export function copyWarnings(
  { observed: { preflight } }: RenderInput,
  { heldEndpoint }: CopyStage,
  reserve: WantedReserve | undefined,
): readonly Diagnostic[] {
  // A reserve that was made and found too large has no text, but a real stamp. One that is still to be made has the
  // stamp `due`.
  const isTooLarge = reserve?.text === '' && isDigest(reserve.stamp);

  const warnings: Diagnostic[] = [];
  if (isTooLarge)
    warnings.push({
      severity: 'warning',
      code: 'no-reserve',
      message: `its reserve would have more than ${MAX_RESERVE_BYTES / 1024} KiB, so its local copy cannot start while the function is down`,
      help: 'give the cluster a channel with fewer policies or clusters',
    });
  if (heldEndpoint && preflight?.failure !== undefined)
    warnings.push({
      severity: 'warning',
      code: 'preflight',
      message: oneLine(`the last probe of ${preflight.address} failed: ${preflight.failure}`),
    });
  return warnings;
}
