/** The tokens of cel-go's grammar, and the classes of tokens that the parser tells apart. */

/** All kinds, in the order in which syntax errors list them. */
export const TOKEN_KINDS = [
  '==',
  '!=',
  'in',
  '<',
  '<=',
  '>=',
  '>',
  '&&',
  '||',
  '[',
  ']',
  '{',
  '}',
  '(',
  ')',
  '.',
  ',',
  '-',
  '!',
  '?',
  ':',
  '+',
  '*',
  '/',
  '%',
  'true',
  'false',
  'null',
  'NUM_FLOAT',
  'NUM_INT',
  'NUM_UINT',
  'STRING',
  'BYTES',
  'IDENTIFIER',
  'ESC_IDENTIFIER',
  'EOF',
] as const;

export type TokenKind = (typeof TOKEN_KINDS)[number];

export interface Token {
  readonly kind: TokenKind;
  /** The token as written; `<EOF>` at the end of the expression. */
  readonly text: string;
  /** UTF-16 offset. */
  readonly start: number;
}

/** Words that cannot be the name of a variable. */
export const RESERVED: ReadonlySet<string> = new Set(
  'as break const continue else false for function if import in let loop package namespace return true var void while null'.split(
    ' ',
  ),
);

/** Binary operators by precedence, each with the function that it calls. */
export const RELATIONS: ReadonlyMap<TokenKind, string> = new Map([
  ['<', '_<_'],
  ['<=', '_<=_'],
  ['>=', '_>=_'],
  ['>', '_>_'],
  ['==', '_==_'],
  ['!=', '_!=_'],
  ['in', '@in'],
]);
export const SUMS: ReadonlyMap<TokenKind, string> = new Map([
  ['+', '_+_'],
  ['-', '_-_'],
]);
export const PRODUCTS: ReadonlyMap<TokenKind, string> = new Map([
  ['*', '_*_'],
  ['/', '_/_'],
  ['%', '_%_'],
]);

export const LITERAL_WORDS: ReadonlySet<TokenKind> = new Set<TokenKind>(['true', 'false', 'null']);

export const OPERAND_STARTS: ReadonlySet<TokenKind> = new Set<TokenKind>([
  '[',
  '{',
  '(',
  '.',
  '-',
  '!',
  'true',
  'false',
  'null',
  'NUM_FLOAT',
  'NUM_INT',
  'NUM_UINT',
  'STRING',
  'BYTES',
  'IDENTIFIER',
]);

export const BINARY_OPERATORS: ReadonlySet<TokenKind> = new Set<TokenKind>([
  ...RELATIONS.keys(),
  ...SUMS.keys(),
  ...PRODUCTS.keys(),
  '&&',
  '||',
]);

export const OPERAND_FOLLOWERS: ReadonlySet<TokenKind> = new Set<TokenKind>([...BINARY_OPERATORS, '?', '[', '.']);
