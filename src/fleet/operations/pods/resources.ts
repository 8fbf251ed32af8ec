/**
 * The requests and limits of postern's containers. They are validated here, because Flux applies nothing of a folder in
 * which the API server refuses one Deployment.
 */
import { InputError } from '#engine/diagnostics';
import { compareQuantities, parseQuantity, type Quantity, quantitySign } from '#engine/kubernetes';

export type Resources = Readonly<Record<'requests' | 'limits', Readonly<Record<string, string | number>>>>;

/**
 * Overrides the default requests and limits with the given ones. Throws `InputError` for what the API server refuses:
 * an invalid or negative quantity, or a request above its limit (k8s: `ValidateContainerResourceRequirements`).
 */
export function mergeResources(defaults: Resources, given: Partial<Resources> = {}): Resources {
  const merged = {
    requests: { ...defaults.requests, ...given.requests },
    limits: { ...defaults.limits, ...given.limits },
  };
  const limits = quantities(merged, 'limits');
  for (const [name, request] of quantities(merged, 'requests')) {
    const limit = limits.get(name);
    if (limit && compareQuantities(request, limit) > 0)
      throw new InputError(
        `\`pod.resources\`: the limit of ${name}, ${merged.limits[name]}, is below its request, ${merged.requests[name]}: raise the limit, or set a lower request`,
      );
  }
  return merged;
}

function quantities(resources: Resources, field: keyof Resources): ReadonlyMap<string, Quantity> {
  return new Map(
    Object.entries(resources[field]).map(([name, value]) => {
      const quantity = parseQuantity(String(value));
      if ('error' in quantity || quantitySign(quantity) < 0)
        throw new InputError(`\`pod.resources.${field}.${name}\` is \`${value}\`: write a quantity like 512Mi or 100m`);
      return [name, quantity];
    }),
  );
}
