/**
 * Decides whether a policy of postern does all that a native policy does. If so, the user is told to delete the native
 * one, so a wrong yes loses enforcement. It compares texts, and in doubt says no.
 */

import { someOf } from '#authoring/output';
import { type ClusterReader, hasCode } from '#cluster-client';
import { factsReadBy } from '#compiler/compile';
import { labelsOf, type ParamRef, parseApiVersion, parseSelector, selectorMatches } from '#engine/kubernetes';
import type { CompiledBinding, CompiledPolicy } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';
import { coversRule, type Rule } from '#engine/webhook';
import { canonicalJson } from '#runtime/bundle';
import { projector } from '#runtime/facts';
import type { PolicyTerms } from '#runtime/report-schemas';
import { nativeTerms, type PolicyFields, restrictionsOf } from './native-terms.ts';

type NativeBinding = PolicyTerms['bindings'][number];
type Rules = PolicyTerms['rules'];

/** Where the params are. Without a client, those of the cluster are not known. */
export interface ParamSources {
  readonly bundled: readonly JsonObject[];
  readonly client: ClusterReader | undefined;
}

/**
 * Finds the first thing that only the native policy does, and describes it in a clause such as "only the native one
 * matches CREATE namespaces". Returns `undefined` if `posternPolicy` covers it. Rejects with `InputError` if the
 * cluster cannot be read.
 */
export async function findGap(
  native: PolicyTerms,
  posternPolicy: CompiledPolicy,
  params: ParamSources,
): Promise<string | undefined> {
  const { rules, expressions, variables } = nativeTerms(comparableFields(posternPolicy), []);
  const requests = requestsBeyond(native.rules, rules);
  if (requests.length > 0) return `only the native one matches ${someOf(requests, 'requests')}`;

  const missing = native.expressions.findIndex((digest) => !expressions.includes(digest));
  if (missing >= 0)
    return `it lacks the native one's ${'validations' in posternPolicy ? 'validations' : 'mutations'}[${missing}]`;
  const changed = native.variables.findIndex((digest) => !variables.includes(digest));
  if (changed >= 0) return `it lacks the native one's variables[${changed}]`;

  const enforcing: readonly CompiledBinding[] =
    'validations' in posternPolicy
      ? posternPolicy.bindings.filter(({ validationActions }) => validationActions.includes('Deny'))
      : posternPolicy.bindings;

  // Each native binding needs one of postern's that has no gap.
  for (const binding of native.bindings) {
    const gaps = await Promise.all(
      enforcing.map(
        (posternBinding) =>
          bindingGap(native, binding, posternPolicy, posternBinding) ??
          paramGap(posternPolicy, posternBinding.paramRef, params),
      ),
    );
    if (!gaps.includes(undefined)) return gaps[0] ?? 'it has no binding that denies here';
  }
  return undefined;
}

/**
 * Describes the first way in which `posternBinding` enforces less than the native `binding`: it matches fewer requests,
 * has a further restriction, or names other params. `undefined` if there is none.
 */
function bindingGap(
  native: PolicyTerms,
  binding: NativeBinding,
  posternPolicy: CompiledPolicy,
  posternBinding: CompiledBinding,
): string | undefined {
  const fields = comparableFields(posternPolicy);
  const [terms] = nativeTerms(fields, [posternBinding]).bindings;

  // A binding without rules matches all that its policy does, and `findGap` has compared the policies.
  if (terms?.rules.length) {
    // The native binding matches only what both its rules and its policy's match. So covering either is enough.
    const ruleLists = [native.rules, binding.rules].filter((rules) => rules.length > 0);
    const uncovered = ruleLists.map((rules) => requestsBeyond(rules, terms.rules));
    if (uncovered.every((requests) => requests.length > 0))
      return `only the native binding ${binding.name} matches ${someOf(uncovered.at(-1) ?? [], 'requests')}`;
  }

  const extra = restrictionsOf(fields, posternBinding).find(({ digest }) => !binding.restrictions.includes(digest));
  if (extra) return `it has ${extra.description}, which does not limit the native binding ${binding.name}`;

  return terms?.params === binding.params ? undefined : `it has other params than the native binding ${binding.name}`;
}

/**
 * Describes a param that differs between the project's files and the cluster, or that cannot be compared. postern's
 * policy reads the one in the files, and the native policy the one in the cluster.
 */
