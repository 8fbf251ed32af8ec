/**
 * Translates what all kinds of Kyverno's policies share: their annotations, their namespace, and a ConfigMap as params.
 */

import type { Json, JsonObject } from '#engine/values';
import type { Input } from '../input.ts';
import { namespaceRequirement, withoutEmptyFields } from '../native.ts';

/** The reasons for work that no native policy can do. `categoryOf` in ../entry.ts reads the words before the colon. */
export const STAYS = {
  generate: 'generate: a native policy does not create objects',
  cleanup: 'cleanup: a native policy does not delete objects',
  existing: 'mutate existing: a native policy only changes the object of the request',
  scans: 'background scan: it does not run at admission; `postern check --context` scans a cluster',
};

/** What people read: title, category, severity, description. */
export function annotationsOf(policy: Input): JsonObject {
  const entries = Object.entries(policy.at('metadata', 'annotations').object());
  return Object.fromEntries(
    entries.filter(([key]) => /^policies\.kyverno\.io\/(title|category|severity|description)$/.test(key)),
  );
}

/**
 * Returns the namespace that a policy is confined to as a list, which is empty for a cluster-wide kind. Refuses a
 * namespaced policy that names none.
 */
export function namespacesOf(policy: Input): readonly string[] {
  const { kind, namespace } = policy.manifest;
  if (kind !== 'Policy' && !kind.startsWith('Namespaced')) return [];
  return [
    namespace || policy.at('metadata').refuse(`a ${kind} only applies in its namespace: add \`metadata.namespace\``),
  ];
}

/**
 * Builds the `matchResources` of a binding: the policy's own namespace, and further `requirements` on namespaces.
 * Returns `undefined` if there are none.
 *
 * A namespaced policy also gets a rule for namespaced resources, because a `namespaceSelector` alone would let objects
 * without a namespace through.
 */
export function bindingMatch(policy: Input, requirements: readonly JsonObject[] = []): JsonObject | undefined {
  const home = namespacesOf(policy).map((name) => namespaceRequirement('In', [name]));
  if (home.length + requirements.length === 0) return undefined;

  const namespaced = {
    apiGroups: ['*'],
    apiVersions: ['*'],
    operations: ['*'],
    resources: ['*/*'],
    scope: 'Namespaced',
  };

  return withoutEmptyFields({
    namespaceSelector: { matchExpressions: [...home, ...requirements] },
    resourceRules: home.map(() => namespaced),
  });
}

/**
 * Builds the `paramKind` of a policy and the `paramRef` of its bindings, for a ConfigMap with this `name` and
 * `namespace`.
 */
export function configMapParams(reference: JsonObject): Record<'paramKind' | 'paramRef', Json> {
  return {
    paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
    paramRef: { ...reference, parameterNotFoundAction: 'Deny' },
  };
}

export function paramsNote(name: string): string {
  return `the ConfigMap \`${name}\` is now its params: while it is missing, \`parameterNotFoundAction\` in the binding decides every request for these kinds`;
}
