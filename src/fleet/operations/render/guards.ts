/**
 * The checks of `render` that need no I/O: those that refuse a cluster's settings, and those that only warn. A
 * warning's `code` is in the JSON of `sync`, where scripts can go by it.
 */

import { someOf } from '#authoring/output';
import { clusterWarnings } from '#compiler/compile';
import { closingView } from '#compiler/webhook';
import { type Diagnostic, InputError } from '#engine/diagnostics';
import { minorOf } from '#engine/kubernetes';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import { isExcluded } from '#engine/webhook';
import { type FactsMode, isAddress, wayOf } from '#fleet/project';
import { isSecret, scopeOf } from '#runtime/facts';
import { FACTS_MAX_AGE_SECONDS } from '#snapshots';
import type { FleetRouting, MadeRouting } from '../bundles/routings.ts';
import { type Connection, connectionOf } from '../documents/connection.ts';
import { refusingForOldFacts } from '../facts/refusing-policies.ts';
import { providedScope } from '../facts/send.ts';
import { earlierWebhooks, placeholderWarnings } from '../objects/neighbours.ts';
import { olderPodsProblem } from '../pods/older-peers.ts';
import { refuseConflicts } from '../rollout/views.ts';
import { accessWarnings } from './access-warnings.ts';
import { aksAutomaticWarnings } from './aks-automatic.ts';
import { defaultWarnings, waitsForProbeWarning } from './default-warnings.ts';
import { handWrittenWarnings } from './hand-written-warnings.ts';
import { type RenderInput, wantedSettings } from './input.ts';
import { inversionWarnings, lateSelectorWarnings, switchWarning } from './mutation-order.ts';
import { unseenNamespaceWarning } from './namespace-roles.ts';
import { noNodeWarning } from './no-node-warning.ts';
import { patchWarnings } from './patch-warnings.ts';
import { podLookupWarning } from './pod-lookup-warning.ts';
import { usageWarning } from './snapshot-warnings.ts';
import { replacedTokenWarning, rotationWarning } from './token-warnings.ts';
import type { WantedState } from './wanted.ts';

const OLDEST_MINOR = 25;

/**
 * Throws `InputError` for a declaration that cannot work. `kubernetes` is the cluster's minor version, if anybody knows
 * it.
 */
export function refuseUnworkable({ request, project, published }: RenderInput, kubernetes: string | undefined): void {
  const { name, settings, credentials } = request;
  refuseOldVersion(name, kubernetes);
  refuseConflicts(published.views.wanted.compiled, name, published.views.wanted.labels);

  if (!settings.localCopy) return;
  if (credentials.kind !== 'joined' || settings.localCertificate === undefined)
    throw new InputError(
      `\`localCopy\` needs credentials and a certificate: run \`postern join ${name} --local-copy\``,
    );
  if (project.image === undefined)
    throw new InputError(
      '`localCopy` needs an `image` in postern.yaml, or a project made by a release (docs/start/install.md#the-image)',
    );

  const conflict = (['service', 'secretParams', 'sourceRanges'] as const).find((field) => settings[field]);
  if (conflict) throw new InputError(`\`localCopy\` does not work together with \`${conflict}\`: remove one of them`);
}

/** Throws `InputError` if the cluster's Kubernetes is known to be older than postern supports. */
export function refuseOldVersion(name: string, kubernetes: string | undefined): void {
  if (kubernetes !== undefined && minorOf(kubernetes) < OLDEST_MINOR)
    throw new InputError(
      `\`${name}\` runs Kubernetes ${kubernetes}, and 1.${OLDEST_MINOR} is the oldest that postern supports: upgrade the cluster first`,
    );
}

/**
 * Whether bindings name Secrets as params although the cluster does not allow that. Throws `InputError` instead where
 * the webhooks would refuse requests, or would be applied without a person who reads the warning.
 */
export function lacksSecretParams(input: RenderInput, { facts }: FleetRouting): boolean {
  const { request, project } = input;
  const { name, settings, delivery } = request;
  if (!facts.params.some(isSecret) || (settings.secretParams && project.sealingKey !== undefined)) return false;
  if (settings.secretParams)
    throw new InputError(
      'Secrets as params need a `sealingKey` in postern.yaml: add one (docs/deploy/aws.md#the-unsealing-key), or use a ConfigMap instead',
    );

  const { message, help } = secretsWarning(name);
  const refusesRequests = settings.failClosed || (wantedSettings(input).failClosed && enforcesWithSecret(input));
  if (refusesRequests || delivery.kind !== 'by-hand') throw new InputError(`${message}: ${help}`);
  return true;
}

