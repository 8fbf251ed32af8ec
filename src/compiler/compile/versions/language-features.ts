/** The parts of CEL that an expression uses, by the names under which `recorded-versions.json` has their first versions. */

import { dottedNameOf, type Expr, partsOf } from '#engine/cel';
import { NEWEST_VERSION } from '#engine/kubernetes';
import { once } from '#engine/values';
import { environment } from '../expressions/compile-expression.ts';
import { parseExpression } from '../expressions/parse-expression.ts';

export interface Feature {
  /** A call by its shape, such as `_.slice(_, _)` or `lists.range(_)`; the name of a type; or a member of `SYNTAX`. */
  readonly key: string;
  /** The feature's name in messages. */
  readonly text: string;
}

export const SYNTAX = {
  quotedName: { key: '_.`a`', text: 'a name in backquotes' },
  twoVariables: { key: '_.all(k, v, true)', text: 'a macro with two variables' },
  constantFormat: { key: "''.format(_)", text: '`format`' },
  computedFormat: { key: '_.format(_)', text: '`format` of a string that is not a literal' },
  sortBy: { key: '_.sortBy(x, x)', text: '`sortBy`' },
} as const satisfies Readonly<Record<string, Feature>>;

/** The functions and types of all versions. */
export const wholeLanguage = once(() =>
  environment('validation', { params: false, variables: [], kubernetes: NEWEST_VERSION }),
);

/** `arity` does not count the target of a method. */
export function callFeature(name: string, isMethod: boolean, arity: number): Feature {
  return { key: `${isMethod ? '_.' : ''}${name}(${Array(arity).fill('_').join(', ')})`, text: `\`${name}\`` };
}

/** Lists the features of CEL that an expression uses. None for a text that is not CEL. */
export function featuresOf(source: string): readonly Feature[] {
  const plain = parseExpression(source);
  const result = 'issues' in plain ? parseExpression(source, { quotedNames: true }) : plain;
  if ('issues' in result) return [];
  return [...(result === plain ? [] : [SYNTAX.quotedName]), ...partsOf(result.parsed.expr).flatMap(ownFeatures)];
}

function ownFeatures(expr: Expr): readonly Feature[] {
  if (expr.kind === 'comprehension') return expr.variable2 === undefined ? [] : [SYNTAX.twoVariables];
  if (expr.kind === 'select' || expr.kind === 'ident') {
    const name = withoutRoot(dottedNameOf(expr) ?? '');
    return wholeLanguage().typeNames.has(name) ? [{ key: name, text: `\`${name}\`` }] : [];
  }
  if (expr.kind !== 'call') return [];
  const { name, target, args } = expr;
  if (name === '@sortByAssociatedKeys') return [SYNTAX.sortBy];
  if (name === 'format' && target) return [target.kind === 'const' ? SYNTAX.constantFormat : SYNTAX.computedFormat];
  const prefix = target && dottedNameOf(target);
  const qualified = withoutRoot(`${prefix}.${name}`);
  // As in the checker: `lists.range(…)` is a function of the library, `lists.size()` a method of a variable.
  if (prefix && wholeLanguage().functions.has(qualified)) return [callFeature(qualified, false, args.length)];
  return [callFeature(withoutRoot(name), target !== undefined, args.length)];
}

function withoutRoot(name: string): string {
  return name.replace(/^\./, '');
}
