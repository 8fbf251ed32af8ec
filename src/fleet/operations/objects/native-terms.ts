/**
 * What a policy enforces, in a form in which a native policy can be compared with one of postern's. Expressions and
 * selectors are digests, because a sender reports these terms.
 *
 * INVARIANT: a sender and a command of different releases compare the digests. So nothing that goes into `digestOfTerm`
 * may change, not even a text like `failurePolicy: Ignore`. A `description` is only for people.
 *
 * native-coverage.ts compares them. postern's binding may have fewer restrictions than the native one, but no others.
 */
import { hash } from 'node:crypto';
import type { LabelSelector, MatchResources, NamedRule, ParamRef } from '#engine/kubernetes';
import { order } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import type { PolicyTerms } from '#runtime/report-schemas';

/** The fields that decide, of a native policy or a compiled one. */
export interface PolicyFields {
  readonly failurePolicy?: string | undefined;
  readonly reinvocationPolicy?: string | undefined;
  readonly paramKind?: { readonly apiVersion?: string; readonly kind?: string } | undefined;
  readonly matchConstraints?: MatchResources | undefined;
  readonly matchConditions: readonly NamedExpression[];
  readonly variables: readonly NamedExpression[];
  /** The CEL of its validations or mutations. */
  readonly expressions: readonly string[];
}

export interface BindingFields {
  readonly name: string;
  readonly matchResources?: MatchResources | undefined;
  readonly paramRef?: ParamRef | undefined;
}

interface NamedExpression {
  readonly name: string;
  readonly expression: string;
}

/** Something that keeps a policy from requests that its rules match, or from denying them. */
export interface Restriction {
  readonly digest: string;
  /** Its name in a message, such as "the match condition `is-new`". */
  readonly description: string;
}

/** Reduces a policy and its bindings to their rules, and to digests of their expressions, restrictions and params. */
export function nativeTerms(policy: PolicyFields, bindings: readonly BindingFields[]): PolicyTerms {
  return {
    rules: completeRules(policy.matchConstraints),
    expressions: policy.expressions.map((expression) => digestOfTerm(expression.trim())),
    variables: policy.variables.map(({ name, expression }) => digestOfTerm([name, expression.trim()])),
    bindings: bindings.map((binding) => ({
      name: binding.name,
      rules: completeRules(binding.matchResources),
      restrictions: restrictionsOf(policy, binding).map(({ digest }) => digest),
      params: digestOfParams(policy, binding),
    })),
  };
}

/** Lists what makes a binding enforce less than its rules say, such as match conditions or `failurePolicy: Ignore`. */
export function restrictionsOf(policy: PolicyFields, binding: BindingFields): readonly Restriction[] {
  const conditions = policy.matchConditions.map(({ name, expression }) =>
    restriction(`the match condition \`${name}\``, ['condition', expression.trim()]),
  );
  const settings = [
    ...(policy.failurePolicy === 'Ignore' ? ['failurePolicy: Ignore'] : []),
    ...(policy.reinvocationPolicy === 'Never' ? ['reinvocationPolicy: Never'] : []),
    ...(binding.paramRef?.parameterNotFoundAction === 'Allow' ? ['parameterNotFoundAction: Allow'] : []),
  ];

  return [
    ...conditions,
    ...[policy.matchConstraints, binding.matchResources].flatMap(matchRestrictions),
    ...settings.map((setting) => restriction(`\`${setting}\``, setting)),
  ];
}

function matchRestrictions(match: MatchResources = {}): readonly Restriction[] {
  const selectors = (['namespaceSelector', 'objectSelector'] as const).flatMap((field) =>
    requirementsIn(match[field]).map((requirement) =>
      restriction(`a requirement for \`${requirement.key}\` in its \`${field}\``, [field, requirement]),
    ),
  );
  const exclusions = (match.excludeResourceRules ?? []).map((rule) =>
    restriction(`an exclusion of ${rule.resources?.join(', ')}`, ['exclusion', withAllFields(rule)]),
  );
  const exact = match.matchPolicy === 'Exact' ? [restriction('`matchPolicy: Exact`', 'exact')] : [];
  return [...selectors, ...exclusions, ...exact];
}

/**
 * Lists the requirements of a label selector. Equal requirements get equal forms: `matchLabels: {a: b}` is `a In [b]`.
 */
function requirementsIn({ matchLabels = {}, matchExpressions = [] }: LabelSelector = {}) {
  return [
    ...Object.entries(matchLabels).map(([key, value]) => ({ key, operator: 'In', values: [value] })),
    ...matchExpressions.map(({ key, operator, values = [] }) => ({ key, operator, values: values.toSorted() })),
  ];
}

/** Computes a digest of which params a binding names. The order of a selector's requirements does not change it. */
function digestOfParams({ paramKind }: PolicyFields, { paramRef }: BindingFields): string {
  if (!paramKind || !paramRef) return '';
  const { name = '', namespace = '', selector } = paramRef;
  const requirements = requirementsIn(selector).toSorted((a, b) => order(canonicalJson(a), canonicalJson(b)));
  return digestOfTerm([paramKind.apiVersion, paramKind.kind, namespace, name, requirements]);
}

function completeRules(match: MatchResources | undefined): PolicyTerms['rules'] {
  return (match?.resourceRules ?? []).map(withAllFields);
}

function withAllFields(rule: NamedRule): PolicyTerms['rules'][number] {
  const { operations = [], apiGroups = [], apiVersions = [], resources = [], resourceNames = [], scope = '*' } = rule;
  return { operations, apiGroups, apiVersions, resources, resourceNames, scope };
}

function restriction(description: string, term: unknown): Restriction {
  return { description, digest: digestOfTerm(term) };
}

function digestOfTerm(term: unknown): string {
  return hash('sha256', canonicalJson(term)).slice(0, 16);
}
