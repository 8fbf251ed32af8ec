/** Splits Rego into tokens, and reads them one at a time. */

import { type Input, refuse } from '../../input.ts';
import { type RegoLine, withRegoLine } from './ast.ts';

export interface RegoToken {
  readonly kind: 'name' | 'number' | 'string' | 'symbol' | 'end';
  /** The token as written: a string has its quotes. */
  readonly text: string;
  readonly line: number;
  /** What stands between it and the token before: `a[0]` is a reference, but `a [0]` is two terms. */
  readonly gap: 'none' | 'space' | 'line';
}

/** The most characters of one module. */
export const MAX_LENGTH = 256 * 1024;
/** How deep terms and bodies may nest. It keeps every later pass within the stack. */
export const MAX_REGO_DEPTH = 100;

const PATTERNS: readonly (readonly [RegoToken['kind'] | 'blank', RegExp])[] = [
  ['blank', /[ \t\r\n\uFEFF]+|#[^\n]*/y],
  ['name', /[A-Za-z_]\w*/y],
  ['number', /(?:\d+(?:\.\d+)?|\.\d+)(?:[eE][-+]?\d+)?/y],
  ['string', /"[^"\\\n]*(?:\\.[^"\\\n]*)*"|`[^`]*`/y],
  ['symbol', /:=|[=!<>]=|[-+*/%&|<>=.,;:()[\]{}]/y],
];

/** Splits a module into tokens, without white space and comments. The last token is `end`. */
function tokensOf(source: Input): readonly RegoToken[] {
  const text = source.string();
  const tokens: RegoToken[] = [];
  let line = 1;
  let gap: RegoToken['gap'] = 'line';
  const fail = (reason: string): never => withRegoLine({ source, line }, () => refuse(reason));
  if (text.length > MAX_LENGTH) fail(`the module has more than ${MAX_LENGTH} characters; split it into \`libs\``);

  for (let offset = 0; offset < text.length; ) {
    const [kind, found] = matchAt(text, offset) ?? fail(unreadableReason(text.charAt(offset)));
    const breaks = found.split('\n').length - 1;
    if (kind === 'blank') gap = breaks > 0 || gap === 'line' ? 'line' : 'space';
    else {
      tokens.push({ kind, text: found, line, gap });
      gap = 'none';
    }

    line += breaks;
    offset += found.length;
  }

  return [...tokens, { kind: 'end', text: '', line, gap: 'line' }];
}

function matchAt(text: string, offset: number): readonly [RegoToken['kind'] | 'blank', string] | undefined {
  for (const [kind, pattern] of PATTERNS) {
    pattern.lastIndex = offset;
    const found = pattern.exec(text);
    if (found) return [kind, found[0]];
  }
  return undefined;
}

function unreadableReason(character: string): string {
  if (character === '$') return 'a template string has no translation; use `sprintf`';
  return /["`]/.test(character) ? 'the string does not end' : `unexpected character ${JSON.stringify(character)}`;
}

/** A cursor over the tokens of a module. Its constructor and methods throw `Unsupported`, with the line. */
export class RegoTokenReader {
  private readonly source: Input;
  private readonly tokens: readonly RegoToken[];
  private position = 0;
  private depth = 0;

  constructor(source: Input) {
    this.source = source;
    this.tokens = tokensOf(source);
  }

  get place(): RegoLine {
    return { source: this.source, line: this.peek().line };
  }

  peek(ahead = 0): RegoToken {
    return this.tokens[Math.min(this.position + ahead, this.tokens.length - 1)] as RegoToken;
  }

  next(): RegoToken {
    const token = this.peek();
    this.position++;
    return token;
  }

  /** Whether the next token is this symbol or word. */
  sees(text: string): boolean {
    return this.peek().text === text;
  }

  /** Reads the next token if it is this symbol or word. */
  takes(text: string): boolean {
    if (!this.sees(text)) return false;
    this.position++;
    return true;
  }

  /** Like `takes`, for a token that directly follows the one before it. */
  takesAttached(text: string): boolean {
    return this.peek().gap === 'none' && this.takes(text);
  }

  expect(text: string): void {
    if (!this.takes(text)) this.expected(`\`${text}\``);
  }

  name(): string {
    return this.peek().kind === 'name' ? this.next().text : this.expected('a name');
  }

  expected(what: string): never {
    const { kind, text } = this.peek();
    return this.fail(`expected ${what}, found ${kind === 'end' ? 'the end' : `\`${text.slice(0, 40)}\``}`);
  }

  fail(reason: string): never {
    return withRegoLine(this.place, () => refuse(reason));
  }

  /** Runs `read` one level of nesting deeper, and fails beyond `MAX_REGO_DEPTH`. */
  nested<Result>(read: () => Result): Result {
    if (++this.depth > MAX_REGO_DEPTH)
      this.fail(`more than ${MAX_REGO_DEPTH} levels of nesting; move a part into a rule`);
    const result = read();
    this.depth--;
    return result;
  }
}
