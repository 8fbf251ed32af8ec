/** Line breaking: a group stays on one line if it fits, and otherwise breaks at all its own line breaks. */

export type Doc = string | { readonly unbroken: string } | { readonly indented: readonly Doc[] } | readonly Doc[];

export const LINE: Doc = { unbroken: ' ' };
const SOFT_LINE: Doc = { unbroken: '' };

const WIDTH = 100;
/** Breaking a shorter group gains nothing. */
const SHORT = 26;

export function separated(docs: readonly Doc[], ...separator: readonly Doc[]): readonly Doc[] {
  // A loop, because `flatMap` took a tenth of the time to compile a prefilter.
  const result = docs.slice(0, 1);
  for (let index = 1; index < docs.length; index++) result.push(...separator, docs[index] as Doc);
  return result;
}

export function bracketed(open: string, docs: readonly Doc[], close: string, first: Doc = SOFT_LINE): Doc {
  return docs.length === 0
    ? open + close
    : [open, { indented: [first, ...separated(docs, ',', LINE)] }, SOFT_LINE, close];
}

export function flatText(doc: Doc): string {
  if (typeof doc === 'string') return doc;
  if ('unbroken' in doc) return doc.unbroken;
  // Appending copies no text, which counts for the prefilter: it writes every node of its trees.
  let text = '';
  for (const part of 'indented' in doc ? doc.indented : doc) text += flatText(part);
  return text;
}

export function layOut(whole: Doc): string {
  let text = '';
  const write = (doc: Doc, indent: string): void => {
    if (typeof doc === 'string') text += doc.replaceAll('\n', `\n${indent}`);
    else if ('unbroken' in doc) text += `\n${indent}`;
    else if ('indented' in doc) for (const part of doc.indented) write(part, `${indent}  `);
    else {
      const flat = flatText(doc);
      const fits = flat.length < SHORT || text.length - text.lastIndexOf('\n') + flat.length <= WIDTH;
      if (fits && !flat.includes('\n')) text += flat;
      else for (const part of doc) write(part, indent);
    }
  };
  write(whole, '');
  return text;
}
