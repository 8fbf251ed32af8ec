/** Objects that are null for some requests, so that each field of them is an error. */
import { readPath } from '#compiler/compile';
import { partsOf } from '#engine/cel';
import { spanAt } from '#engine/diagnostics';
import type { Trap, TrapPolicy } from './trap.ts';

/** `object` on DELETE, `oldObject` on CREATE. */
export const nullObjects: Trap = {
  code: 'null-object',
  find: (policy) =>
    [
      { name: 'object', operation: 'DELETE', other: 'oldObject' },
      { name: 'oldObject', operation: 'CREATE', other: 'object' },
    ].flatMap(({ name, operation, other }) => {
      // `oldObject.?spec` is empty for null, so what follows it is safe.
      const read = policy.reads.find(
        ({ steps: [root, field] }) => root === name && !policy.tests.has(`${root}.${field}`),
      );
      const asks = policy.tests.has(name) || policy.tests.has(other) || policy.query.reads('request.operation');
      if (!read || asks || !operationsOf(policy).has(operation)) return [];
      return [
        {
          place: { expression: read.expression, node: read.node },
          message: `\`${name}\` is null on ${operation}: the expression fails`,
          help:
            operationsOf(policy).size === 1
              ? `read \`${other}\` instead`
              : `remove ${operation} from \`operations\`, or ask for \`request.operation\` first`,
        },
      ];
    }),
};

function operationsOf({ spec }: TrapPolicy): ReadonlySet<string> {
  const operations = (spec.matchConstraints?.resourceRules ?? []).flatMap((rule) => rule.operations ?? []);
  return new Set(operations.includes('*') ? ['CREATE', 'UPDATE', 'DELETE'] : operations);
}

/** k8s: matchConditions are evaluated before the namespace is read. */
export const namespaceInConditions: Trap = {
  code: 'namespace-in-conditions',
  find: ({ document, expressions }) =>
    expressions
      .filter(({ use }) => use === 'matchCondition')
      .flatMap((expression) => {
        const { source, path, expr, offsets } = expression;
        const [read, ...others] = partsOf(expr).filter((node) => readPath(node) === 'namespaceObject');
        if (!read) return [];

        const start = offsets.get(read.id) ?? 0;
        const end = start + 'namespaceObject'.length;
        const text = document.text(path);
        // the name of the namespace is in the request too
        const isName = source.startsWith(NAMESPACE_NAME, start) && others.length === 0;
        const fix =
          isName && text
            ? [{ span: spanAt(text, start, start + NAMESPACE_NAME.length), text: 'request.namespace' }]
            : [];
        return {
          place: { expression, start, end },
          message: '`namespaceObject` is always null in matchConditions',
          help: isName ? 'write `request.namespace`' : 'use a `namespaceSelector`, or test it in a validation',
          ...(fix.length > 0 ? { fix } : {}),
        };
      }),
};

const NAMESPACE_NAME = 'namespaceObject.metadata.name';
