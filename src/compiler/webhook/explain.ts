/**
 * Says for one request which webhooks the API server calls, and why not the others.
 *
 * A webhook selects requests by the same rules as a policy. So the policy engine decides: each webhook becomes a policy
 * that denies whatever it matches.
 *
 * `postern webhooks explain` prints the result. The input is any webhook configuration, not only one that postern has
 * generated. `lint` uses `mayBeCalled`, and `check` simulates an outage with `refusingPolicies`.
 */

import { compileExpression } from '#compiler/compile';
import {
  type AdmissionRequest,
  apiVersionOf,
  excludedFromPolicies,
  type FailurePolicy,
  labelsOf,
  type MatchCondition,
  type MatchResources,
  NAMESPACE_NAME,
  type NamedRule,
  POLICY_GROUP,
} from '#engine/kubernetes';
import {
  admit,
  type CompiledExpression,
  type CompiledPolicies,
  type Facts,
  loadPolicies,
  NO_FACTS,
  type Phase,
  type ServedResource,
} from '#engine/policy';
import { type JsonObject, objectAt, unbounded } from '#engine/values';
import { requirementsOf, type Webhook, type WebhookConfiguration } from '#engine/webhook';
import { PREFILTER } from './parts.ts';

/** What the API server does with one webhook for the request. In this file, an entry is an item of `webhooks`. */
export interface EntryExplanation {
  readonly configuration: string;
  readonly webhook: string;
  readonly phase: Phase;
  /**
   * `refused` means that a match condition fails, and so does the request, without a call. `unknown` means that it
   * depends on something that only the cluster knows.
   */
  readonly outcome: 'called' | 'skipped' | 'refused' | 'unknown';
  /** The first field of the entry that does not take the request, and why. Absent for entries that are called. */
  readonly reason?: { readonly field: string; readonly message: string };
}

/**
 * Explains each webhook, in the order of the API server: first the mutating ones, which it calls one after the other,
 * then the validating ones, which it calls together.
 *
 * Without `namespace`, only the name of the request's namespace is known. `equivalents` are the custom resources that
 * the cluster serves in several versions.
 */
export function explainWebhooks(
  configurations: readonly WebhookConfiguration[],
  request: AdmissionRequest,
  namespace?: JsonObject,
  equivalents: readonly (readonly ServedResource[])[] = [],
): readonly EntryExplanation[] {
  const phases = [
    { phase: 'mutate', kind: 'MutatingWebhookConfiguration' },
    { phase: 'validate', kind: 'ValidatingWebhookConfiguration' },
  ] as const;
  return phases.flatMap(({ phase, kind }) =>
    configurations
      .filter((configuration) => configuration.kind === kind)
      .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
      .flatMap(({ metadata, webhooks = [] }) =>
        webhooks.map((webhook) => ({
          configuration: metadata.name,
          webhook: webhook.name,
          phase,
          ...(neverSent(request) ?? explainWebhook(webhook, { request, namespace, equivalents })),
        })),
      ),
  );
}

/** The fields of an entry that decide which requests it gets. In a file, any of them can be missing. */
export interface EntrySelection extends Partial<Pick<Webhook, 'matchPolicy' | 'namespaceSelector' | 'objectSelector'>> {
  readonly rules?: readonly NamedRule[];
  readonly matchConditions?: readonly Partial<MatchCondition>[];
  readonly failurePolicy?: FailurePolicy;
}

/** Whether the API server may call a webhook for a request in a namespace that has no labels but its name. */
export function mayBeCalled(webhook: EntrySelection, request: AdmissionRequest): boolean {
  const { outcome } = neverSent(request) ?? explainWebhook(webhook, { request, namespace: {}, equivalents: [] });
  return outcome !== 'skipped';
}

type EntryOutcome = Pick<EntryExplanation, 'outcome' | 'reason'>;

function skippedBy(field: string, message: string): EntryOutcome {
  return { outcome: 'skipped', reason: { field, message } };
}

/** Explains a request that no webhook gets, whatever its rules are. Returns `undefined` for any other request. */
function neverSent({ kind, requestKind = kind, resource }: AdmissionRequest): EntryOutcome | undefined {
  if (requestKind.group === POLICY_GROUP && /(Webhook|Policy)/.test(requestKind.kind)) {
    return skippedBy('rules', `webhooks are never called for objects of kind \`${requestKind.kind}\``);
  }
  if (!excludedFromPolicies(resource.group, resource.resource)) return undefined;
  return skippedBy('rules', `webhooks are not called for \`${resource.resource}\` since Kubernetes 1.37`);
}

