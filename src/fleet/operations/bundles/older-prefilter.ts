/**
 * Reads routings of store format 3, which hold a prefilter as two lists of conditions. Clusters keep those webhooks
 * until their next sync.
 */
import { keptConditions, part, type RoutingEntry } from '#compiler/webhook';

/**
 * Adds to an entry of format 3 its `parts`: the webhooks that it is installed as. There is one that fails closed and
 * one that fails open, each only if it has conditions. The first has the entry's name, and a second has `open.` before
 * that. An entry of another format is returned unchanged.
 *
 * The result must equal what that release installed. Otherwise `status` reports those clusters' webhooks as edited.
 */
export function withFormat3Parts(entry: RoutingEntry): RoutingEntry {
  const { closed, open } = (entry.prefilter ?? {}) as { readonly closed?: string[]; readonly open?: string[] };
  if (!closed || !open) return entry;

  const { name } = entry.webhook;
  const parts = [
    ...part({ name, failurePolicy: 'Fail' }, keptConditions(entry), closed),
    ...part({ name: closed.length > 0 ? `open.${name}` : name, failurePolicy: 'Ignore' }, keptConditions(entry), open),
  ];
  return { ...entry, parts };
}
