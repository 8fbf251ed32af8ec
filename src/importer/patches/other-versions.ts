/**
 * Keeps a mutation from refusing a built-in kind in a version that its rules do not name, such as an autoscaler in
 * `autoscaling/v1`. The API server converts what a webhook has patched, but not what a native policy has.
 */
import { unnamedVersions } from '#authoring/lint';
import { BUILTIN_GROUPS } from '#compiler/compile';
import { apiVersionOf, type MatchResources } from '#engine/kubernetes';
import { type JsonObject, objectAt, objectsAt, stringifyJson } from '#engine/values';
import type { NoteDifference } from '../input.ts';

/**
 * Returns the `spec` of a mutating policy. One that uses only metadata, which all versions share, gets rules for the
 * other versions. Any other leaves those versions alone.
 */
export function withOtherVersions(spec: JsonObject, note: NoteDifference): JsonObject {
  const constraints = objectAt(spec, 'matchConstraints') ?? {};
  // INVARIANT: the import has written these rules.
  const unnamed = unnamedVersions(constraints as MatchResources);
  if (unnamed.length === 0) return spec;

  // The two groups of Events also differ in fields beside `spec` and `status`.
  const isSameGroup = unnamed.every(
    ({ sent, rule }) => rule.apiGroups?.includes(sent.group) || rule.apiGroups?.includes('*'),
  );
  const logic = stringifyJson([spec['matchConditions'] ?? [], spec['variables'] ?? [], spec['mutations'] ?? []]);
  if (isSameGroup && !/\b(?:spec|status)\b/.test(logic)) {
    const added = unnamed.map(({ sent, rule }) => ({
      ...rule,
      apiGroups: [sent.group],
      apiVersions: [sent.version],
      resources: [sent.resource],
    }));
    const resourceRules = [...objectsAt(constraints, 'resourceRules'), ...added];
    return { ...spec, matchConstraints: { ...constraints, resourceRules } };
  }

  for (const { sent } of unnamed)
    note(
      `a ${sent.kind} that a client sends as ${apiVersionOf(sent)} is admitted without the patch, because only a webhook's patch can be converted`,
    );
  return { ...spec, matchConstraints: { ...constraints, matchPolicy: 'Exact' } };
}

/**
 * Returns the `spec` of the policy for a Gatekeeper mutator. Gatekeeper gets each object in the version that the client
 * sent, so it leaves alone the versions that `applyTo` does not name. A custom resource can always have further ones.
 */
export function withNamedVersionsOnly(spec: JsonObject): JsonObject {
  const constraints = objectAt(spec, 'matchConstraints') ?? {};
  // INVARIANT: the import has written these rules.
  const { resourceRules = [] } = constraints as MatchResources;
  const namesCustomVersion = resourceRules.some(
    ({ apiGroups = [], apiVersions = [] }) =>
      !apiVersions.includes('*') && apiGroups.some((group) => !BUILTIN_GROUPS.has(group)),
  );

  const hasOtherVersions = namesCustomVersion || unnamedVersions({ resourceRules }).length > 0;
  return hasOtherVersions ? { ...spec, matchConstraints: { ...constraints, matchPolicy: 'Exact' } } : spec;
}
