/** The parser: a method for each rule of cel-go's grammar, from the loosest operator to the literal. */
import type { Dialect } from '../dialect.ts';
import type { Issue } from '../issues.ts';
import { codePoints } from '../values/size.ts';
import type { Call, Expr, MapEntry, ParsedExpr, StructField } from './ast.ts';
import { readLiteralToken } from './literal-values.ts';
import { expandMacro, MacroError } from './macros.ts';
import { MAX_DEPTH, NodeFactory, ParserLimitExceeded } from './nodes.ts';
import { SyntaxFailure, TokenReader } from './token-reader.ts';
import {
  BINARY_OPERATORS,
  LITERAL_WORDS,
  OPERAND_STARTS,
  PRODUCTS,
  RELATIONS,
  RESERVED,
  SUMS,
  type Token,
  type TokenKind,
} from './tokens.ts';

/** A limit of cel-go's parser. */
const MAX_CODE_POINTS = 100_000;

/** What a field of a struct literal begins with. */
const FIELD_NAMES: readonly TokenKind[] = ['IDENTIFIER', 'ESC_IDENTIFIER'];

export type ParseResult = { readonly parsed: ParsedExpr } | { readonly issues: readonly Issue[] };

/** Parses an expression and expands its macros. Collects all syntax errors. */
export function parse(source: string, dialect: Dialect = {}): ParseResult {
  const size = codePoints(source);
  if (size > MAX_CODE_POINTS) {
    return { issues: [{ offset: undefined, code: 'expression-too-long', size, limit: MAX_CODE_POINTS }] };
  }
  const parser = new Parser(source, dialect);
  try {
    const expr = parser.start();
    if (parser.issues.length > 0) return { issues: parser.issues };
    return { parsed: { source, expr, offsets: parser.nodes.offsets, macros: parser.macros } };
  } catch (error) {
    if (error instanceof ParserLimitExceeded) return { issues: [{ offset: undefined, ...error.fault }] };
    throw error;
  }
}

class Parser {
  readonly issues: Issue[];
  readonly nodes = new NodeFactory();
  readonly macros = new Map<number, Expr>();
  readonly #tokens: TokenReader;
  readonly #dialect: Dialect;
  #nesting = 0;
  /** The number of lists, maps, structs, parentheses and global calls around the present token. */
  #primaries = 0;
  /** Whether a fault ended the last brackets. */
  #isCutShort = false;

  constructor(source: string, dialect: Dialect) {
    this.#dialect = dialect;
    this.#tokens = new TokenReader(source);
    this.issues = this.#tokens.issues;
  }

  start(): Expr {
    const expr = this.#expr();
    const found = this.#tokens.peek();
    if (found.kind !== 'EOF') {
      const code = this.#tokens.peek(1).kind === 'EOF' ? 'extraneous-token' : 'mismatched-token';
      this.#tokens.report({ code, found, expected: ['EOF'] });
    }
    return expr;
  }

