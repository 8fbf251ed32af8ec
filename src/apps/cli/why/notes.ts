/** What `postern why` cannot know, as sentences. */

import { someOf } from '#authoring/output';
import type { NativePolicies } from '#fleet/operations';
import { describeSuspension, suspensionsIn } from '#fleet/operations';
import type { AskedObject, ClusterViolations, ObjectEvent } from '#fleet/report';
import type { Cluster } from '#runtime/bundle';

interface Search {
  readonly asked: AskedObject;
  /** All that were asked about. */
  readonly clusters: readonly string[];
  /** Those with any record in the period. */
  readonly found: readonly ClusterViolations[];
  /** The events of such an object in other namespaces. */
  readonly elsewhere: readonly ObjectEvent[];
  /** `keepRecords` of postern.yaml. */
  readonly keepsRecords: boolean;
  /** The sentences of `notesOnSuspensions`. */
  readonly suspensions: readonly string[];
}

/** Why an object can have no record, the likely reasons first. */
export function reasonsForNothing(search: Search): readonly string[] {
  const { asked, clusters, found, elsewhere, keepsRecords, suspensions } = search;
  if (clusters.length === 0) return ['The store has no cluster yet: `postern status` says how to add one.'];

  const namespaces = [...new Set(elsewhere.flatMap(({ namespace }) => namespace ?? []))].sort();
  const silent = clusters.filter((name) => !found.some(({ cluster }) => cluster === name));
  const isKnownKind = asked.builtin !== undefined || elsewhere.length > 0;
  const turnOn = keepsRecords
    ? '`postern serve` keeps them. Any other function needs POSTERN_VIOLATIONS=true in its environment.'
    : 'Set POSTERN_VIOLATIONS=true in the environment of the function, or for `postern serve`, `keepRecords: true` in postern.yaml.';

  return [
    namespaces.length > 0 &&
      `It is in another namespace: there are records of this name in ${someOf(namespaces, 'namespaces')}.`,
    !isKnownKind &&
      `\`${asked.kind}\` is not a built-in kind or a short name. For a custom resource, write its kind or its plural.`,
    silent.length > 0
      ? `Records may be off: there is none at all of ${someOf(silent, 'clusters')} in this time. ${turnOn}`
      : 'Records were off at that moment. Other requests are recorded, so this is unlikely.',
    'The request was compliant. That leaves no record, and with a prefilter it makes no call to the function.',
    'The function was down, so the fail mode decided. `postern status` says whether it answers now.',
    'It was a dry run, which leaves no record even if it is denied. Flux tries each object in a dry run first, and stops at a denial: `flux get kustomizations` has the message.',
    'The record is not stored yet. That takes up to 20 seconds; on Lambda, the record of a mutation waits until that instance stores another one.',
    suspensions.length > 0 &&
      `A suspended mutation leaves no record, but a suspended validation does. ${suspensions.join(' ')}`,
  ].filter((reason) => reason !== false);
}

/** The note for an answer that has events, but no denial. */
export const NOTE_ON_DRY_RUNS =
  'A dry run leaves no record, even if it is denied. Flux stops at such a denial: `flux get kustomizations` has the message.';

/** What can be missing from any answer. `native` are the policies that API servers run too. */
export function notesOnGaps(found: readonly ClusterViolations[], native: NativePolicies): readonly string[] {
  const hasGaps = ({ batch, unreadable }: ClusterViolations): boolean =>
    batch.dropped + (batch.droppedPatches ?? 0) + (batch.throttled ?? 0) + unreadable > 0;
  const incomplete = found.filter(hasGaps).map(({ cluster }) => cluster);

  return [
    incomplete.length > 0 &&
      `Some records of ${someOf(incomplete, 'clusters')} were not kept or cannot be read. \`postern report\` counts them.`,
    native.validate.length > 0 &&
      `A native copy of ${someOf(native.validate, 'policies')} denies before the function is called. Only the API server's audit log has that.`,
    native.mutate.length > 0 &&
      `A native copy of ${someOf(native.mutate, 'policies')} patches before the function is called, which leaves no record.`,
  ].filter((note) => note !== false);
}

/** A suspended mutation leaves no record, so this names all suspensions of the period. Times are in milliseconds. */
export function notesOnSuspensions(
  clusters: readonly (readonly [name: string, cluster: Cluster])[],
  since: number,
  now: number,
): readonly string[] {
  return suspensionsIn(clusters)
    .filter(({ until, endedAt = until }) => Date.parse(endedAt) >= since)
    .map((suspension) => `The policy ${describeSuspension(suspension, now)}.`);
}
