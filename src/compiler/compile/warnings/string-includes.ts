/** From Kubernetes 1.37 on, `name.includes('debug')` compiles. But unlike in JavaScript, it means `name == 'debug'`. */
import { type CelType, checkExpression, partsOf, types } from '#engine/cel';
import { type Diagnostic, spanAt } from '#engine/diagnostics';
import { fieldText } from '#engine/kubernetes';
import type { VariableDeclaration } from '../expressions/compile-expression.ts';
import { helpForJavaScriptName } from '../expressions/javascript-habits.ts';
import { parseExpression } from '../expressions/parse-expression.ts';
import { offsetToRange } from '../expressions/place.ts';
import type { WrittenExpression } from '../expressions/policy-expressions.ts';
import type { ObjectTypes } from '../kinds/object-types.ts';
import { type TypeCheck, typedEnvironment } from './type-warnings.ts';

/** Warns of each call of `includes`, unless the types of a matched kind show that its target is a list. */
export function findStringIncludes(policy: TypeCheck, objectTypes: ObjectTypes): readonly Diagnostic[] {
  const calls = listIncludesCalls(policy, types.DYN, objectTypes);
  const typedCalls = policy.kinds.flatMap((kind) =>
    listIncludesCalls(policy, objectTypes.typeOf(kind) ?? types.DYN, objectTypes),
  );
  const onLists = [...calls, ...typedCalls].filter(({ isOnList }) => isOnList);

  return calls
    .filter(
      (call) => !onLists.some(({ expression, offset }) => expression === call.expression && offset === call.offset),
    )
    .map(({ expression: { source, path }, offset }) => {
      const text = policy.document.text(path);
      const { start, end } = offsetToRange(source, offset);
      return {
        severity: 'warning',
        code: 'includes-on-string',
        message: 'on a string, `includes` compares the whole string, and finds no part of it',
        help: helpForJavaScriptName('includes') ?? '',
        field: fieldText(path),
        span: text ? spanAt(text, start, end) : policy.document.span(path),
      };
    });
}

interface IncludesCall {
  readonly expression: WrittenExpression;
  readonly offset: number | undefined;
  readonly isOnList: boolean;
}

/** Lists the calls in all expressions of a policy, with the types that follow from that of `object`. */
function listIncludesCalls(
  { expressions, paramKind, kubernetes }: TypeCheck,
  object: CelType,
  objectTypes: ObjectTypes,
): readonly IncludesCall[] {
  const kind = { object, params: paramKind && objectTypes.typeOf(paramKind), kubernetes };
  const variables: VariableDeclaration[] = [];

  return expressions.flatMap((expression) => {
    const syntax = parseExpression(expression.source, { quotedNames: true });
    if (!('parsed' in syntax)) return [];

    const result = checkExpression(syntax.parsed, typedEnvironment(expression, kind, variables, objectTypes));
    const checked = 'checked' in result ? result.checked : undefined;
    if (expression.variable !== undefined)
      variables.push({ name: expression.variable, type: checked?.type ?? types.DYN });

    return partsOf(syntax.parsed.expr).flatMap((node) => {
      if (node.kind !== 'call' || node.name !== 'includes' || !node.target) return [];
      const isOnList = checked?.types.get(node.target.id)?.kind === 'list';
      return { expression, offset: syntax.parsed.offsets.get(node.id), isOnList };
    });
  });
}
