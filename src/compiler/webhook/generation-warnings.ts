/**
 * Builds the warnings about what policies ask for and webhooks cannot do, and about what a cloud provider refuses.
 * `diagnosticsOf` in routing.ts collects them. Each function returns a list, which is empty if all is well.
 *
 * Two of them also decide something: layout.ts separates policies by version if `mixedVersions` warns, and
 * replacement.ts keeps a native policy if `unreachable` does.
 */
import type { Diagnostic } from '#engine/diagnostics';
import { BUILTIN_RESOURCES, type NamedRule, POLICY_GROUP, splitResource } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { commonRule, EVERYTHING, type Rule } from '#engine/webhook';
import type { PolicyWithBinding } from './entries.ts';
import type { ProviderFacts } from './providers.ts';

/** Warns of a binding that gets no requests, or not all that its policy names. */
export function unreachable({ policy, binding, terms, isOnlyForExcluded }: PolicyWithBinding): readonly Diagnostic[] {
  const name = `\`${policy.name}\` with binding \`${binding.name}\``;
  if (terms.length === 0 || isOnlyForExcluded) {
    const rest = terms.length > 0 ? ', except for any objects without a namespace' : '';
    return warning(
      'matches-nothing',
      `${name} matches no request outside of the excluded namespaces${rest}`,
      'compare the rules of both, and their namespaces with `excludedNamespaces`',
    );
  }
  if (!terms.some(({ rule }) => rule.apiGroups.includes(POLICY_GROUP))) return [];
  return warning(
    'never-called',
    `${name} is for policies or webhook configurations: the API server never calls webhooks for them`,
    'apply this policy in the cluster itself',
  );
}

/** Warns of a binding whose entry fails open although its policy says `Fail`. It is for clusters that fail closed. */
export function leftOpen({ policy, failurePolicy }: PolicyWithBinding): readonly Diagnostic[] {
  if (failurePolicy === 'Fail' || policy.failurePolicy === 'Ignore') return [];
  return warning(
    'fails-open',
    `\`${policy.name}\` fails open: its wildcard covers what nodes write, and this version of Kubernetes cannot leave that out`,
    'name the resources in the policy, or upgrade the cluster to 1.29',
  );
}

/**
 * Warns of policies that share an entry, and name different versions of a custom resource. The API server converts an
 * object once for each call. If it picks the version of one policy, the other cannot read the object.
 */
export function mixedVersions(bound: readonly PolicyWithBinding[], compiled: CompiledPolicies): readonly Diagnostic[] {
  const rules = bound.flatMap(({ policy, terms }) => terms.map(({ rule }) => ({ policy: policy.name, rule })));
  const namedResources = rules.flatMap(({ rule }) => groupResourcePairs(rule));
  const named = new Map(namedResources.map(([group, resource]) => [`${resource}.${group}`, { group, resource }]));

  // Of the wildcards, only a rule for all groups and all resources is examined, and only against others of that kind.
  return [...named.values()].flatMap(({ group, resource }) => {
    const isForEverything = group === '*' && resource === '*';
    if (!isForEverything && (group === '*' || resource === '*' || isAlwaysReadable(group, resource, compiled)))
      return [];

    const resourceRule: NamedRule = { ...EVERYTHING, apiGroups: [group], resources: [resource] };
    const [first, ...others] = rules.filter(({ rule }) =>
      isForEverything ? rule.apiGroups.includes('*') && rule.resources.includes('*') : commonRule(rule, resourceRule),
    );
    const other = others.find(({ rule }) => String(rule.apiVersions) !== String(first?.rule.apiVersions));
    if (!first || !other) return [];

    const versions = ({ rule }: { readonly rule: Rule }): string => rule.apiVersions.join(', ');
    const subject = isForEverything ? 'all custom resources' : `\`${resource}.${group}\``;
    return warning(
      'mixed-versions',
      `\`${first.policy}\` and \`${other.policy}\` match different versions of ${subject}: ${versions(first)} and ${versions(other)}. The API server sends one of them, and the request is not decided where a policy names the other one`,
      'match the same versions in both policies, or compile the CustomResourceDefinition with them',
    );
  });
}

/** Lists each combination of an API group and a resource in a rule. A subresource counts as its resource. */
function groupResourcePairs({ apiGroups, resources }: Rule): readonly (readonly [group: string, resource: string])[] {
  return apiGroups.flatMap((group) => resources.map((entry) => [group, splitResource(entry).resource] as const));
}

/** Whether the function can read every version that the API server may send. */
function isAlwaysReadable(group: string, resource: string, { customResources }: CompiledPolicies): boolean {
  const isSame = (row: { readonly group: string; readonly resource: string }): boolean =>
    row.group === group && row.resource === resource;
  const custom = customResources.find(isSame);
  if (custom) return custom.convertible || custom.versions.length === 1;
  return BUILTIN_RESOURCES.filter(isSame).length === 1;
}

/** The first minor version in which match conditions of webhooks are stable. */
export const PREFILTER_SINCE = 30;

/**
 * Builds the warning for a cluster that asks for a prefilter and is older than `PREFILTER_SINCE`. The caller tests the
 * version.
 */
export function tooOldForPrefilter(kubernetes: string): readonly Diagnostic[] {
  return warning(
    'no-prefilter',
    `Kubernetes ${kubernetes} runs unfiltered: every matching request calls the function, so an outage cannot tell compliant requests from violators`,
    `a prefilter needs 1.${PREFILTER_SINCE}; for \`sync --out\`, set \`kubernetes\` of the cluster in postern.yaml`,
  );
}

/**
 * Warns of what the cluster's provider does not allow. `bound` has all bindings that the webhooks are for, including
 * those of a canary or a rollback.
 */
export function refusals(
  facts: ProviderFacts,
  isUrl: boolean,
  bound: readonly PolicyWithBinding[],
): readonly Diagnostic[] {
  const ruleWarnings = bound.flatMap((binding) => refusedRules(facts, binding));
  const distinct = [...new Map(ruleWarnings.map((diagnostic) => [diagnostic.message, diagnostic])).values()];
  if (!isUrl || facts.callsUrls) return distinct;

  const urlBlocked = warning(
    'url-blocked',
    'the control plane of this provider does not reach URLs outside of the cluster',
    'run postern in the cluster, and give its `service`',
  );
  return [...urlBlocked, ...distinct];
}

/**
 * Warns of each pair of a group and a resource in a binding's rules that the provider refuses. Only GKE has such
 * resources (providers.ts), so the messages name it.
 */
function refusedRules(
  { refusedResources }: ProviderFacts,
  { policy, terms }: PolicyWithBinding,
): readonly Diagnostic[] {
  const pairs = terms.flatMap(({ rule }) => groupResourcePairs(rule));
  return pairs.flatMap((pair) => {
    const matched = refusedResources.filter((refused) =>
      pair.every((part, index) => part === '*' || part === refused[index]),
    );
    if (matched.length === 0) return [];

    const names = matched.map(([, resource]) => resource).join(', ');
    const text = `GKE Autopilot refuses webhooks and native policies for ${names}, which \`${policy.name}\` matches`;
    return pair.includes('*')
      ? warning('wildcard-refused', `${text} by a wildcard`, 'on Autopilot, name the groups and the resources')
      : warning('resource-refused', text, 'keep its bindings from Autopilot clusters with `postern/clusters`');
  });
}

function warning(code: string, message: string, help: string): readonly Diagnostic[] {
  return [{ severity: 'warning', code, message, help }];
}
