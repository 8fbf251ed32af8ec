/**
 * Translates a template's Rego to CEL, for one constraint. The rules are evaluated symbolically from `violation`: the parameters are
 * constants, and everything that depends on the request becomes an expression.
 */

import type { Json } from '#engine/values';
import type { Inventory } from '../entry.ts';
import type { Input, Note } from '../input.ts';
import { TRUE } from '../ir/expr.ts';
import { hoist, printCel } from '../ir/print.ts';
import { simplify } from '../ir/simplify.ts';
import type { Expr } from '../ir/types.ts';
import type { Check, Logic } from '../native.ts';
import type { MatchedRequest } from '../request.ts';
import { withNamedLists } from './constants.ts';
import { entriesOfClause, evaluatorFor } from './evaluate/rules.ts';
import { mapLeaves } from './flow/flow.ts';
import { inventoryOf } from './inventory.ts';
import { withoutNeedlessTests } from './needless-tests.ts';
import { inputOf } from './review.ts';
import { at } from './syntax/ast.ts';
import { programOf } from './syntax/program.ts';
import { fromJson } from './values/value.ts';
import { checksOf, messagesOf } from './violations.ts';

export interface RegoSource {
  readonly rego: Input;
  readonly libs: readonly Input[];
}

/** Each body of `violation` becomes validations of its own. Throws `Unsupported`, with the line, unless all have an exact translation. */
export function fromRego(
  { rego, libs }: RegoSource,
  subject: MatchedRequest,
  parameters: Json,
  given: Inventory,
  note: Note,
): Logic {
  const program = programOf(rego, libs);
  const evaluator = evaluatorFor(program, inputOf(subject, parameters), inventoryOf(given, note), note);
  const rules = at({ source: rego, line: 1 }, () => program.rules(program.entry));
  if (rules.length === 0 || rules.some(({ form }) => form !== 'set' && form !== 'object'))
    rego.refuse('Rego: `violation` must be a rule like `violation contains {"msg": msg} if { … }`');
  const branches = rules.flatMap(({ clauses: [clause] }) =>
    at(clause.place, () => messagesOf(mapLeaves(entriesOfClause(clause, evaluator), ({ key }) => key))),
  );
  const checks = checksOf(branches);
  if (checks.length === 0) {
    note('with these parameters and kinds, its Rego finds no violation in any request');
    return { validations: [{ expression: TRUE }] };
  }
  const shortened = (expr: Expr): Expr => simplify(withoutNeedlessTests(expr));
  const simplified = checks.map((check) => ({
    ...check,
    expression: shortened(check.expression),
    messageExpression: check.messageExpression && shortened(check.messageExpression),
  }));
  const logic = withNamedLists(simplified, [[fromJson(parameters), 'parameters'], ...evaluator.namedConstants]);
  const length = lengthOf(logic.validations);
  if (length > MOST_CHARACTERS)
    rego.refuse(`Rego: its CEL would have ${length} characters, and more than ${MOST_CHARACTERS} cannot be maintained`);
  return logic;
}

/** Without the lists of constants, which are as long in the original. */
const MOST_CHARACTERS = 20_000;

function lengthOf(checks: readonly Check[]): number {
  const variables = new Map<string, Expr>();
  const expressions = checks
    .flatMap(({ expression, messageExpression }) => [expression, ...(messageExpression ? [messageExpression] : [])])
    .map((expr) => hoist(expr, variables));
  return [...expressions, ...variables.values()].reduce((sum, expr) => sum + printCel(expr).length, 0);
}
