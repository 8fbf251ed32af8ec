/** What the author of a template wrote for people: the comments of its rules, and the title and description of its package. */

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

/** A `# METADATA` block is YAML. Only its title and description are for people, and those of the package become annotations. */
function withoutMetadata(comments: readonly Line[], packageLine: number): readonly Line[] {
  let [blockEnd, isKept] = [-1, false];
  return comments.filter(({ line, text }) => {
    if (text !== 'METADATA' && line !== blockEnd + 1) return true;
    blockEnd = line;
    if (!/^\s/.test(text)) isKept = line > packageLine && /^(?:title|description):/.test(text);
    return isKept;
  });
}

/** By the first line of each rule: the comments above it and inside it. Those above `package` are under 0. */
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

/** Gives the comments of the rules that begin at some places, one a line. Each module is read once. */
export function commentReader(): (places: readonly RegoLine[]) => string {
  const modules = new Map<Input, ReturnType<typeof commentsByRule>>();
  const commentsAt = ({ source, line }: RegoLine): readonly string[] => {
    const module = modules.get(source) ?? commentsByRule(source);
    modules.set(source, module);
    return (module.get(line) ?? []).filter((text) => !NOT_FOR_PEOPLE.test(text));
  };
  return (places) => [...new Set(places.flatMap(commentsAt))].join('\n');
}

/** The `# METADATA` block above `package` (https://www.openpolicyagent.org/docs/policy-language#metadata). Empty unless it is valid YAML. */
export function packageMetadata(source: Input): JsonObject {
  const [, block = ''] = /^# ?METADATA\s*\n((?:#.*\r?\n)+)\s*package\s/m.exec(source.string()) ?? [];
  const [document] = readYaml({ name: 'METADATA', text: block.replace(/^# ?/gm, '') }).documents;
  return isObject(document?.value) ? document.value : {};
}

/** The Rego with its strings, but without its comments. */
export function withoutComments(text: string): string {
  return text.replace(STRING_OR_COMMENT, (found) => (found.startsWith('#') ? '' : found));
}
