/** Subresources whose object is of a kind that the API server cannot merge an ApplyConfiguration into. */
import type { LabelSelector } from '#engine/kubernetes';
import { objectsAt } from '#engine/values';
import { covering } from './coverage.ts';
import type { Trap, TrapPolicy } from './trap.ts';

const SCALED = ['deployments.apps', 'statefulsets.apps', 'replicasets.apps', 'replicationcontrollers'];

/** k8s: the API server has no merge schema for these kinds. It has one for the Binding of `pods/binding`. */
const SUBRESOURCES = [
  ...SCALED.map((resource) => ({ entry: `${resource}/scale`, operation: 'UPDATE', kind: 'Scale' })),
  { entry: 'pods/eviction', operation: 'CREATE', kind: 'Eviction' },
  { entry: 'serviceaccounts/token', operation: 'CREATE', kind: 'TokenRequest' },
];

export const unmergeableSubresource: Trap = {
  code: 'unmergeable-subresource',
  find(policy) {
    if (!failsWhereItMatches(policy)) return [];

    const findings = SUBRESOURCES.flatMap(({ entry, operation, kind }) => {
      const place = covering(policy, entry, operation);
      if (!place) return [];

      const name = entry.replace(/\.[^/]*/, '');
      return {
        place: [...place, 'resources'],
        message: `the object of \`${name}\` is of the kind ${kind}, for which each ApplyConfiguration fails, so this policy denies each such request`,
        help: `leave \`${name}\` out of the rules, or patch it with a JSONPatch in a policy of its own`,
      };
    });
    return findings.slice(0, 1);
  },
};

/** A match condition that reads `request` or the object's `kind` may leave the subresource out, and so does a label. */
function failsWhereItMatches({ document, spec, bindings }: TrapPolicy): boolean {
  const merges = objectsAt(document.object, 'spec', 'mutations').some(
    ({ patchType }) => patchType === 'ApplyConfiguration',
  );
  const mayLeaveOut = (spec.matchConditions ?? []).some(({ expression = '' }) =>
    /\b(?:request|kind)\b/.test(expression),
  );
  const selectsByLabel =
    needsLabel(spec.matchConstraints?.objectSelector) ||
    (bindings.length > 0 && bindings.every(({ matchResources }) => needsLabel(matchResources?.objectSelector)));
  return merges && spec.failurePolicy !== 'Ignore' && !mayLeaveOut && !selectsByLabel;
}

/** k8s: the objects of these subresources do not have the labels of their resource. */
function needsLabel({ matchLabels = {}, matchExpressions = [] }: LabelSelector = {}): boolean {
  return (
    Object.keys(matchLabels).length > 0 ||
    matchExpressions.some(({ operator }) => operator === 'In' || operator === 'Exists')
  );
}
