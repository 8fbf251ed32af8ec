/** The solutions of `violation`, as validations with their messages. */

import { refuse } from '../input.ts';
import { hasListing } from '../ir/by-value.ts';
import { arg, call, constant, literal, method, named, same, TRUE, unnamed } from '../ir/expr.ts';
import { and, compare, not, sizeOf } from '../ir/logic.ts';
import { assuming } from '../ir/simplify.ts';
import { type Expr, STRING } from '../ir/types.ts';
import type { Check } from '../native.ts';
import { limitedCall } from './builtins/letter-case.ts';
import { isApproximate, withConstants } from './builtins/text.ts';
import { collected, mappedOver, matching, valueIn } from './flow/collect.ts';
import { all, type Binder, bind, branchesOf, celName, type Flow, one, when } from './flow/flow.ts';
import { weightOf } from './flow/measure.ts';
import { withSharedBodies } from './flow/share.ts';
import { exists, tidy } from './flow/tidy.ts';
import { asKind, member } from './values/access.ts';
import { fromJson, type Value } from './values/value.ts';

const SEPARATOR = '; ';

/** The messages of what one body adds to `violation`, in branches that each become a validation. Throws `Unsupported`. */
export function messagesOf(results: Flow<Value>): readonly Flow<Expr>[] {
  const messages = bind(results, (result) => {
    const text = bind(member(result, fromJson('msg')), (value) => asKind(value, 'string'));
    if (exists(text).value !== true) refuse('a violation may have no string as `msg`, which is an error in Gatekeeper');
    return text;
  });
  if (hasApproximate(exists(messages)))
    refuse('the verdict depends on a text of `sprintf` or `json.marshal` that CEL cannot write exactly');
  return branchesOf(tidy(messages, 'members'));
}

/**
 * Bodies that differ only in the list that they go through, such as `containers` and `initContainers`, share a validation. Each comes with
 * the indexes of the branches that it may stand for.
 */
export function checksOf(branches: readonly Flow<Expr>[]): readonly (readonly [Check, readonly number[]])[] {
  const shared = withSharedBodies(branches);
  const joined = branches.flatMap((branch, index) => (shared.includes(branch) ? [] : [index]));
  return shared.flatMap((flow) =>
    checkOf(flow).map((check) => [check, branches.includes(flow) ? [branches.indexOf(flow)] : joined] as const),
  );
}

/** In nodes. A message repeats the tests that tell its branches apart; beyond this, the verdict reads the list of messages instead. */
const MOST_REPEATED = 250;

function checkOf(flow: Flow<Expr>): readonly Check[] {
  const guard = flow.kind === 'when' ? flow.test : TRUE;
  const rest = flow.kind === 'when' ? flow.rest : flow;
  if (assuming(TRUE, exists(flow)).value === false) return [];
  const { isFound, text } = rest.kind === 'each' ? overLoop(rest) : { isFound: exists(rest), text: textOf(rest) };
  const isViolated = and(guard, isFound);
  const message = written(assuming(isViolated, text));
  const known = constant(message);
  if (known === undefined) return [{ expression: not(isViolated), messageExpression: asString(message) }];
  return [{ expression: not(isViolated), fields: { message: known.trim() || undefined } }];
}

/** A message must be a string for CEL's checker too, which takes a field of the object for `dyn`. */
function asString(text: Expr): Expr {
  const { kind, name } = unnamed(text);
  return kind === 'method' && ['format', 'join'].includes(name) ? text : call('string', STRING, text);
}

/** The validation and its message share a variable. */
function overLoop(flow: Binder<Expr>): { readonly isFound: Expr; readonly text: Expr } {
  const name = listName(flow.source);
  const items = matching(flow);
  const offenders = same(items, flow.source) ? items : named(`offending_${name}`, items);
  const text = textOf(flow, offenders);
  // Only a loop that filters its objects can be narrowed to a look-up by value.
  const messages = weightOf(text) > MOST_REPEATED && !hasListing(items) ? collected(flow, 'members') : undefined;
  if (!messages || weightOf(messages) > (weightOf(items) + weightOf(text)) * 0.8)
    return { isFound: compare(sizeOf(offenders), '>', 0), text };
  const shared = named(`messages_of_${name}`, written(messages));
  return { isFound: compare(sizeOf(shared), '>', 0), text: method(shared, 'join', STRING, SEPARATOR) };
}

/** The rule or field that a list comes from. */
function listName(list: Expr): string {
  if (list.kind === 'named') return list.name.replace(/^(?:get|input)_/, '');
  if (list.kind === 'name') return celName(list.name.replace('variables.', '')) ?? 'items';
  if (list.kind === 'select' || list.kind === 'optional') return celName(constant(arg(list, 1)) ?? '') ?? 'items';
  return list.kind === 'method' || list.kind === 'operator' ? listName(arg(list, 0)) : 'items';
}

function hasApproximate(expr: Expr): boolean {
  return isApproximate(expr) || expr.args.some(hasApproximate);
}

/** All messages of a flow that has a solution, in one string. `offenders` are the items of its loop that have one. */
function textOf(flow: Flow<Expr>, offenders?: Expr): Expr {
  switch (flow.kind) {
    case 'one':
      return flow.leaf.name === 'msg' ? unnamed(flow.leaf) : flow.leaf;
    case 'when':
      return assuming(flow.test, textOf(flow.rest));
    case 'let':
      return valueIn({ ...flow, rest: one(textOf(flow.rest)) });
    case 'each':
      return method(mappedOver(flow, offenders ?? matching(flow), textOf(flow.rest)), 'join', STRING, SEPARATOR);
    case 'all': {
      const texts = flow.branches.map((branch) => when(exists(branch), one(textOf(branch))));
      return method(collected(all(texts), 'order'), 'join', STRING, SEPARATOR);
    }
  }
}

/** The API server replaces a message that has a line break. */
function written(expr: Expr): Expr {
  if (isApproximate(expr) || (expr.kind === 'named' && expr.name === 'msg')) return written(arg(expr, 0));
  // A letter in the wrong case is better than no message.
  const changeOfCase = limitedCall(expr);
  if (changeOfCase) return withoutMarks(changeOfCase);
  const text = constant(expr);
  if (text !== undefined) return literal(text.replace(/[ \t]*[\r\n]\s*/g, ' '));
  const isText = expr.kind === 'method' && ['format', 'join', 'flatten'].includes(expr.name);
  const args = expr.args.map((part, index) =>
    isText || carriesText(expr, index) ? written(part) : withoutMarks(part),
  );
  if (expr.kind === 'method' && expr.name === 'format')
    return withConstants(constant(args[0] ?? expr) ?? '', args[1]?.args ?? []);
  return { ...expr, args };
}

/** Whether this argument becomes part of the text, and is not compared with something. */
function carriesText({ kind, name, args }: Expr, index: number): boolean {
  if (kind === 'operator') return name === '+' || (name === '?' && index > 0);
  if (kind === 'loop') return name === 'map' && index === args.length - 1;
  return kind === 'list' || kind === 'named' || (kind === 'select' && index === 0);
}

function withoutMarks(expr: Expr): Expr {
  return isApproximate(expr) ? withoutMarks(arg(expr, 0)) : { ...expr, args: expr.args.map(withoutMarks) };
}
