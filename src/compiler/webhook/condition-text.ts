/**
 * Writes CEL text for a webhook's `matchConditions`, for what its rules and selectors cannot say. terms.ts, filter.ts
 * and subjects.ts put the pieces together.
 *
 * No such expression may fail: an error would refuse the request, or skip the webhook. All of them cost the same for
 * objects of any size.
 *
 * Keep the text stable, even its spacing. Stored routings have it in their terms and in the digests of their filters,
 * and covers.ts compares those as text. After a change, a cluster with an affected binding needs a sync before its
 * webhooks count as sufficient again.
 */
import { singleQuoted } from '#compiler/cel-text';
import { type LabelSelectorRequirement, type MatchCondition, type NamedRule, splitResource } from '#engine/kubernetes';
import { EVENT_GROUPS } from '#engine/webhook';

/**
 * Writes the condition that a rule covers the request. For creating Pods, that is:
 *
 *   request.operation == 'CREATE' && request.resource.group == '' &&
 *     request.resource.resource == 'pods' && !has(request.subResource)
 *
 * With `exactly`, it also tests the API version. Without it, any version matches, and so do Events of either group.
 */
export function ruleText(rule: NamedRule, exactly: boolean): string {
  const { operations = [], apiGroups = [], apiVersions = [], resources = [], resourceNames = [], scope = '*' } = rule;
  const isEvents = resources.includes('events') && apiGroups.some((group) => EVENT_GROUPS.includes(group));
  const groups = isEvents && !exactly ? [...new Set([...apiGroups, ...EVENT_GROUPS])] : apiGroups;
  return allOf([
    ...amongText('request.operation', operations),
    ...amongText('request.resource.group', groups),
    ...(exactly ? amongText('request.resource.version', apiVersions) : []),
    ...resourceTexts(resources),
    scopeText(scope),
    nameText(resourceNames),
  ]);
}

/** The object is in a namespace. A Namespace is not, although `request.namespace` is then its own name. */
const IS_NAMESPACED =
  "has(request.namespace) && !(request.resource.group == '' && request.resource.resource == 'namespaces')";

function scopeText(scope: string): string {
  if (scope === 'Namespaced') return IS_NAMESPACED;
  return scope === 'Cluster' ? `!(${IS_NAMESPACED})` : 'true';
}

/**
 * Writes the test for a rule's `resources`, with one alternative for each subresource. Returns one text, or an empty
 * list if they match everything.
 */
function resourceTexts(resources: readonly string[]): readonly string[] {
  const bySubresource = new Map<string, string[]>();
  for (const entry of resources) {
    const { resource, subresource } = splitResource(entry);
    bySubresource.set(subresource, [...(bySubresource.get(subresource) ?? []), resource]);
  }
  const texts = [...bySubresource].map(([subresource, names]) =>
    allOf([...amongText('request.resource.resource', names), ...subresourceText(subresource)]),
  );
  return texts.includes('true') ? [] : [anyOfText(texts)];
}

/** Writes the operands of `&&` that test the subresource. `''` requires that there is none, and `*` needs no test. */
function subresourceText(subresource: string): readonly string[] {
  if (subresource === '*') return [];
  const has = 'has(request.subResource)';
  return subresource === '' ? [`!${has}`] : [has, `request.subResource == ${singleQuoted(subresource)}`];
}

/**
 * Writes the condition that the object has one of these names: `has(request.name) && request.name in ['a', 'b']`. An
 * empty list admits every name. k8s: `*` is a name like any other.
 */
export function nameText(names: readonly string[]): string {
  if (names.length === 0) return 'true';
  return allOf(['has(request.name)', equalsOneOf('request.name', names)]);
}

/**
 * Writes the condition that the namespace's name meets these requirements, such as
 * `!has(request.namespace) || request.namespace == 'shop'`. A request without a namespace always meets them.
 */
export function namespaceText(requirements: readonly LabelSelectorRequirement[]): string {
  const texts = requirements.flatMap(({ operator, values = [] }) => {
    const [isNamed = 'true'] = amongText('request.namespace', values);
    if (operator === 'In') return [isNamed];
    if (operator === 'NotIn') return [`!(${isNamed})`];

    // Every namespace has the label with its name, so `Exists` always holds, and `DoesNotExist` never does.
    return operator === 'Exists' ? [] : ['false'];
  });
  return anyOfText(['!has(request.namespace)', allOf(texts)]);
}

/**
 * Writes the condition that the labels of the object, or those of the old object, meet all requirements. For a label
 * `app` that must exist, that is:
 *
 *   [object, oldObject].exists(o, o != null && has(o.metadata) && has(o.metadata.labels) && 'app' in o.metadata.labels)
 */
export function objectLabelsCondition(requirements: readonly LabelSelectorRequirement[]): string {
  const texts = requirements.map(({ key, operator, values = [] }) => {
    const label = `o.metadata.labels[${singleQuoted(key)}]`;
    const isPresent = allOf(['has(o.metadata.labels)', `${singleQuoted(key)} in o.metadata.labels`]);
    if (operator === 'Exists') return isPresent;
    if (operator === 'DoesNotExist') return `!(${isPresent})`;
    const matches = allOf([isPresent, ...amongText(label, values)]);
    return operator === 'In' ? matches : `!(${matches})`;
  });
  return `[object, oldObject].exists(o, ${allOf(['o != null', 'has(o.metadata)', ...texts])})`;
}

/** Joins texts with `&&` into one named match condition. Returns an empty list if that is just `true`. */
export function namedCondition(name: string, texts: readonly string[]): readonly MatchCondition[] {
  const expression = allOf(texts);
  return expression === 'true' ? [] : [{ name, expression }];
}

/** Writes `name == 'a'` or `name in ['a', 'b']`. Returns an empty list if `*` is among the values. */
export function amongText(name: string, values: readonly string[]): readonly string[] {
  return values.includes('*') ? [] : [equalsOneOf(name, values)];
}

function equalsOneOf(name: string, values: readonly string[]): string {
  const [first = '', ...others] = values;
  return others.length === 0
    ? `${name} == ${singleQuoted(first)}`
    : `${name} in [${values.map(singleQuoted).join(', ')}]`;
}

/**
 * Joins conditions with `&&`, and drops those that are `true`. `['a', 'true', 'b || c']` gives `a && (b || c)`, and no
 * conditions give `true`.
 */
export function allOf(texts: readonly string[]): string {
  const [first = 'true', ...others] = texts.filter((text) => text !== 'true');
  return others.length === 0 ? first : [first, ...others].map(grouped).join(' && ');
}

/**
 * Joins conditions with `||`. It gives `true` if one of them is `true`, and `false` if there are none. It adds no
 * parentheses, so an operand must not be a bare `? :`.
 */
export function anyOfText(texts: readonly string[]): string {
  if (texts.includes('true')) return 'true';
  const [first = 'false', ...others] = texts;
  return others.length === 0 ? first : [first, ...others].join(' || ');
}

/** Prepares an operand of `&&`: it gets parentheses if it has an operator that binds less tightly. */
function grouped(text: string): string {
  return / \|\| | \? /.test(text) ? `(${text})` : text;
}