/** Whether a binding that fails closed has a Secret as its param. */
function enforcesWithSecret({
  published: {
    views: { wanted },
  },
}: RenderInput): boolean {
  return scopeOf(closingView(viewOf(wanted.compiled, wanted))).params.some(isSecret);
}

/** Collects the warnings about a rendered cluster. `made` is its newest routing. */
export function renderingWarnings(
  input: RenderInput,
  wanted: Omit<WantedState, 'diagnostics'>,
  made: MadeRouting,
): readonly Diagnostic[] {
  const { request, published } = input;
  const { connection, document, nativeCopies } = wanted;
  const view = viewOf(published.views.wanted.compiled, connection);
  const isByHand = request.delivery.kind === 'by-hand';
  const getsNewWebhooks =
    published.documents.before?.routings?.at(-1)?.routing !== document.routings?.at(-1)?.routing ||
    connectionOf(request.name, published.documents.before).service !== connection.service;
  const dependence = { hasCopy: request.settings.localCopy === true, facts: wanted.facts.source };

  return [
    ...defaultWarnings(input),
    ...(wanted.lacksProof && wanted.obstacle === undefined ? [waitsForProbeWarning(connection)] : []),
    ...made.diagnostics,
    ...handWrittenWarnings(input, wanted),
    ...patchWarnings(made.routing, view, nativeCopies, connection, input.testedObjects),
    ...(document.kubernetes ? clusterWarnings(view, document.kubernetes) : []),
    ...(wanted.lacksSecrets ? [secretsWarning(request.name)] : []),
    ...olderPodsWarning(input, connection),
    ...factsWarnings(input, wanted, made.routing, view),
    ...(wantedSettings(input).failClosed && getsNewWebhooks ? noNodeWarning(dependence, view) : []),
    ...(connection.provider === 'aks'
      ? aksAutomaticWarnings(wanted.configurations, document.kubernetes, isByHand)
      : []),
    ...earlierWebhookWarnings(input, wanted),
    ...(connection.mutateFirst ? placeholderWarnings(view) : []),
    ...inversionWarnings(connection, made.routing, view),
    ...lateSelectorWarnings(connection, made.routing, view),
    ...switchWarning(input, connection, view),
    ...kubeSystemWarning(connection),
    ...keptForRollback(made, view),
    ...(wayOf(request.delivery).nativeCopies === 'never' ? [] : nativeCopies.leftOut.map(notNative)),
    ...senderWarning(input, wanted, made.routing, view),
    ...rotationWarning(input, connection),
    ...replacedTokenWarning(input),
  ];
}

/** Warns of namespaces that cannot get their Role yet and, for a cluster with snapshots, of the limits of those. */
function factsWarnings(
  input: RenderInput,
  { connection, document, facts }: Omit<WantedState, 'diagnostics'>,
  routing: FleetRouting,
  view: CompiledPolicies,
): readonly Diagnostic[] {
  const { request, observed } = input;
  const namespaceWarnings = facts.unseenNamespaces.map(unseenNamespaceWarning);
  if (facts.source !== 'snapshot') return namespaceWarnings;

  return [
    ...noLiveFacts(request.facts),
    ...(connection.provider === 'self-managed' ? [] : accessWarnings(routing, view)),
    ...namespaceWarnings,
    ...podLookupWarning(providedScope(document.routings ?? []), view),
    ...usageWarning(observed),
  ];
}

function olderPodsWarning({ observed, now }: RenderInput, connection: Connection): readonly Diagnostic[] {
  const message = olderPodsProblem(connection, observed, now);
  return message === undefined ? [] : [{ severity: 'warning', code: 'older-pods', message }];
}

function secretsWarning(name: string): Diagnostic {
  return {
    severity: 'warning',
    code: 'secret-params',
    message: `bindings with a Secret as their param cannot be decided in \`${name}\``,
    help: 'allow it with `secretParams: true` in postern.yaml',
  };
}

