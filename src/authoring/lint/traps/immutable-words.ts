/** A denial whose text Flux takes for that of an immutable field. With `force`, it then deletes the object. */
import { children, type Expr } from '#engine/cel';
import { canDenyApply, validationsOf } from './denied-updates.ts';
import type { Trap, TrapFinding, TrapPolicy } from './trap.ts';

/** Flux searches the whole error for these words, whatever its status (`IsImmutableError` in fluxcd/pkg/ssa). */
const WORDS = /is\simmutable|immutable\sfield/;

export const immutableWords: Trap = {
  code: 'immutable-in-message',
  find: (policy) => (canDenyApply(policy) ? [...inMessages(policy), ...inExpressions(policy)] : []),
};

function findingAt(place: TrapFinding['place'], text: string): readonly TrapFinding[] {
  const [words] = WORDS.exec(text) ?? [];
  if (words === undefined) return [];

  return [
    {
      place,
      message: `a denial with the words "${words.replace(/\s/, ' ')}" makes Flux with \`force\` delete the object, whatever the \`reason\``,
      help: 'use other words in the message, such as "cannot be changed" (docs/guides/policies.md#denied-updates)',
    },
  ];
}

/** Without a message, a denial quotes the expression that has failed. */
function inMessages(policy: TrapPolicy): readonly TrapFinding[] {
  return validationsOf(policy).flatMap(({ message, messageExpression, expression = '' }, index) => {
    if (message) return findingAt(['spec', 'validations', index, 'message'], message);
    return messageExpression ? [] : findingAt(['spec', 'validations', index, 'expression'], expression);
  });
}

/** Searches the strings of each `messageExpression`, and of the variables that it reads. */
function inExpressions({ expressions }: TrapPolicy): readonly TrapFinding[] {
  const variableTexts = new Map<string, string>();
  const textOf = (expr: Expr): string => {
    if (expr.kind === 'const') return typeof expr.value === 'string' ? expr.value : '';
    const isVariable = expr.kind === 'select' && expr.operand.kind === 'ident' && expr.operand.name === 'variables';
    // Joined without a gap, so that `name + ' is ' + 'immutable'` is found too.
    return isVariable ? (variableTexts.get(expr.field) ?? '') : children(expr).map(textOf).join('');
  };

  // A variable reads only earlier ones. Only the words are kept, so that a chain of variables cannot double the text.
  for (const { variable, expr } of expressions)
    if (variable !== undefined) variableTexts.set(variable, WORDS.exec(textOf(expr))?.[0] ?? '');

  return expressions
    .filter(({ path }) => path.at(-1) === 'messageExpression')
    .flatMap(({ path, expr }) => findingAt(path, textOf(expr)));
}
