/** CEL looks like JavaScript, so authors write what they know. This table has the CEL for each such habit. */
import type { ExpressionRange } from './place.ts';

interface Habit {
  /** Functions, properties and global names. */
  readonly names?: readonly string[];
  /** Syntax that CEL cannot parse. It is searched for outside of strings and comments. */
  readonly syntax?: RegExp;
  /** What a message calls that syntax, if not by its text. */
  readonly title?: string;
  readonly help: string;
}

export const MACRO_FORM = 'a macro has its variable as the first argument: `list.all(c, …)`';

/** If several rows match the syntax of an expression, the first one counts. */
const HABITS: readonly Habit[] = [
  { names: ['includes'], help: 'write `text.contains(part)` for a string, and `item in list` for a list' },
  { names: ['length'], help: 'write `size(…)`' },
  { names: ['some'], syntax: /(?<=\.)some(?=\()/, help: 'write `list.exists(c, …)`' },
  { names: ['every', 'forEach'], syntax: /(?<=\.)(?:every|forEach)(?=\()/, help: 'write `list.all(c, …)`' },
  { names: ['reduce'], syntax: /(?<=\.)reduce(?=\()/, help: 'write `list.map(c, …).sum()`, `.min()` or `.max()`' },
  {
    syntax: /(?<=\.find\([\w\s()]{1,40})=>/,
    help: 'write `list.exists(c, …)`, or `list.filter(c, …)[0]` for the item',
  },
  { syntax: /=>|(?<![.\w])function(?=\s*\()/, help: MACRO_FORM },
  { syntax: /\?\.(?!\d)/, help: 'write `a.?b.orValue(…)`, or `a[?"b"].orValue(…)`' },
  { syntax: /\?\?/, help: 'write `a.?b.orValue(…)`' },
  { syntax: /===/, help: 'write `==`' },
  { syntax: /!==/, help: 'write `!=`' },
  { names: ['typeof'], syntax: /(?<![.\w])typeof\b/, help: 'write `type(a) == string`' },
  { names: ['concat'], syntax: /\.\.\.(?=[\w([])/, help: 'join lists or strings with `+`' },
  { syntax: /\$\{/, title: 'template strings', help: 'write `"text " + string(a)`' },
  {
    names: ['test', 'match', 'RegExp'],
    syntax: /(?<=(?:^|[(!&|,])\s{0,40})\/[^/\n]+\//,
    title: 'literals for regular expressions',
    help: 'write `text.matches("^pattern$")`',
  },
  { syntax: /(?<![.\w])(?:const|let|var)(?=\s+\w+\s*=)/, help: 'define it under `spec.variables`' },
  { syntax: /(?<![.\w])if(?=\s*\()/, help: 'write `condition ? a : b`' },
  { syntax: /(?<![.\w])return(?=\s+[\w!(])/, help: 'write only the expression' },
  { names: ['undefined', 'hasOwnProperty', 'hasOwn'], help: 'write `has(a.b)`, or `"key" in a`' },
  { names: ['keys', 'values', 'entries'], help: 'a macro on a map gets its keys: `a.all(key, a[key] != "")`' },
  { names: ['toLowerCase'], help: 'write `lowerAscii()`' },
  { names: ['toUpperCase'], help: 'write `upperAscii()`' },
  { names: ['toString', 'String'], help: 'write `string(…)`' },
  { names: ['parseInt', 'parseFloat', 'Number'], help: 'write `int(…)` or `double(…)`' },
  { names: ['substr'], help: 'write `substring(start, end)`' },
  { names: ['replaceAll'], help: 'write `replace`, which replaces each occurrence' },
  { names: ['flat', 'flatMap'], help: 'write `list.map(c, …).flatten()`' },
  { names: ['at'], help: 'write `list[0]`, or `list[size(list) - 1]`' },
  { names: ['Array', 'isArray'], help: 'write `type(a) == list`' },
  { names: ['Math'], help: 'write `[a, b].max()` or `[a, b].min()`' },
];

/** Returns the CEL for a function, a property or a global name of JavaScript. */
export function helpForJavaScriptName(name: string): string | undefined {
  return HABITS.find(({ names }) => names?.includes(name))?.help;
}

/** An expression that does not parse has no tree. A string that is not closed ends with its line. */
const STRING_OR_COMMENT = /\/\/.*|("""|''')[\s\S]*?\1|"(?:\\.|[^"\\\n])*"?|'(?:\\.|[^'\\\n])*'?/g;

/**
 * Explains an expression that does not parse, if it has syntax of JavaScript. The parser's own error can be far from the
 * cause: it takes `a?.b == 1` for the start of a `? :`, and fails only at the end.
 */
export function explainJavaScriptSyntax(
  source: string,
): (ExpressionRange & { readonly message: string; readonly help: string }) | undefined {
  const code = source.replace(STRING_OR_COMMENT, (text) => '"'.repeat(text.length));

  for (const { syntax, title, help } of HABITS) {
    const found = syntax?.exec(code);
    if (!found) continue;

    const message = `CEL does not have ${title ?? `\`${found[0]}\``}`;
    return { start: found.index, end: found.index + found[0].length, message, help };
  }
  return undefined;
}
