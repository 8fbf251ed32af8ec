/** What all kinds of Kyverno's policies share. */

import type { Json, JsonObject } from '#engine/values';
import type { Input } from '../input.ts';
import { compact, namespaceRequirement } from '../native.ts';

/** What no native policy can do. The words before the colon are the categories of the summary. */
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

/** The namespace that a policy is confined to, as a list of none or one. */
export function namespacesOf(policy: Input): readonly string[] {
  const { kind, namespace } = policy.manifest;
  if (kind !== 'Policy' && !kind.startsWith('Namespaced')) return [];
  return [
    namespace || policy.at('metadata').refuse(`a ${kind} only applies in its namespace: add \`metadata.namespace\``),
  ];
}

/** `matchResources` of a binding. A `namespaceSelector` alone would let objects without a namespace through. */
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
  return compact({
    namespaceSelector: { matchExpressions: [...home, ...requirements] },
    resourceRules: home.map(() => namespaced),
  });
}

export function configMapParams(reference: JsonObject): Record<'paramKind' | 'paramRef', Json> {
  return {
    paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
    paramRef: { ...reference, parameterNotFoundAction: 'Deny' },
  };
}

export function paramsNote(name: string): string {
  return `the ConfigMap \`${name}\` is now its params: while it is missing, the failure policy decides every request for these kinds`;
}
