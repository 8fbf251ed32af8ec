/**
 * Finds the Namespaces that the parser may have lost, by the text of their faulty documents.
 *
 * Each is returned as a placeholder that the API server would refuse. A simulated cluster then assumes nothing about
 * its labels, unless it also has a valid manifest of that name.
 */
import type { Diagnostic } from '#engine/diagnostics';
import type { JsonObject } from '#engine/values';

/** The faults with which a document can lose an object, or its name. */
const LOSING_FAULTS = ['yaml-syntax', 'duplicate-key', 'invisible-character', 'invisible-indent'];
/** Other files have these too, such as tests with their own Namespaces. So only a Namespace at the top level counts. */
const TYPE_FAULTS = ['no-kind', 'no-api-version'];

/** Searches the documents that the diagnostics of `loadManifests` point to. */
export function findLostNamespaces(diagnostics: readonly Diagnostic[]): readonly JsonObject[] {
  let searched: Diagnostic['span'];

  return diagnostics.flatMap(({ code, span }) => {
    if (!span || !(LOSING_FAULTS.includes(code) || TYPE_FAULTS.includes(code))) return [];

    // A pasted document has a fault in each line, and is searched once.
    const { source, start } = span;
    if (searched?.source === source && searched.start < start && start <= searched.end) return [];

    // A fault at the end of a document has the offset of the next `---`.
    const end = source.text.indexOf('\n---', start - 1) + 1 || source.text.length;
    searched = { source, start: source.text.lastIndexOf('\n---', start - 2) + 1, end };

    const text = source.text.slice(searched.start, end);
    return LOSING_FAULTS.includes(code) || /^kind: *Namespace\b/im.test(text) ? guessNamespaces(text) : [];
  });
}

/** Takes each `name` between `kind: Namespace` and the next `kind`. Without `metadata`, that is only a reference. */
export function guessNamespaces(text: string): readonly JsonObject[] {
  const [, ...afterKinds] = withoutEmbeddedText(text).split(/\bkind["']?\s*:/i);

  return afterKinds
    .filter((part) => /^\s*["']?Namespace\b/.test(part) && part.includes('metadata'))
    .flatMap((part) => [...part.matchAll(/[\s{,]["']?name["']?\s*:\s*["']?([a-z\d-]+)(?=[\s"',}]|$)/g)])
    .map(([, name = '']) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels: 'unreadable' } }));
}

/** A line that begins a block scalar, such as `  - script: |-`. The groups are all before its key, and the key. */
const BLOCK_HEADER = /^([ -]*)([^\s#].*: +)?(?:[&!]\S+ +)*[|>][-+\d]{0,2}(?: +#.*)?\s*$/;
/** A string in quotes, on one line, that is the value of a key. */
const QUOTED_VALUE = /: *(?:"(?:[^"\\\n]|\\.)*"|'(?:[^'\n]|'')*')/g;

/** Removes what can only tell of an object: block scalars, lines of comments, and quoted values that have a `kind`. */
function withoutEmbeddedText(text: string): string {
  const kept: string[] = [];
  let headerIndent = Number.POSITIVE_INFINITY;

  for (const line of text.split('\n')) {
    const indent = line.search(/[^ ]/);
    if (/^\s*(?:#|$)/.test(line) || indent > headerIndent) continue;

    headerIndent = findBlockIndent(line);
    kept.push(line.replace(QUOTED_VALUE, (value) => (/\bkind\W*:/.test(value) ? ': ""' : value)));
  }
  return kept.join('\n');
}

/** Returns the column of the key or dash whose block scalar the line begins. Infinite for any other line. */
function findBlockIndent(line: string): number {
  const [, before = '', key] = BLOCK_HEADER.exec(line) ?? [];
  if (key !== undefined) return before.length;
  return before.includes('-') ? before.lastIndexOf('-') : Number.POSITIVE_INFINITY;
}
