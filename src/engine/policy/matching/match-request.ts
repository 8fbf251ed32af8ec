/**
 * Matches the matchConstraints of a policy or the matchResources of a binding with a request (API server:
 * plugin/policy/matching/matching.go, plugin/webhook/predicates).
 *
 * The API server tests the selectors first. Here the rules are first, so that a namespace is not needed for nothing. The
 * result is the same: if anything does not match, there is no match. Otherwise the first error counts: of the rules, then of
 * the namespace selector, then of the object selector.
 */
import {
  type GroupVersionKind,
  type GroupVersionResource,
  hasMetadata,
  internalError,
  type Labels,
  labelsOf,
  type MatchResources,
  NAMESPACE_NAME,
  type NamedRule,
  parseSelector,
  type RuleSubject,
  resourceText,
  ruleCovers,
  ruleNames,
  type Selector,
  sameResource,
  selectorMatches,
} from '#engine/kubernetes';
import type { JsonObject, Work } from '#engine/values';
import type { ApiError, FactsReader } from '../facts/facts-reader.ts';
import type { Attributes } from './attributes.ts';
import type { Equivalents } from './equivalents.ts';

/** A match, no match, or an error of the policy or binding. */
export type Match =
  | { readonly kind: 'match'; readonly as: MatchedAs }
  | { readonly kind: 'none' }
  | { readonly kind: 'error'; readonly error: ApiError };

/** The resource and kind that a rule matched: those of the request, or equivalent ones. */
export interface MatchedAs {
  readonly resource: GroupVersionResource;
  readonly kind: GroupVersionKind;
}

/** `MatchResources` with parsed selectors. */
export interface Matcher {
  readonly resources: MatchResources;
  /** Whether it is a binding's. Its rules then say if a request matches, but not which version the policy sees. */
  readonly isOfBinding: boolean;
  readonly namespaceSelector: Selector | { readonly error: string };
  readonly objectSelector: Selector | { readonly error: string };
}

export function matcherOf(resources: MatchResources, isOfBinding = false): Matcher {
  return {
    resources,
    isOfBinding,
    namespaceSelector: parseOrNil(resources.namespaceSelector, 'namespace'),
    objectSelector: parseOrNil(resources.objectSelector, 'object'),
  };
}

/** Reads the labels of each object once, since any number of policies can select by them. */
export function labelReader(work: Work): (object: JsonObject) => Labels {
  const read = new Map<JsonObject, Labels>();
  return (object) => {
    const known = read.get(object);
    if (known) return known;
    const labels = labelsOf(object);
    work.buildMap(Object.keys(labels).length);
    read.set(object, labels);
    return labels;
  };
}

const NONE: Match = { kind: 'none' };

/** What selectors and rules are tested with. */
export interface MatchSubject {
  readonly attributes: Attributes;
  readonly equivalents: Equivalents;
  readonly facts: FactsReader;
  readonly labels: (object: JsonObject) => Labels;
}

export function matchRequest(matcher: Matcher, subject: MatchSubject): Match {
  const byRules = matchRules(matcher, subject.attributes, subject.equivalents);
  if (byRules.kind === 'none') return NONE;
  const object = matchObjectSelector(matcher.objectSelector, subject);
  if (object === false) return NONE;
  const namespace = matchNamespaceSelector(matcher.namespaceSelector, subject);
  if (namespace === false) return NONE;
  if (byRules.kind === 'error') return byRules;
  if (namespace !== true) return { kind: 'error', error: namespace };
  if (object !== true) return { kind: 'error', error: object };
  return byRules;
}

function matchRules({ resources, isOfBinding }: Matcher, attributes: Attributes, equivalents: Equivalents): Match {
  const exact = resources.matchPolicy === undefined || resources.matchPolicy === 'Exact';
  const excluded = matchAnyRule(resources.excludeResourceRules ?? [], exact, attributes, equivalents, 'exclusion');
  if (excluded.kind === 'match') return NONE;
  if (excluded.kind === 'error') return excluded;
  const rules = resources.resourceRules ?? [];
  if (rules.length === 0) return { kind: 'match', as: { resource: attributes.resource, kind: attributes.kind } };
  return matchAnyRule(rules, exact, attributes, equivalents, isOfBinding ? 'binding' : 'policy');
}

