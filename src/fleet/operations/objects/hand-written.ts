/**
 * Recognises the webhooks that a user has written, by their URLs: those end with the phase, and name no routing. The
 * names of the webhooks and of their configurations do not matter.
 */
import { referenceOf, referenceText } from '#cluster-client';
import type { Webhook, WebhookConfiguration } from '#compiler/webhook';
import type { Phase } from '#engine/policy';
import type { Cluster } from '#runtime/bundle';
import { configurationAsJson, type Installed, isMutatingConfiguration } from './installed.ts';

const PLAIN_PATH = /\/v1\/clusters\/[^/]+\/[^/]+\/(mutate|validate)$/;

/**
 * Returns the configurations that have hand-written webhooks, each with only those. Generated webhooks of store format
 * 1 can have the same URLs, so it returns none while the cluster's document has a pin for those, or is of that format.
 */
export function handWrittenIn(
  installed: Installed | undefined,
  cluster: Cluster | undefined,
): readonly WebhookConfiguration[] {
  const mayBeOfFormat1 = cluster?.routings?.some(({ legacy }) => legacy) ?? cluster?.connection !== undefined;
  if (!installed || mayBeOfFormat1) return [];

  return installed.configurations
    .map((configuration) => ({ ...configuration, webhooks: (configuration.webhooks ?? []).filter(calledPhase) }))
    .filter(({ webhooks }) => webhooks.length > 0);
}

/** Whether a cluster was seen to have hand-written webhooks, and no generated ones. */
export function usesOnlyHandWritten(installed: Installed | undefined, cluster: Cluster | undefined): boolean {
  const hasGenerated = installed?.routings.some((routing) => routing !== undefined);
  return !hasGenerated && handWrittenIn(installed, cluster).length > 0;
}

/** Returns the installed configurations that have no hand-written webhook. */
export function generatedIn(
  installed: Installed | undefined,
  cluster: Cluster | undefined,
): readonly WebhookConfiguration[] {
  const handWritten = handWrittenIn(installed, cluster).map(configurationName);
  return (installed?.configurations ?? []).filter((present) => !handWritten.includes(configurationName(present)));
}

/** Returns the hand-written webhooks that run a phase. A validating one that calls `/mutate` runs neither. */
export function webhooksOfPhase(handWritten: readonly WebhookConfiguration[], phase: Phase): readonly Webhook[] {
  return handWritten
    .filter((configuration) => isMutatingConfiguration(configuration) === (phase === 'mutate'))
    .flatMap(({ webhooks = [] }) => webhooks)
    .filter((webhook) => calledPhase(webhook) === phase);
}

/** Formats configurations for a message, like `ValidatingWebhookConfiguration admission`. */
export function configurationNames(configurations: readonly WebhookConfiguration[]): string {
  return configurations.map(configurationName).join(', ');
}

function configurationName(configuration: WebhookConfiguration): string {
  return referenceText(referenceOf(configurationAsJson(configuration)));
}

function calledPhase({ clientConfig: { url, service } }: Webhook): string | undefined {
  return PLAIN_PATH.exec(url ?? service?.path ?? '')?.[1];
}
