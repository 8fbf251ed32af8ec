/**
 * Resolves kinds to resources. Kyverno and Gatekeeper match kinds, such as `Deployment`, and native policies match
 * resources, such as `deployments` in the group `apps`.
 */

import { apiVersionOf, BUILTIN_RESOURCES } from '#engine/kubernetes';
import { type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';
import { type NoteDifference, refuse } from './input.ts';
import { globMatches, hasWildcard } from './ir/strings.ts';
import { commonType, DYN, type Type } from './ir/types.ts';
import { builtinType, objectType, schemaType } from './schemas.ts';

/** What an original matches. Each part may have wildcards, and `subresource` is empty for the resource itself. */
export interface KindSelector {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly subresource: string;
}

export interface Resource extends KindSelector {
  /** The plural name. `*` if it is not known: a condition must then test the kind (kind-condition.ts). */
  readonly resource: string;
  /** `undefined` if it is not known. */
  readonly namespaced: boolean | undefined;
  readonly type: Type;
}

/**
 * Finds the built-in and defined resources that a selector matches. For the kind `*`, and for an unknown kind in a
 * named group, it returns one whose `resource` is `*`. Throws `Unsupported` for an unknown kind without a group, and
 * for a partial wildcard in the version.
 */
export function resourcesFor(selector: KindSelector, definitions: readonly JsonObject[]): readonly Resource[] {
  const unknown = { ...selector, resource: '*', namespaced: undefined, type: objectType(DYN) };
  if (/.\*|\*.|\?/.test(selector.version)) refuse(`a wildcard in the version \`${selector.version}\``);
  if (selector.kind === '*' && (selector.group === '*' || !hasWildcard(selector.group))) return [unknown];

  const fits = (glob: string, text: string): boolean =>
    glob === '*' || (hasWildcard(glob) ? globMatches(glob, text) : glob === text);
  const isSelected = (group: string, kind: string): boolean => fits(selector.kind, kind) && fits(selector.group, group);

  const builtin = BUILTIN_RESOURCES.filter(({ group, kind }) => isSelected(group, kind)).map(
    ({ group, version, kind, resource, namespaced }) => ({
      ...selector,
      group,
      kind,
      resource,
      namespaced,
      type: builtinType(apiVersionOf({ group, version }), kind),
    }),
  );

  const custom = definitions.flatMap((definition) => {
    const spec = objectAt(definition, 'spec');
    const group = stringAt(spec, 'group');
    const kind = stringAt(spec, 'names', 'kind');
    if (!isSelected(group, kind)) return [];

    const types = objectsAt(spec, 'versions').map((served) =>
      schemaType(objectAt(served, 'schema', 'openAPIV3Schema')),
    );
    const namespaced = stringAt(spec, 'scope') !== 'Cluster';
    return [
      {
        ...selector,
        group,
        kind,
        resource: stringAt(spec, 'names', 'plural'),
        namespaced,
        type: objectType(commonType(types) ?? DYN),
      },
    ];
  });
  if (builtin.length + custom.length > 0) return [...builtin, ...custom];
  if (!hasWildcard(selector.group)) return [unknown];
  return refuse(`the kind \`${selector.kind}\` is not known: give its CustomResourceDefinition too, or use --context`);
}

/** Whether a selector has named a kind whose resource is not known. */
export function isUnresolved({ resource, kind }: Resource): boolean {
  return resource === '*' && kind !== '*';
}

export function unique<Item>(items: readonly Item[]): Item[] {
  return [...new Set(items)];
}

export interface Matched extends Resource {
  readonly operations: readonly string[];
}

/**
 * Builds the `resourceRules` of a policy: one for each group, version and set of operations. `withEphemeral` adds
 * `pods/ephemeralcontainers` to updates of Pods, because other engines judge ephemeral containers with their Pod.
 */
export function resourceRules(matched: readonly Matched[], withEphemeral: boolean): readonly JsonObject[] {
  const ruleKey = ({ group, version, operations }: Matched): string => `${group} ${version} ${operations}`;
  const rules = new Map<string, JsonObject>();
  for (const resource of matched.filter(({ operations }) => operations.length > 0)) {
    const names = unique(
      matched
        .filter((other) => ruleKey(other) === ruleKey(resource))
        .flatMap((other) => resourceNames(other, withEphemeral)),
    );
    // `*` covers the other resources, but no subresource.
    const resources = names.filter((name) => !names.includes('*') || /[*/]/.test(name));
    rules.set(ruleKey(resource), {
      apiGroups: [resource.group],
      apiVersions: [resource.version],
      operations: resource.operations,
      resources,
    });
  }

  return [...rules.values()];
}

function resourceNames(
  { group, kind, resource, subresource, operations }: Matched,
  withEphemeral: boolean,
): readonly string[] {
  if (subresource !== '') return [`${resource}/${subresource}`];
  const isPod = ['', '*'].includes(group) && ['Pod', '*'].includes(kind);
  const isUpdated = operations.includes('UPDATE') || operations.includes('*');
  return withEphemeral && isPod && isUpdated ? [resource, 'pods/ephemeralcontainers'] : [resource];
}

export function noteUnresolved(resources: readonly Resource[], note: NoteDifference): void {
  for (const { kind, group } of resources.filter(isUnresolved))
    note(
      `the resource of ${kind} is not known, so a condition picks it from all of the group \`${group}\`: give its CustomResourceDefinition too`,
    );
}
