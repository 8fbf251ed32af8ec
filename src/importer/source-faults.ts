/** Finds faults of the user's files that would otherwise change an import without a word. */

import type { Diagnostic } from '#engine/diagnostics';
import { stringifyJson } from '#engine/values';
import type { ImportEntry } from './entry.ts';

/**
 * Turns the warning of a repeated top-level `kind` into an error. Such a file has two documents without `---`, and only
 * the last one was read.
 */
export function withLostDocument(diagnostic: Diagnostic): Diagnostic {
  const { code, span } = diagnostic;
  if (code !== 'duplicate-key' || !span) return diagnostic;
  const isKind = span.source.text.startsWith('\nkind:', span.start - 1);
  const help = 'the document above it is not imported: put `---` between the two';
  return isKind ? { ...diagnostic, severity: 'error', help } : diagnostic;
}

/** Kyverno's own variables also stand in `{{ }}`, but none begins with a dot. */
const HELM_PLACEHOLDER = /\{\{-?\s*\$?\.(?:Values|Release|Chart)\b[^}]*\}\}/;

/** Adds a note if the original or its policy has a placeholder of Helm as a plain string. */
export function withPlaceholderNote(entry: ImportEntry): ImportEntry {
  const [found] =
    HELM_PLACEHOLDER.exec(stringifyJson([entry.source.value, ...entry.policies.map(({ policy }) => policy)])) ?? [];
  const note = `\`${found}\` is imported as a plain string: if the file is a template of Helm, import the output of \`helm template\``;
  return found === undefined ? entry : { ...entry, notes: [...entry.notes, note] };
}
