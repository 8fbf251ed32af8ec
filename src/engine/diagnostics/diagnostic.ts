import { position, type Span } from './source.ts';

export type Severity = 'error' | 'warning';

/** A fault in a file: what is wrong, where, and how to correct it. */
export interface Diagnostic {
  readonly severity: Severity;
  /** The stable name of the rule, in kebab-case. */
  readonly code: string;
  /** Lower case, no full stop, user text in backticks. */
  readonly message: string;
  /** Lists of names that stand in the message with `, ` between them. A terminal may show only the first few. */
  readonly lists?: readonly (readonly string[])[];
  /** The API server's text for the same fault, if it has one. */
  readonly upstream?: string;
  /** The path of the field, as the API prints it: `spec.validations[0].expression`. */
  readonly field?: string;
  readonly span?: Span;
  /** How to correct it. */
  readonly help?: string;
  /** Set if `expires` has a duration. The compiler has no clock, so whoever prints the diagnostic adds the date. */
  readonly expiresInMs?: number;
  /** Edits that correct it without any other effect. */
  readonly fix?: readonly Edit[];
}

/** A new text for a part of a source. */
export interface Edit {
  readonly span: Span;
  readonly text: string;
}

/**
 * A diagnostic as text: the place, the message, the line with carets, and the help. Without a line break at the end.
 */
export function renderDiagnostic(diagnostic: Diagnostic): string {
  const lines: string[] = [];
  const { span } = diagnostic;
  if (!span) {
    lines.push(`${diagnostic.severity}: ${diagnostic.message}`);
  } else {
    const place = position(span.source, span.start);
    lines.push(`${outermost(span).name}:${place.line}:${place.column}: ${diagnostic.severity}: ${diagnostic.message}`);
    const gutter = String(place.line);
    const pad = ' '.repeat(gutter.length);
    const { text, column } = excerpt(place);
    const marks = Math.max(1, Math.min(span.end - span.start, text.length - column + 1));
    lines.push(` ${pad} |`);
    lines.push(` ${gutter} | ${text}`);
    lines.push(` ${pad} | ${' '.repeat(column - 1)}${'^'.repeat(marks)}`);
  }
  if (diagnostic.field) lines.push(`  field: ${diagnostic.field}`);
  if (diagnostic.help) lines.push(`  help: ${diagnostic.help}`);
  return lines.join('\n');
}

/** A longer line, such as a whole file of compact JSON, is cut. */
const LONGEST_LINE = 1_000;
/** How many characters of such a line are shown on each side of the fault. */
const CONTEXT = 60;

interface LinePlace {
  readonly text: string;
  /** From 1. */
  readonly column: number;
}

function excerpt({ text, column }: LinePlace): LinePlace {
  if (text.length <= LONGEST_LINE) return { text, column };

  const start = Math.max(0, column - 1 - CONTEXT);
  const end = column - 1 + CONTEXT;
  const before = start > 0 ? '…' : '';
  const after = end < text.length ? '…' : '';
  return { text: before + text.slice(start, end) + after, column: column - start + before.length };
}

function outermost(span: Span): { readonly name: string } {
  let source = span.source;
  while (source.parent) source = source.parent.source;
  return source;
}
