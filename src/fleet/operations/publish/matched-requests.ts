/** Lists the kinds of request that reach a policy. Its rules can name others, which no API server ever sends to it. */
import { findSubresourceOperation } from '#compiler/compile/warnings/rule-warnings.ts';
import {
  BUILTIN_RESOURCES,
  excludedFromPolicies,
  hasGoTypes,
  type MatchResources,
  type NamedRule,
  splitResource,
} from '#engine/kubernetes';
import type { CompiledBinding, CompiledPolicy } from '#engine/policy';

/** A kind of request, in any API version. Each part can be `*`, and `subresource` is empty for the resource itself. */
export interface RequestPattern {
  readonly operation: string;
  readonly group: string;
  readonly resource: string;
  readonly subresource: string;
}

export interface MatchedRequest extends RequestPattern {
  /** The entry of the policy's `resources` that matches it, such as `pods/exec` or `*`. */
  readonly entry: string;
}

const PARTS = ['operation', 'group', 'resource', 'subresource'] as const;

/**
 * Lists the requests that match the rules of a policy and of one of `bindings`, and that an API server can send.
 * For CONNECT on `pods` and `pods/exec`, that is only the second. Selectors and conditions do not count.
 */
export function listMatchedRequests(
  { matchConstraints }: CompiledPolicy,
  bindings: readonly CompiledBinding[],
): readonly MatchedRequest[] {
  const ofPolicy = (matchConstraints?.resourceRules ?? []).flatMap(splitRule);

  return bindings
    .flatMap(({ matchResources }) =>
      narrowByBinding(ofPolicy, matchResources).filter((request) => !isExcludedBy(matchResources, request)),
    )
    .filter((request) => isSent(request) && !isExcludedBy(matchConstraints, request));
}

/** Whether a request can be for a resource of Kubernetes itself, which needs no CustomResourceDefinition. */
export function isBuiltIn({ group, resource }: RequestPattern): boolean {
  if (resource === '*') return group === '*' || hasGoTypes(group);
  return BUILTIN_RESOURCES.some((row) => row.resource === resource && (group === '*' || row.group === group));
}

function splitRule({ operations = [], apiGroups = [], resources = [] }: NamedRule): readonly MatchedRequest[] {
  return operations.flatMap((operation) =>
    apiGroups.flatMap((group) => resources.map((entry) => ({ operation, group, ...splitResource(entry), entry }))),
  );
}

/** k8s: a binding without rules matches all that its policy does. */
function narrowByBinding(
  requests: readonly MatchedRequest[],
  { resourceRules = [] }: MatchResources = {},
): readonly MatchedRequest[] {
  if (resourceRules.length === 0) return requests;

  const ofBinding = resourceRules.flatMap(splitRule);
  return requests.flatMap((request) => ofBinding.flatMap((pattern) => intersect(request, pattern) ?? []));
}

/** Returns what both match, or `undefined` if that is nothing. */
function intersect(request: MatchedRequest, pattern: RequestPattern): MatchedRequest | undefined {
  const common = { ...request };

  for (const part of PARTS) {
    if (request[part] === '*') common[part] = pattern[part];
    else if (pattern[part] !== '*' && pattern[part] !== request[part]) return undefined;
  }
  return common;
}

/** An exclusion of some names, or of one scope, leaves other requests of the same kind. */
function isExcludedBy(match: MatchResources | undefined, request: RequestPattern): boolean {
  return (match?.excludeResourceRules ?? [])
    .filter(({ resourceNames = [], scope = '*' }) => resourceNames.length === 0 && scope === '*')
    .flatMap(splitRule)
    .some((pattern) => PARTS.every((part) => pattern[part] === '*' || pattern[part] === request[part]));
}

function isSent(request: RequestPattern): boolean {
  const { operation, group, resource, subresource } = request;
  // No CustomResourceDefinition can add a resource to the core group.
  if (excludedFromPolicies(group, resource) || (group === '' && !isBuiltIn(request))) return false;

  if (subresource === '') return operation !== 'CONNECT';
  return operation === '*' || (findSubresourceOperation(subresource) ?? operation) === operation;
}
