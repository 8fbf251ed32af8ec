/** Warns of the constant parts of a policy's mutations that do not fit the kinds which it matches. */
import { type Expr, partsOf } from '#engine/cel';
import { type Diagnostic, spanAt } from '#engine/diagnostics';
import { fieldText, type ObjectKind } from '#engine/kubernetes';
import { parseExpression } from '../expressions/parse-expression.ts';
import type { ObjectTypes } from '../kinds/object-types.ts';
import type { TypeCheck } from '../warnings/type-warnings.ts';
import { checkOperation, checkTarget, checkValue, type PatchFault, type TypedPlace } from './patch-faults.ts';
import { listOperations, listUnconditionalOperations } from './written-patch.ts';

/**
 * A policy for several kinds can choose its patch by the kind. So a fault counts if it holds for all of them, or if no
 * condition can keep the patch from the others.
 */
export function findPatchWarnings(
  { document, expressions, kinds, complete }: TypeCheck,
  types: ObjectTypes,
): readonly Diagnostic[] {
  const parsed = expressions.flatMap((expression) => {
    const result = parseExpression(expression.source, { quotedNames: true });
    return 'parsed' in result ? [{ ...expression, ...result.parsed }] : [];
  });
  const definitions = new Map(parsed.flatMap(({ variable, expr }) => (variable ? [[variable, expr] as const] : [])));
  const roots = listRoots(kinds, types);
  const hasConditions = expressions.some(({ use }) => use === 'matchCondition');

  const checkKinds = (
    check: (root: TypedPlace) => readonly PatchFault[],
    isUnconditional: boolean,
  ): readonly PatchFault[] => {
    const found = roots.map(check).filter(({ length }) => length > 0);
    const [first = []] = found;
    const isInAll = ({ node }: PatchFault): boolean =>
      complete && found.filter((faults) => faults.some((fault) => fault.node === node)).length === kinds.length;
    return first.filter((fault) => isInAll(fault) || (isUnconditional && !hasConditions && !fault.isConditional));
  };

  const checkPatch = (expr: Expr, isResult: boolean): readonly PatchFault[] => {
    const operations = listOperations(expr, definitions);
    const isUnconditional = isResult && listUnconditionalOperations(expr, definitions).length > 0;
    return operations.flatMap((operation) => [
      ...checkOperation(operation),
      ...checkKinds((root) => checkTarget(operation, operations, root), isUnconditional),
    ]);
  };

  return parsed.flatMap(({ use, expr, path, offsets }) => {
    const faults =
      use === 'applyConfiguration'
        ? checkKinds((root) => checkValue(expr, root, true), true)
        : checkPatch(expr, use === 'jsonPatch');

    return faults
      .filter(({ isReportedElsewhere }) => !isReportedElsewhere)
      .map(({ code, message, help, node }): Diagnostic => {
        // A value can be written in a variable.
        const text = partsOf(expr).includes(node) && document.text(path);
        const span = text ? spanAt(text, offsets.get(node.id) ?? 0) : document.span(path);
        return { severity: 'warning', code, message, field: fieldText(path), span, ...(help && { help }) };
      });
  });
}

/** Returns the place of the whole object, for each of the kinds whose type is known. */
export function listRoots(kinds: readonly ObjectKind[], types: ObjectTypes): readonly TypedPlace[] {
  return kinds.flatMap((kind) => {
    const type = types.typeOf(kind);
    return type ? [{ types, type, kind: kind.kind, steps: [] }] : [];
  });
}
