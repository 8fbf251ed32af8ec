/**
 * Summarises the native policies of a cluster that postern did not make, as far as `findOriginals` needs them. A sender
 * reports the same summaries.
 */
import { hash } from 'node:crypto';
import { type ClusterReader, hasCode } from '#cluster-client';
import { groupBy, isList, type JsonObject, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import type { ForeignPolicy } from '#runtime/report-schemas';
import { type BindingFields, nativeTerms, type PolicyFields } from './native-terms.ts';
import { isOwn } from './objects.ts';

export type PolicyPhase = 'validating' | 'mutating';

/** Names the resources of a phase's native policies and of their bindings. */
export function nativeResources(phase: PolicyPhase): readonly string[] {
  return [`${phase}admissionpolicies`, `${phase}admissionpolicybindings`];
}

/**
 * Lists the foreign native policies of one phase that have a binding which denies or patches. Returns `undefined`
 * without the right to list them, since that must not stop a sync. Throws `InputError`.
 */
export async function foreignPolicies(
  client: ClusterReader,
  phase: PolicyPhase,
): Promise<readonly ForeignPolicy[] | undefined> {
  const listed = await client.list({ resource: nativeResources(phase).join() }).catch((error: unknown) => {
    // Older clusters do not serve them.
    if (hasCode(error, 'not-served')) return [];
    if (hasCode(error, 'forbidden')) return undefined;
    throw error;
  });
  if (!listed) return undefined;

  const objects = listed.filter((object) => !isOwn(object));
  const bindings = groupBy(objects.filter(isEnforcingBinding), (binding) => stringAt(binding, 'spec', 'policyName'));
  return objects
    .filter((object) => stringAt(object, 'kind').endsWith('Policy'))
    .flatMap((policy) => {
      const policyBindings = bindings.get(stringAt(policy, 'metadata', 'name'));
      return policyBindings ? summarizePolicy(policy, policyBindings) : [];
    });
}

/** Whether an object is a binding that denies or patches. A mutating binding has no actions, so it always counts. */
function isEnforcingBinding(object: JsonObject): boolean {
  const actions = [valueAt(object, 'spec', 'validationActions') ?? 'Deny'].flat();
  return stringAt(object, 'kind').endsWith('Binding') && actions.includes('Deny');
}

function summarizePolicy(policy: JsonObject, bindings: readonly JsonObject[]): ForeignPolicy {
  const rules = objectsAt(objectAt(policy, 'spec', 'matchConstraints'), 'resourceRules');
  const sources = objectsAt(objectAt(policy, 'spec'), 'validations').map((validation) =>
    stringAt(validation, 'expression'),
  );
  // Unrelated policies can both have the validation `false`, so such a policy gets no digest to be matched by.
  const isDistinctive = sources.length > 0 && !sources.includes('false');
  return {
    name: stringAt(policy, 'metadata', 'name'),
    hasWildcard: rules.some(
      ({ resources }) => isList(resources) && resources.some((resource) => String(resource).startsWith('*')),
    ),
    ...(isDistinctive && { validations: digestOfValidations(sources) }),
    terms: nativeTerms(policyFields(policy), bindings.map(bindingFields)),
  };
}

/** The API server has validated these objects, so their fields have the right types. */
function policyFields(policy: JsonObject): PolicyFields {
  const spec = objectAt(policy, 'spec');
  const mutations = objectsAt(spec, 'mutations').map(
    (mutation) =>
      stringAt(mutation, 'jsonPatch', 'expression') || stringAt(mutation, 'applyConfiguration', 'expression'),
  );
  const validations = objectsAt(spec, 'validations').map((validation) => stringAt(validation, 'expression'));
  return { matchConditions: [], variables: [], ...spec, expressions: [...validations, ...mutations] };
}

function bindingFields(binding: JsonObject): BindingFields {
  return { ...objectAt(binding, 'spec'), name: stringAt(binding, 'metadata', 'name') };
}

/**
 * Computes the digest of a policy's validations.
 * INVARIANT: it must not change, because a sender and a command of different releases compare it.
 */
export function digestOfValidations(expressions: readonly string[]): string {
  return hash('sha256', JSON.stringify(expressions.map((expression) => expression.trim())));
}
