/** The values of a Pod that the `allow` of an exception can list, and copies of an object without some of them. */
import {
  editAt,
  editItems,
  isList,
  isObject,
  type Json,
  type JsonObject,
  objectsAt,
  valueAt,
  withMember,
} from '#engine/values';
import type { AllowedList } from '../matching/allowed-lists.ts';
import { CONTAINER_LISTS } from './containers.ts';

export interface PodValue {
  readonly list: AllowedList;
  /** The name of a capability, or the entry of a port, volume, mount or sysctl. */
  readonly item: Json;
  /** The containers that it affects: its own, those that mount the volume, or all for a sysctl. */
  readonly containers: readonly JsonObject[];
  /** Set for a mount of a host path, as opposed to the volume. */
  readonly isMount?: true;
}

type IsLeftOut = (value: PodValue) => boolean;

/**
 * A copy of `object` without some values, in each Pod's spec that it has. A port loses only its `hostPort`. A list of
 * capabilities or sysctls that becomes empty is removed, because a policy can forbid the field itself.
 */
export function withoutValues(object: JsonObject | null, isLeftOut: IsLeftOut): JsonObject | null {
  const visit = (value: Json): Json => {
    if (isList(value)) return value.map(visit);
    if (!isObject(value)) return value;
    if (isList(value['containers'])) return specWithout(value, isLeftOut);
    return Object.fromEntries(Object.entries(value).map(([field, inner]) => [field, visit(inner)]));
  };
  return visit(object) as JsonObject | null;
}

function specWithout(spec: JsonObject, isLeftOut: IsLeftOut): JsonObject {
  const containers = CONTAINER_LISTS.flatMap((list) => objectsAt(spec, list));

  // By the name of each host path's volume: the containers that mount it.
  const hostVolumes = objectsAt(spec, 'volumes').filter((volume) => volume['hostPath']);
  const mounters = new Map(hostVolumes.map((volume) => [volume['name'], [] as JsonObject[]]));
  for (const container of containers)
    for (const mount of objectsAt(container, 'volumeMounts')) mounters.get(mount['name'])?.push(container);

  let reduced = withoutItems(spec, [], 'volumes', (item) => {
    const mounting = valueAt(item, 'hostPath') ? mounters.get(valueAt(item, 'name')) : undefined;
    return mounting !== undefined && isLeftOut({ list: 'hostPaths', item, containers: mounting });
  });
  reduced = withoutItems(reduced, ['securityContext'], 'sysctls', (item) =>
    isLeftOut({ list: 'sysctls', item, containers }),
  );

  const isHostMount = (mount: Json): boolean => mounters.has(valueAt(mount, 'name'));
  for (const list of CONTAINER_LISTS)
    reduced = editItems(reduced, list, (container) => containerWithout(container, isHostMount, isLeftOut));
  return reduced;
}

function containerWithout(
  container: JsonObject,
  isHostMount: (mount: Json) => boolean,
  isLeftOut: IsLeftOut,
): JsonObject {
  const containers = [container];

  const withoutPorts = editItems(container, 'ports', (item) =>
    item['hostPort'] && isLeftOut({ list: 'hostPorts', item, containers })
      ? withMember(item, 'hostPort', undefined)
      : item,
  );
  const withoutMounts = withoutItems(
    withoutPorts,
    [],
    'volumeMounts',
    (item) => isHostMount(item) && isLeftOut({ list: 'hostPaths', item, containers, isMount: true }),
  );
  return withoutItems(withoutMounts, ['securityContext', 'capabilities'], 'add', (item) =>
    isLeftOut({ list: 'capabilities', item, containers }),
  );
}

const REMOVED_IF_EMPTY: readonly string[] = ['add', 'sysctls'];

function withoutItems(
  holder: JsonObject,
  path: readonly string[],
  field: string,
  isLeftOut: (item: Json) => boolean,
): JsonObject {
  const items = valueAt(holder, ...path, field);
  if (!isList(items) || items.length === 0) return holder;

  const kept = items.filter((item) => !isLeftOut(item));
  const isRemoved = kept.length === 0 && REMOVED_IF_EMPTY.includes(field);
  return editAt(holder, path, (parent) => withMember(parent, field, isRemoved ? undefined : kept));
}
