/** Tells whether a file still has what an import wrote. */

import { createHash } from 'node:crypto';
import { Lexer } from 'yaml';
import { readYaml } from '#compiler/manifest';
import { canonicalJson } from '#runtime/bundle';

/** The digests of the texts that an import has written or offered, for each path below the folder. */
export type Digests = ReadonlyMap<string, readonly string[]>;

/** Git may check a file out with other line ends, which does not count as an edit. */
export function digestOfText(text: string): string {
  return createHash('sha256').update(text.replaceAll('\r\n', '\n')).digest('hex').slice(0, 16);
}

/** Returns a digest of a YAML file's values and comments, which no formatter changes. Any other file counts as text. */
export function digestOfContent(path: string, text: string): string {
  if (path.endsWith('.txt')) return digestOfText(text);

  const { documents, diagnostics } = readYaml({ name: path, text: text.replaceAll('\r\n', '\n') });
  const remarks = [...diagnostics, ...documents.flatMap((document) => document.remarks)];
  if (remarks.some(({ severity }) => severity === 'error')) return digestOfText(text);

  const tokens = text.includes('#') ? [...new Lexer().lex(text)] : [];
  const comments = tokens.filter((token) => token.startsWith('#')).map((comment) => comment.slice(1).trim());
  return digestOfText(canonicalJson([documents.map(({ value }) => value), comments.sort()]));
}

/** A record of format 1 has digests of texts. Replaces each that one of these files explains by that of its content. */
export function withContentDigests(digests: Digests, files: Iterable<readonly [string, string]>): Digests {
  const known = new Map([...files].map(([path, text]) => [digestOfText(text), digestOfContent(path, text)]));
  return new Map([...digests].map(([path, list]) => [path, list.map((digest) => known.get(digest) ?? digest)]));
}
