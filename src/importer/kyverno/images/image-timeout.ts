/**
 * Finds how long Kyverno waits for registries. In postern that is a setting of the webhooks, which all policies share,
 * as Kyverno's do.
 */
import { DEFAULT_TIMEOUT_SECONDS } from '#compiler/webhook';
import { valueAt } from '#engine/values';
import type { ImportEntry } from '../../entry.ts';
import type { Input } from '../../input.ts';

/** The default of its flag `--webhookTimeout`. */
const KYVERNO_TIMEOUT_SECONDS = 10;
/** k8s: the longest timeout of a webhook. */
const MAX_SECONDS = 30;

/**
 * Returns the longest timeout of the imported image rules in seconds, or `undefined` if postern's default is enough.
 */
export function imageTimeoutOf(entries: readonly ImportEntry[]): number | undefined {
  const ofImages = entries.filter(({ policies }) => policies.some(({ attestors }) => attestors.length > 0));
  const longest = Math.max(0, ...ofImages.map(({ source }) => timeoutOf(source)));
  return longest > DEFAULT_TIMEOUT_SECONDS ? Math.min(longest, MAX_SECONDS) : undefined;
}

function timeoutOf({ manifest: { object } }: Input): number {
  const given = [
    valueAt(object, 'spec', 'webhookConfiguration', 'timeoutSeconds'),
    valueAt(object, 'spec', 'webhookTimeoutSeconds'),
  ];
  return Number(given.find(Number.isInteger) ?? KYVERNO_TIMEOUT_SECONDS);
}
