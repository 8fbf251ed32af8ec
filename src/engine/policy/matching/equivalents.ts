/**
 * The resources that the cluster serves under several names (groups or versions), with the kind of each name. matchPolicy
 * Equivalent matches all names of a resource (API server: apimachinery runtime.EquivalentResourceMapper).
 */
import {
  apiVersionOf,
  BUILTIN_RESOURCES,
  type GroupVersionKind,
  type GroupVersionResource,
  hasGoTypes,
  type NamedRule,
  prereleaseOf,
  sameKind,
  sameResource,
} from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import type { CompiledCustomResource } from '../compiled/format.ts';
import type { Attributes } from './attributes.ts';

/** One name of a resource. A list of these is one resource with several names. */
export interface ServedResource extends GroupVersionResource {
  readonly subresource?: string;
  readonly kind: string;
  /** Group and version of the kind, if they are not those of the resource. */
  readonly kindGroup?: string;
  readonly kindVersion?: string;
}

interface Registration {
  readonly resource: GroupVersionResource;
  readonly subresource: string;
  readonly kind: GroupVersionKind;
  /** Equal for names of the same resource. */
  readonly identity: string;
}

export interface Equivalents {
  /** The names of the request's resource, in the order of registration. There are none if it has only one name. */
  names(attributes: Attributes): readonly GroupVersionResource[];
  /**
   * Further names, from the rules of a policy, of a custom resource whose definition is not in the bundle: all its versions are one resource.
   * If the cluster does not serve such a version, the request is not decided, where the API server would find no match.
   */
  possibleNames(attributes: Attributes, rules: readonly NamedRule[]): readonly GroupVersionResource[];
  /** The alpha and beta versions of a built-in resource. Only the API server knows which of them it serves. */
  prereleaseNames(attributes: Attributes): readonly GroupVersionResource[];
  /** The kind of a resource, for the request's subresource. */
  kindFor(attributes: Attributes, resource: GroupVersionResource): GroupVersionKind | undefined;
  /** Converts an object; `undefined` when only the API server can convert it. */
  convert(object: JsonObject, from: GroupVersionKind, to: GroupVersionKind): JsonObject | undefined;
}

/** The built-in resource that is served in two groups. */
const IDENTITY: ReadonlyMap<string, string> = new Map([
  ['/events', 'events'],
  ['events.k8s.io/events', 'events'],
]);

/** `isWholeCluster`: the cluster has only these custom resources. `minor` is that of its Kubernetes version. */
export function equivalents(
  declared: readonly (readonly ServedResource[])[],
  customResources: readonly CompiledCustomResource[],
  isWholeCluster: boolean,
  minor: number,
): Equivalents {
  const identities = new Map(IDENTITY);
  declared.forEach((set, index) => {
    for (const { group, resource } of set) identities.set(`${group}/${resource}`, `declared ${index}`);
  });
  const registrations: Registration[] = [];
  const add = (resource: GroupVersionResource, subresource: string, kind: GroupVersionKind): void => {
    if (registrations.some((row) => row.subresource === subresource && sameResource(row.resource, resource))) return;
    const name = `${resource.group}/${resource.resource}`;
    registrations.push({ resource, subresource, kind, identity: identities.get(name) ?? name });
  };
  for (const set of declared) for (const name of set) add(name, name.subresource ?? '', kindOf(name));
  for (const row of BUILTIN_RESOURCES) {
    if (!MANY_VERSIONS.has(row.kind)) continue;
    for (const subresource of ['', 'status']) add(row, subresource, row);
  }
  for (const { group, kind, resource, versions } of customResources) {
    for (const { name: version, subresources } of versions) {
      add({ group, version, resource }, '', { group, version, kind });
      for (const subresource of subresources)
        add({ group, version, resource }, subresource, subresource === 'scale' ? SCALE : { group, version, kind });
    }
  }

  /** When the API server converted the objects, the request has two names of its resource. */
  const withRequest = (attributes: Attributes): readonly Registration[] => {
    if (sameResource(attributes.resource, attributes.objectResource)) return registrations;
    const original = identityOf(registrations, identities, attributes.resource);
    const served = registrations.some(
      (row) =>
        row.subresource === attributes.objectSubresource && sameResource(row.resource, attributes.objectResource),
    );
    if (served) return registrations;
    return [
      ...registrations,
      {
        resource: attributes.objectResource,
        subresource: attributes.subresource,
        kind: attributes.objectKind,
        identity: original,
      },
    ];
  };

  const isUnknown = ({ group, resource }: GroupVersionResource): boolean =>
    !isWholeCluster &&
    !hasGoTypes(group) &&
    !registrations.some((row) => row.resource.group === group && row.resource.resource === resource);

  /** A request in a beta version is also one for `v1`. It comes last, because the API server has chosen among the others. */
  const stableNames = ({ resource }: Attributes): readonly GroupVersionResource[] => {
    const { stableSince = Infinity, versions = [] } = prereleaseOf(resource) ?? {};
    return stableSince <= minor && versions.includes(resource.version) ? [{ ...resource, version: 'v1' }] : [];
  };

  return {
    prereleaseNames: ({ resource }) =>
      prereleaseOf(resource)?.versions.map((version) => ({ ...resource, version })) ?? [],
    possibleNames: ({ resource }, rules) => {
      if (!isUnknown(resource)) return [];
      const versions = new Set(rules.flatMap(({ apiVersions }) => apiVersions ?? []));
      return [...versions].filter((version) => version !== '*').map((version) => ({ ...resource, version }));
    },
    names: (attributes) => {
      const rows = withRequest(attributes);
      const identity = identityOf(rows, identities, attributes.resource);
      return rows
        .filter((row) => row.subresource === attributes.subresource && row.identity === identity)
        .map((row) => row.resource)
        .concat(stableNames(attributes));
    },
    kindFor: (attributes, resource) =>
      withRequest(attributes).find(
        (row) => row.subresource === attributes.subresource && sameResource(row.resource, resource),
      )?.kind ?? (isUnknown(resource) || prereleaseOf(resource) ? inVersion(attributes.kind, resource) : undefined),
    convert: (object, from, to) => {
      if (sameKind(from, to)) return object;
      const asDeclared = declared.some((set) =>
        [from, to].every((kind) => set.some((name) => sameKind(kindOf(name), kind))),
      );
      const asCustom =
        from.group === to.group &&
        from.kind === to.kind &&
        customResources.some((row) => row.convertible && row.group === from.group && row.kind === from.kind);
      return asDeclared || asCustom ? { ...object, apiVersion: apiVersionOf(to), kind: to.kind } : undefined;
    },
  };
}

/** The kind of an object in another version. A `Scale` has one for all. */
function inVersion(kind: GroupVersionKind, { group, version }: GroupVersionResource): GroupVersionKind {
  return kind.group === group ? { ...kind, version } : kind;
}

const SCALE: GroupVersionKind = { group: 'autoscaling', version: 'v1', kind: 'Scale' };
/** The built-in kinds whose resources have several stable names. */
const MANY_VERSIONS: ReadonlySet<string> = new Set(['HorizontalPodAutoscaler', 'Event']);

function kindOf(name: ServedResource): GroupVersionKind {
  return { group: name.kindGroup ?? name.group, version: name.kindVersion ?? name.version, kind: name.kind };
}

function identityOf(
  rows: readonly Registration[],
  identities: ReadonlyMap<string, string>,
  resource: GroupVersionResource,
): string {
  const name = `${resource.group}/${resource.resource}`;
  return rows.find((row) => sameResource(row.resource, resource))?.identity ?? identities.get(name) ?? name;
}