interface MatchContext {
  readonly request: AdmissionRequest;
  readonly namespace: JsonObject | undefined;
  readonly equivalents: readonly (readonly ServedResource[])[];
}

/** Decides the outcome for one webhook. It tests the rules, then the selectors, and then the match conditions. */
function explainWebhook(webhook: EntrySelection, context: MatchContext): EntryOutcome {
  const { rules = [] } = webhook;
  if (rules.length === 0) return skippedBy('rules', 'a webhook without rules is never called');

  for (const { field, resources, message } of stepsOf(webhook, rules, context.request)) {
    const result = askEngine(resources, undefined, context);
    if (result === 'no') return skippedBy(field, message);
    if (result !== 'yes') return { outcome: 'unknown', reason: { field, message: result.message } };
  }
  return explainConditions(webhook, context);
}

interface MatchStep {
  readonly field: string;
  readonly resources: MatchResources;
  /** Why the request is not taken if this is the first step that does not match. */
  readonly message: string;
}

/** Lists selections that each test one more field of the webhook. The first that does not match names the reason. */
function stepsOf(
  webhook: EntrySelection,
  rules: readonly NamedRule[],
  request: AdmissionRequest,
): readonly MatchStep[] {
  const { matchPolicy = 'Equivalent', namespaceSelector = {}, objectSelector = {} } = webhook;
  const { resource, subResource, requestResource = resource, operation, namespace } = request;
  const name = `\`${requestResource.resource}${subResource ? `/${subResource}` : ''}\` of \`${apiVersionOf(requestResource)}\``;

  const rulesOnly = { matchPolicy, namespaceSelector: {}, objectSelector: {}, resourceRules: rules };
  const anyScope = rules.map((rule) => ({ ...rule, scope: '*' }));
  const anyOperation = anyScope.map((rule) => ({ ...rule, operations: ['*'] }));
  return [
    { field: 'rules', resources: { ...rulesOnly, resourceRules: anyOperation }, message: `no rule covers ${name}` },
    {
      field: 'operations',
      resources: { ...rulesOnly, resourceRules: anyScope },
      message: `no rule covers ${operation} of ${name}`,
    },
    { field: 'scope', resources: rulesOnly, message: `the rules for ${name} have another scope` },
    {
      field: 'namespaceSelector',
      resources: { ...rulesOnly, namespaceSelector },
      message: `the labels of namespace \`${namespace}\` do not match`,
    },
    {
      field: 'objectSelector',
      resources: { ...rulesOnly, objectSelector },
      message: 'neither the labels of the object nor those of the old object match',
    },
  ];
}

/**
 * Evaluates a webhook's match conditions. k8s: a condition that is false counts more than the errors of others
 * (plugin/webhook/matchconditions/matcher.go).
 */
function explainConditions(
  { failurePolicy, matchConditions = [] }: EntrySelection,
  context: MatchContext,
): EntryOutcome {
  const results = matchConditions.map(({ name, expression = '' }, index) => ({
    field: `matchConditions[${index}]`,
    name,
    result: askEngine(EVERYTHING, expression, context),
  }));

  for (const { field, name, result } of results) {
    if (result !== 'no') continue;
    return skippedBy(field, name?.startsWith(PREFILTER) ? FILTERED[failurePolicy ?? 'Fail'] : `\`${name}\` is false`);
  }

  // No condition is false. The first one that fails, or that only the cluster can decide, gives the outcome.
  for (const { field, name, result } of results) {
    if (typeof result === 'string') continue;
    const reason = { field, message: `\`${name}\`: ${result.message}` };
    if (result.kind === 'unknown') return { outcome: 'unknown', reason };
    return { outcome: failurePolicy === 'Ignore' ? 'skipped' : 'refused', reason };
  }
  return { outcome: 'called' };
}

/** The reason to show if a condition of the prefilter is false, by the webhook's failure policy. */
const FILTERED: Readonly<Record<FailurePolicy, string>> = {
  Fail: 'the prefilter finds that no policy which fails closed would deny or patch it',
  Ignore: 'the prefilter finds that no policy which fails open would object to it or patch it',
};

const EVERYTHING: MatchResources = { namespaceSelector: {}, objectSelector: {}, resourceRules: [] };

