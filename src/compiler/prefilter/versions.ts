/**
 * Checks that a webhook and a policy see an object in the same API version. A filter is exact only if they do.
 *
 * A resource can be served in several versions. The API server converts an object once for each webhook, and once for
 * each native policy.
 *
 * A filter runs in the webhook's match conditions, so it sees the webhook's version. cases.ts uses `hasOneVersion` to
 * decide whether a schema applies. ../webhook/subjects.ts uses `versionObstacle` to leave a binding unfiltered where
 * the versions can differ.
 */

import { servedResources } from '#compiler/compile';
import { parse, partsOf } from '#engine/cel';
import { BUILTIN_RESOURCES, type NamedRule, splitResource } from '#engine/kubernetes';
import { type CompiledPolicies, type CompiledPolicy, expressionsOf } from '#engine/policy';
import { commonRule, matchesOf, type Rule } from '#engine/webhook';
import type { BindingSubject } from './subject.ts';
import { fieldPathOf } from './tree/field-path.ts';
import { type Node, unknown } from './tree/node.ts';

/**
 * The built-in resources that some cluster from 1.30 on serves in two versions or groups, if only with a beta switched
 * on. A group stands for all its resources. The sources are the API reference's deprecation guide, and
 * `--runtime-config` of those releases.
 */
const SEVERAL_VERSIONS: readonly string[] = [
  // API groups
  'admissionregistration.k8s.io',
  'authentication.k8s.io',
  'autoscaling',
  'flowcontrol.apiserver.k8s.io',
  'resource.k8s.io',
  'storagemigration.k8s.io',
  // Resources
  'clustertrustbundles',
  'events',
  'ipaddresses',
  'podcertificaterequests',
  'servicecidrs',
  'volumeattributesclasses',
];

/** Whether a built-in resource has the same single version in every cluster. */
export function hasOneVersion(group: string, resource: string): boolean {
  if (SEVERAL_VERSIONS.includes(group) || SEVERAL_VERSIONS.includes(resource)) return false;
  // A rule for several groups and resources also names pairs that nobody serves, such as `pods` of `apps`.
  return (
    [...BUILTIN_RESOURCES.map((row) => row.group), 'extensions'].includes(group) &&
    BUILTIN_RESOURCES.some((row) => row.resource === resource)
  );
}

/**
 * Whether the API server converts a request for a webhook with only this rule as it does for the policy, so that both
 * see the same.
 */
export function convertsAlike(policy: CompiledPolicy, rule: Rule): boolean {
  return (
    !rule.apiVersions.includes('*') &&
    !rule.resources.includes('events') &&
    overlapping(policy.matchConstraints?.resourceRules ?? [], rule).every(hasVersionsOf(rule)) &&
    !readsResource(policy)
  );
}

/**
 * Returns the reason why API versions can make a binding's filter true for a compliant request, or `undefined` if they
 * cannot. `sent` has all rules of the binding's webhook.
 */
export function versionObstacle(
  { policy, binding, selectors }: BindingSubject,
  sent: readonly Rule[],
  customResources: CompiledPolicies['customResources'],
): Node | undefined {
  // Whether a rule names a resource that may be served in several versions.
  const isConvertible = ({ apiGroups, resources }: Rule): boolean =>
    apiGroups.some((group) =>
      resources.some((entry) => {
        const { resource } = splitResource(entry);
        const custom = customResources.find((row) => row.group === group && row.resource === resource);
        return custom ? custom.versions.length > 1 : !hasOneVersion(group, resource);
      }),
    );

  // The known versions of a rule's resources that the rule matches.
  const sentVersions = ({ apiGroups, apiVersions, resources }: Rule): readonly string[] =>
    servedResources(customResources)
      .filter(
        ({ group, resource }) =>
          apiGroups.includes(group) && resources.some((name) => splitResource(name).resource === resource),
      )
      .map(({ version }) => version)
      .filter((version) => apiVersions.includes('*') || apiVersions.includes(version));

  const [ofPolicy, ofBinding] = matchesOf(policy, binding);
  const exclusions = [ofPolicy, ofBinding].flatMap(({ matchPolicy, excludeResourceRules = [] }) =>
    matchPolicy === 'Exact' ? [] : excludeResourceRules.filter(({ apiVersions }) => !apiVersions?.includes('*')),
  );

  for (const { rule } of selectors.filter((selector) => isConvertible(selector.rule))) {
    if (overlapping(exclusions, rule).some(isConvertible))
      return obstacle('it excludes only some versions of a resource');
    // A request that a rule names exactly is never converted.
    if (ofPolicy.matchPolicy === 'Exact' || rule.apiVersions.includes('*')) continue;
    if (!convertsAlike(policy, rule))
      return obstacle('it can get an object in another API version than the webhook does');

    const webhookRules = overlapping(sent, rule);
    // A rule for all of `batch/v1beta1` cannot tell a Job that another rule has sent in `v1` from one that it should
    // get converted.
    const isUnnamed = (version: string): boolean => !rule.apiVersions.includes(version);
    if (
      !webhookRules.filter(isConvertible).every(hasVersionsOf(rule)) ||
      webhookRules.flatMap(sentVersions).some(isUnnamed)
    )
      return obstacle('another policy matches its resources in other API versions');
  }
  return undefined;
}

const obstacle = (reason: string): Node => unknown(reason, { path: ['spec', 'matchConstraints'] });

/**
 * Intersects each of the rules with `rule`, and drops the empty results. Each result keeps the versions of its own
 * rule.
 */
function overlapping(rules: readonly NamedRule[], rule: Rule): readonly Rule[] {
  return rules.flatMap((candidate) => commonRule(candidate, rule) ?? []);
}

/** Returns a test for whether another rule names the same API versions, in any order. */
function hasVersionsOf({ apiVersions }: Rule): (other: Rule) => boolean {
  return (other) => String(other.apiVersions.toSorted()) === String(apiVersions.toSorted());
}

/**
 * Whether a policy may read `request.resource` outside of its match conditions, other than its field `resource`.
 *
 * k8s: after a conversion, `request.resource` has the new version in a policy's variables and validations, and the
 * original one in all match conditions. Its field `resource` is the same in both.
 */
function readsResource(policy: CompiledPolicy): boolean {
  const conditions = policy.matchConditions.map(({ expression }) => expression);
  return expressionsOf(policy).some((expression) => {
    if (conditions.includes(expression)) return false;
    const result = parse(expression.source);
    if (!('parsed' in result)) return false;

    // `request.name` gives two paths: `request` and `request.name`. So each use of `request` is harmless exactly if
    // there are as many harmless paths as bare ones.
    const paths = partsOf(result.parsed.expr)
      .map(fieldPathOf)
      .filter(([root]) => root === 'request');
    return paths.filter((path) => path.length === 1).length > paths.filter(isHarmlessPath).length;
  });
}

/** Whether a path is `request.resource.resource`, or a direct field other than `resource`, such as `request.name`. */
function isHarmlessPath([, field, subfield, ...deeper]: readonly string[]): boolean {
  if (field === undefined || deeper.length > 0) return false;
  return field === 'resource' ? subfield === 'resource' : !subfield;
}
