/** Finds the warnings of `lint` that explain an error in the evaluation of a policy. */

import type { EvaluationError } from '#authoring/simulate';
import { isPolicyDocument, type PolicyDocument } from '#compiler/compile';
import { helpForJavaScriptName } from '#compiler/compile/expressions/javascript-habits.ts';
import { constantString, type Expr, partsOf } from '#engine/cel';
import type { Diagnostic } from '#engine/diagnostics';
import { groupBy } from '#engine/values';
import { absentFields } from './traps/absent-fields.ts';
import { absentNamespace } from './traps/absent-namespaces.ts';
import { nameBeforeGeneration } from './traps/generated-names.ts';
import { findTraps } from './traps/index.ts';
import { missingParent } from './traps/mutations.ts';
import { nullObjects } from './traps/null-objects.ts';
import { refusedVersion } from './traps/other-versions.ts';
import { quantityOfInteger } from './traps/quantities.ts';
import type { Trap, TrapFinding, TrapPolicy } from './traps/trap.ts';

/** The traps through which some objects cause an error. */
export const ERROR_TRAPS: readonly Trap[] = [
  absentFields,
  nullObjects,
  absentNamespace,
  quantityOfInteger,
  missingParent,
  nameBeforeGeneration,
  refusedVersion,
];

/** Returns the warnings for the expressions that have these errors, each once. */
export function findErrorHints(
  documents: readonly PolicyDocument[],
  errors: readonly EvaluationError[],
): readonly Diagnostic[] {
  return [...groupBy(errors, ({ policy }) => policy)].flatMap(([name, ofPolicy]) => {
    const own = documents.filter((document) => !isPolicyDocument(document) || document.name === name);
    const find = (traps: readonly Trap[]): readonly Diagnostic[] =>
      findTraps(own, traps).filter((hint) => ofPolicy.some((error) => explains(hint, error)));

    const hints = find(ERROR_TRAPS);
    return hints.length > 0 ? hints : find([{ code: 'likely-cause', find: findLikelyCauses }]);
  });
}

function explains({ field = '', message }: Diagnostic, error: EvaluationError): boolean {
  if (error.field === undefined) return /^spec\.(?:mutations|matchConstraints)/.test(field);
  // A field that several expressions read has its warning only at the first.
  return field === error.field || (error.missingKey !== undefined && message.includes(`${error.missingKey}\``));
}

/** Finds what can be right, so that `lint` does not warn of it, but is suspect in an expression that has failed. */
function findLikelyCauses({ expressions }: TrapPolicy): readonly TrapFinding[] {
  return expressions.flatMap((expression) =>
    partsOf(expression.expr).flatMap((node) => {
      const cause = describeSuspect(node);
      return cause ? { place: { expression, node }, ...cause } : [];
    }),
  );
}

/** Such as `[0-9]*` or `\d*`. */
const OPTIONAL_RUN = /^(?:\[[^\]]+\]|\\\w)\*$/;

function describeSuspect(node: Expr): Pick<TrapFinding, 'message' | 'help'> | undefined {
  if (node.kind === 'select' && node.field === 'length')
    return { message: 'lists, maps and strings have no field `length`', help: helpForJavaScriptName('length') ?? '' };

  if (node.kind === 'select' && /__(?:dash|dot|slash|underscores)__/.test(node.field))
    return { message: 'only the rules of a CustomResourceDefinition escape names', help: 'use an index: `a["b-c"]`' };

  if (
    node.kind === 'call' &&
    ['find', 'findAll'].includes(node.name) &&
    OPTIONAL_RUN.test(constantString(node.args[0]) ?? '')
  )
    return { message: 'this pattern also finds the empty string', help: 'write `+` in place of `*`' };
  return undefined;
}
