/**
 * Does the part of an import that needs no I/O: it translates the policies of one cluster or of some files, and chooses
 * the steps for the originals.
 */

import { compilePolicies } from '#compiler/compile';
import type { Manifest } from '#compiler/manifest';
import { excludedNamespacesOf, planRouting, type Routing, type RoutingOptions, replacementBy } from '#compiler/webhook';
import type { Labels } from '#engine/kubernetes';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import { memoFor } from '#engine/values';
import type { ImportEntry } from './entry.ts';
import type { ParamChoices } from './errors/param-or-look-up.ts';
import { type ImportSource, identityOf } from './folder/source.ts';
import { unique } from './kinds.ts';
import { importedPolicies } from './originals/original.ts';
import { type OriginalStep, stepsFor } from './originals/steps.ts';
import { withPlaceholderNote } from './source-faults.ts';
import { collectInventory, translate } from './translate.ts';
import { forTrial } from './trial.ts';

export interface ImportTranslation {
  readonly source: ImportSource;
  /** The translation of all saved originals, without regard to `--warn`. */
  readonly whole: readonly ImportEntry[];
  /** What the import writes. */
  readonly entries: readonly ImportEntry[];
  /** The translation of the originals as they were last read. */
  readonly present: readonly ImportEntry[];
}

/** Identifies the rule or the document that an entry was made of. */
export function entryKey({ source, rule = '' }: ImportEntry): string {
  return `${identityOf(source.manifest)} ${rule}`;
}

/** Translates a source. `now` is in milliseconds since the epoch. Throws `InputError`. */
export function translateSource(
  source: ImportSource,
  warn: boolean,
  now: number,
  choices?: ParamChoices,
): ImportTranslation {
  const whole = translate(source.saved, source.isCluster, now, choices).map(withPlaceholderNote);
  const present = source.present === source.saved ? whole : translate(source.present, source.isCluster, now, choices);

  // A trial never comes back: the old engine may have lost the rule since it was last read, and nothing would deny.
  const inOldEngine = new Set(present.filter(({ refusal }) => !refusal).map(entryKey));
  const isOnTrial = (key: string): boolean => warn && inOldEngine.has(key) && !source.enforced.includes(key);
  const entries = whole.map((entry) => (isOnTrial(entryKey(entry)) ? forTrial(entry) : entry));
  return { source, whole, entries, present };
}

/** Returns the entries that are written as they are, and not for a trial. */
export function entriesPastTrial({ whole, entries }: ImportTranslation): readonly ImportEntry[] {
  return entries.filter((entry, index) => entry === whole[index] && entry.policies.length > 0);
}

/** The settings of a cluster that will run the imported policies. */
export interface TargetCluster extends Pick<RoutingOptions, 'excludedNamespaces' | 'failClosed' | 'prefilter'> {
  readonly labels?: Labels | undefined;
}

/** Chooses the steps that hold in each of the `targets`. Without any, it assumes the default namespaces. */
export type StepPlanner = (
  translation: ImportTranslation,
  targets: readonly TargetCluster[],
) => readonly OriginalStep[];

/** Creates the planner for what the `documents` would enforce: those of the import's files, and the project's params. */
export function stepPlanner(documents: readonly Manifest[], now: number): StepPlanner {
  const { compiled } = compilePolicies(documents, { checkTypes: false });
  const imported = importedPolicies(documents.map(({ object }) => object));

  return ({ source, present }, targets) => {
    const view = compiled && viewOf(compiled, { labels: targets.length === 1 ? targets[0]?.labels : {}, now });
    const enforcement = view && {
      view,
      imported,
      excluded: unique((targets.length > 0 ? targets : [{}]).flatMap(excludedNamespacesOf)),
      obstacleTo: () => undefined,
      failsOpen: ({ name }: { name: string }) =>
        targets.some((target) => replacementBy(name, 'validate', view, routingFor(view, target)).isSkippedInOutage),
    };
    return stepsFor(present, collectInventory(source.present, source.isCluster, now), enforcement, source.saved);
  };
}

const routings = memoFor<Routing>();

/** Plans a cluster's webhooks as a sync would. That is slow with a prefilter, so equal clusters share the result. */
function routingFor(view: CompiledPolicies, { labels: _, ...options }: TargetCluster): Routing {
  return routings(view, JSON.stringify(options), () => planRouting([view], options).routing);
}
