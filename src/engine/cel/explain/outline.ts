/**
 * An expression as its author wrote it: a macro is one part, not the loop that it becomes, and a chain of `&&` or `||` is one part with
 * all its terms. Each part has the stored code that computes it.
 */
import type { Dialect } from '../dialect.ts';
import { type Code, type EncodedExpression, OP } from '../plan/code.ts';
import { type Call, children, type Expr, type ParsedExpr } from '../syntax/ast.ts';
import { parse } from '../syntax/parser.ts';
import { type Range, rangesIn } from './spans.ts';

export interface Outline extends Range {
  /** The same for each outline of the same text. */
  readonly id: number;
  /**
   * Which parts an evaluation needs. `and`, `or`: up to the first one that decides. `choice`: the condition, then one of the two others.
   * `fallback`: the second one if the first is none. `loop`, `optional`: the list or the optional, then `body` for what is in it.
   * `plain`: all.
   */
  readonly kind: 'and' | 'or' | 'choice' | 'fallback' | 'loop' | 'optional' | 'plain';
  /** The text without line breaks. */
  readonly text: string;
  /** Whether the text says everything: a constant, a name, or a list of such. */
  readonly isObvious: boolean;
  readonly code: Code;
  readonly parts: readonly Outline[];
  /** The body of a macro with variables. */
  readonly body?: OutlineBody;
}

export interface OutlineBody {
  readonly macro: string;
  readonly variables: readonly string[];
  readonly parts: readonly Outline[];
  /** Whether the first part decides about an item: that of `all`, `exists`, `filter`, … */
  readonly hasCondition: boolean;
}

/** The outline of a compiled expression; `undefined` when the text and the code do not belong together. */
export function outlineOf(source: string, code: EncodedExpression, dialect: Dialect): Outline | undefined {
  const result = parse(source, dialect);
  return 'parsed' in result ? new Outliner(result.parsed, code[1]).outline(result.parsed.expr) : undefined;
}

class Outliner {
  readonly #parsed: ParsedExpr;
  readonly #rangeOf: (expr: Expr) => Range;
  readonly #codes = new Map<Expr, Code>();

  constructor(parsed: ParsedExpr, code: Code) {
    this.#parsed = parsed;
    this.#rangeOf = rangesIn(parsed);
    this.#pair(parsed.expr, code);
  }

  /** The code has the nodes of the parsed tree. Only a name with dots can be one node in the code and several in the tree. */
  #pair(expr: Expr, code: Code): void {
    this.#codes.set(expr, code);
    const codes = childrenOf(code);
    // `optional` in `optional.of(x)` is a part of the function's name.
    const inner = children(expr).slice(isNamespaced(expr) ? 1 : 0);
    if (inner.length === codes.length) inner.forEach((child, index) => void this.#pair(child, codes[index] ?? null));
  }

