/** Describes one policy for the dialog that a click on its name opens. */

import { writeYaml } from '#compiler/manifest';
import {
  type LabelSelector,
  type MatchResources,
  type NamedRule,
  parseSelector,
  selectorText,
} from '#engine/kubernetes';
import { type CompiledPolicy, shownCheck } from '#engine/policy';
import { policyManifests } from './view-manifests.ts';

export interface PolicyDetails {
  readonly kind: 'ValidatingAdmissionPolicy' | 'MutatingAdmissionPolicy';
  /** One phrase for each resource rule, like `CREATE, UPDATE of deployments (apps)`. */
  readonly requests: readonly string[];
  /** The message of each validation, or its expression if it has none. */
  readonly checks: readonly string[];
  readonly bindings: readonly BindingDetails[];
  /** The YAML of the policy and its bindings. It is written from the bundle, which keeps no YAML comments. */
  readonly source: string;
  /** The policy as the project's files have it. Absent if they do not. */
  readonly written?: WrittenPolicy | undefined;
}

interface BindingDetails {
  readonly name: string;
  /** Phrases like `Deny, Audit` and `only namespaces with env in (prod)`. */
  readonly phrases: readonly string[];
}

/** What only the project's files say about a policy. */
export interface WrittenPolicy {
  /** Like `policies/latest-tag/policy.yaml:1`. */
  readonly place: string;
  /** Sentences from its annotations. */
  readonly description: readonly string[];
}

export function describePolicy(policy: CompiledPolicy): PolicyDetails {
  const isMutating = 'mutations' in policy;
  const checks = isMutating
    ? []
    : policy.validations.map(({ message, expression }, index) =>
        [shownCheck(policy, index), message ?? expression.source.trim()].filter(Boolean).join(': '),
      );

  const manifests = policyManifests(policy);

  return {
    kind: isMutating ? 'MutatingAdmissionPolicy' : 'ValidatingAdmissionPolicy',
    requests: matchPhrases(policy.matchConstraints),
    checks,
    bindings: policy.bindings.map(describeBinding),
    source: writeYaml(manifests.map((object) => ({ object, comments: [] }))),
  };
}

function describeBinding(binding: CompiledPolicy['bindings'][number]): BindingDetails {
  const { name, paramRef, matchResources } = binding;
  const action = 'validationActions' in binding ? binding.validationActions.join(', ') : 'mutates';
  const param = paramRef?.name ? `the param ${paramRef.name}` : paramRef && 'the params that its selector finds';

  return { name, phrases: [action, ...matchPhrases(matchResources), ...(param ? [`with ${param}`] : [])] };
}

function matchPhrases(match: MatchResources = {}): readonly string[] {
  const { resourceRules = [], excludeResourceRules = [], namespaceSelector, objectSelector } = match;
  return [
    ...resourceRules.map(rulePhrase),
    ...excludeResourceRules.map((rule) => `not ${rulePhrase(rule)}`),
    ...selectorPhrase('namespaces', namespaceSelector),
    ...selectorPhrase('objects', objectSelector),
  ];
}

function rulePhrase({ operations = [], apiGroups = [], resources = [], resourceNames = [] }: NamedRule): string {
  const groups = apiGroups.filter(Boolean);
  const inGroups = groups.length > 0 ? ` (${apiGroups.map((group) => group || 'core').join(', ')})` : '';
  const named = resourceNames.length > 0 ? ` named ${resourceNames.join(', ')}` : '';
  return `${operations.join(', ')} of ${resources.join(', ')}${inGroups}${named}`;
}

function selectorPhrase(subject: string, selector: LabelSelector = {}): readonly string[] {
  const parsed = parseSelector(selector);
  const text = 'error' in parsed ? 'an invalid selector' : selectorText(parsed);
  return text === '' ? [] : [`only ${subject} with ${text}`];
}
