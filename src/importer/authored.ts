/**
 * Carries over CEL that an author wrote for Kyverno or Gatekeeper. It is not parsed, so it keeps its text and its
 * comments: each expression becomes one `source` node of the IR.
 */

import type { JsonObject } from '#engine/values';
import type { Input } from './input.ts';
import { node } from './ir/expr.ts';
import { printCel } from './ir/print.ts';
import { DYN, type IrExpr } from './ir/types.ts';
import { type DraftValidation, messageOnOneLine, type NamedCondition } from './native.ts';

/**
 * Adapts the text of an expression, such as by replacing a name that only the old engine has. `String` leaves it as it
 * is.
 */
export type Rewrite = (cel: string) => string;

export function authored(cel: string): IrExpr {
  return node('source', cel.trim(), [], DYN);
}

const STRING_OR_COMMENT =
  /("""[\s\S]*?"""|'''[\s\S]*?'''|\b[rR]"[^"]*"|\b[rR]'[^']*'|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\/\/.*)/;

/** Replaces a pattern in CEL, but not in its strings and comments. */
export function replaceInCode(cel: string, pattern: RegExp, replace: (match: string, group: string) => string): string {
  return (
    cel
      // The pattern has one group, so the strings and comments are the parts at odd indexes.
      .split(STRING_OR_COMMENT)
      .map((part, index) => (index % 2 === 0 ? part.replace(pattern, replace) : part))
      .join('')
  );
}

/** A comment at the end gets a line break, or it would swallow the closing parenthesis. */
export function parenthesized(cel: string): string {
  return `(${cel.replace(/\/\/.*$/, '$&\n')})`;
}

/** Reads a list of `{name, expression}`, such as `variables`. */
export function authoredList(list: Input, rewrite: Rewrite = String): readonly NamedCondition[] {
  return list.items().map((item) => {
    const { name, expression } = item.fields(['name', 'expression']);
    return { name: name.string(), expression: authored(rewrite(expression.string())) };
  });
}

/**
 * Reads match conditions. Native ones cannot read variables, so each `variables.x` is replaced with its definition.
 * That goes from the last variable to the first, because a definition can read earlier ones.
 */
export function authoredConditions(
  list: Input,
  variables: readonly NamedCondition[],
  rewrite: Rewrite = String,
): readonly NamedCondition[] {
  return authoredList(list, (cel) =>
    variables.reduceRight((text, { name, expression }) => {
      if (text.length > 100_000) list.refuse('the conditions are too long with their variables written in place');

      const definition = parenthesized(printCel(expression));
      // `has` needs a field. A declared variable is always there, unless its definition fails.
      const withoutTests = replaceInCode(text, /(?<![\w.])has\(\s*variables\.(\w+)\s*\)/g, (match, used) =>
        used === name ? `(size([variables.${name}]) == 1)` : match,
      );
      return replaceInCode(withoutTests, /(?<![\w.])variables\.(\w+)/g, (match, used) =>
        used === name ? definition : match,
      );
    }, rewrite(cel)),
  );
}

/** Reads a list of validations. `fallback` is the message for those that have none. */
export function authoredChecks(list: Input, rewrite: Rewrite = String, fallback = ''): readonly DraftValidation[] {
  return list.items().map((item) => {
    const { expression, message, messageExpression } = item.fields(
      ['expression', 'message', 'messageExpression'],
      ['reason'],
    );
    return {
      expression: authored(rewrite(expression.string())),
      messageExpression: messageExpression.isEmpty ? undefined : authored(rewrite(messageExpression.string())),
      fields: { message: messageOnOneLine(message.string() || fallback) },
    };
  });
}

export function authoredAnnotations(list: Input, rewrite: Rewrite): readonly JsonObject[] {
  return list.items().map((item) => {
    const { key, valueExpression } = item.fields(['key', 'valueExpression']);
    return { key: key.string(), valueExpression: rewrite(valueExpression.string()) };
  });
}