/** For a cluster that gets snapshots. Warns if it has asked for live facts. */
function noLiveFacts(mode: FactsMode): readonly Diagnostic[] {
  const warning = (help: string): readonly Diagnostic[] => [
    { severity: 'warning', code: 'live-facts', message: 'it gets snapshots instead of live facts', help },
  ];

  switch (mode.kind) {
    case 'live':
      return warning('they need one sync with access to the cluster');
    case 'detected':
      return [];
    case 'snapshot':
      return mode.whyNotLive === undefined ? [] : warning(mode.whyNotLive);
  }
}

function earlierWebhookWarnings(
  { observed }: RenderInput,
  wanted: Pick<WantedState, 'configurations'>,
): readonly Diagnostic[] {
  const configurations = wanted.configurations.map(({ object }) => object);
  const messages = earlierWebhooks(observed.neighbours ?? [], { configurations });
  return messages.map((message) => ({ severity: 'warning', code: 'earlier-webhook', message }));
}

function notNative(why: string): Diagnostic {
  return { severity: 'warning', code: 'not-native', message: `only the function runs ${why}` };
}

/**
 * For a cluster that needs a sender, which postern cannot deploy and has not heard from. `connect` says that in its own
 * words, so it gets the warning only if the cluster will refuse requests.
 */
function senderWarning(
  { request, project, observed }: RenderInput,
  { facts, connection }: Omit<WantedState, 'diagnostics'>,
  routing: FleetRouting,
  view: CompiledPolicies,
): readonly Diagnostic[] {
  const isNeeded = facts.source === 'snapshot' || connection.sender;
  const hasReported = observed.reported?.isSilent === false;
  if (!isNeeded || hasReported || (facts.areDelivered && facts.hasSender)) return [];

  const refusing = facts.source === 'snapshot' ? refusingForOldFacts(routing, view) : [];
  if (!wayOf(request.delivery).deploysPods && refusing.length === 0) return [];

  const effect = facts.source === 'snapshot' ? 'its snapshot of facts goes stale' : 'nothing probes it';
  const refusals = `and from ${FACTS_MAX_AGE_SECONDS / 60} minutes after the last upload, compliant requests are refused by ${someOf(refusing, 'policies')}`;
  const reachesStore = isAddress(project.store) || request.credentials.kind === 'joined';
  const needs: string[] = [];
  if (project.image === undefined) needs.push('with an `image` in postern.yaml');
  if (!reachesStore) needs.push(`after \`postern join ${request.name}\``);
  const deployment = [needs.join(' and '), 'sync runs it in the cluster'].filter(Boolean).join(', ');

  return [
    {
      severity: 'warning',
      code: 'no-sender',
      message: `${effect} without a sender${refusing.length > 0 ? `, ${refusals}` : ''}`,
      help:
        refusing.length > 0 ? `keep \`postern facts watch ${request.name}\` running. Or, ${deployment}` : deployment,
    },
  ];
}

function kubeSystemWarning({ excludedNamespaces, failClosed, prefilter }: Connection): readonly Diagnostic[] {
  if (!excludedNamespaces || isExcluded(excludedNamespaces, 'kube-system')) return [];
  const effect =
    failClosed || prefilter
      ? 'an outage can refuse its Pods, and the cluster cannot repair itself then'
      : 'policies apply to its Pods';
  return [
    {
      severity: 'warning',
      code: 'kube-system',
      message: `\`excludedNamespaces\` lacks kube-system, so ${effect}`,
      help: 'add kube-system and kube-node-lease',
    },
  ];
}

/** Warns if a routing has a mutating webhook although no mutating policy is in force. */
function keptForRollback({ routing }: MadeRouting, { mutating }: CompiledPolicies): readonly Diagnostic[] {
  const hasMutation = mutating.some(({ bindings }) => bindings.length > 0);
  const hasMutatingWebhook = routing.entries.some(({ phase }) => phase === 'mutate');
  if (hasMutation || !hasMutatingWebhook) return [];

  const message =
    'no mutating policy is in force; its webhook stays for a rollback or a canary, and goes with the next revision';
  return [
    {
      severity: 'warning',
      code: 'kept-for-rollback',
      message,
      help: '`--forget-previous` gives up the rollback, and removes it now',
    },
  ];
}
