/** Sets of policies whose rules overlap in resources that are served under several names. */
import fc from 'fast-check';
import type { MatchResources, NamedRule } from '#engine/kubernetes';

export interface Member {
  readonly action: 'Warn' | 'Deny' | 'Mutate';
  readonly match: MatchResources;
  readonly binding?: MatchResources | undefined;
}

export const FAMILIES = {
  claims: { groups: ['resource.k8s.io'], resource: 'resourceclaims', versions: ['v1', 'v1beta1', 'v1beta2'] },
  autoscalers: { groups: ['autoscaling'], resource: 'horizontalpodautoscalers', versions: ['v1', 'v2'] },
  events: { groups: ['', 'events.k8s.io'], resource: 'events', versions: ['v1'] },
  widgets: { groups: ['example.com'], resource: 'widgets', versions: ['v1', 'v2', 'v3'] },
};
type Family = (typeof FAMILIES)[keyof typeof FAMILIES];

function rule(group: string, version: string, resource: string): NamedRule {
  return { operations: ['*'], apiGroups: [group], apiVersions: [version], resources: [resource], scope: 'Namespaced' };
}

const warning = (...resourceRules: NamedRule[]): Member => ({ action: 'Warn', match: { resourceRules } });
const claims = (version: string, resource = 'resourceclaims') => rule('resource.k8s.io', version, resource);
const events = (group: string) => rule(group, 'v1', 'events');
const autoscalers = (version: string) => rule('autoscaling', version, 'horizontalpodautoscalers');

/** One for each kind of difference that was found. */
export const KNOWN_SETS: readonly (readonly Member[])[] = [
  [warning(claims('v1')), warning(rule('*', '*', '*'))],
  [{ ...warning(claims('v1')), action: 'Deny' }, warning(rule('*', '*', '*'))],
  [warning(claims('v1', 'resourceclaims/status')), warning(claims('v1beta1', '*/status'))],
  [warning(events('')), warning(events('events.k8s.io'))],
  [warning(claims('v1'), autoscalers('v2')), warning(autoscalers('v1'), rule('example.com', 'v2', 'widgets'))],
  [warning(claims('v1beta2'), claims('v1'))],
  [{ ...warning(claims('*')), binding: { resourceRules: [claims('v1beta2')] } }],
  [{ ...warning(claims('*')), binding: { resourceRules: [claims('v1')] } }],
  [{ ...warning(events('')), binding: { matchPolicy: 'Exact', excludeResourceRules: [events('')] } }],
];

function ruleOf({ groups, resource, versions }: Family): fc.Arbitrary<NamedRule> {
  const orAll = (names: readonly string[]) =>
    fc.oneof(
      { arbitrary: fc.shuffledSubarray([...names], { minLength: 1, maxLength: Math.min(2, names.length) }), weight: 4 },
      fc.constant(['*']),
    );
  const entries = [
    resource,
    resource,
    resource,
    resource,
    `${resource}/status`,
    `${resource}/*`,
    '*',
    '*/status',
    '*/*',
  ];
  return fc.record({
    operations: fc.constantFrom(['CREATE'], ['UPDATE'], ['*'], ['*']),
    apiGroups: orAll(groups),
    apiVersions: orAll(versions),
    resources: fc.constantFrom(...entries).map((entry) => [entry]),
    scope: fc.constant('Namespaced'),
  });
}

/** The function cannot know whether a cluster serves the version, so such a rule excludes only requests in it. */
function excludesByUnknownVersion({ matchPolicy, excludeResourceRules = [] }: MatchResources): boolean {
  const isKnown = ({ apiGroups = [], apiVersions = [] }: NamedRule): boolean =>
    apiVersions.includes('*') ||
    (!apiGroups.some((group) => ['*', 'example.com'].includes(group)) && !String(apiVersions).includes('beta'));
  return matchPolicy === 'Equivalent' && !excludeResourceRules.every(isKnown);
}

function memberOf(families: readonly Family[]): fc.Arbitrary<Member> {
  const anyRule = fc.constantFrom(...families).chain(ruleOf);
  const match = fc
    .record({
      matchPolicy: fc.constantFrom('Equivalent', 'Equivalent', 'Exact'),
      resourceRules: fc.array(anyRule, { minLength: 1, maxLength: 3 }),
      excludeResourceRules: fc.oneof({ arbitrary: fc.constant([]), weight: 3 }, fc.tuple(anyRule)),
    })
    .filter((one) => !excludesByUnknownVersion(one));
  return fc.record({
    action: fc.constantFrom('Warn', 'Warn', 'Warn', 'Deny', 'Mutate'),
    match,
    binding: fc.option(match, { nil: undefined, freq: 2 }),
  });
}

export function randomSets(seed: number, count: number): readonly (readonly Member[])[] {
  const set = fc
    .subarray(Object.values(FAMILIES), { minLength: 1, maxLength: 2 })
    .chain((families) => fc.array(memberOf(families), { minLength: 2, maxLength: 4 }));
  return fc.sample(set, { seed, numRuns: count, unbiased: true });
}
