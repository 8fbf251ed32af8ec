/** Places in the documents of the playground. */
import { type Diagnostic, lineOf, type Span } from '#engine/diagnostics';
import type { DocumentProblem, DocumentRange } from './answer.ts';
import type { DocumentName } from './situation.ts';

/** The place of a span in the document that contains its text. */
export function spanToDocumentRange(span: Span, document: DocumentName): DocumentRange & { readonly line: number } {
  let { source, start, end } = span;
  while (source.parent) {
    const { source: parent, offset } = source.parent;
    [source, start, end] = [parent, offset(start), offset(end)];
  }
  return { document, from: start, to: end, line: lineOf(source, start) };
}

const LOOK_ABOVE =
  'The mistake can be above this line: look for a missing colon, a colon without a space after it, or an open quote.';

export function problemOf(
  { severity, code, message, help, span }: Diagnostic,
  document: DocumentName,
): DocumentProblem {
  const place = span ? spanToDocumentRange(span, document) : startOf(document);

  // A parser notices such a mistake only where the text stops making sense, so the line before is marked too.
  if (span && code === 'yaml-syntax' && help === undefined && !span.source.parent) {
    const lineBefore = /\S.*\n.*$/.exec(span.source.text.slice(0, place.from).slice(-1_000));
    return { ...place, from: place.from - (lineBefore?.[0].length ?? 0), severity, message, help: LOOK_ABOVE };
  }
  return { ...place, severity, message, ...(help === undefined ? {} : { help }) };
}

export function startOf(document: DocumentName): DocumentRange & { readonly line: number } {
  return { document, from: 0, to: 0, line: 1 };
}
