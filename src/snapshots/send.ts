/**
 * Sends one snapshot: reads the cluster's lists, merges them with the stored snapshot, and stores the result.
 *
 * The caller must read `target.head`, the stored snapshot's etag and time, before each call. The write is conditional
 * on that etag. An error of a list is "lasting" if a retry would fail in the same way (`isLasting`), and otherwise "may
 * pass".
 */
import { InputError } from '#engine/diagnostics';
import type { FactsScope } from '#runtime/facts';
import { type Content, contentsOf, isLasting } from './contents.ts';
import { layOutSections } from './document.ts';
import type { Lister, ListReader } from './listing.ts';
import { listsOf } from './lists.ts';
import { createSnapshotMerger, isNeededBy, type MergeInput } from './merge.ts';
import type { SnapshotTarget } from './target.ts';
import { snapshotWriter } from './writer.ts';

/** A sender stores a snapshot each minute. Another writer that has been silent for two is taken to be gone. */
const RIVAL_MS = 120_000;

export interface SnapshotRequest extends MergeInput {
  /** Whether the cluster has authorizers beside RBAC, such as its provider's IAM. */
  readonly otherAuthorizers: boolean;
  /** Which namespaces of the scope the cluster has, as far as that is known. */
  readonly named: ReadonlyMap<string, boolean | undefined>;
  /** Gives the lists of the scope: from mirrors, or by listing them anew. */
  readonly reader: ListReader;
  /** Used only to ask whether the cluster serves a looked-up resource in another version. */
  readonly lister: Lister;
  /**
   * Whether a failure that may pass has lasted long enough to store its source as old. If false, such a failure stores
   * nothing, and the send rejects with `ListFailure`.
   */
  readonly isPastGrace: boolean;
}

/** A list has failed for a reason that may pass, and nothing was stored. */
export class ListFailure extends InputError {
  /** Other lists work, so the API server does answer. */
  readonly isPartial: boolean;

  constructor(contents: readonly Content[]) {
    super(failureMessages(contents).join('; '));
    this.isPartial = contents.some(({ error }) => !error);
  }
}

export interface SentSnapshot {
  /** Whether it was stored: false if another writer replaced the snapshot first. */
  readonly isStored: boolean;
  /** What the snapshot holds. */
  readonly scope: FactsScope;
  /**
   * Why lists cannot be read. Empty if all failures are lasting ones, of lists that the newest routing does not need.
   */
  readonly failures: readonly string[];
}

/** Lists a cluster's facts and stores their snapshot. Rejects with `InputError` or `StoreError`. */
export type SendSnapshot = (request: SnapshotRequest, target: SnapshotTarget) => Promise<SentSnapshot>;

/** Creates the function that sends snapshots. It remembers what it has stored, so keep one for each cluster. */
export function createSendSnapshot(): SendSnapshot {
  const write = snapshotWriter();
  const merger = createSnapshotMerger();

  return async (request, target) => {
    const { scope, newest, otherAuthorizers, named, reader, lister, isPastGrace } = request;
    const { foundAt, isRival, latestTime } = merger.onFound(target.head, target.now);

    const listed = await contentsOf(await reader.read(listsOf(scope), foundAt), lister, named, target.now);
    if (!isPastGrace && listed.some(hasPassingError)) throw new ListFailure(listed);

    // A sender that is cut off from the API server yields to another writer. It could only repeat the facts of its
    // healthy replacement, and would mark them as old.
    const hasActiveRival = isRival && target.now - foundAt < RIVAL_MS;
    if (hasActiveRival && isCutOff(listed, foundAt)) {
      const causes = failureMessages(listed).join('; ') || 'the API server confirms no list';
      throw new InputError(`${causes}; the newer snapshot of another writer stays`);
    }

    const contents = await merger.merge(listed, request);
    const draft = { scope, contents, otherAuthorizers, named };
    // Pass `latestTime` as the stored snapshot's time, so that the new one is dated after all that this writer has
    // seen, also if the store was restored from a backup.
    const head = await write(draft, { ...target, head: { ...target.head, time: latestTime } });
    if (head) merger.onStored(head, contents);

    // A sync removes the rights to lists that only older routings need, so a lasting error of those is expected.
    const failsNeededList = contents.some(({ part, error }) => error && isNeededBy(newest, part));
    const reportsFailures = failsNeededList || contents.some(hasPassingError);
    return {
      isStored: head !== undefined,
      scope: layOutSections(draft).scope,
      failures: reportsFailures ? failureMessages(contents) : [],
    };
  };
}

function hasPassingError({ error }: Content): boolean {
  return error !== undefined && !isLasting(error);
}

/**
 * Whether the API server has answered about none of the lists since the time `since`. A lasting error, such as
 * `forbidden`, counts as an answer.
 */
function isCutOff(listed: readonly Content[], since: number): boolean {
  const isAnswered = ({ error, confirmedAt }: Content): boolean => (error ? isLasting(error) : confirmedAt >= since);
  return listed.length > 0 && !listed.some(isAnswered);
}

function failureMessages(contents: readonly Content[]): readonly string[] {
  return [...new Set(contents.flatMap(({ error }) => error?.message ?? []))];
}
