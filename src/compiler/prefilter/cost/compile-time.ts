/**
 * Estimates the API server's time to compile a condition. Parsing takes a time for each token. cel-go's checker copies
 * its table of type variables for each overload that it tries (`isAssignable` in checker/types.go), and each call of a
 * generic function adds to that table. So its time grows with the square of the text.
 *
 * This is a rough model that scans the text, and parses nothing. It only feeds a warning
 * (../../webhook/stall-warning.ts), so no filter depends on it.
 */
import { memo } from '#engine/values';

/** For one token: how often the checker copies its table, and how many variables it then adds. */
type Work = readonly [copies: number, variables: number];

/**
 * The work for each token, from the declarations in cel-go's common/stdlib, for operands of the type `dyn`. A key lists
 * several tokens, separated by spaces. Each must be a text that `TOKENS` captures.
 */
const ROWS: Readonly<Record<string, Work>> = {
  '&& ||': [2, 0],
  '== != ? orValue( dyn( type(': [1, 1],
  '< <= > >=': [14, 0],
  '+': [9, 0],
  '*': [3, 0],
  in: [2, 1],
  'size(': [4, 0],
  'exists(': [7, 0],
  'map(': [12, 2],
  'sum(': [4, 0],
  'has(': [0, 0],
};
const WORK = new Map(Object.entries(ROWS).flatMap(([tokens, work]) => tokens.split(' ').map((token) => [token, work])));
/** `!`, another function, or the comma before an item of a literal. */
const OTHER_WORK: Work = [1, 0];

/**
 * Captures operators, commas, and function names with their `(`. Strings and optional fields are matched only to skip
 * them.
 */
const TOKENS = /'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|[.[]\?|(&&|\|\||[=!<>]=|[!<>+*?,]|\bin\b|\b\w+\()/g;

/** With these, the estimates for `npm run bench -- prefilter` are within a factor of two of its results. */
const MS_PER_TOKEN = 0.05;
const MS_PER_COPIED_VARIABLE = 0.000_2;

/** Most conditions are the same in all clusters. A routing has about twenty. */
const estimates = memo<number>(128);

/** Estimates the time to compile an expression, in milliseconds of CPU time. */
export function compileTime(expression: string): number {
  return estimates(expression, () => estimate(expression));
}

function estimate(expression: string): number {
  let tokens = 0;
  let variables = 0;
  let copiedVariables = 0;

  for (const [, token] of expression.matchAll(TOKENS)) {
    if (token === undefined) continue;
    const [copies, added] = WORK.get(token) ?? OTHER_WORK;
    tokens += 1;
    copiedVariables += copies * variables;
    variables += added;
  }
  return tokens * MS_PER_TOKEN + copiedVariables * MS_PER_COPIED_VARIABLE;
}
