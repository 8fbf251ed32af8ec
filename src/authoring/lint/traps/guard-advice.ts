/** Words the advice for a read of a field that can be absent. */
import { helpForJavaScriptName } from '#compiler/compile/expressions/javascript-habits.ts';
import { mayBeAbsent } from './field-presence.ts';
import type { ParsedExpression } from './readings.ts';
import type { TrapPolicy } from './trap.ts';

/** CEL reads these as operators or literals, also after a dot. */
const NOT_FIELD_NAMES: readonly string[] = ['in', 'true', 'false', 'null'];

/**
 * Says how to guard the field at `steps`, and each field below it that the expression goes on to. A guard of `labels`
 * alone would leave `labels.team` to fail.
 */
export function guardAdvice(
  root: string,
  steps: readonly string[],
  expression: ParsedExpression,
  policy: TrapPolicy,
): string {
  const last = steps.at(-1) ?? '';
  if (last === 'length') return `to count the keys, ${helpForJavaScriptName(last)}`;

  // The policy has its own name for an item of a list, so the advice begins after the last such item.
  const whole = longestPath(root, steps, expression, policy);
  const start = whole.findLastIndex((step) => step.endsWith('[]')) + 1;

  let plain = start === 0 ? root : '…';
  let optional = plain;
  const tests: string[] = [];
  for (const [index, step] of whole.entries()) {
    if (index < start) continue;

    const isName = /^[A-Za-z_]\w*$/.test(step) && !NOT_FIELD_NAMES.includes(step);
    const key = JSON.stringify(step);
    const needsGuard = mayBeAbsent(whole.slice(0, index + 1), policy);
    const mark = needsGuard ? '?' : '';

    if (needsGuard) tests.push(isName ? `has(${plain}.${step})` : `${key} in ${plain}`);
    plain += isName ? `.${step}` : `[${key}]`;
    optional += isName ? `.${mark}${step}` : `[${mark}${key}]`;
  }
  return `write \`${optional}.orValue(…)\`, or test it first: \`${tests.join(' && ')}\``;
}

/** Returns the longest path that the expression reads or tests from `steps` on, without entering a list. */
function longestPath(
  root: string,
  steps: readonly string[],
  expression: ParsedExpression,
  { reads, optionalReads }: TrapPolicy,
): readonly string[] {
  const start = [root, ...steps];
  const continues = (path: readonly string[]): boolean =>
    start.every((step, index) => path[index] === step) && !path.slice(start.length).some((step) => step.endsWith('[]'));

  return [...reads, ...optionalReads]
    .filter((read) => read.expression === expression && continues(read.steps))
    .map((read) => read.steps.slice(1))
    .reduce((longest, path) => (path.length > longest.length ? path : longest), steps);
}
