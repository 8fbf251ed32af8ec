/** A condition of an exception that limits the values of `containers`, and so leaves those of init and ephemeral containers open. */

import { type PolicyDocument, queryExpressions } from '#compiler/compile';
import type { Diagnostic } from '#engine/diagnostics';
import { CONTAINER_LISTS } from '#engine/policy';
import { objectsAt, stringAt } from '#engine/values';

export function forgottenContainers(document: PolicyDocument): readonly Diagnostic[] {
  if (document.apiVersion !== 'postern.dev/v1' || document.kind !== 'Exception') return [];
  const conditions = objectsAt(document.object, 'spec', 'matchConditions');
  const queries = conditions.map((condition) => queryExpressions([{ source: stringAt(condition, 'expression') }]));
  const index = queries.findIndex((query) => query.selects('containers'));
  const missing = CONTAINER_LISTS.filter((list) => !queries.some((query) => query.selects(list)));
  if (index < 0 || missing.length === 0) return [];
  return [
    {
      severity: 'warning',
      code: 'init-containers',
      message: `this condition does not read \`${missing.join('` and `')}\`, so the exception admits any value there`,
      span: document.span(['spec', 'matchConditions', index, 'expression']),
      help: 'list the capabilities, host paths, host ports or sysctls under `allow`, or read all three lists of containers',
    },
  ];
}
