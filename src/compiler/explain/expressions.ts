/** The expressions of a policy with their fields, in the order in which the API server uses them. */

import type { CompiledExpression, CompiledPolicy, CompiledVariable } from '#engine/policy';

export interface PolicyExpression {
  readonly policy: string;
  /** Its field, as in the records of an outcome: `spec.validations[0].expression`. */
  readonly field: string;
  /** The name of a variable or a match condition. */
  readonly name?: string;
  readonly expression: CompiledExpression;
}

export function expressionsIn(policy: CompiledPolicy): readonly PolicyExpression[] {
  const at = (field: string, expression: CompiledExpression | undefined): readonly PolicyExpression[] =>
    expression ? [{ policy: policy.name, field: `spec.${field}`, expression }] : [];
  const named = (list: string, items: readonly CompiledVariable[]): readonly PolicyExpression[] =>
    items.flatMap(({ name, expression }, index) =>
      at(`${list}[${index}].expression`, expression).map((one) => ({ ...one, name })),
    );
  const shared = [...named('matchConditions', policy.matchConditions), ...named('variables', policy.variables)];
  if ('mutations' in policy) {
    const mutations = policy.mutations.flatMap(({ patchType, expression }, index) =>
      at(
        `mutations[${index}].${patchType === 'JSONPatch' ? 'jsonPatch' : 'applyConfiguration'}.expression`,
        expression,
      ),
    );
    return [...shared, ...mutations];
  }
  return [
    ...shared,
    ...policy.validations.flatMap(({ expression, messageExpression }, index) => [
      ...at(`validations[${index}].expression`, expression),
      ...at(`validations[${index}].messageExpression`, messageExpression),
    ]),
    ...policy.auditAnnotations.flatMap(({ valueExpression }, index) =>
      at(`auditAnnotations[${index}].valueExpression`, valueExpression),
    ),
  ];
}
