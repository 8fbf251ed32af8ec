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

export function problemOf({ severity, message, help, span }: Diagnostic, document: DocumentName): DocumentProblem {
  const place = span ? spanToDocumentRange(span, document) : startOf(document);
  return { ...place, severity, message, ...(help === undefined ? {} : { help }) };
}

export function startOf(document: DocumentName): DocumentRange & { readonly line: number } {
  return { document, from: 0, to: 0, line: 1 };
}
