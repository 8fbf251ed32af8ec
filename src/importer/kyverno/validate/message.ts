/**
 * Translates the message of a rule. One with variables becomes a `messageExpression`, with a fixed text as its
 * fallback.
 */

import { attempt, type Input } from '../../input.ts';
import { call, isClosed, listOf, literal, mentions, named, same, select, stringLiteralOf } from '../../ir/expr.ts';
import { concat, not, termsOf } from '../../ir/logic.ts';
import { loop } from '../../ir/loops.ts';
import { type IrExpr, listType, STRING } from '../../ir/types.ts';
import { type DraftValidation, messageOnOneLine } from '../../native.ts';
import { conditionMessages } from '../conditions.ts';
import type { KyvernoRule } from '../rule.ts';
import type { VariableScope } from '../variables/scope.ts';
import { translateTemplate, VARIABLE } from '../variables/variables.ts';
import { turnOf } from './verdict.ts';

/** Returns the rule's message on one line, with `…` in place of each variable. */
export function fixedMessage({ fields }: KyvernoRule): string {
  let text = messageOnOneLine(fields.validate.at('message').string()) ?? `rule ${fields.name.string()} failed`;
  while (VARIABLE.test(text)) text = text.replace(VARIABLE, '…');
  return text;
}

/**
 * Builds the message fields of a rule's validation. A variable without a translation only costs a note, and not the
 * rule.
 */
export function messageOf(rule: KyvernoRule, scope: VariableScope): Omit<DraftValidation, 'expression'> {
  const fallback = literal(fixedMessage(rule));
  const text = messageOnOneLine(rule.fields.validate.at('message').string()) ?? fixedMessage(rule);
  const expr = attempt(
    () => messageIn(rule.fields.validate, text, fallback, scope),
    ({ message }) => {
      rule.note(`its message has … in place of variables: ${message}`);
      return fallback;
    },
  );

  return {
    messageExpression: expr.kind === 'literal' ? undefined : expr,
    fields: { message: stringLiteralOf(expr) ?? fallback.value },
  };
}

/**
 * Builds the message for `validate`, or for an entry of its `foreach`. In a `foreach`, it is that of the first element
 * that fails.
 */
function messageIn(input: Input, text: string, fallback: IrExpr, scope: VariableScope): IrExpr {
  const turns = input
    .at('foreach')
    .items()
    .map((item) => {
      const turn = turnOf(item, scope, scope.loops.at(-1)?.item);
      return { ...turn, message: messageIn(item, text, fallback, turn.scope) };
    });

  const [first] = turns;
  if (!first) {
    const template = translateTemplate(text, scope);
    return asString(concat(template.string(template.text), conditionMessages(input.at('deny', 'conditions'), scope)));
  }

  if (turns.every(({ message }) => isClosed(message) && same(message, first.message))) return first.message;

  const messages = turns.map(({ iteration: { list, index, item }, verdict, message }) => {
    const bodies = [not(verdict.allows), message];
    const isIndexed = bodies.some((body) => mentions(body, index));
    return loop(
      isIndexed ? 'transformList' : 'map',
      list,
      isIndexed ? [index, item] : [item],
      bodies,
      listType(STRING),
    );
  });

  return select(concat(named('messages', concat(...messages)), listOf([fallback])), 0);
}

/**
 * Wraps a message in `string()`, unless a literal part gives it that type. The API server wants the type `string`, and
 * a field of an object is `dyn`.
 */
function asString(expr: IrExpr): IrExpr {
  return termsOf(expr, '+').some(({ kind }) => kind === 'literal') ? expr : call('string', STRING, expr);
}
