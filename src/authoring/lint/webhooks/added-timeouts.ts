/** Finds mutating webhooks that one request can meet, and whose timeouts add up to more than the API server waits. */
import { heaviestChains, OWN_NAMESPACE_PREFIX, REQUEST_SECONDS } from '#compiler/webhook';
import { order } from '#engine/values';
import { parseCaller, type Rule, requirementsOf } from '#engine/webhook';
import type { WrittenEntry, WrittenWebhook } from './validation.ts';

/** k8s: the default of `timeoutSeconds`. */
const DEFAULT_SECONDS = 10;

export interface Overrun {
  /** The first webhook at which the sum is too large. */
  readonly entry: WrittenEntry;
  readonly seconds: number;
}

/** Each webhook stands once, with the largest sum. */
export function addedTimeouts(mutating: readonly WrittenEntry[]): readonly Overrun[] {
  // postern's copy of a webhook for its own namespace gets a request only in place of the original.
  const isCopy = (entry: WrittenEntry): boolean =>
    posternEntryOf(entry) !== undefined && entry.webhook.name?.startsWith(OWN_NAMESPACE_PREFIX) === true;

  const calls = mutating
    .filter((entry) => !isCopy(entry))
    .toSorted((a, b) => order(a.document.name, b.document.name))
    .map((entry, index) => ({
      entry,
      rules: rulesOf(entry.webhook),
      namespaces: requirementsOf(entry.webhook.namespaceSelector),
      weight: entry.webhook.timeoutSeconds ?? DEFAULT_SECONDS,
      key: posternEntryOf(entry) ?? String(index),
    }));

  const overruns = new Map<WrittenEntry, number>();
  for (const chain of heaviestChains(calls)) {
    let seconds = 0;
    for (const { entry, weight } of chain.calls) {
      seconds += weight;
      if (seconds <= REQUEST_SECONDS) continue;

      overruns.set(entry, Math.max(seconds, overruns.get(entry) ?? 0));
      break;
    }
  }
  return [...overruns].map(([entry, seconds]) => ({ entry, seconds }));
}

function rulesOf({ rules = [] }: WrittenWebhook): readonly Rule[] {
  return rules.map(({ operations = [], apiGroups = [], apiVersions = [], resources = [], scope = '*' }) => ({
    operations,
    apiGroups,
    apiVersions,
    resources,
    scope,
  }));
}

/**
 * A key for the webhooks that postern has made from one entry, such as one that fails closed and one that fails open.
 * Their match conditions let a request reach only one of them. `undefined` for the webhooks of others.
 */
function posternEntryOf({ document, webhook: { clientConfig } }: WrittenEntry): string | undefined {
  const address = clientConfig?.url ?? clientConfig?.service?.path ?? '';
  const { routing, entry } = parseCaller(/\/mutate\/([^/]+)$/.exec(address)?.[1]);
  return routing === undefined ? undefined : `${document.name} ${entry.replace(/\.access-[01]+$/, '')}`;
}