function matchAnyRule(
  rules: readonly NamedRule[],
  exact: boolean,
  attributes: Attributes,
  equivalents: Equivalents,
  role: 'policy' | 'binding' | 'exclusion',
): Match {
  if (rules.length === 0) return NONE;
  const subject = subjectOf(attributes, attributes.resource);
  if (rules.some((rule) => ruleCovers(rule, subject) && ruleNames(rule, attributes.name))) {
    return { kind: 'match', as: { resource: attributes.resource, kind: attributes.kind } };
  }
  if (exact) return NONE;
  // A request is not excluded by a name that its resource only may have.
  const possible = role === 'exclusion' ? [] : equivalents.possibleNames(attributes, rules);
  // For a policy, the API server tells that it serves a beta version: it converts the object.
  const prereleases = role === 'binding' ? equivalents.prereleaseNames(attributes) : [];
  const names = [...equivalents.names(attributes), ...possible, ...prereleases];
  const others = names.filter((other) => !sameResource(other, attributes.resource));
  for (const rule of rules) {
    for (const resource of others) {
      if (!ruleCovers(rule, subjectOf(attributes, resource))) continue;
      const kind = equivalents.kindFor(attributes, resource);
      if (!kind)
        return { kind: 'error', error: { message: `unable to convert to ${resourceText(resource)}: unknown kind` } };
      if (ruleNames(rule, attributes.name)) return { kind: 'match', as: { resource, kind } };
    }
  }
  return NONE;
}

function subjectOf(attributes: Attributes, { group, version, resource }: GroupVersionResource): RuleSubject {
  const { operation, subresource, namespace, name } = attributes;
  return { operation, group, version, resource, subresource, namespace, name };
}

function matchNamespaceSelector(
  selector: Matcher['namespaceSelector'],
  { attributes, facts, labels }: MatchSubject,
): boolean | ApiError {
  const { namespace, resource, subresource, operation, object } = attributes;
  if (namespace === '' && resource.resource !== 'namespaces') return true;
  if ('error' in selector) return asInternal(selector.error);
  if (selector.requirements.length === 0) return true;
  // k8s: predicates/namespace GetNamespaceLabels tests the name of the resource, but not its group
  if (resource.resource === 'namespaces' && subresource === '' && (operation === 'CREATE' || operation === 'UPDATE')) {
    return selectorMatches(selector, object ? labels(object) : {});
  }
  const byName = selector.requirements.every(({ key }) => key === NAMESPACE_NAME);
  // The request has the name, so nobody needs to be asked.
  const stored = byName ? facts.knownNamespace(namespace) : facts.namespace(namespace);
  if (!stored) return selectorMatches(selector, { [NAMESPACE_NAME]: namespace });
  if (stored.error) return stored.error.status ? stored.error : asInternal(stored.error.message);
  return selectorMatches(selector, labels(stored.value));
}

function matchObjectSelector(
  selector: Matcher['objectSelector'],
  { attributes, labels }: MatchSubject,
): boolean | ApiError {
  if ('error' in selector) return asInternal(selector.error);
  if (selector.requirements.length === 0) return true;
  if (!hasMetadata(attributes.objectKind)) return false;
  const matches = (object: JsonObject | null): boolean => object !== null && selectorMatches(selector, labels(object));
  return matches(attributes.object) || matches(attributes.oldObject);
}

function parseOrNil(
  selector: MatchResources['namespaceSelector'],
  which: 'namespace' | 'object',
): Selector | { readonly error: string } {
  if (selector) return parseSelector(selector);
  return { error: `a nil ${which} selector was passed, please ensure selectors are initialized properly` };
}

function asInternal(message: string): ApiError {
  const status = internalError(message);
  return { message: status.message ?? '', status };
}