async function paramGap(
  posternPolicy: CompiledPolicy,
  paramRef: ParamRef | undefined,
  { bundled, client }: ParamSources,
): Promise<string | undefined> {
  const { paramKind } = posternPolicy;
  if (!paramKind || !paramRef) return undefined;

  const { apiVersion, kind, resource } = paramKind;
  const isParam = (object: JsonObject): boolean =>
    stringAt(object, 'apiVersion') === apiVersion && stringAt(object, 'kind') === kind && refersTo(paramRef, object);
  const contentOfParam = paramContentFor(posternPolicy);
  const copies = bundled.filter(isParam).map(contentOfParam);
  if (copies.length === 0) return undefined;

  const { group = '', version = '' } = parseApiVersion(apiVersion) ?? {};
  const { name, namespace } = paramRef;
  const query = { resource: [resource?.name, ...(group ? [version, group] : [])].join('.') };
  const stored = await client
    ?.list({ ...query, ...(namespace && { namespace }), ...(name && { name }) })
    .catch(unlessUnreadable);
  if (!stored)
    return `it reads its ${kind} from your files, and postern cannot compare that with the one in the cluster`;

  const other = stored.filter(isParam).find((param) => !copies.includes(contentOfParam(param)));
  return other && `your files do not have the ${kind} ${stringAt(other, 'metadata', 'name')} as it is in the cluster`;
}

function unlessUnreadable(error: unknown): undefined {
  if (hasCode(error, 'forbidden') || hasCode(error, 'not-served')) return undefined;
  throw error;
}

function refersTo({ name, namespace, selector = {} }: ParamRef, object: JsonObject): boolean {
  if (namespace && stringAt(object, 'metadata', 'namespace') !== namespace) return false;
  if (name) return stringAt(object, 'metadata', 'name') === name;

  const parsed = parseSelector(selector);
  return !('error' in parsed) && selectorMatches(parsed, labelsOf(object));
}

/**
 * Returns a function that gives a param's namespace and content as JSON. Of its metadata and status, which the API
 * server and tools add to, that has only the fields that the policy can read.
 */
function paramContentFor(policy: CompiledPolicy): (param: JsonObject) => string {
  const fieldsRead = projector(factsReadBy(policy, undefined)?.paramPaths ?? [['**']]);

  return (param) => {
    const { metadata, status: _, ...content } = param;
    return canonicalJson([stringAt(metadata, 'namespace'), content, fieldsRead(param)]);
  };
}

/** The requests of `rules` that none of `coveringRules` matches, such as "CREATE deployments.apps". */
function requestsBeyond(rules: Rules, coveringRules: Rules): readonly string[] {
  const uncovered = rules
    .flatMap(splitRule)
    .filter((request) => !coveringRules.some((rule) => coversNamedRule(rule, request)));
  return [...new Set(uncovered.map(describeRequest))];
}

/** Splits a rule into one for each combination of an operation, a group and a resource. */
function splitRule(rule: Rules[number]): Rules {
  const parts: Rules[number][] = [];
  for (const operation of rule.operations)
    for (const group of rule.apiGroups)
      for (const resource of rule.resources)
        parts.push({ ...rule, operations: [operation], apiGroups: [group], resources: [resource] });
  return parts;
}

/** Formats a part from `splitRule`. The group goes before a subresource: "UPDATE deployments.apps/scale". */
function describeRequest({ operations, apiGroups: [group], resources: [resource = ''] }: Rules[number]): string {
  return `${operations} ${group ? resource.replace(/\/|$/, `.${group}$&`) : resource}`;
}

function coversNamedRule(outer: Rules[number], inner: Rules[number]): boolean {
  const coversNames =
    outer.resourceNames.length === 0 ||
    (inner.resourceNames.length > 0 && inner.resourceNames.every((name) => outer.resourceNames.includes(name)));
  return coversNames && coversRule(outer as Rule, inner as Rule);
}

function comparableFields(policy: CompiledPolicy): PolicyFields {
  const withSources = (list: CompiledPolicy['variables']): PolicyFields['variables'] =>
    list.map(({ name, expression }) => ({ name, expression: expression.source }));
  const steps = 'validations' in policy ? policy.validations : policy.mutations;
  return {
    ...policy,
    matchConditions: withSources(policy.matchConditions),
    variables: withSources(policy.variables),
    expressions: steps.map(({ expression }) => expression?.source ?? ''),
  };
}