type MatchResult = 'yes' | 'no' | { readonly kind: 'error' | 'unknown'; readonly message: string };

/** Asks the engine whether a request matches these resources and this condition, by running `denyAll` on it. */
function askEngine(resources: MatchResources, condition: string | undefined, context: MatchContext): MatchResult {
  const { request, equivalents } = context;
  const set = loadPolicies(denyAll(resources, condition), { equivalents });
  if ('error' in set) return { kind: 'error', message: set.error };

  const answer = admit(set, 'validate', request, factsFor(resources, context), unbounded());
  if (answer.kind === 'undecided') return { kind: 'unknown', message: answer.message };
  if (answer.kind === 'needs') {
    const what = answer.access.length > 0 ? 'who may do what' : `the labels of namespace \`${request.namespace}\``;
    return { kind: 'unknown', message: `it depends on ${what} in the cluster` };
  }

  const { status } = answer.verdict;
  if (!status) return 'no';

  // The engine words a denial as the API server does: `… denied request: <message>`.
  const message = status.message?.split(' denied request: ').at(-1) ?? '';
  return message === MATCHED ? 'yes' : { kind: 'error', message };
}

/** The denial message of `denyAll`. Any other message comes from an error, such as that of a match condition. */
const MATCHED = 'matched';

/** Builds a policy that denies each request which matches the constraints and the condition, with `MATCHED`. */
function denyAll(matchConstraints: MatchResources, condition: string | undefined): CompiledPolicies {
  return {
    version: 1,
    kubernetes: '1.36',
    validating: [
      {
        name: 'webhook',
        failurePolicy: 'Fail',
        matchConstraints,
        matchConditions: condition === undefined ? [] : [{ name: 'condition', expression: compile(condition) }],
        variables: [],
        validations: [{ expression: compile('false'), message: MATCHED }],
        auditAnnotations: [],
        bindings: [{ name: 'webhook', validationActions: ['Deny'] }],
      },
    ],
    mutating: [],
    customResources: [],
    mergeSchema: { types: [], kinds: {} },
    nativeTypes: { types: [], kinds: {} },
    params: [],
  };
}

/**
 * Models an outage as policies: for each webhook of a phase that fails closed, one that denies whatever the webhook
 * gets. They are named `<phase>-<number>`, and `check --outage` reads the phase from that name.
 */
export function refusingPolicies(
  configurations: readonly WebhookConfiguration[],
  phase: Phase,
): CompiledPolicies['validating'] {
  const kind = phase === 'mutate' ? 'MutatingWebhookConfiguration' : 'ValidatingWebhookConfiguration';
  const closed = configurations
    .flatMap((configuration) => (configuration.kind === kind ? (configuration.webhooks ?? []) : []))
    .filter(({ failurePolicy }) => failurePolicy !== 'Ignore');

  return closed.flatMap((webhook, index) => {
    const { rules = [], matchPolicy = 'Equivalent', namespaceSelector = {}, objectSelector = {} } = webhook;
    const { validating } = denyAll({ resourceRules: rules, matchPolicy, namespaceSelector, objectSelector }, undefined);
    const matchConditions = (webhook.matchConditions ?? []).map(({ name, expression }) => ({
      name,
      expression: compile(expression),
    }));
    return validating.map((policy) => ({ ...policy, name: `${phase}-${index}`, matchConditions }));
  });
}

/** Compiles a match condition. A compile error is returned inside the expression, and is not thrown. */
function compile(source: string): CompiledExpression {
  const result = compileExpression(source, 'matchCondition', { params: false, variables: [] });
  return result.ok ? { source, code: result.code, type: result.typeText } : { source, error: result.error };
}

/**
 * Returns what is known of the request's namespace. Without the object, its name alone is given, and only if the
 * selector tests no other label.
 */
function factsFor({ namespaceSelector }: MatchResources, { request, namespace }: MatchContext): Facts {
  const { namespace: name = '' } = request;
  const isEnough = requirementsOf(namespaceSelector).every(({ key }) => key === NAMESPACE_NAME);
  if (!namespace && !isEnough) return NO_FACTS;
  const labels = { ...labelsOf(namespace), [NAMESPACE_NAME]: name };
  const value = { ...namespace, metadata: { ...objectAt(namespace, 'metadata'), name, labels } };
  return { ...NO_FACTS, namespaces: new Map([[name, { kind: 'found', value }]]) };
}
