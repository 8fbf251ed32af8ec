/**
 * Finds entries of `resourceRules` that no request can match: a resource that no API has, an operation that a subresource
 * never gets, a scope that the resource does not have. It says nothing about custom resources.
 */
import type { Diagnostic } from '#engine/diagnostics';
import {
  excludedFromPolicies,
  type FieldPath,
  fieldText,
  type MatchResources,
  type NamedRule,
  type Operation,
  splitResource,
} from '#engine/kubernetes';
import { BUILTIN_GROUPS, includes } from '../kinds/matched-kinds.ts';
import type { ServedKind } from '../kinds/mutated-kinds.ts';
import type { PolicyDocument } from '../policy-document.ts';
import { type EntryFault, groupCorrection, type RuleFault, unknownResource } from './rule-corrections.ts';

/** The only operation that admission gets for each subresource of the built-in resources. */
const SUBRESOURCES: Readonly<Record<string, Operation>> = {
  approval: 'UPDATE',
  attach: 'CONNECT',
  binding: 'CREATE',
  ephemeralcontainers: 'UPDATE',
  eviction: 'CREATE',
  exec: 'CONNECT',
  finalize: 'UPDATE',
  portforward: 'CONNECT',
  proxy: 'CONNECT',
  resize: 'UPDATE',
  scale: 'UPDATE',
  status: 'UPDATE',
  token: 'CREATE',
};

/** Returns the only operation of a subresource, or `undefined` for one that Kubernetes itself does not have. */
export function findSubresourceOperation(subresource: string): Operation | undefined {
  return Object.hasOwn(SUBRESOURCES, subresource) ? SUBRESOURCES[subresource] : undefined;
}

/** The warnings for the rules at `path`, the `matchConstraints` of a policy or the `matchResources` of a binding. */
export function ruleWarnings(
  document: PolicyDocument,
  match: MatchResources | undefined,
  path: FieldPath,
  served: readonly ServedKind[],
): readonly Diagnostic[] {
  const rules = match?.resourceRules ?? [];
  // policies with such names come from files of the API server, and can match every resource
  const isStatic = document.name.endsWith('.static.k8s.io');
  const faults = (isStatic ? [] : rules).flatMap((rule, index) =>
    faultsOf(rule, served).map((fault) => ({ ...fault, path: [...path, 'resourceRules', index, ...fault.path] })),
  );
  const excluded =
    rules.length > 0 && rules.every((rule) => match?.excludeResourceRules?.some((by) => contains(by, rule)));
  if (excluded) {
    const message = '`excludeResourceRules` exclude all that `resourceRules` match: the policy is never evaluated';
    faults.push({ code: 'never-matches', message, path: [...path, 'excludeResourceRules'] });
  }
  return faults.map(({ code, message, help, fix, path: place }) => ({
    severity: 'warning',
    code,
    message,
    field: fieldText(place),
    span: document.span(place),
    ...(help === undefined ? {} : { help }),
    ...(fix === undefined ? {} : { fix: [{ span: document.span(place), text: fix }] }),
  }));
}

function faultsOf(rule: NamedRule, served: readonly ServedKind[]): readonly RuleFault[] {
  const groups = (rule.apiGroups ?? []).flatMap((group, index): readonly RuleFault[] => {
    if (group === '*' || BUILTIN_GROUPS.has(group)) return [];

    const correction = groupCorrection(group, rule, served);
    const message = `\`${group}\` is not an API group`;
    return correction ? [{ code: 'unknown-group', message, ...correction, path: ['apiGroups', index] }] : [];
  });
  if (groups.length > 0 && groups.length === rule.apiGroups?.length) return groups;

  const entries = (rule.resources ?? []).flatMap((entry, index): readonly RuleFault[] => {
    const fault = entryFault(rule, entry, served);
    return fault ? [{ ...fault, path: ['resources', index] }] : [];
  });
  return [...groups, ...entries];
}

function entryFault(rule: NamedRule, entry: string, served: readonly ServedKind[]): EntryFault | undefined {
  const { resource, subresource } = splitResource(entry);
  if (resource === '*') return undefined;
  const { apiGroups = [], apiVersions = [], operations = [] } = rule;
  const rows = served.filter(
    (row) => row.resource === resource && includes(apiGroups, row.group) && includes(apiVersions, row.version),
  );
  if (rows.length === 0) return unknownResource(rule, resource, served);
  if (rows.every((row) => excludedFromPolicies(row.group, resource))) {
    return never(`the API server does not evaluate policies for \`${resource}\``);
  }
  if (operations.length === 0) return undefined;
  if (subresource === '' && operations.every((operation) => operation === 'CONNECT')) {
    return never(
      `\`${resource}\` never gets the operation CONNECT`,
      'it is for subresources: `pods/exec`, `services/proxy`',
    );
  }
  const operation = findSubresourceOperation(subresource);
  if (operation !== undefined && !includes(operations, operation)) {
    return never(`the only operation of \`${entry}\` is ${operation}`, `add ${operation} to \`operations\``);
  }
  const { scope = '*' } = rule;
  if (scope === '*' || rows.some((row) => row.namespaced === (scope === 'Namespaced'))) return undefined;
  return never(
    `\`${resource}\` is ${scope === 'Cluster' ? 'namespaced' : 'cluster-scoped'}: the scope ${scope} excludes it`,
  );
}

function never(message: string, help?: string): EntryFault {
  return { code: 'never-matches', message, help };
}

/** Whether `by` covers each request that `rule` covers. */
function contains(by: NamedRule, rule: NamedRule): boolean {
  const all = (outer: readonly string[] = [], inner: readonly string[] = []): boolean =>
    outer.includes('*') || inner.every((value) => outer.includes(value));
  return (
    (by.resourceNames ?? []).length === 0 &&
    (by.scope ?? '*') === '*' &&
    all(by.operations, rule.operations) &&
    all(by.apiGroups, rule.apiGroups) &&
    all(by.apiVersions, rule.apiVersions) &&
    (rule.resources ?? []).every((entry) => by.resources?.includes(entry) || by.resources?.includes('*/*'))
  );
}
