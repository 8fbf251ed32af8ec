/**
 * Turns the solutions of `violation` into validations. A validation fails if its flow has a solution, and its message
 * joins the `msg` of all solutions with `; `.
 *
 * A loop over `containers` gives the variable `offending_containers`, a validation that this list is empty, and a
 * message that maps its items to their texts.
 */

import { refuse } from '../input.ts';
import { hasListing } from '../ir/by-value.ts';
import { arg, call, literal, method, named, same, stringLiteralOf, TRUE, unnamed } from '../ir/expr.ts';
import { and, buildComparison, not, sizeExpr } from '../ir/logic.ts';
import { assuming } from '../ir/simplify.ts';
import { type IrExpr, STRING } from '../ir/types.ts';
import type { DraftValidation } from '../native.ts';
import { limitedCall } from './builtins/letter-case.ts';
import { isApproximate, withConstants } from './builtins/text.ts';
import { collected, firstValueOf, mappedOver, matching } from './flow/collect.ts';
import { all, type Binder, bind, celName, type Flow, flowBranchesOf, single, when } from './flow/flow.ts';
import { weightOf } from './flow/measure.ts';
import { withSharedBodies } from './flow/share.ts';
import { solutionExists, tidy } from './flow/tidy.ts';
import { asKind, member } from './values/access.ts';
import { fromJson, type RegoValue } from './values/value.ts';

const SEPARATOR = '; ';

/**
 * Takes the `msg` of each result that one body adds to `violation`. Returns them in branches, which each become a
 * validation. Throws `Unsupported`.
 */
export function messagesOf(results: Flow<RegoValue>): readonly Flow<IrExpr>[] {
  const messages = bind(results, (result) => {
    const text = bind(member(result, fromJson('msg')), (value) => asKind(value, 'string'));
    if (solutionExists(text).value !== true)
      refuse('a violation may have no string as `msg`, which is an error in Gatekeeper');
    return text;
  });
  if (hasApproximate(solutionExists(messages)))
    refuse('the verdict depends on a text of `sprintf` or `json.marshal` that CEL cannot write exactly');
  return flowBranchesOf(tidy(messages, 'members'));
}

/**
 * Builds the validations for the branches of all bodies. Branches that differ only in the list that they loop over,
 * such as `containers` and `initContainers`, share one. Each comes with the indexes of the branches that it may stand
 * for.
 */
export function buildValidations(
  branches: readonly Flow<IrExpr>[],
): readonly (readonly [DraftValidation, readonly number[]])[] {
  const shared = withSharedBodies(branches);
  const joined = branches.flatMap((branch, index) => (shared.includes(branch) ? [] : [index]));
  return shared.flatMap((flow) =>
    checkOf(flow).map((check) => [check, branches.includes(flow) ? [branches.indexOf(flow)] : joined] as const),
  );
}

/**
 * In nodes. A message repeats the tests that tell its branches apart; beyond this, the verdict reads the list of
 * messages instead.
 */
const MAX_REPEATED = 250;

/**
 * Builds the validation for one branch, or none if it can never have a solution. A constant text becomes `message`, and
 * any other `messageExpression`.
 */
function checkOf(flow: Flow<IrExpr>): readonly DraftValidation[] {
  const guard = flow.kind === 'when' ? flow.test : TRUE;
  const guardedFlow = flow.kind === 'when' ? flow.child : flow;
  if (assuming(TRUE, solutionExists(flow)).value === false) return [];

  const { isFound, text } =
    guardedFlow.kind === 'each'
      ? overLoop(guardedFlow)
      : { isFound: solutionExists(guardedFlow), text: joinedMessages(guardedFlow) };
  const isViolated = and(guard, isFound);
  const message = asMessage(assuming(isViolated, text));
  const known = stringLiteralOf(message);
  if (known === undefined) return [{ expression: not(isViolated), messageExpression: asString(message) }];
  return [{ expression: not(isViolated), fields: { message: known.trim() || undefined } }];
}

/**
 * Wraps a message in `string()`, unless it certainly is one. CEL's checker requires that type, and takes a field of the
 * object for `dyn`.
 */
function asString(text: IrExpr): IrExpr {
  const { kind, name } = unnamed(text);
  return kind === 'method' && ['format', 'join'].includes(name) ? text : call('string', STRING, text);
}

/**
 * Builds the test and the message for a loop, which share a variable. That is the list of the offending items, or the
 * list of the messages if this makes long CEL at least a fifth shorter.
 */
