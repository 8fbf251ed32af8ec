import type { PolicyDocument } from '../policy-document.ts';
import { specOf } from '../spec.ts';
import type { WrittenExpression } from './policy-expressions.ts';

/** The expressions of a policy, variables first. */
export function listWrittenExpressions(document: PolicyDocument): readonly WrittenExpression[] {
  const {
    variables = [],
    matchConditions = [],
    validations = [],
    auditAnnotations = [],
  } = specOf<'ValidatingAdmissionPolicy'>(document);
  const { mutations = [] } = specOf<'MutatingAdmissionPolicy'>(document);
  return [
    ...variables.map(({ name, expression }, index) => ({
      source: expression,
      use: 'variable' as const,
      path: ['spec', 'variables', index, 'expression'],
      variable: name,
    })),
    ...matchConditions.map(({ expression }, index) => ({
      source: expression,
      use: 'matchCondition' as const,
      path: ['spec', 'matchConditions', index, 'expression'],
    })),
    ...validations.flatMap(({ expression, messageExpression }, index) => [
      { source: expression, use: 'validation' as const, path: ['spec', 'validations', index, 'expression'] },
      {
        source: messageExpression ?? '',
        use: 'message' as const,
        path: ['spec', 'validations', index, 'messageExpression'],
      },
    ]),
    ...auditAnnotations.map(({ valueExpression }, index) => ({
      source: valueExpression,
      use: 'auditAnnotation' as const,
      path: ['spec', 'auditAnnotations', index, 'valueExpression'],
    })),
    ...mutations.flatMap(({ applyConfiguration, jsonPatch }, index) => [
      {
        source: applyConfiguration?.expression ?? '',
        use: 'applyConfiguration' as const,
        path: ['spec', 'mutations', index, 'applyConfiguration', 'expression'],
      },
      {
        source: jsonPatch?.expression ?? '',
        use: 'jsonPatch' as const,
        path: ['spec', 'mutations', index, 'jsonPatch', 'expression'],
      },
    ]),
  ].filter(({ source }) => source !== undefined && source !== '');
}
