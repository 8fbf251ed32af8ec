/**
 * Why a policy or a binding does not take a request. Each step tests one more field than the one before, with the code that decides
 * requests; the first step that does not match is the reason.
 */
import { apiVersionOf, type LabelSelector, type MatchResources, type NamedRule } from '#engine/kubernetes';
import type { CompiledBinding, CompiledParamKind } from '#engine/policy';
import { type MatchSubject, matcherOf, matchRequest } from '#engine/policy';

export interface Reason {
  /** The field of the policy or binding: `spec.matchConstraints.resourceRules`. Empty when it is none of them. */
  readonly field: string;
  readonly message: string;
  /** The key of the namespace's label that a selector has tested. */
  readonly namespaceLabel?: string;
  /** Set by a caller who does not know that label, so that the policy may apply after all. */
  readonly isUnknown?: true;
}

/**
 * Finds the field that keeps a request from matching. `undefined` when the request is taken, or when the fields have an
 * error. `path` is the place of `resources`.
 */
export function whyNotMatched(resources: MatchResources, subject: MatchSubject, path: string): Reason | undefined {
  const all = { ...resources, excludeResourceRules: [], namespaceSelector: {}, objectSelector: {} };
  for (const { field, change, ...reason } of stepsOf(resources, subject)) {
    if (matchRequest(matcherOf({ ...all, ...change }), subject).kind === 'none')
      return { field: `${path}.${field}`, ...reason };
  }
  return undefined;
}

export function whyNoParams(
  { paramRef }: CompiledBinding,
  { kind }: CompiledParamKind,
  requestNamespace: string,
): Reason {
  const { name, namespace = requestNamespace } = paramRef ?? {};
  const place = namespace === '' ? '' : ` in namespace \`${namespace}\``;
  const what = name === undefined ? `${kind} that the selector matches` : `${kind} \`${name}\``;
  return {
    field: 'spec.paramRef',
    message: `there is no ${what}${place}, and parameterNotFoundAction is ${paramRef?.parameterNotFoundAction ?? 'Allow'}`,
  };
}

interface Step extends Pick<Reason, 'message' | 'namespaceLabel'> {
  readonly field: keyof MatchResources | `resourceRules.${keyof NamedRule}`;
  readonly change: MatchResources;
}

function stepsOf(
  { resourceRules = [], excludeResourceRules = [], objectSelector, namespaceSelector }: MatchResources,
  { attributes }: MatchSubject,
): readonly Step[] {
  const { resource, subresource, operation, namespace, name } = attributes;
  const what = `\`${resource.resource}${subresource === '' ? '' : `/${subresource}`}\` of \`${apiVersionOf(resource)}\``;
  const rulesWith = (change: NamedRule): MatchResources => ({
    resourceRules: resourceRules.map((rule) => ({ ...rule, ...change })),
  });
  return [
    {
      field: 'resourceRules',
      change: rulesWith({ operations: ['*'], scope: '*', resourceNames: [] }),
      message: `no rule covers ${what}`,
    },
    {
      field: 'resourceRules.operations',
      change: rulesWith({ scope: '*', resourceNames: [] }),
      message: `no rule covers ${operation} of ${what}`,
    },
    {
      field: 'resourceRules.scope',
      change: rulesWith({ resourceNames: [] }),
      message: `the rules for ${what} have another scope`,
    },
    {
      field: 'resourceRules.resourceNames',
      change: {},
      message: name === '' ? 'the object has no name yet' : `no rule names \`${name}\``,
    },
    { field: 'excludeResourceRules', change: { excludeResourceRules }, message: `a rule excludes ${what}` },
    ...requirementsOf(objectSelector).map(([one, text]) => ({
      field: 'objectSelector' as const,
      change: { objectSelector: one },
      message: `the labels of the object do not match \`${text}\``,
    })),
    ...requirementsOf(namespaceSelector).map(([one, text, namespaceLabel]) => ({
      field: 'namespaceSelector' as const,
      change: { namespaceSelector: one },
      message: `the labels of namespace \`${namespace}\` do not match \`${text}\``,
      namespaceLabel,
    })),
  ];
}

/** The requirements of a selector, each as a selector of its own, as kubectl writes it, and with its key. */
function requirementsOf({
  matchLabels = {},
  matchExpressions = [],
}: LabelSelector = {}): readonly (readonly [LabelSelector, string, string])[] {
  return [
    ...Object.entries(matchLabels).map(
      ([key, value]) => [{ matchLabels: { [key]: value } }, `${key}=${value}`, key] as const,
    ),
    ...matchExpressions.map((one) => {
      const { key, operator, values = [] } = one;
      const texts: Readonly<Record<string, string>> = {
        In: `${key} in (${values.join(', ')})`,
        NotIn: `${key} notin (${values.join(', ')})`,
        Exists: key,
        DoesNotExist: `!${key}`,
      };
      return [{ matchExpressions: [one] }, texts[operator] ?? key, key] as const;
    }),
  ];
}
