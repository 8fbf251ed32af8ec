/**
 * Keeps policies that need an object in different API versions out of one entry (one call of the function, see
 * entries.ts).
 *
 * The API server converts an object once for each webhook: not at all if a rule names the request's version, and
 * otherwise to the version of the first rule that matches. So one policy's rule can change what another policy gets.
 * The goal is that each gets the version and group that it would get as a native policy.
 *
 * layout.ts divides the bindings with `planByConversions`, and plain-entry.ts orders the rules with `inPolicyOrder`.
 */
import { BUILTIN_RESOURCES, hasGoTypes, PRERELEASES, splitResource } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { groupBy, groupsOf } from '#engine/values';
import { CONVERSION_WORDS, commonRule, coversRule, EVENT_GROUPS, type Rule } from '#engine/webhook';
import type { EntryPlan, PolicyWithBinding } from './entries.ts';
import type { MatchTerm } from './terms.ts';

type CustomResources = CompiledPolicies['customResources'];

/** The built-in resources with several versions that only the API server can convert. Events are handled separately. */
const SEVERAL_VERSIONS = [{ group: 'autoscaling', resources: ['horizontalpodautoscalers'] }, ...PRERELEASES];

/**
 * Whether the two rules match a request that the API server converts differently for them, while the function cannot
 * convert it. For example, a rule for all versions keeps a `v1beta1` claim from being converted for a rule for `v1`.
 *
 * covers.ts relies on this too, to decide whether installed webhooks can serve a new revision. A wrong `false` lets a
 * policy get an object in the wrong version. A wrong `true` can keep a cluster pending.
 */
export function needOtherConversions(first: Rule, other: Rule, customResources: CustomResources): boolean {
  const hasSameVersions = String(first.apiVersions.toSorted()) === String(other.apiVersions.toSorted());
  const hasSameEvents = String(eventGroupsIn(first)) === String(eventGroupsIn(other));
  const common = hasSameVersions && hasSameEvents ? undefined : commonRule(first, other);
  if (!common) return false;

  const resources = common.resources.map((entry) => splitResource(entry).resource);
  // Events that only wildcards match are never sent.
  if (!hasSameEvents && resources.includes('events') && eventGroupsIn(common).length > 0) return true;
  return (
    !hasSameVersions &&
    common.apiGroups.some((group) => resources.some((name) => onlyServerConverts(group, name, customResources)))
  );
}

/** Returns those of the two API groups of Events, core and `events.k8s.io`, that a rule's groups include. */
function eventGroupsIn({ apiGroups }: Rule): readonly string[] {
  return EVENT_GROUPS.filter((group) => apiGroups.includes(group) || apiGroups.includes('*'));
}

/** Whether a resource may have versions that the function cannot convert between. Group and resource can be `*`. */
function onlyServerConverts(group: string, resource: string, customResources: CustomResources): boolean {
  const isBuiltIn = SEVERAL_VERSIONS.some(
    (row) => [row.group, '*'].includes(group) && (resource === '*' || row.resources.includes(resource)),
  );
  if (isBuiltIn || hasGoTypes(group)) return isBuiltIn;
  // With all groups, a name that no built-in resource has could be that of any custom resource.
  if (group === '*') return !BUILTIN_RESOURCES.some((row) => row.resource === resource);

  // Without its definition, assume that a custom resource has versions that the function cannot convert.
  const custom = customResources.find((row) => row.group === group && row.resource === resource);
  return !custom || (!custom.convertible && custom.versions.length > 1);
}

/**
 * Plans entries so that policies which need different conversions do not share one, as far as `words` can tell them
 * apart. A *word* is a part of an entry's name, such as `versions-<digest>`, with the function that computes that
 * digest for a policy. The words are tried in order, from the coarsest grouping to the finest.
 *
 * A word is used only if it separates two such policies, so that a project without any keeps its webhooks. With
 * `mustDivide`, the first word is used anyway: layout.ts sets it if `mixedVersions` finds policies that name different
 * versions of a custom resource. `planEntries` divides each group further.
 */
export function planByConversions(
  bound: readonly PolicyWithBinding[],
  customResources: CustomResources,
  mustDivide: boolean,
  planEntries: (bound: readonly PolicyWithBinding[]) => readonly EntryPlan[],
  words: typeof CONVERSION_WORDS = CONVERSION_WORDS,
): readonly EntryPlan[] {
  const plans = planEntries(bound);
  const overlaps = plans.flatMap((plan) => overlapsIn(plan.bound, customResources));
  const [coarsest, ...finer] = words;
  if (!coarsest || (!mustDivide && overlaps.length === 0)) return plans;

  const [word, digestOf] = coarsest;
  const isSeparated = ([ofFirstRule, ofOtherRule]: Overlap): boolean =>
    new Set([...ofFirstRule, ...ofOtherRule].map(({ policy }) => digestOf(policy))).size > 1;
  if (!mustDivide && !overlaps.some(isSeparated))
    return planByConversions(bound, customResources, false, planEntries, finer);

  return [...groupBy(bound, ({ policy }) => digestOf(policy))].flatMap(([digest, group]) =>
    planByConversions(group, customResources, false, planEntries, finer).map((plan) => ({
      ...plan,
      scope: { ...plan.scope, [word]: digest },
    })),
  );
}

/** The bindings with one rule, and those with another that needs other conversions. */
type Overlap = readonly [readonly PolicyWithBinding[], readonly PolicyWithBinding[]];

/** Finds each pair of rules among these bindings that need different conversions, and returns the bindings of both. */
function overlapsIn(bound: readonly PolicyWithBinding[], customResources: CustomResources): readonly Overlap[] {
  const uses = bound.flatMap((member) => member.terms.map(({ rule }) => ({ rule, member })));
  const rules = groupsOf(uses, ({ rule }) => JSON.stringify(rule)).map((group) => ({
    rule: group[0].rule,
    members: group.map(({ member }) => member),
  }));

  return rules.flatMap((first, index) =>
    rules
      .slice(index + 1)
      .filter((other) => needOtherConversions(first.rule, other.rule, customResources))
      .map((other): Overlap => [first.members, other.members]),
  );
}

/**
 * Returns an entry's `merged` rules, preceded by the rules of each binding whose own order decides a conversion.
 *
 * A policy with a rule for `v1beta2` and then one for `v1` gets a `v1beta1` object as `v1beta2`. Merged rules are
 * sorted, and would lose that.
 */
export function inPolicyOrder(
  merged: readonly Rule[],
  bound: readonly PolicyWithBinding[],
  customResources: CustomResources,
): readonly Rule[] {
  const indexInMerged = (rule: Rule): number =>
    merged.findIndex(
      (candidate) => String(candidate.apiVersions) === String(rule.apiVersions) && coversRule(candidate, rule),
    );

  // Whether the merged rules lack this rule, or put a later rule of the same binding, with another conversion, first.
  const isOvertaken = ({ rule }: MatchTerm, index: number, terms: readonly MatchTerm[]): boolean => {
    const laterTerms = terms.slice(index + 1);
    const conflicting = laterTerms.filter((later) => needOtherConversions(rule, later.rule, customResources));
    return conflicting.some((later) => indexInMerged(rule) < 0 || indexInMerged(later.rule) < indexInMerged(rule));
  };

  const leading = bound.flatMap(({ terms }) => (terms.some(isOvertaken) ? terms.map(({ rule }) => rule) : []));
  return groupsOf([...leading, ...merged], (rule) => JSON.stringify(rule)).map(([rule]) => rule);
}
