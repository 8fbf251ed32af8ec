/** Diagnostics for terminals and for reports. */

import { type Diagnostic, position, renderDiagnostic, type Span } from '#engine/diagnostics';
import { DAY_MS, groupsOf, plural } from '#engine/values';
import { type Io, paint } from './io.ts';
import { shortMessage } from './short-lists.ts';

/** Up to so many alike warnings are each printed. Each takes seven lines. */
const MAX_ALIKE = 3;

/**
 * Prints diagnostics with their places in the source, then their number. A warning that many policies share is printed
 * once, unless `showsEach` is set. With `showsCodes` they begin `warning[no-binding]`.
 */
export function printDiagnostics(
  diagnostics: readonly Diagnostic[],
  io: Io,
  { showsCodes = false, showsEach = false } = {},
): void {
  const shared = showsEach ? [] : findSharedWarnings(diagnostics);
  const repeats = new Set(shared.flatMap((group) => group.slice(1)));

  for (const diagnostic of diagnostics.filter((candidate) => !repeats.has(candidate))) {
    const colour = diagnostic.severity === 'error' ? 'red' : 'yellow';
    const word = showsCodes ? `${diagnostic.severity}[${diagnostic.code}]:` : `${diagnostic.severity}:`;
    const text = renderDiagnostic({
      ...withExpiryDate(diagnostic, io.now()),
      message: shortMessage(diagnostic),
    }).replace(/\b(error|warning):/, () => paint({ colours: io.errorColours }, colour, word));
    const count = shared.find(([first]) => first === diagnostic)?.length;
    const note = count ? `\n  note: ${count} places have such a warning; \`postern lint\` shows each` : '';
    io.err(`${text}${note}\n\n`);
  }
  const errors = diagnostics.filter(({ severity }) => severity === 'error').length;
  const warnings = diagnostics.length - errors;
  if (diagnostics.length > 0) io.err(`${plural(errors, 'error')}, ${plural(warnings, 'warning')}\n`);
}

/** Returns the large groups of warnings in files that differ only in their place, and in the names that they quote. */
function findSharedWarnings(diagnostics: readonly Diagnostic[]): readonly (readonly Diagnostic[])[] {
  const warnings = diagnostics.filter(({ severity, span }) => severity === 'warning' && span);
  return groupsOf(warnings, ({ code, message }) => `${code} ${message.replace(/`[^`]*`/g, '')}`).filter(
    ({ length }) => length > MAX_ALIKE,
  );
}

/** Adds the date to write to the help about `expires: 14d`. `now` is in milliseconds since the epoch. */
export function withExpiryDate({ expiresInMs, ...diagnostic }: Diagnostic, now: number): Diagnostic {
  if (expiresInMs === undefined) return diagnostic;

  const end = new Date(now + expiresInMs).toISOString();
  const written = expiresInMs % DAY_MS === 0 ? end.slice(0, 'YYYY-MM-DD'.length) : end.replace(/\.\d+Z$/, 'Z');
  return { ...diagnostic, help: `${diagnostic.help}: \`expires: ${written}\`` };
}

const WITHOUT_EFFECT = [
  'no-binding',
  'no-policy',
  'exception-without-policy',
  'impossible-name',
  'unknown-annotation',
  'unknown-cluster',
  'duplicate-key',
  'invisible-character',
  'invisible-indent',
];

export function isWithoutEffect({ code }: Diagnostic): boolean {
  return WITHOUT_EFFECT.includes(code);
}

/**
 * Prints which documents and fields do not apply where they seem to, and then all of `more`. For verbs that leave the other warnings
 * to `postern lint`.
 */
export function printWithoutEffect(diagnostics: readonly Diagnostic[], io: Io, more: readonly Diagnostic[] = []): void {
  const found = diagnostics.filter(isWithoutEffect);
  printDiagnostics([...found, ...more], io);
}

/** A diagnostic for reports in JSON. */
export function plain({ span, fix, lists: _, expiresInMs: __, ...rest }: Diagnostic): object {
  return { ...rest, ...(span ? { place: spanToFilePosition(span) } : {}), ...(fix ? { fixable: true } : {}) };
}

/** File, line and column in the outermost source. */
export function spanToFilePosition(span: Span): {
  readonly file: string;
  readonly line: number;
  readonly column: number;
} {
  let outermost = span.source;
  while (outermost.parent) outermost = outermost.parent.source;
  const { line, column } = position(span.source, span.start);
  return { file: outermost.name, line, column };
}
