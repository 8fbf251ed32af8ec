/**
 * Reads what the author of a template wrote for people, so that the imported policy keeps it: the comments of its
 * rules, and the title and description of its package.
 */

import { readYaml } from '#compiler/manifest';
import { isObject, type JsonObject } from '#engine/values';
import type { Input } from '../input.ts';
import type { RegoLine } from './syntax/ast.ts';
import { parseModule } from './syntax/parse.ts';

interface Line {
  /** From 1. */
  readonly line: number;
  /** Without the `#` and one space after it. */
  readonly text: string;
}

/** Matches a string, a comment or a line break. Strings are matched so that a `#` in one starts no comment. */
const STRING_OR_COMMENT = /"[^"\\\n]*(?:\\.[^"\\\n]*)*"|`[^`]*`|#[^\n]*|\n/g;
/** Directives for a linter, and lines that only separate others. */
const NOT_FOR_PEOPLE = /^\s*regal ignore:|^[\W_]*$/;

function commentsIn(text: string): readonly Line[] {
  const comments: Line[] = [];
  let line = 1;
  for (const [found] of text.matchAll(STRING_OR_COMMENT)) {
    if (found.startsWith('#')) comments.push({ line, text: found.replace(/^#+ ?/, '').trimEnd() });
    line += found.split('\n').length - 1;
  }
  return comments;
}

/**
 * Drops the lines of `# METADATA` blocks, which are YAML, apart from the title and description of a rule. Those of the
 * package become annotations instead (`packageMetadata`).
 */
function withoutMetadata(comments: readonly Line[], packageLine: number): readonly Line[] {
  let blockEnd = -1;
  let isKept = false;
  return comments.filter(({ line, text }) => {
    if (text !== 'METADATA' && line !== blockEnd + 1) return true;
    blockEnd = line;
    // An indented line belongs to the key above it.
    if (!/^\s/.test(text)) isKept = line > packageLine && /^(?:title|description):/.test(text);
    return isKept;
  });
}

/**
 * Groups a module's comments by the first line of the rule that they stand above or inside. Those that belong to no
 * rule, such as those above `package`, are under 0.
 */
function commentsByRule(source: Input): ReadonlyMap<number, readonly string[]> {
  const lines = source.string().split('\n');
  const starts = parseModule(source).rules.map(({ clauses }) => clauses[0].place.line);
  const packageLine = lines.findIndex((text) => /^\s*package\s/.test(text)) + 1;

  // For each line, the next one that has code.
  const nextCode = lines.map((_, index) => index + 1);
  for (let index = lines.length - 2; index >= 0; index--)
    if (/^\s*(?:#|$)/.test(lines[index] ?? '')) nextCode[index] = nextCode[index + 1] ?? 0;
  const byRule = new Map<number, string[]>();

  for (const { line, text } of withoutMetadata(commentsIn(source.string()), packageLine)) {
    const code = nextCode[line - 1] ?? line;
    const rule = line < packageLine ? 0 : (starts.findLast((start) => start <= code) ?? 0);
    const texts = byRule.get(rule) ?? [];
    texts.push(text);
    byRule.set(rule, texts);
  }

  return byRule;
}

/**
 * Returns a function that gives the comments of the rules which begin at some places, one on each line. Line 0 stands
 * for the package. It parses each module once.
 */
export function commentReader(): (places: readonly RegoLine[]) => string {
  const modules = new Map<Input, ReturnType<typeof commentsByRule>>();
  const commentsAt = ({ source, line }: RegoLine): readonly string[] => {
    const module = modules.get(source) ?? commentsByRule(source);
    modules.set(source, module);
    return (module.get(line) ?? []).filter((text) => !NOT_FOR_PEOPLE.test(text));
  };
  return (places) => [...new Set(places.flatMap(commentsAt))].join('\n');
}

/**
 * Parses the `# METADATA` block above `package` (https://www.openpolicyagent.org/docs/policy-language#metadata). The
 * result is empty unless that is a valid YAML map.
 */
export function packageMetadata(source: Input): JsonObject {
  const [, block = ''] = /^# ?METADATA\s*\n((?:#.*\r?\n)+)\s*package\s/m.exec(source.string()) ?? [];
  const [document] = readYaml({ name: 'METADATA', text: block.replace(/^# ?/gm, '') }).documents;
  return isObject(document?.value) ? document.value : {};
}

/** Removes the comments from Rego. A `#` inside of a string stays. */
export function withoutComments(text: string): string {
  return text.replace(STRING_OR_COMMENT, (found) => (found.startsWith('#') ? '' : found));
}
