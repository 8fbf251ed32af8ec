/**
 * Collects the values for the `allow` of a drafted exception. Without that, an exception for `NET_ADMIN` would also
 * admit `SYS_ADMIN`.
 *
 * A draft must admit its own object, so this file has to read the same fields as the code that enforces `allow`:
 * compiler/compile/exceptions/allowed-values.ts and engine/policy/validating/pod-values.ts.
 */

import type { Allowed, AllowedHostPath } from '#compiler/compile/exceptions/allowed-values.ts';
import { TEMPLATE_KINDS } from '#engine/kubernetes';
import { CONTAINER_LISTS } from '#engine/policy';
import { groupsOf, isList, type JsonObject, objectAt, objectsAt, order, stringAt, valueAt } from '#engine/values';

/** The spec of a Pod that fails a check, and the lists of `allow` whose fields that check reads. */
export interface Values {
  readonly spec: JsonObject;
  readonly lists: readonly (keyof Allowed)[];
  /** The check passes without the values of these lists. */
  readonly areOnlyCause: boolean;
}

/** Finds the Pod spec of a Pod or a workload. It looks where the condition of `allow` looks. */
export function podSpecOf(object: JsonObject | null): JsonObject | undefined {
  const template = TEMPLATE_KINDS.map(({ templatePath }) => objectAt(object, ...templatePath)).find(Boolean);
  const spec = objectAt(template, 'spec');
  return isList(spec?.['containers']) ? spec : undefined;
}

/**
 * Builds the `allow` of an exception from the values that these Pods have, such as `{capabilities: ['NET_ADMIN']}`.
 * With `containerName`, capabilities and host ports are only those of that container. Host paths and sysctls are always
 * the whole Pod's.
 */
export function allowedFor(pods: readonly Values[], containerName: string | undefined): Allowed {
  const lists = new Set(pods.flatMap((pod) => pod.lists));
  const specs = pods.map(({ spec }) => spec);
  const containers = specs
    .flatMap(containersOf)
    .filter((container) => containerName === undefined || container['name'] === containerName);

  const capabilities = containers.flatMap(
    (container) => valueAt(container, 'securityContext', 'capabilities', 'add') ?? [],
  );
  const ports = containers
    .flatMap((container) => objectsAt(container, 'ports'))
    .map((port) => Number(port['hostPort'] ?? 0));
  const sysctls = specs.flatMap((spec) => objectsAt(spec, 'securityContext', 'sysctls'));

  const allowed = {
    ...(lists.has('capabilities') && { capabilities: sortedDistinct(capabilities.map(String)) }),
    ...(lists.has('hostPaths') && { hostPaths: hostPathsOf(specs) }),
    ...(lists.has('hostPorts') && { hostPorts: [...new Set(ports)].filter(Boolean).sort((a, b) => a - b) }),
    ...(lists.has('sysctls') && { sysctls: sortedDistinct(sysctls.map((sysctl) => stringAt(sysctl, 'name'))) }),
  };

  // If these values are the only cause, the check still runs on all others, so an empty list can be left out.
  // Otherwise the exception skips the whole check, and only `sysctls: []`, for example, still forbids sysctls.
  const filled = Object.entries(allowed).filter(([, values]) => values.length > 0);
  return filled.length > 0 && pods.every(({ areOnlyCause }) => areOnlyCause) ? Object.fromEntries(filled) : allowed;
}

/**
 * Lists the host paths that a container mounts with a `subPath`. `allow` cannot name a `subPath`, so the exception
 * allows more than is used, and its reason says so.
 */
export function widenedSubPaths(pods: readonly Values[]): readonly string[] {
  const paths = pods
    .filter(({ lists }) => lists.includes('hostPaths'))
    .flatMap(({ spec }) => {
      const mounts = containersOf(spec).flatMap((container) => objectsAt(container, 'volumeMounts'));
      const names = mounts.filter((mount) => mount['subPath'] || mount['subPathExpr']).map((mount) => mount['name']);
      return objectsAt(spec, 'volumes')
        .filter((volume) => names.includes(volume['name']))
        .map((volume) => stringAt(volume, 'hostPath', 'path'));
    });
  return sortedDistinct(paths.filter(Boolean));
}

/**
 * Lists the mounted host paths. A path has one entry for the containers that only read it, and one for those that can
 * write.
 */
function hostPathsOf(specs: readonly JsonObject[]): readonly AllowedHostPath[] {
  const mounts = specs.flatMap(hostMountsOf);
  mounts.sort((a, b) => order(a.path, b.path) || Number(a.writable) - Number(b.writable));
  return groupsOf(mounts, ({ path, writable }) => `${writable} ${path}`).map((group) => ({
    ...group[0],
    containers: sortedDistinct(group.flatMap(({ containers }) => containers)),
  }));
}

/** An entry for each mount of a host path. A volume that nothing mounts gets one without containers. */
function hostMountsOf(spec: JsonObject): readonly Required<AllowedHostPath>[] {
  const volumes = objectsAt(spec, 'volumes').filter((volume) => volume['hostPath']);
  return volumes.flatMap((volume) => {
    const path = stringAt(volume, 'hostPath', 'path');
    const mounts = containersOf(spec).flatMap((container) =>
      objectsAt(container, 'volumeMounts')
        .filter((mount) => mount['name'] === volume['name'])
        .map((mount) => ({ path, writable: mount['readOnly'] !== true, containers: [stringAt(container, 'name')] })),
    );
    return mounts.length > 0 ? mounts : [{ path, writable: false, containers: [] }];
  });
}

function containersOf(spec: JsonObject): readonly JsonObject[] {
  return CONTAINER_LISTS.flatMap((list) => objectsAt(spec, list));
}

export function sortedDistinct(texts: readonly string[]): readonly string[] {
  return [...new Set(texts)].sort(order);
}
