/** Translates `pattern`, `anyPattern`, `deny` and `foreach` into a verdict (Kyverno pkg/engine/handlers/validation). */

import type { Input } from '../../input.ts';
import { FALSE, node, TRUE } from '../../ir/expr.ts';
import { and, buildComparison, implies, not, or, sizeExpr } from '../../ir/logic.ts';
import { inSomeTurn, iterationOver, type PatchIteration } from '../../ir/patch.ts';
import { assuming } from '../../ir/simplify.ts';
import { type IrExpr, NUMBER } from '../../ir/types.ts';
import { alwaysPresent } from '../../ir/value.ts';
import { isOneOf } from '../../request.ts';
import { translateConditions } from '../conditions.ts';
import { withContext } from '../variables/context.ts';
import { elementsOf, type VariableScope, withElement } from '../variables/scope.ts';
import { expressionIn, variablesAreValid } from '../variables/variables.ts';
import { anyOutcome, type PatternOutcome, patternOutcome } from './pattern.ts';

/** What a rule decides for a request, as tests in CEL. */
export interface RuleVerdict extends PatternOutcome {
  /** Whether each variable can be evaluated. If one cannot, `allows` holds and the failure policy decides. */
  readonly valid: IrExpr;
}

export const FORMS = ['pattern', 'anyPattern', 'deny', 'foreach'] as const;

/** The verdict where the preconditions hold. Elsewhere the request is allowed, and counts as skipped. */
export function afterPreconditions(preconditions: Input, scope: VariableScope, verdict: RuleVerdict): RuleVerdict {
  const { valid, holds } = translateConditions(preconditions, scope);
  // In a `foreach`, Kyverno skips an element whose preconditions fail to evaluate. Up to 1.17 that was an error for the
  // last element, and the import keeps this error so that it admits nothing that either version denies.
  const isError = and(...scope.loops.map(isLastElement));
  return {
    valid: and(implies(isError, valid), implies(holds, verdict.valid)),
    allows: implies(holds, verdict.allows),
    skips: implies(holds, verdict.skips),
  };
}

function isLastElement({ list, index }: PatchIteration): IrExpr {
  return buildComparison(index, '==', node('operator', '-', [sizeExpr(list), 1], NUMBER));
}

/**
 * The verdict of `validate`, or of an entry of `foreach`. There, patterns are compared with `element`, if it is given.
 */
export function verdictOf(input: Input, scope: VariableScope, element?: IrExpr): RuleVerdict {
  const [form, other] = FORMS.filter((name) => input.at(name).isGiven);
  if (!form || other) return input.refuse(`expected one of ${FORMS.join(', ')}`);
  const body = input.at(form);

  if (form === 'foreach') {
    const verdicts = body.items().map((item) => loopVerdict(turnOf(item, scope, element)));
    const all = (part: keyof RuleVerdict): IrExpr => and(...verdicts.map((verdict) => verdict[part]));
    return { valid: all('valid'), allows: all('allows'), skips: all('skips') };
  }

  if (form === 'deny') {
    const { valid, holds } = translateConditions(body.fields(['conditions']).conditions, scope);
    return { valid, allows: not(holds), skips: not(valid) };
  }

  const patterns = form === 'pattern' ? [body] : body.items();
  const { allows, skips } = anyOutcome(
    patterns.map((pattern) => patternOutcome(pattern, { expr: element ?? scope.pod, present: TRUE }, scope)),
  );
  // Kyverno compares no pattern with an object that is being deleted.
  const isDeleted = element ? FALSE : isOneOf(scope.operation, ['DELETE']);
  const valid = variablesAreValid(body, scope);
  return {
    valid: or(isDeleted, valid),
    allows: or(isDeleted, not(valid), allows),
    skips: or(isDeleted, not(valid), skips),
  };
}

/** An entry of `foreach`, with its verdict for one element. */
export interface ForeachTurn {
  readonly iteration: PatchIteration;
  readonly scope: VariableScope;
  readonly verdict: RuleVerdict;
}

/** Reads an entry of `foreach`. Its list counts as empty if it is missing or cannot be evaluated. */
export function turnOf(input: Input, outer: VariableScope, outerElement?: IrExpr): ForeachTurn {
  const { list, context, preconditions, elementScope } = input.fields([
    'list',
    'context',
    'preconditions',
    'elementScope',
    ...FORMS,
  ]);
  const { expr, present, valid } = expressionIn(list, outer);
  // Only inside `{{ … }}` does `request.object` stand for the old object of a DELETE.
  const isGone = list.string().includes('request.object') ? isOneOf(outer.operation, ['DELETE']) : FALSE;
  const iteration = iterationOver(elementsOf({ expr, present: and(not(isGone), valid, present) }));

  const { item } = iteration;
  const scope = withContext(withElement(outer, iteration), context);
  const element = elementScope.boolean(/map|dyn|virtual/.test(item.type.kind)) ? item : outerElement;
  return { iteration, scope, verdict: afterPreconditions(preconditions, scope, verdictOf(input, scope, element)) };
}

/** Joins the verdicts of all elements. Those that are null are skipped. */
function loopVerdict({ iteration, verdict }: ForeachTurn): RuleVerdict {
  const { item } = iteration;
  const forAll = (test: IrExpr): IrExpr =>
    not(inSomeTurn(iteration, and(alwaysPresent(item).present, not(assuming(TRUE, test)))));
  return {
    // A variable that fails in any element is an error, as since Kyverno 1.18. A violation keeps its own message.
    valid: implies(forAll(verdict.allows), forAll(verdict.valid)),
    allows: forAll(verdict.allows),
    skips: forAll(verdict.skips),
  };
}
