/** Finds the requests that policies match, and that the `rules` of hand-written webhooks do not send. */
import { BUILTIN_RESOURCES, splitResource } from '#engine/kubernetes';
import type { CompiledPolicies, Phase } from '#engine/policy';
import { coversRule, type Rule, type Webhook } from '#engine/webhook';
import { reachesWebhooks } from './reaches-webhooks.ts';
import { bindingTerms } from './terms.ts';

export interface MissedResource {
  /** Like `pods`, `pods/exec` or `deployments.apps`. It has `*` where the policy has. */
  readonly resource: string;
  readonly operations: readonly string[];
}

/** One operation on one resource of a policy's rule. */
interface NeededRequest extends Pick<Rule, 'apiVersions' | 'scope'> {
  readonly operation: string;
  readonly group: string;
  readonly resource: string;
}

const OPERATIONS = ['CREATE', 'UPDATE', 'DELETE', 'CONNECT'];

/**
 * Returns what the bound policies of a phase match and no rule of `webhooks` sends, sorted by resource. In doubt a
 * request counts as missed. Selectors, match conditions and a policy's exclusions are not compared.
 *
 * For a policy on CREATE and UPDATE of Pods, and a webhook on their CREATE, that is
 * `[{ resource: 'pods', operations: ['UPDATE'] }]`.
 */
export function missedByRules(
  compiled: CompiledPolicies,
  phase: Phase,
  webhooks: readonly Webhook[],
): readonly MissedResource[] {
  const policies = phase === 'mutate' ? compiled.mutating : compiled.validating;
  const terms = policies.flatMap((policy) => policy.bindings.flatMap((binding) => bindingTerms(policy, binding, [])));

  const missed = new Map<string, Set<string>>();
  for (const request of terms.flatMap(({ rule }) => splitIntoRequests(rule))) {
    if (webhooks.some((webhook) => sendsRequest(webhook, request))) continue;

    const name = qualifiedResource(request);
    missed.set(name, (missed.get(name) ?? new Set<string>()).add(request.operation));
  }

  return [...missed.keys()].sort().map((resource) => ({
    resource,
    operations: OPERATIONS.filter((operation) => missed.get(resource)?.has(operation)),
  }));
}

function splitIntoRequests({ operations, apiGroups, resources, apiVersions, scope }: Rule): readonly NeededRequest[] {
  const named = operations.includes('*') ? OPERATIONS : operations;
  const requests = apiGroups.flatMap((group) =>
    resources.flatMap((resource) => named.map((operation) => ({ operation, group, resource, apiVersions, scope }))),
  );
  return requests.filter((request) => canOccur(request) && reachesWebhooks(request.group, request.resource));
}

/**
 * Leaves out the combinations of a rule that no client can send. Only subresources get a CONNECT, and a rule for the
 * groups `apps` and `batch` with the resources `deployments` and `jobs` does not mean `jobs.apps`.
 */
function canOccur({ operation, group, resource: entry }: NeededRequest): boolean {
  const { resource, subresource } = splitResource(entry);
  if (operation === 'CONNECT' && subresource === '') return false;

  const groupsOfResource = BUILTIN_RESOURCES.filter((row) => row.resource === resource).map((row) => row.group);
  const isBuiltInGroup = BUILTIN_RESOURCES.some((row) => row.group === group);
  return !isBuiltInGroup || groupsOfResource.length === 0 || groupsOfResource.includes(group);
}

function sendsRequest({ rules = [], matchPolicy }: Webhook, request: NeededRequest): boolean {
  const { operation, group, resource } = request;
  const builtIn = BUILTIN_RESOURCES.filter(
    (row) => row.group === group && row.resource === splitResource(resource).resource,
  );

  // Of a custom resource, only the policy tells the scope and the versions.
  const builtInScope = builtIn[0]?.namespaced ? 'Namespaced' : 'Cluster';
  const scope = builtIn.length > 0 ? builtInScope : request.scope;
  const versions = builtIn.length > 0 ? builtIn.map(({ version }) => version) : request.apiVersions;

  const sendsVersion = (version: string): boolean => {
    const needed = {
      operations: [operation],
      apiGroups: [group],
      apiVersions: [version],
      resources: [resource],
      scope,
    };
    return rules.some((rule) => coversRule({ scope: '*', ...rule }, needed));
  };
  // k8s: with the default, `Equivalent`, a rule for one served version gets the requests for the others too.
  return matchPolicy === 'Exact' ? versions.every(sendsVersion) : versions.some(sendsVersion);
}

function qualifiedResource({ group, resource: entry }: NeededRequest): string {
  const { resource, subresource } = splitResource(entry);
  return `${resource}${group && `.${group}`}${subresource && `/${subresource}`}`;
}
