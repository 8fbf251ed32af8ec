/** Faults in the files that `postern import` wrote up to 0.8.0. Those have no version, so their shape must tell. */
import { isPolicyDocument, type PolicyDocument, specOf } from '#compiler/compile';
import { syntaxOf } from '#compiler/compile/expressions/parse-expression.ts';
import { findComparison, queryExpressions } from '#compiler/compile/expressions/queries.ts';
import type { Expr } from '#engine/cel';
import { objectAt, stringAt } from '#engine/values';
import { canDenyApply, resourceRulesOf, updatedResources, validationsOf } from './denied-updates.ts';
import type { Trap, TrapPolicy } from './trap.ts';

/** What an import keeps of its original, and the names that it gives. */
const ANNOTATION = /^(?:policies\.kyverno\.io|metadata\.gatekeeper\.sh)\//;
const CONDITION = /^(?:user-not-excluded|not-excluded|not-filtered|failure-action|was-selected)$/;
const VARIABLE = /^(?:anyObject|newAndOld|isExistingViolation|wasCompliant|wasMatched)$/;

export const deletedByForce: Trap = {
  code: 'imported-reason',
  find: (policy) => {
    const index = validationsOf(policy).findIndex(({ reason }) => !reason || reason === 'Invalid');
    if (index < 0 || !canDenyApply(policy) || !seemsImported(policy)) return [];

    return [
      {
        place: ['spec', 'validations', index],
        message:
          'this policy seems to be imported, and denies with 422 Invalid: `kubectl apply --force` and Flux with `force` then delete the object',
        help: 'give each validation `reason: Forbidden`, or import the original again (docs/guides/policies.md#denied-updates)',
      },
    ];
  },
};

export const excusedSubresource: Trap = {
  code: 'imported-subresource',
  find: (policy) => {
    const index = validationsOf(policy).findIndex(({ expression = '' }) => excusesUpdates(expression));
    const [entry] = wronglyExcused(policy);
    if (index < 0 || entry === undefined || !seemsImported(policy)) return [];

    return [
      {
        place: ['spec', 'validations', index, 'expression'],
        message: `this imported rule lets a request for \`${entry}\` pass as an existing violation, which Kyverno denies`,
        help: 'import the original again, or remove the alternative for UPDATE from this expression',
      },
    ];
  },
};

/** Whether a check has the alternative by which an update of an existing violator passes. */
function excusesUpdates(source: string): boolean {
  return syntaxOf(source).some(
    (tree) => passesUpdates(tree) || queryExpressions([{ source }]).reads('variables.isExistingViolation'),
  );
}

/** Whether an alternative begins with `request.operation == "UPDATE"`. */
function passesUpdates(node: Expr | undefined): boolean {
  if (node?.kind !== 'call') return false;
  if (node.name === '_||_') return node.args.some(passesUpdates);
  if (node.name === '_&&_') return passesUpdates(node.args[0]);
  return findComparison(node, 'request.operation', 'UPDATE') === '==';
}

/** Kyverno excuses the update of a subresource only if the rule matches its parent too, and never that of a scale. */
function wronglyExcused(policy: TrapPolicy): readonly string[] {
  // A later import keeps the subresources out of the clause with this variable.
  const wasMatched = policy.spec.variables?.find(({ name }) => name === 'wasMatched')?.expression;
  if (wasMatched && queryExpressions([{ source: wasMatched }]).reads('request.resource', 'request.subResource'))
    return [];

  const updated = updatedResources(policy);
  const hasParent = (resource: string): boolean =>
    updated.some((other) => other.subresource === '' && [resource, '*'].includes(other.resource));
  return updated
    .filter(({ resource, subresource }) => subresource === 'scale' || (subresource !== '' && !hasParent(resource)))
    .map(({ resource, subresource }) => `${resource}/${subresource}`);
}

/** Whether a document seems to be a policy that was imported before imports began to name their originals. */
export function isEarlierImport(document: PolicyDocument): boolean {
  const namesOriginal = stringAt(document.object, 'metadata', 'annotations', 'postern/original-engine') !== '';
  return (
    isPolicyDocument(document) &&
    !namesOriginal &&
    seemsImported({ document, spec: specOf<'ValidatingAdmissionPolicy'>(document) })
  );
}

function seemsImported(policy: Pick<TrapPolicy, 'document' | 'spec'>): boolean {
  const { document, spec } = policy;
  return (
    Object.keys(objectAt(document.object, 'metadata', 'annotations') ?? {}).some((key) => ANNOTATION.test(key)) ||
    (spec.matchConditions ?? []).some(({ name = '' }) => CONDITION.test(name)) ||
    (spec.variables ?? []).some(({ name = '' }) => VARIABLE.test(name)) ||
    hasImportedLayout(policy)
  );
}

/**
 * A plain constraint of Gatekeeper leaves none of those marks. But like a rule of Kyverno it matches all API versions,
 * has a name of two parts, and is written to `<name>/policy.yaml`.
 */
function hasImportedLayout(policy: Pick<TrapPolicy, 'document' | 'spec'>): boolean {
  const { name } = policy.document;
  const path = policy.document.span([])?.source.name.replaceAll('\\', '/') ?? '';
  return (
    name.includes('-') &&
    `/${path}`.endsWith(`/${name}/policy.yaml`) &&
    resourceRulesOf(policy).every(({ apiVersions }) => String(apiVersions) === '*')
  );
}
