/** The quality of service class of a Pod (API server: pkg/apis/core/v1/helper/qos). */
import { addQuantities, compareQuantities, parseQuantity, type Quantity, quantitySign } from '#engine/kubernetes';
import { type Json, type JsonObject, listAt, objectAt, own } from '#engine/values';

type Sums = ReadonlyMap<string, Quantity>;

const COUNTED = ['cpu', 'memory'];

export function qosClass(pod: JsonObject): 'BestEffort' | 'Burstable' | 'Guaranteed' {
  const spec = objectAt(pod, 'spec') ?? {};
  const ofPod = objectAt(spec, 'resources');
  const parts = ofPod ? [{ resources: ofPod }] : [...listAt(spec, 'containers'), ...listAt(spec, 'initContainers')];
  const requests = sums(parts, 'requests');
  const limits = sums(parts, 'limits');
  if (requests.size === 0 && limits.size === 0) return 'BestEffort';
  const isLimited = parts.every((part) => COUNTED.every((name) => sums([part], 'limits').has(name)));
  const isEqual = [...requests].every(([name, sum]) => {
    const limit = limits.get(name);
    return limit !== undefined && compareQuantities(limit, sum) === 0;
  });
  return isLimited && isEqual && requests.size === limits.size ? 'Guaranteed' : 'Burstable';
}

/** CPU and memory of all parts together, where they are above zero. */
function sums(parts: readonly Json[], member: 'requests' | 'limits'): Sums {
  const found = new Map<string, Quantity>();
  for (const part of parts) {
    for (const name of COUNTED) {
      const text = own(objectAt(part, 'resources', member) ?? {}, name);
      const quantity = parseQuantity(String(text ?? '0'));
      if ('error' in quantity || quantitySign(quantity) <= 0) continue;
      const sum = found.get(name);
      found.set(name, sum ? addQuantities(sum, quantity) : quantity);
    }
  }
  return found;
}
