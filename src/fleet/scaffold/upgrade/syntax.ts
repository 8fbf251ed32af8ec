/** Checks that a merge has left a TOML or JSON file valid. `mergeYaml` does that for YAML. */
import { extname } from 'node:path';
import { parse as parseToml } from 'smol-toml';
import { parseDocument } from 'yaml';
import type { MergedText } from '#authoring/files';
import { markDifferences } from '#authoring/files/conflict-markers.ts';

/** The parsers by the extension of a file. Each throws for an invalid text. */
const PARSERS: Readonly<Record<string, (text: string) => unknown>> = {
  '.toml': parseToml,
  '.json': parseStrictJson,
};

/**
 * Turns a clean merge into a conflict if the user's file was valid and the result is not. Git merges by lines, so it
 * adds a table that the file has further down.
 */
export function withSyntaxCheck(name: string, yours: string, merged: MergedText): MergedText {
  const parse = PARSERS[extname(name)];
  if (!parse || merged.hasConflict || isValid(merged.text, parse) || !isValid(yours, parse)) return merged;

  return { text: markDifferences(withFinalLineBreak(yours), withFinalLineBreak(merged.text)), hasConflict: true };
}

/** `JSON.parse` takes the last of two equal keys, which would drop one side's value without a word. */
function parseStrictJson(text: string): void {
  JSON.parse(text);

  const repeated = parseDocument(text).errors.find(({ code }) => code === 'DUPLICATE_KEY');
  if (repeated) throw repeated;
}

function isValid(text: string, parse: (text: string) => unknown): boolean {
  try {
    parse(text);
    return true;
  } catch {
    return false;
  }
}

function withFinalLineBreak(text: string): string {
  return text.endsWith('\n') ? text : `${text}\n`;
}
