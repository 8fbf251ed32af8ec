/**
 * A source is one list of facts: the namespaces, one kind of param, one looked-up resource, or RBAC. Each fails alone,
 * and a request is affected only by the sources that it reads.
 *
 * These are the sources within a snapshot, not the interface `FactSource`. This file names them, and reads their states
 * from the sender's note (`sender-note.ts`). Senders and functions of different releases must agree on the names.
 */
import type { Needs } from '#engine/policy';
import { FactError } from './fact-source.ts';
import type { FactsScope } from './scope-schema.ts';
import type { SenderNote, SourceState } from './sender-note.ts';

export const NAMESPACES_SOURCE = 'namespaces';
export const RBAC_SOURCE = 'RBAC';

/** Names the source of a kind of params: `ConfigMap params (v1)`. Such names are stored, and appear in messages. */
export function paramSource({ apiVersion, kind }: { readonly apiVersion: string; readonly kind: string }): string {
  return `${kind} params (${apiVersion})`;
}

/** Names the source of a look-up: `look-up of pods (v1)`. */
export function lookupSource(lookup: { readonly apiVersion: string; readonly resource: string }): string {
  return `look-up of ${lookup.resource} (${lookup.apiVersion})`;
}

/** Returns the names of the sources that answer these needs. A name can occur more than once. */
export function sourcesOf({ namespaces, params, access, objects = [] }: Needs): readonly string[] {
  return [
    ...(namespaces.length > 0 ? [NAMESPACES_SOURCE] : []),
    ...params.map(paramSource),
    ...objects.map(lookupSource),
    ...(access.length > 0 ? [RBAC_SOURCE] : []),
  ];
}

/** Returns the names of all sources of a scope, each once. */
export function sourcesInScope({ namespaces, params, access, lookups = [] }: FactsScope): readonly string[] {
  const all = [
    ...(namespaces ? [NAMESPACES_SOURCE] : []),
    ...params.map(paramSource),
    ...lookups.map(lookupSource),
    ...(access ? [RBAC_SOURCE] : []),
  ];
  return [...new Set(all)];
}

/** Returns what the sender's note says of a source; `undefined` for one that is current and whole. */
export function stateOfSource(note: SenderNote | undefined, source: string): SourceState | undefined {
  return note?.sources?.find(({ name }) => name === source);
}

/** Maps each source that is older than its snapshot to when it was confirmed, in milliseconds since the epoch. */
export function sourcesBehind(note: SenderNote | undefined): ReadonlyMap<string, number> {
  return new Map(
    note?.sources?.flatMap(({ name, confirmedAt }) => (confirmedAt ? [[name, Date.parse(confirmedAt)]] : [])),
  );
}

/**
 * Throws `FactError` if the sender has left out objects of the source in one of these namespaces. The empty name stands
 * for the objects without a namespace. Without `namespaces`, all of them count.
 */
export function refuseLeftOut(note: SenderNote | undefined, source: string, namespaces?: readonly string[]): void {
  const { leftOut = [] } = stateOfSource(note, source) ?? {};
  const found = leftOut.find(({ namespace }) => namespaces?.includes(namespace) ?? true);
  if (!found) return;

  const place = found.namespace === '' ? '' : ` in the namespace \`${found.namespace}\``;
  throw new FactError(
    'too-large',
    `the source "${source}" is too large${place}, so the cluster's snapshot lacks it there. Its largest object is \`${found.largest}\``,
  );
}
