/** Fields that an object may not have. To read one is an error, and `failurePolicy` decides. */
import type { Expr } from '#engine/cel';
import { isTested, mayBeAbsent } from './field-presence.ts';
import { guardAdvice } from './guard-advice.ts';
import type { ParsedExpression } from './readings.ts';
import type { Trap, TrapFinding, TrapPolicy } from './trap.ts';

export const absentFields: Trap = {
  code: 'absent-field',
  find: (policy) => {
    const { reads, spec } = policy;
    const reported = new Set<string>();
    const nodes = new Set<Expr>();
    return reads.flatMap(({ expression, node, steps: [root, ...steps] }) => {
      const field = steps.join('.');
      if (root === 'request' && field === 'subResource' && !isTestedRequest(policy))
        return [subResource(expression, node)];
      if (root !== 'object' && root !== 'oldObject') return [];
      const isKnown = [...reported].some((known) => field === known || field.startsWith(`${known}.`));
      if (isKnown || isTested(field, policy, expression) || !mayBeAbsent(steps, policy)) return [];
      reported.add(field);
      // an item of two lists that are added
      if (nodes.has(node)) return [];
      nodes.add(node);
      const skipped = policy.document.kind.endsWith('WebhookConfiguration') ? 'webhook' : 'policy';
      const failure = spec.failurePolicy === 'Ignore' ? `skips the ${skipped}` : 'is denied with an error';
      // k8s: an error in a `messageExpression` changes no verdict
      const outcome = expression.use === 'message' ? 'gets the fallback message if it fails the validation' : failure;
      return [
        {
          place: { expression, node },
          message: `an object without \`${field}\` ${outcome}`,
          help: guardAdvice(root, steps, expression, policy),
        },
      ];
    });
  },
};

/** Whether the policy only gets requests to subresources, or asks for the subresource first. */
function isTestedRequest({ tests, spec }: TrapPolicy): boolean {
  const resources = (spec.matchConstraints?.resourceRules ?? []).flatMap((rule) => rule.resources ?? []);
  return tests.has('request.subResource') || resources.every((resource) => resource.includes('/'));
}

function subResource(expression: ParsedExpression, node: Expr): TrapFinding {
  return {
    place: { expression, node },
    message: 'a request to the resource itself has no `request.subResource`: to read it is an error',
    help: 'write `request.?subResource.orValue("")`',
  };
}
