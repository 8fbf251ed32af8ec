/**
 * Defines an *entry*: the result of an import for one rule, constraint or other object of the old engine. It has the
 * policies that were made of it, or the reason why it is left out, and its notes for the report.
 */

import { isDeepStrictEqual } from 'node:util';
import type { CompiledPolicies } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { attempt, type Input, type NoteDifference, refuse, type Unsupported } from './input.ts';
import { unique } from './kinds.ts';
import type { ExceptionFlags } from './kyverno/exceptions/exception-flags.ts';
import type { Settings } from './kyverno/settings.ts';
import { isCostly, type KnownDifference, type NativePolicy, nativePolicy, type PolicyDraft } from './native.ts';

export interface ImportEntry {
  /** The document, or for a rule of Kyverno that rule in its document. */
  readonly source: Input;
  /** The rule, if the source has several. */
  readonly rule?: string;
  readonly policies: readonly NativePolicy[];
  readonly notes: readonly string[];
  /** The oldest minor version whose API server runs each policy. One that needs the function has none. */
  readonly kubernetes?: ReadonlyMap<string, number>;
  /** Its policies, as verify.ts has compiled them. */
  readonly compiled?: CompiledPolicies | undefined;
  /** How its policies can answer otherwise than the original. The notes have these texts too. */
  readonly differences?: readonly KnownDifference[];
  /** The `name` and `namespace` of the ConfigMap that it looks up in place of a param. */
  readonly configMap?: JsonObject;
  /** Why it must stay with the old engine. */
  readonly refusal?: Unsupported;
}

/** Everything that was given: a translation also needs exceptions, templates and definitions. */
export interface ImportInventory {
  readonly documents: readonly Input[];
  readonly definitions: readonly JsonObject[];
  /** The definitions are all that a cluster has. */
  readonly isComplete: boolean;
  readonly settings: Settings;
  /** Absent if Kyverno's flags are not known. */
  readonly exceptionFlags?: ExceptionFlags | undefined;
  /** Whether ConfigMaps are looked up, so that none becomes a param. */
  readonly looksUpConfigMaps?: boolean;
  /** The time of the import, in milliseconds since the epoch. */
  readonly now: number;
}

/**
 * Returns a document's group and kind, such as `kyverno.io/ClusterPolicy`. The core group gives its version instead:
 * `v1/Namespace`.
 */
export function groupKind({ manifest }: Input): string {
  return `${manifest.apiVersion.split('/')[0]}/${manifest.kind}`;
}

/** Returns the documents whose `groupKind` is `wanted`. */
export function documentsOf({ documents }: ImportInventory, wanted: string): readonly Input[] {
  return documents.filter((document) => groupKind(document) === wanted);
}

/**
 * Returns the first of several copies of a document, or `undefined` if there is none. Throws `Unsupported` if they
 * differ at the path, because the files then do not say which one the cluster has.
 */
export function onlyVersion(copies: readonly Input[], ...path: Parameters<Input['at']>): Input | undefined {
  const [first] = copies;
  const other = copies.find((copy) => !isDeepStrictEqual(copy.at(...path).value, first?.at(...path).value));
  if (!other) return first;

  return other.refuse(
    `the files have different versions of the ${other.manifest.kind} ${other.manifest.name}: give only the one that the cluster has`,
  );
}

/** Returns the `spec` of a document, and refuses an unknown field beside it. */
export function readSpec(document: Input): Input {
  return document.fields(['spec'], ['apiVersion', 'kind', 'metadata', 'status']).spec;
}

/** Translates a whole document. Throws `Unsupported`. */
export type FrontEnd = (document: Input, inventory: ImportInventory, note: NoteDifference) => readonly PolicyDraft[];

const COST_NOTE =
  "its loops can exceed CEL's cost limit for a large object, such as 10 containers with 200 variables each, or among 3,000 stored objects. The failure policy then decides: test it with your largest";

/**
 * Runs a translation, and writes its drafts as native policies. If it is refused, the entry has that refusal, and no
 * policies or notes.
 */
export function entryOf(source: Input, translate: (note: NoteDifference) => readonly PolicyDraft[]): ImportEntry {
  const notes: string[] = [];
  return attempt<ImportEntry>(
    () => {
      const drafts = source.within(() => translate((text) => notes.push(text)));
      const policies = source.within(() => drafts.map(nativePolicy));
      const differences = drafts.flatMap((draft) => draft.differences ?? []);
      notes.push(...drafts.flatMap(endingNotes), ...differences.map(({ text }) => text));
      return { source, policies, differences, notes: unique(drafts.some(isCostly) ? [...notes, COST_NOTE] : notes) };
    },
    (refusal) => ({ source, policies: [], notes: [], refusal }),
  );
}

function endingNotes({ conditions = [] }: PolicyDraft): readonly string[] {
  return conditions.flatMap(({ ending }) =>
    ending
      ? `the exception ${ending.source.manifest.name} ends at ${ending.expires}, so it becomes a document of kind Exception`
      : [],
  );
}

/** The prefixes by which the message of a refusal names its category. */
const CATEGORY = /^(generate|cleanup|\w+ signatures|mutate existing|background scan|look-up|expansion|Rego):/;

/** Says why something is left out in a word or two, for the summary of the report. */
export function categoryOf({ message }: Unsupported): string {
  return CATEGORY.exec(message)?.[1] ?? 'rewrite by hand';
}

/** Builds the entry for something that is left out for this reason. */
export function leftOut(source: Input, reason: string): ImportEntry {
  return entryOf(source, () => refuse(reason));
}