  #call(id: number, name: string, args: readonly Expr[], counted = true): Call {
    return this.nodes.measured({ kind: 'call', id, name, target: undefined, args }, args, counted);
  }

  /** Takes the place of an expression that could not be parsed. */
  #placeholder(): Expr {
    return { kind: 'const', id: this.nodes.newId(this.#tokens.peek().start), value: null };
  }

  #expr(): Expr {
    if (++this.#nesting > MAX_DEPTH) throw new ParserLimitExceeded({ code: 'expression-too-nested', limit: MAX_DEPTH });
    try {
      const condition = this.#disjunction();
      const question = this.#tokens.take('?');
      if (!question) return condition;
      const id = this.nodes.newId(question.start);
      const branch = (): Expr => {
        const first = this.#disjunction();
        this.#tokens.expect(':');
        return first;
      };
      const yes = this.#part(id, () => this.#tokens.within([':'], branch));
      return this.#call(id, '_?_:_', [condition, yes, this.#expr()]);
    } catch (failure) {
      if (!(failure instanceof SyntaxFailure) || this.#closes(failure)) throw failure;
      this.#tokens.recover();
      return this.#rest(failure.partial);
    } finally {
      this.#nesting--;
    }
  }

  /** Runs a rule that is part of a node. After a fault in it, the node stands for what was read. */
  #part<T>(id: number, rule: () => T): T {
    try {
      return rule();
    } catch (failure) {
      if (failure instanceof SyntaxFailure) failure.partial = { kind: 'const', id, value: null };
      throw failure;
    }
  }

  /** What follows a syntax error can be an operator with its right side, whose errors are reported too. */
  #rest(partial: Expr | undefined): Expr {
    if (!BINARY_OPERATORS.has(this.#tokens.peek().kind)) return partial ?? this.#placeholder();
    this.#tokens.next();
    return this.#expr();
  }

  /** Whether a fault ends the innermost brackets. */
  #closes({ atDot }: SyntaxFailure): boolean {
    return atDot && this.#primaries > 0;
  }

  /** Runs a rule inside of brackets. `onFault` gets what was read before a fault that ends them. */
  #inBrackets<T>(followers: readonly TokenKind[], rule: () => T, onFault: (partial: Expr) => T): T {
    try {
      return this.#tokens.within(followers, rule);
    } catch (failure) {
      if (!(failure instanceof SyntaxFailure) || !this.#closes(failure)) throw failure;
      this.#isCutShort = true;
      return onFault(failure.partial ?? this.#placeholder());
    }
  }

  #disjunction(): Expr {
    return this.#logical('||', '_||_', () => this.#logical('&&', '_&&_', () => this.#relation()));
  }

  /** Chains of `&&` and `||` become balanced trees, as in cel-go. */
  #logical(kind: TokenKind, name: string, operand: () => Expr): Expr {
    const first = operand();
    if (this.#tokens.peek().kind !== kind) return first;
    const terms = [first];
    const ids: number[] = [];
    for (let token = this.#tokens.take(kind); token; token = this.#tokens.take(kind)) {
      const id = this.nodes.newId(token.start);
      ids.push(id);
      terms.push(this.#part(id, operand));
    }
    return this.#balance(name, terms, ids, 0, ids.length - 1);
  }

  #balance(name: string, terms: readonly Expr[], ids: readonly number[], low: number, high: number): Expr {
    const middle = Math.floor((low + high + 1) / 2);
    const left = middle === low ? terms[middle] : this.#balance(name, terms, ids, low, middle - 1);
    const right = middle === high ? terms[middle + 1] : this.#balance(name, terms, ids, middle + 1, high);
    return this.#call(ids[middle] as number, name, [left as Expr, right as Expr], false);
  }

  #binary(operators: ReadonlyMap<TokenKind, string>, operand: () => Expr): Expr {
    let left = operand();
    for (let name = operators.get(this.#tokens.peek().kind); name; name = operators.get(this.#tokens.peek().kind)) {
      const id = this.nodes.newId(this.#tokens.next().start);
      left = this.#call(id, name, [left, this.#part(id, operand)]);
    }
    return left;
  }

  #relation(): Expr {
    return this.#binary(RELATIONS, () => this.#binary(SUMS, () => this.#binary(PRODUCTS, () => this.#unary())));
  }

  #unary(): Expr {
    const { kind, start } = this.#tokens.peek();
    if (kind === '!') return this.#signs('!', '!_', start);
    if (kind === '-' && !this.#signedNumber()) return this.#signs('-', '-_', start);
    return this.#member();
  }

  #signedNumber(): boolean {
    const { kind } = this.#tokens.peek(1);
    return this.#tokens.peek().kind === '-' && (kind === 'NUM_INT' || kind === 'NUM_FLOAT');
  }

  #signs(kind: '!' | '-', name: string, start: number): Expr {
    let count = 0;
    while (this.#tokens.take(kind)) count++;
    this.#checkSigned(kind);
    const operand = this.#member();
    return count % 2 === 0 ? operand : this.#call(this.nodes.newId(start), name, [operand], false);
  }

  /** A token after signs that cannot start a member has errors of its own. */
  #checkSigned(kind: '!' | '-'): void {
    const found = this.#tokens.peek();
    const expected = [...OPERAND_STARTS];
    if (kind === '!') {
      if (found.kind === '-' && !this.#signedNumber()) {
        this.#tokens.advance();
        this.#tokens.fail({ code: 'no-alternative', before: this.#tokens.textBefore(), found: this.#tokens.peek() });
      }
      if (OPERAND_STARTS.has(found.kind)) return;
      this.#tokens.report({ code: 'extraneous-token', found, expected });
      this.#tokens.recover(OPERAND_STARTS);
      return;
    }
    if (OPERAND_STARTS.has(found.kind) && found.kind !== '!') return;
    this.#tokens.report({ code: 'no-alternative', before: this.#tokens.textBefore(), found });
    this.#tokens.resume();
    if (!this.#tokens.expectAny(expected)) this.#tokens.advance();
  }

  #member(): Expr {
    let expr = this.#inPrimary();
    for (;;) {
      if (this.#isCutShort) {
        this.#isCutShort = false;
        throw new SyntaxFailure(expr);
      }
      const { kind } = this.#tokens.peek();
      if (kind !== '.' && kind !== '[') return expr;
      try {
        expr = kind === '.' ? this.#selection(expr) : this.#index(expr);
      } catch (failure) {
        if (failure instanceof SyntaxFailure) failure.partial ??= expr;
        throw failure;
      }
    }
  }

  #selection(operand: Expr): Expr {
    const dot = this.#tokens.next();
    const optional = this.#tokens.take('?') !== undefined;
    const name = this.#fieldName(optional);
    if (!optional && name.kind === 'IDENTIFIER' && this.#tokens.peek().kind === '(') {
      return this.#methodCall(operand, name.text);
    }
    const id = this.nodes.newId(dot.start);
    if (!optional) {
      return this.nodes.measured({ kind: 'select', id, operand, field: name.text, test: false }, [operand], true);
    }
    const field: Expr = { kind: 'const', id: this.nodes.newId(name.start), value: name.text };
    return this.#call(id, '_?._', [operand, field]);
  }

  #fieldName(optional: boolean): Token {
    if (optional && FIELD_NAMES.includes(this.#tokens.peek(1).kind)) this.#tokens.expectAny(FIELD_NAMES);
    const found = this.#tokens.peek();
    if (found.kind === 'IDENTIFIER') return this.#tokens.next();
    if (found.kind === 'ESC_IDENTIFIER') return this.#quotedName();
    if (optional) {
      this.#tokens.report({ code: 'mismatched-token', found, expected: ['IDENTIFIER', 'ESC_IDENTIFIER'] });
      this.issues.push({ offset: found.start, code: 'missing-name' });
      throw new SyntaxFailure();
    }
    if (LITERAL_WORDS.has(found.kind)) {
      this.#tokens.fail({ code: 'mismatched-token', found, expected: ['IDENTIFIER'] });
    }
    this.#tokens.report({ code: 'no-alternative', before: this.#tokens.textBefore(), found });
    throw new SyntaxFailure(undefined, true);
  }

  /** Takes a name in backquotes, and gives it without them. */
  #quotedName(): Token {
    const token = this.#tokens.next();
    if (!this.#dialect.quotedNames) this.issues.push({ offset: token.start, code: 'quoted-name' });
    return { ...token, text: token.text.slice(1, -1) };
  }

  #methodCall(target: Expr, name: string): Expr {
    const open = this.#tokens.next();
    const id = this.nodes.newId(open.start);
    const args = this.#args();
    return this.#expanded(this.nodes.measured({ kind: 'call', id, name, target, args }, [target, ...args], true));
  }

  #args(): Expr[] {
    const args: Expr[] = [];
    const rule = (): void => {
      this.#tokens.expectAny([...OPERAND_STARTS, ')']);
      if (this.#tokens.take(')')) return;
      do args.push(this.#expr());
      while (this.#tokens.take(','));
      this.#tokens.close(')');
    };
    this.#inBrackets([',', ')'], rule, (partial) => void args.push(partial));
    return args;
  }

  #index(operand: Expr): Expr {
    const open = this.#tokens.next();
    const optional = this.#tokens.take('?') !== undefined;
    const id = this.nodes.newId(open.start);
    const rule = (): Expr => {
      if (!optional) this.#tokens.expectAny([...OPERAND_STARTS, '?']);
      const inner = this.#expr();
      this.#tokens.close(']');
      return inner;
    };
    const index = this.#inBrackets([']'], rule, (partial) => partial);
    return this.#call(id, optional ? '_[?_]' : '_[_]', [operand, index]);
  }

  /** Counts the primaries around each other. */
  #inPrimary(): Expr {
    this.#primaries++;
    try {
      return this.#primary();
    } finally {
      this.#primaries--;
    }
  }

  #primary(): Expr {
    switch (this.#tokens.peek().kind) {
      case '(':
        return this.#nested();
      case '[':
        return this.#list();
      case '{':
        return this.#map();
      case '.':
      case 'IDENTIFIER':
        return this.#named();
      default:
        return this.#literal();
    }
  }

  #nested(): Expr {
    this.#tokens.next();
    const rule = (): Expr => {
      const expr = this.#expr();
      this.#tokens.close(')');
      return expr;
    };
    return this.#inBrackets([')'], rule, (partial) => partial);
  }

  /** Elements up to a closing token. Each begins with one of `starts`. A trailing comma is allowed; `[,]` and `{,}` are empty. */
  #elements(id: number, closer: TokenKind, starts: readonly TokenKind[], element: () => void): void {
    const rule = (): void => {
      this.#tokens.expectAny([...starts, '?', ',', closer]);
      let trailing = this.#tokens.take(',') !== undefined;
      while (!trailing && this.#tokens.peek().kind !== closer) {
        const isWhole = this.#whole(element) && !this.#tokens.expectAny([closer, ',']);
        if (!this.#tokens.take(',')) break;
        const { kind } = this.#tokens.peek();
        trailing = !isWhole || (!starts.includes(kind) && kind !== '?');
      }
      this.#tokens.close(closer);
    };
    this.#part(id, () => this.#inBrackets([',', closer], rule, () => undefined));
  }

  /** Whether an element has no fault. After one, the literal has no more elements. */
  #whole(element: () => void): boolean {
    try {
      element();
      return true;
    } catch (failure) {
      if (!(failure instanceof SyntaxFailure) || this.#closes(failure)) throw failure;
      this.#tokens.recover();
      return false;
    }
  }

  #list(): Expr {
    const id = this.nodes.newId(this.#tokens.next().start);
    const elements: Expr[] = [];
    const optional: number[] = [];
    this.#elements(id, ']', [...OPERAND_STARTS], () => {
      if (this.#tokens.take('?')) optional.push(elements.length);
      elements.push(this.#expr());
    });
    return this.nodes.measured({ kind: 'list', id, elements, optional }, elements, false);
  }

  #map(): Expr {
    const id = this.nodes.newId(this.#tokens.next().start);
    const entries: MapEntry[] = [];
    this.#elements(id, '}', [...OPERAND_STARTS], () => {
      const optional = this.#tokens.take('?') !== undefined;
      const key = this.#tokens.within([':'], () => this.#expr());
      entries.push({ id: this.#colon(), key, value: this.#expr(), optional });
    });
    const parts = entries.flatMap((entry) => [entry.key, entry.value]);
    return this.nodes.measured({ kind: 'map', id, entries }, parts, false);
  }

  /** Takes a colon; the id of the entry or field that it belongs to. */
  #colon(): number {
    const { start } = this.#tokens.peek();
    this.#tokens.expect(':');
    return this.nodes.newId(start);
  }

  /** An identifier, a global call, or a struct literal, each with an optional leading dot. */
  #named(): Expr {
    const leading = this.#tokens.take('.');
    const found = this.#tokens.peek();
    if (found.kind !== 'IDENTIFIER')
      this.#tokens.fail({ code: 'no-alternative', before: this.#tokens.textBefore(), found });
    const struct = this.#structType();
    if (struct) return this.#struct(struct, leading !== undefined);
    this.#tokens.next();
    const reserved = RESERVED.has(found.text);
    if (reserved) {
      this.issues.push({ offset: leading?.start ?? found.start, code: 'reserved-name', name: found.text });
    }
    const name = (leading ? '.' : '') + found.text;
    if (this.#tokens.peek().kind !== '(') {
      const id = this.nodes.newId(found.start);
      return reserved ? { kind: 'const', id, value: null } : { kind: 'ident', id, name };
    }
    const open = this.#tokens.next();
    const id = this.nodes.newId(open.start);
    const args = this.#args();
    return this.#expanded(this.nodes.measured({ kind: 'call', id, name, target: undefined, args }, args, false));
  }

  /** The names of `a.b.C`, if `a.b.C{` comes next. */
  #structType(): readonly string[] | undefined {
    const names: string[] = [];
    for (let ahead = 0; this.#tokens.peek(ahead).kind === 'IDENTIFIER'; ahead += 2) {
      names.push(this.#tokens.peek(ahead).text);
      const after = this.#tokens.peek(ahead + 1).kind;
      if (after === '{') return names;
      if (after !== '.') return undefined;
    }
    return undefined;
  }

  #struct(names: readonly string[], leading: boolean): Expr {
    this.#tokens.advance(names.length * 2 - 1);
    const id = this.nodes.newId(this.#tokens.next().start);
    const fields: StructField[] = [];
    this.#elements(id, '}', FIELD_NAMES, () => {
      const optional = this.#tokens.take('?') !== undefined;
      this.#tokens.expectAny(FIELD_NAMES);
      const name = this.#tokens.take('IDENTIFIER') ?? this.#quotedName();
      fields.push({ id: this.#colon(), name: name.text, value: this.#expr(), optional });
    });
    const type = (leading ? '.' : '') + names.join('.');
    return this.nodes.measured(
      { kind: 'struct', id, type, fields },
      fields.map((field) => field.value),
      false,
    );
  }

  #literal(): Expr {
    const { start } = this.#tokens.peek();
    const negative = this.#signedNumber();
    if (negative) this.#tokens.next();
    const literal = readLiteralToken(this.#tokens.peek(), negative);
    if (!literal) {
      this.#tokens.expectAny([...OPERAND_STARTS]);
      return this.#unary();
    }
    this.#tokens.next();
    if ('fault' in literal) {
      this.issues.push({ offset: start, ...literal.fault });
      return this.#placeholder();
    }
    return { kind: 'const', id: this.nodes.newId(start), value: literal.value };
  }

  #expanded(call: Call): Expr {
    const start = this.nodes.offsets.get(call.id) ?? 0;
    try {
      const expansion = expandMacro(call, () => this.nodes.newId(start));
      if (!expansion) return call;
      this.macros.set(expansion.id, call);
      this.nodes.replace(call, expansion);
      return expansion;
    } catch (error) {
      if (!(error instanceof MacroError)) throw error;
      const offset = this.nodes.offsets.get(error.expr.id) ?? start;
      this.issues.push({ offset, ...error.fault });
      return { kind: 'const', id: this.nodes.newId(offset), value: null }; // k8s: macros around it find nothing, at that place
    }
  }
}