function overLoop(flow: Binder<IrExpr>): { readonly isFound: IrExpr; readonly text: IrExpr } {
  const name = listName(flow.source);
  const items = matching(flow);
  const offenders = same(items, flow.source) ? items : named(`offending_${name}`, items);
  const text = joinedMessages(flow, offenders);

  // Only a loop that filters its objects can be narrowed to a look-up by value.
  const messages = weightOf(text) > MAX_REPEATED && !hasListing(items) ? collected(flow, 'members') : undefined;
  if (!messages || weightOf(messages) > (weightOf(items) + weightOf(text)) * 0.8)
    return { isFound: buildComparison(sizeExpr(offenders), '>', 0), text };

  const shared = named(`messages_of_${name}`, asMessage(messages));
  return { isFound: buildComparison(sizeExpr(shared), '>', 0), text: method(shared, 'join', STRING, SEPARATOR) };
}

/** Returns the name of the rule or field that a list comes from, or `items`. */
function listName(list: IrExpr): string {
  if (list.kind === 'named') return list.name.replace(/^(?:get|input)_/, '');
  if (list.kind === 'name') return celName(list.name.replace('variables.', '')) ?? 'items';
  if (list.kind === 'select' || list.kind === 'optional')
    return celName(stringLiteralOf(arg(list, 1)) ?? '') ?? 'items';
  return list.kind === 'method' || list.kind === 'operator' ? listName(arg(list, 0)) : 'items';
}

function hasApproximate(expr: IrExpr): boolean {
  return isApproximate(expr) || expr.args.some(hasApproximate);
}

/**
 * Builds one string with all messages of a flow. It may only be evaluated where the flow has a solution. `offenders`
 * are the items of its loop that have one, if the caller has that list already.
 */
function joinedMessages(flow: Flow<IrExpr>, offenders?: IrExpr): IrExpr {
  switch (flow.kind) {
    case 'single':
      return flow.leaf.name === 'msg' ? unnamed(flow.leaf) : flow.leaf;
    case 'when':
      return assuming(flow.test, joinedMessages(flow.child));
    case 'let':
      return firstValueOf({ ...flow, child: single(joinedMessages(flow.child)) });
    case 'each':
      return method(
        mappedOver(flow, offenders ?? matching(flow), joinedMessages(flow.child)),
        'join',
        STRING,
        SEPARATOR,
      );
    case 'all': {
      const texts = flow.branches.map((branch) => when(solutionExists(branch), single(joinedMessages(branch))));
      return method(collected(all(texts), 'order'), 'join', STRING, SEPARATOR);
    }
  }
}

/**
 * Prepares the text of a message for printing. It removes the marks of approximate texts (builtins/text.ts), writes
 * constants into formats, and replaces line breaks, because the API server discards a message that has one.
 */
function asMessage(expr: IrExpr): IrExpr {
  if (isApproximate(expr) || (expr.kind === 'named' && expr.name === 'msg')) return asMessage(arg(expr, 0));
  // A letter in the wrong case is better than no message.
  const changeOfCase = limitedCall(expr);
  if (changeOfCase) return withoutMarks(changeOfCase);

  const text = stringLiteralOf(expr);
  if (text !== undefined) return literal(text.replace(/[ \t]*[\r\n]\s*/g, ' '));
  const isText = expr.kind === 'method' && ['format', 'join', 'flatten'].includes(expr.name);
  const args = expr.args.map((part, index) =>
    isText || carriesText(expr, index) ? asMessage(part) : withoutMarks(part),
  );
  if (expr.kind === 'method' && expr.name === 'format')
    return withConstants(stringLiteralOf(args[0] ?? expr) ?? '', args[1]?.args ?? []);
  return { ...expr, args };
}

/** Whether this argument becomes part of the text, and is not compared with something. */
function carriesText({ kind, name, args }: IrExpr, index: number): boolean {
  if (kind === 'operator') return name === '+' || (name === '?' && index > 0);
  if (kind === 'loop') return name === 'map' && index === args.length - 1;
  return kind === 'list' || kind === 'named' || (kind === 'select' && index === 0);
}

/** Removes the marks of approximate texts, and changes nothing else. */
function withoutMarks(expr: IrExpr): IrExpr {
  return isApproximate(expr) ? withoutMarks(arg(expr, 0)) : { ...expr, args: expr.args.map(withoutMarks) };
}
