/**
 * Translates the Rego of a Gatekeeper template to CEL, for one constraint. The rules are evaluated symbolically,
 * starting from `violation`: constants are folded, and all that depends on the request becomes an expression. So
 *
 *   violation[{"msg": "no tty"}] { input.review.object.spec.containers[_].tty }
 *
 * gives a validation that fails if a container has `tty`, with the message `no tty`.
 *
 * syntax/ parses the modules. evaluate/ runs them on the symbolic values of values/, with the functions of builtins/.
 * The result is a flow (flow/), a tree of tests and loops, which violations.ts turns into validations.
 */

import type { Json } from '#engine/values';
import type { ImportInventory } from '../entry.ts';
import type { Input, NoteDifference } from '../input.ts';
import { withLookUpsByValue } from '../ir/by-value.ts';
import { TRUE } from '../ir/expr.ts';
import { hoistVariables, printCel } from '../ir/print.ts';
import { simplify } from '../ir/simplify.ts';
import type { IrExpr } from '../ir/types.ts';
import { unique } from '../kinds.ts';
import type { Comment, DraftValidation, Logic, NamedCondition } from '../native.ts';
import type { MatchedRequest } from '../request.ts';
import { withExactCase } from './builtins/letter-case.ts';
import { commentReader } from './comments.ts';
import { withNamedLists } from './constants.ts';
import { createRegoEvaluator, entriesOfClause } from './evaluate/rules.ts';
import type { UsedRule } from './evaluate/scope.ts';
import { mapLeaves } from './flow/flow.ts';
import { readSyncedKinds } from './inventory.ts';
import { withoutNeedlessTests } from './needless-tests.ts';
import { withOwnNamespace } from './own-namespace.ts';
import { type Parameter, type ParameterTranslation, parametersValue, withVariables } from './parameters.ts';
import { inputOf } from './review.ts';
import { type RegoLine, withRegoLine } from './syntax/ast.ts';
import { programOf, type RegoProgram } from './syntax/program.ts';
import { fromJson, type RegoValue } from './values/value.ts';
import { buildValidations, messagesOf } from './violations.ts';

export interface RegoSource {
  readonly rego: Input;
  readonly libs: readonly Input[];
}

/**
 * Translates a template for the requests that a constraint matches (`subject`), and for its `parameters`. Each body of
 * `violation` gives validations of its own. `given` has the other documents of the import, for `data.inventory`.
 *
 * Throws `Unsupported`, with the line, unless all bodies have an exact translation.
 */
export function fromRego(
  { rego, libs }: RegoSource,
  subject: MatchedRequest,
  parameters: Json,
  given: ImportInventory,
  note: NoteDifference,
): Logic {
  const program = programOf(rego, libs);
  const rules = withRegoLine({ source: rego, line: 1 }, () => program.rules(program.entry));
  if (rules.length === 0 || rules.some(({ form }) => form !== 'set' && form !== 'object'))
    rego.refuse('Rego: `violation` must be a rule like `violation contains {"msg": msg} if { … }`');
  const translate = (variables: readonly Parameter[]): Translated =>
    translateProgram(program, inputOf(subject, parametersValue(parameters, variables)), given, parameters, variables);

  // Translate with all parameters as constants first. A translation with variables must be as good as this one.
  const folded = translate([]);
  for (const text of folded.notes) note(text);
  if (folded.validations.length === 0) {
    note('with these parameters and kinds, its Rego finds no violation in any request');
    return { validations: [{ expression: TRUE }] };
  }
  const { length } = folded.text;
  if (length > MAX_CHARACTERS)
    rego.refuse(`Rego: its CEL would have ${length} characters, and more than ${MAX_CHARACTERS} cannot be maintained`);
  const { result, variables, constants } = withVariables(parameters, folded, translate);
  return {
    variables: [...variables, ...result.variables],
    validations: result.validations,
    comments: [...commentsOf(result, rego), ...constantsComment(constants)],
  };
}

