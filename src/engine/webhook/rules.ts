/**
 * Sets of requests as rules: what two rules have in common, whether one covers another, and the shortest list for many.
 * Merging rules never adds a request.
 */
import { type NamedRule, splitResource } from '#engine/kubernetes';
import type { WebhookRule } from './configuration.ts';

export type Rule = Required<WebhookRule>;

/** The order in which operations are written. */
const OPERATIONS = ['CREATE', 'UPDATE', 'DELETE', 'CONNECT', '*'];

export const EVERYTHING: NamedRule = {
  operations: ['*'],
  apiGroups: ['*'],
  apiVersions: ['*'],
  resources: ['*/*'],
};

/** One resource that has two groups: for matchPolicy Equivalent a rule on one covers the other. */
export const EVENT_GROUPS: readonly string[] = ['', 'events.k8s.io'];

/**
 * What a rule of a policy and a rule of its binding both cover; `undefined` when that is nothing. The versions are the
 * policy's, since it sees objects in these.
 */
export function commonRule(policy: NamedRule, binding: NamedRule): Rule | undefined {
  const { scope = '*' } = policy;
  const { scope: otherScope = '*' } = binding;
  if (scope !== '*' && otherScope !== '*' && scope !== otherScope) return undefined;
  const resources = (policy.resources ?? []).flatMap((one) =>
    (binding.resources ?? []).flatMap((other) => commonResource(one, other) ?? []),
  );
  if (resources.length === 0) return undefined;

  const common: Rule = {
    operations: commonNames(policy.operations, binding.operations),
    apiGroups: commonGroups(policy.apiGroups, binding.apiGroups, resources),
    apiVersions: policy.apiVersions ?? [],
    resources,
    scope: scope === '*' ? otherScope : scope,
  };
  const isEmpty = [common.operations, common.apiGroups, common.apiVersions].some((list) => !list.length);
  return isEmpty ? undefined : tidy(common);
}

function commonNames(a: readonly string[] = [], b: readonly string[] = []): readonly string[] {
  if (a.includes('*')) return b;
  return b.includes('*') ? a : a.filter((name) => b.includes(name));
}

function commonGroups(
  a: readonly string[] = [],
  b: readonly string[] = [],
  resources: readonly string[],
): readonly string[] {
  const isEvents = (groups: readonly string[]): boolean => groups.some((group) => EVENT_GROUPS.includes(group));
  const common = commonNames(a, b);
  const hasEvents = resources.some((entry) => entry === 'events') && isEvents(a) && isEvents(b);
  return hasEvents ? [...common, ...a.filter((group) => EVENT_GROUPS.includes(group))] : common;
}

/** `pods/*` covers `pods` too, `*` covers no subresource. */
function commonResource(a: string, b: string): string | undefined {
  const [one, other] = [splitResource(a), splitResource(b)];
  const resource = commonName(one.resource, other.resource);
  const subresource = commonName(one.subresource, other.subresource);
  if (resource === undefined || subresource === undefined) return undefined;
  return subresource === '' ? resource : `${resource}/${subresource}`;
}

function commonName(a: string, b: string): string | undefined {
  if (a === '*') return b;
  return b === '*' || a === b ? a : undefined;
}

/** Whether every request of `inner` is one of `outer`. */
export function coversRule(outer: Rule, inner: Rule): boolean {
  return (
    coversNames(outer.operations, inner.operations) &&
    coversNames(outer.apiGroups, inner.apiGroups) &&
    coversNames(outer.apiVersions, inner.apiVersions) &&
    coversResources(outer.resources, inner.resources) &&
    (outer.scope === '*' || outer.scope === inner.scope)
  );
}

function coversNames(outer: readonly string[] = [], inner: readonly string[] = []): boolean {
  return outer.includes('*') || inner.every((name) => outer.includes(name));
}

function coversResources(outer: readonly string[] = [], inner: readonly string[]): boolean {
  return inner.every((entry) => outer.some((other) => commonResource(other, entry) === entry));
}

/** What is left to test of a rule for requests that `known` covers. The version is always left. */
export function restOfRule(rule: NamedRule, known: Rule): NamedRule {
  return {
    ...rule,
    ...(coversNames(rule.operations, known.operations) ? { operations: ['*'] } : {}),
    ...(coversNames(rule.apiGroups, known.apiGroups) ? { apiGroups: ['*'] } : {}),
    ...(coversResources(rule.resources, known.resources) ? { resources: ['*/*'] } : {}),
    ...(rule.scope === known.scope ? { scope: '*' } : {}),
  };
}

/** The same requests in few rules, in an order that only depends on the requests. */
export function mergeRules(rules: readonly Rule[]): readonly Rule[] {
  const merged: Rule[] = [];
  for (const rule of rules.map(tidy).sort(byText)) add(merged, rule);
  return merged.sort(byText);
}

/** Lists that can be joined when everything else is equal. */
const JOINABLE = ['operations', 'resources', 'apiGroups'] as const;

function add(merged: Rule[], rule: Rule): void {
  if (merged.some((other) => coversRule(other, rule))) return;
  for (const [index, other] of merged.entries()) {
    const joined = coversRule(rule, other) ? rule : join(other, rule);
    if (!joined) continue;
    merged.splice(index, 1);
    // the joined rule may cover others, or be joined with them
    add(merged, joined);
    return;
  }
  merged.push(rule);
}

function join(a: Rule, b: Rule): Rule | undefined {
  const different = (Object.keys(a) as (keyof Rule)[]).filter((name) => String(a[name]) !== String(b[name]));
  const field = JOINABLE.find((name) => different.every((other) => other === name));
  return field && tidy({ ...a, [field]: [...a[field], ...b[field]] });
}

/** Without entries that others cover, in a fixed order. */
function tidy(rule: Rule): Rule {
  const names = (list: readonly string[]): readonly string[] =>
    list.includes('*') ? ['*'] : [...new Set(list)].sort((a, b) => OPERATIONS.indexOf(a) - OPERATIONS.indexOf(b));
  const resources = [...new Set(rule.resources)].sort();
  return {
    operations: names(rule.operations),
    apiGroups: [...names(rule.apiGroups)].sort(),
    apiVersions: names(rule.apiVersions),
    resources: resources.filter(
      (entry) => !resources.some((other) => other !== entry && commonResource(other, entry) === entry),
    ),
    scope: rule.scope,
  };
}

function byText(a: Rule, b: Rule): number {
  const text = ({ apiGroups, resources, operations, apiVersions, scope }: Rule): string =>
    JSON.stringify([apiGroups, resources, operations, apiVersions, scope]);
  return text(a) < text(b) ? -1 : 1;
}
