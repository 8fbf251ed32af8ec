/**
 * Turns the states of the lists into the contents of a snapshot, and decides which errors mean "no objects".
 *
 * It runs between the listing (`listing.ts`, `mirror.ts`) and `merge.ts`. The difference matters to reviews: an empty
 * table says that the objects do not exist, whereas after an error their last known state stays in use.
 */
import { hasCode } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { parseApiVersion } from '#engine/kubernetes';
import type { CompiledLookup } from '#engine/policy';
import { FactError, type FactsScope } from '#runtime/facts';
import type { Lister, ListState } from './listing.ts';
import type { ListPart } from './lists.ts';
import { ObjectTable } from './table.ts';

/** What is known of one entry of the scope: its objects, how recent they are, and why they cannot be renewed. */
export interface Content {
  readonly part: ListPart;
  /** The objects. Absent if nothing is known of them, which differs from an empty table. */
  readonly table?: ObjectTable | undefined;
  /** The table has every change before this time, in milliseconds since the epoch. */
  readonly confirmedAt: number;
  /** Why the table is old or absent. */
  readonly error?: Error | undefined;
  /** The cluster does not serve this kind of params. */
  readonly isUnserved?: true;
  /**
   * Set if the table is a last state (see `merge.ts`) that was stored for earlier policies, and keeps less of each
   * object than the scope asks for. It says what the table does keep, such as only the annotation `team`.
   */
  readonly narrowing?: FactsScope['narrowing'];
  /** Set for the last state of Secrets, which a sender cannot open: the sealed text, and its snapshot's scope. */
  readonly sealed?: { readonly text: string; readonly scope: FactsScope };
}

/**
 * The error of a list whose first listing has not ended. It is no failure, so an earlier state may still be current.
 */
export class StillListing extends InputError {}

/**
 * Returns one `Content` for each part of the lists.
 *
 * Two errors become an empty table: `forbidden` in a namespace that does not exist, and `not-served` for a kind of
 * params, or for a looked-up resource that the cluster has in no version.
 *
 * `namespaceExists` says which namespaces of the scope the cluster has, as far as that is known. `now` is in
 * milliseconds since the epoch.
 */
export async function contentsOf(
  states: readonly ListState[],
  lister: Lister,
  namespaceExists: ReadonlyMap<string, boolean | undefined>,
  now: number,
): Promise<readonly Content[]> {
  const contents = states.flatMap(({ list, tables, confirmedAt, error, failedAt = now }) =>
    list.parts.map(async (part, index): Promise<Content> => {
      const empty = { part, table: emptyTableOf(part), confirmedAt: failedAt };
      const { subject } = part;

      // A missing namespace has no Role for the sender, so its list is forbidden. Treating that as a failure would
      // admit what `parameterNotFoundAction: Deny` denies.
      if (hasCode(error, 'forbidden') && namespaceExists.get(list.query.namespace ?? '') === false) return empty;

      // A looked-up resource that is served only in another version may have objects, so that stays a failure.
      if (hasCode(error, 'not-served')) {
        if (subject.kind === 'params') return { ...empty, isUnserved: true };
        if (subject.kind === 'lookup' && !(await isServed(lister, subject.lookup))) return empty;
      }

      const table = tables?.[index];
      if (table || error) return { part, table, confirmedAt, error };
      return { part, confirmedAt, error: new StillListing(`${list.query.resource} are still being listed`) };
    }),
  );
  return Promise.all(contents);
}

/** One empty table for each part, reused. To a writer, a new table instance means that everything in it has changed. */
const emptyTables = new WeakMap<ListPart, ObjectTable>();

function emptyTableOf(part: ListPart): ObjectTable {
  const table = emptyTables.get(part) ?? new ObjectTable(part);
  emptyTables.set(part, table);
  return table;
}

/**
 * Whether the cluster serves the resource of a look-up in any version. Only the error `not-served` counts as no. For
 * the core group it says yes without asking.
 */
export async function isServed(
  client: Lister,
  lookup: Pick<CompiledLookup, 'apiVersion' | 'resource' | 'namespace'>,
): Promise<boolean> {
  const { apiVersion, resource, namespace } = lookup;
  const group = parseApiVersion(apiVersion)?.group;
  if (!group) return true;
  // Filtering by a name keeps the answer short.
  const query = { resource: `${resource}.${group}`, name: 'postern-probe', ...(namespace && { namespace }) };
  return client.list(query).then(
    () => true,
    (error: unknown) => !hasCode(error, 'not-served'),
  );
}

/**
 * Whether a retry would fail in the same way: a right or a resource definition is missing, or the list is too large.
 *
 * Such an error gets no grace period (`send.ts`, `mirror-failure.ts`), and counts as an answer of the API server.
 */
export function isLasting(error: Error): boolean {
  return hasCode(error, 'forbidden', 'not-served') || isTooLarge(error);
}

export function isTooLarge(error: unknown): boolean {
  return error instanceof FactError && error.code === 'too-large';
}