/**
 * The limit on the CEL of one constraint. It does not count the lists of constants, which are as long in the original.
 */
const MAX_CHARACTERS = 20_000;

interface Translated extends ParameterTranslation {
  /** The lists of constants that have got a name. */
  readonly variables: readonly NamedCondition[];
  /** For each validation, the bodies of `violation` that it comes from. */
  readonly bodies: readonly (readonly Body[])[];
}

interface Body {
  readonly place: RegoLine;
  /** The rules that this body is the first to use. */
  readonly rules: readonly UsedRule[];
}

/**
 * Translates the program once. `variables` are the parameters that `input` holds as variables. The notes are returned
 * instead of reported, because the caller may discard this attempt.
 */
function translateProgram(
  program: RegoProgram,
  input: RegoValue,
  given: ImportInventory,
  parameters: Json,
  variables: readonly Parameter[],
): Translated {
  const notes: string[] = [];
  const note: NoteDifference = (text) => notes.push(text);
  const evaluator = createRegoEvaluator(program, input, readSyncedKinds(given, note), note);

  const branches = program.rules(program.entry).flatMap(({ clauses: [clause] }) => {
    // `usedRules` keeps its order, so what is added after this point was first used by this body.
    const { size } = evaluator.usedRules;
    const flows = withRegoLine(clause.place, () =>
      messagesOf(mapLeaves(entriesOfClause(clause, evaluator), ({ key }) => key)),
    );
    const body = { place: clause.place, rules: [...evaluator.usedRules.values()].slice(size) };
    return flows.map((flow) => ({ flow, body }));
  });

  const checksWithBranches = buildValidations(branches.map(({ flow }) => flow));
  const shortened = (expr: IrExpr): IrExpr =>
    simplify(withoutNeedlessTests(withExactCase(withOwnNamespace(expr), note)));
  const checks = checksWithBranches.map(([check]) => ({
    ...check,
    expression: shortened(check.expression),
    messageExpression: check.messageExpression && shortened(check.messageExpression),
  }));

  const constants = [[fromJson(parameters), 'parameters'] as const, ...evaluator.namedConstants];
  const logic = withNamedLists(checks, constants, variables);
  const bodies = checksWithBranches.map(([, indexes]) => indexes.flatMap((index) => branches[index]?.body ?? []));
  return { ...logic, text: printChecks(logic.validations), notes, bodies };
}

/** Prints the CEL of the checks and of the variables that they define, to measure and compare translations. */
function printChecks(checks: readonly DraftValidation[]): string {
  const variables = new Map<string, IrExpr>();
  const expressions = checks
    .flatMap(({ expression, messageExpression }) => [expression, ...(messageExpression ? [messageExpression] : [])])
    .map((expr) => hoistVariables(withLookUpsByValue(expr), variables));
  return [...expressions, ...variables.values()].map(printCel).join('\n');
}

/**
 * Collects the author's comments for the written policy: that above the package, and those of each body of `violation`
 * and of the rules that it is the first to use.
 */
function commentsOf({ bodies }: Translated, rego: Input): readonly Comment[] {
  const read = commentReader();
  const ofBodies = unique(bodies.flat()).flatMap((body) => {
    const validation = bodies.findIndex((validationBodies) => validationBodies.includes(body));
    const ofRules = body.rules.map(({ name, places }) => ({ text: read(places), variable: name, validation }));
    return [{ text: read([body.place]), validation }, ...ofRules];
  });
  return [{ text: read([{ source: rego, line: 0 }]) }, ...ofBodies].filter(({ text }) => text !== '');
}

/** Builds the comment that names the parameters whose values are written into the expressions. */
function constantsComment(constants: readonly Parameter[]): readonly Comment[] {
  const names = constants.map(({ path }) => path.join('.')).join(', ');
  if (names === '') return [];

  const text = `The expressions hold only for the present values of these parameters. To change one, import again: ${names}`;
  return [{ text }];
}
