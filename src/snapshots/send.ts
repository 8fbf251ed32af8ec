/** From the lists of a cluster to its stored snapshot. */
import { hasCode } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { once } from '#engine/values';
import { type FactsScope, holdsScope, type Snapshot } from '#runtime/facts';
import { type Content, contentsOf, isLasting } from './contents.ts';
import { layoutOf } from './document.ts';
import { type LastState, lastStateOf, scopeOfSubject } from './last-state.ts';
import type { Lister, ListReader } from './listing.ts';
import { listsOf, type Part } from './lists.ts';
import type { Target } from './target.ts';
import { snapshotWriter } from './writer.ts';

export interface SnapshotRequest {
  /** What all routings of the cluster need. */
  readonly scope: FactsScope;
  /** What its newest routing needs. An export takes away the rights for the rest, and that is no failure. */
  readonly newest: FactsScope;
  readonly otherAuthorizers: boolean;
  /** Which namespaces of the scope the cluster has, as far as that is known. */
  readonly named: ReadonlyMap<string, boolean | undefined>;
  readonly reader: ListReader;
  readonly lister: Lister;
  /** The stored snapshot, if there is one that can be used. It has the last state of a source that fails. */
  readonly stored: () => Promise<Snapshot | undefined>;
  /** A failure that may pass has lasted, so its source is stored as old. Without this, it stops the send with `ListFailure`. */
  readonly isPastGrace: boolean;
}

/** A list has failed for a reason that may pass, and nothing was stored. */
export class ListFailure extends InputError {
  /** Other lists work, so the API server does answer. */
  readonly isPartial: boolean;

  constructor(contents: readonly Content[]) {
    super(messagesOf(contents).join('; '));
    this.isPartial = contents.some(({ error }) => !error);
  }
}

export interface SentSnapshot {
  /** False when somebody else was first. */
  readonly isStored: boolean;
  /** What the snapshot holds. */
  readonly scope: FactsScope;
  /** Why lists cannot be read. Empty if the newest routing needs none of them. */
  readonly failures: readonly string[];
}

/** Rejects with `InputError` or `StoreError`. */
export type SendSnapshot = (request: SnapshotRequest, target: Target) => Promise<SentSnapshot>;

/** The result remembers the base that it has stored, so one process keeps one for a cluster. */
export function createSendSnapshot(): SendSnapshot {
  const write = snapshotWriter();
  /** A mirror keeps its parts, so the stored snapshot is read once for one that fails from the start. */
  const lastStates = new WeakMap<Part, LastState | undefined>();

  return async ({ scope, newest, otherAuthorizers, named, reader, lister, stored, isPastGrace }, target) => {
    const listed = await contentsOf(await reader.read(listsOf(scope)), lister, named, target.now);
    if (!isPastGrace && listed.some(({ error }) => error && !isLasting(error))) throw new ListFailure(listed);

    const readOnce = once(stored);
    const withLastState = async (content: Content): Promise<Content> => {
      const { part, table, error } = content;
      if (hasCode(error, 'forbidden') && !isNeededBy(newest, part)) return { ...content, table: undefined };
      if (table) return content;

      if (!lastStates.has(part)) {
        const snapshot = await readOnce();
        lastStates.set(part, snapshot && lastStateOf(content, scope, snapshot));
      }
      return { ...content, ...lastStates.get(part) };
    };

    const draft = { scope, contents: await Promise.all(listed.map(withLastState)), otherAuthorizers, named };
    const { isStored, contents } = await write(draft, target);

    const matters = contents.some(({ part, error }) => error && (isNeededBy(newest, part) || !isLasting(error)));
    return { isStored, scope: layoutOf({ ...draft, contents }).scope, failures: matters ? messagesOf(contents) : [] };
  };
}

function isNeededBy({ narrowing: _, ...scope }: FactsScope, { subject }: Part): boolean {
  return holdsScope(scope, scopeOfSubject(subject, scope));
}

function messagesOf(contents: readonly Content[]): readonly string[] {
  return [...new Set(contents.flatMap(({ error }) => error?.message ?? []))];
}
