/** k8s: a request for a cluster-scoped kind has no namespace, not even an empty one. */
import { groupResourceText } from '#engine/kubernetes';
import { covering, listMatchedResources } from './coverage.ts';
import { isTestedBefore } from './field-presence.ts';
import { followOperation } from './operation-guards.ts';
import type { FieldReading } from './readings.ts';
import type { Trap, TrapPolicy } from './trap.ts';

/** The reads that fail without a namespace, each with a form that does not. */
const SAFE_FORMS: ReadonlyMap<string, string> = new Map([
  ['request.namespace', 'request.?namespace.orValue("")'],
  ['object.metadata.namespace', 'object.metadata.?namespace.orValue("")'],
  ['oldObject.metadata.namespace', 'oldObject.metadata.?namespace.orValue("")'],
  ['namespaceObject.metadata', 'namespaceObject == null || …'],
]);

/** A test of any of these tells the two scopes apart. */
const GUARDS = ['namespaceObject', ...SAFE_FORMS.keys()];

export const absentNamespace: Trap = {
  code: 'no-namespace',
  find: (policy) => {
    const untested = policy.reads.filter((read) => SAFE_FORMS.has(read.path) && isUntested(read, policy));
    if (untested.length === 0) return [];

    const resources = listMatchedResources(policy);
    const asksForKind = policy.query.selects('kind', 'resource', 'requestKind', 'requestResource');

    for (const { path, expression, node } of untested) {
      // The request for a Namespace has its name as `request.namespace`.
      const lacking = resources.filter(
        ({ namespaced, resource }) => !namespaced && !(resource === 'namespaces' && path === 'request.namespace'),
      );
      const isAlways = policy.matched.complete && lacking.length === resources.length;
      const failing = lacking.find((row) =>
        OPERATIONS.some(
          (operation) =>
            covering(policy, groupResourceText(row), operation) && followOperation(policy, operation).reaches(node),
        ),
      );
      if (!failing || (asksForKind && !isAlways)) continue;

      const subject = path.startsWith('namespaceObject') ? '`namespaceObject` is null' : `\`${path}\` is absent`;
      const message = `${subject} for a ${failing.kind}, which is cluster-scoped: the expression fails`;
      return [{ place: { expression, node }, message, help: adviseOn(path, failing.kind, isAlways) }];
    }
    return [];
  },
};

const OPERATIONS = ['CREATE', 'UPDATE', 'DELETE'] as const;

/** An error in a message changes no verdict, and `namespace-in-conditions` reports `namespaceObject` in a condition. */
function isUntested({ path, expression }: FieldReading, policy: TrapPolicy): boolean {
  if (expression.use === 'message' || (expression.use === 'matchCondition' && path.startsWith('namespaceObject')))
    return false;
  return !isTestedBefore(GUARDS, policy, expression);
}

function adviseOn(path: string, kind: string, isAlways: boolean): string {
  if (!isAlways) return `write \`${SAFE_FORMS.get(path)}\`, or give the rule \`scope: Namespaced\``;
  return kind === 'Namespace'
    ? 'read the Namespace itself: `object.metadata`, or on DELETE `oldObject.metadata`'
    : 'remove what reads the namespace';
}
