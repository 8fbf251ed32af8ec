/**
 * What an update of a Service keeps of the stored one, and what it loses with a change of its type.
 *
 * API server: pkg/registry/core/service (patchAllocatedValues and dropTypeDependentFields).
 */
import {
  editAt,
  editItems,
  filled,
  goJson,
  type JsonObject,
  listAt,
  objectAt,
  objectsAt,
  own,
  stringAt,
  withMember,
} from '#engine/values';

type Condition = (spec: JsonObject) => boolean;

const hasAddress: Condition = (spec) => stringAt(spec, 'type') !== 'ExternalName';
const isBalanced: Condition = (spec) => stringAt(spec, 'type') === 'LoadBalancer';
const hasNodePorts: Condition = (spec) => isBalanced(spec) || stringAt(spec, 'type') === 'NodePort';
const hasHealthCheck: Condition = (spec) => isBalanced(spec) && stringAt(spec, 'externalTrafficPolicy') === 'Local';
const isExposed: Condition = (spec) =>
  hasNodePorts(spec) || (hasAddress(spec) && listAt(spec, 'externalIPs').length > 0);

/** The fields that the API server fills in, each with the Services that have it. */
const ALLOCATED: Readonly<Record<string, Condition>> = {
  clusterIP: hasAddress,
  clusterIPs: hasAddress,
  ipFamilies: hasAddress,
  ipFamilyPolicy: hasAddress,
  healthCheckNodePort: hasHealthCheck,
};

const TYPE_DEPENDENT: Readonly<Record<string, Condition>> = {
  ...ALLOCATED,
  allocateLoadBalancerNodePorts: isBalanced,
  loadBalancerClass: isBalanced,
  externalTrafficPolicy: isExposed,
};

/** The manifest, with the stored addresses and node ports that it leaves out and still needs. */
export function withAllocatedValues(manifest: JsonObject, stored: JsonObject): JsonObject {
  const before = objectAt(stored, 'spec') ?? {};

  return editAt(manifest, ['spec'], (spec) => {
    const kept = Object.entries(before).filter(([name]) => Object.hasOwn(ALLOCATED, name) && ALLOCATED[name]?.(spec));
    const addressed = filled(spec, Object.fromEntries(kept));
    if (!hasNodePorts(spec)) return addressed;

    return editItems(addressed, 'ports', (port) => {
      const earlier = objectsAt(before, 'ports').find((other) => stringAt(other, 'name') === stringAt(port, 'name'));
      return port['nodePort'] ? port : withMember(port, 'nodePort', earlier?.['nodePort']);
    });
  });
}

/** Drops the fields that the new type does not have, unless the update has changed them. */
export function withoutStaleServiceFields(service: JsonObject, stored: JsonObject): JsonObject {
  const before = objectAt(stored, 'spec') ?? {};
  const spec = objectAt(service, 'spec') ?? {};
  const isLost = (has: Condition): boolean => has(before) && !has(spec);

  const isStale = (name: string): boolean =>
    Object.hasOwn(TYPE_DEPENDENT, name) &&
    isLost(TYPE_DEPENDENT[name] as Condition) &&
    goJson(own(spec, name) ?? null) === goJson(own(before, name) ?? null);
  const kept = Object.fromEntries(Object.entries(spec).filter(([name]) => !isStale(name)));

  return {
    ...service,
    spec: isLost(hasNodePorts) ? editItems(kept, 'ports', (port) => withMember(port, 'nodePort', undefined)) : kept,
    ...(!isBalanced(spec) && { status: { ...objectAt(service, 'status'), loadBalancer: {} } }),
  };
}