  outline(expr: Expr): Outline | undefined {
    const code = this.#codes.get(expr);
    if (code === undefined) return undefined;
    const { start, end } = this.#rangeOf(expr);
    const text = this.#parsed.source.slice(start, end).replace(/\s+/g, ' ');
    return { id: expr.id, start, end, text, code, isObvious: isObvious(expr), ...this.#shape(expr) };
  }

  #shape(expr: Expr): Pick<Outline, 'kind' | 'parts' | 'body'> {
    const macro = this.#parsed.macros.get(expr.id);
    if (macro?.kind === 'call' && macro.name !== 'has') return this.#macro(expr, macro);
    if (expr.kind === 'call') {
      const [first] = expr.args;
      if (expr.name === '_&&_') return { kind: 'and', parts: this.#all(this.#terms(expr)) };
      if (expr.name === '_||_') return { kind: 'or', parts: this.#all(this.#terms(expr)) };
      if (expr.name === '_?_:_') return { kind: 'choice', parts: this.#all(expr.args) };
      if (expr.target && first && (expr.name === 'orValue' || expr.name === 'or'))
        return { kind: 'fallback', parts: this.#all([expr.target, first]) };
    }
    return { kind: 'plain', parts: children(expr).flatMap((child) => this.#news(child, expr)) };
  }

  #macro(expr: Expr, { name, target, args }: Call): Pick<Outline, 'kind' | 'parts' | 'body'> {
    const count = expr.kind === 'comprehension' && expr.variable2 !== undefined ? 2 : 1;
    const variables = args.slice(0, count).map((arg) => (arg.kind === 'ident' ? arg.name.replace(/^\./, '') : ''));
    const inner = args.slice(count);
    return {
      kind: name === 'optMap' || name === 'optFlatMap' ? 'optional' : 'loop',
      parts: this.#all(target ? [target] : []),
      body: {
        macro: name,
        variables,
        parts: this.#all(inner),
        hasCondition: CONDITIONAL.has(name) || inner.length > 1,
      },
    };
  }

  #all(exprs: readonly Expr[]): readonly Outline[] {
    return exprs.flatMap((expr) => this.outline(expr) ?? []);
  }

  #terms(expr: Call): readonly Expr[] {
    return expr.args.flatMap((arg) => (arg.kind === 'call' && arg.name === expr.name ? this.#terms(arg) : [arg]));
  }

  /** What a part says that the one around it does not: of `a.b.c` nothing about `a.b`, of `!a` nothing about `a`. */
  #news(expr: Expr, parent: Expr): readonly Outline[] {
    const isWithin = isPath(expr) && (isPath(parent) || (parent.kind === 'select' && parent.test));
    const isLiteral = expr.kind === 'list' || expr.kind === 'map' || expr.kind === 'struct';
    const isSum = expr.kind === 'call' && expr.name === '_+_' && parent.kind === 'call' && parent.name === '_+_';
    const isNegated = parent.kind === 'call' && parent.name === '!_' && !this.#isLogical(expr);
    if (isObvious(expr)) return [];
    if ((isWithin || isLiteral || isSum || isNegated) && !this.#isMacro(expr))
      return children(expr).flatMap((child) => this.#news(child, expr));
    return this.#all([expr]);
  }

  #isMacro(expr: Expr): boolean {
    return this.#parsed.macros.has(expr.id) && !(expr.kind === 'select' && expr.test);
  }

  #isLogical(expr: Expr): boolean {
    return expr.kind === 'call' && ['_&&_', '_||_', '_?_:_'].includes(expr.name);
  }
}

/** The macros whose first argument after the variables is a condition. */
const CONDITIONAL: ReadonlySet<string> = new Set(['all', 'exists', 'exists_one', 'existsOne', 'filter']);

function isPath(expr: Expr): boolean {
  if (expr.kind === 'select') return !expr.test;
  return expr.kind === 'call' && ['_?._', '_[_]', '_[?_]'].includes(expr.name);
}

function isObvious(expr: Expr): boolean {
  if (expr.kind === 'const' || expr.kind === 'ident') return true;
  const isLiteral = expr.kind === 'list' || expr.kind === 'map' || isNamespaced(expr);
  return isLiteral && children(expr).every(isObvious);
}

function isNamespaced(expr: Expr): boolean {
  return expr.kind === 'call' && expr.target?.kind === 'ident' && expr.target.name === 'optional';
}

/** The codes of `children` of the same node. */
function childrenOf(code: Code): readonly Code[] {
  if (!Array.isArray(code)) return [];
  const list = (item: Code | undefined): readonly Code[] => (Array.isArray(item) ? item : []);
  const [op, ...items]: readonly Code[] = code;
  switch (op) {
    case OP.select:
    case OP.has:
      return items.slice(0, 1);
    case OP.call:
    case OP.method:
      return items.slice(2);
    case OP.list:
    case OP.map:
      return list(items[0]);
    case OP.struct:
      return list(items[1]).filter((_, index) => index % 2 === 1);
    case OP.comprehension:
      return [items[0] ?? null, ...items.slice(4)];
    default:
      return [];
  }
}
