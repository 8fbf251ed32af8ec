/**
 * The defaults of a Pod's own resources, which depend on what its containers need together.
 *
 * API server: pkg/apis/core/v1/defaults.go defaultHugePagePodLimits and defaultPodRequests; component-helpers resource/helpers.go.
 */
import { filled, type Json, type JsonObject, listAt, objectAt, own, stringAt, withMember } from '#engine/values';
import { addQuantities, canonicalQuantity, compareQuantities, parseQuantity, type Quantity } from '../quantity.ts';

/** Amounts of resources by their names. */
type Amounts = ReadonlyMap<string, Quantity>;

const isHugePage = (name: string): boolean => name.startsWith('hugepages-');
const isShared = (name: string): boolean => name === 'cpu' || name === 'memory';

/** The spec of a Pod with `resources.limits` and `resources.requests`. Pods without either get none. */
export function fillPodResources(spec: JsonObject): JsonObject {
  const resources = objectAt(spec, 'resources') ?? {};
  const given = objectAt(resources, 'limits') ?? {};
  const requests = objectAt(resources, 'requests') ?? {};
  if (isEmpty(given) && isEmpty(requests)) return spec;
  const hugePages = neededBy(spec, 'limits', (name) => isHugePage(name) && own(requests, name) === undefined);
  const limits = filled(given, hugePages);
  if (isEmpty(limits)) return spec;
  const ofLimits = Object.entries(limits).filter(([name]) => isShared(name) || isHugePage(name));
  const all = filled(filled(requests, neededBy(spec, 'requests', isShared)), Object.fromEntries(ofLimits));
  const limited = withMember(resources, 'limits', limits);
  return withMember(spec, 'resources', isEmpty(all) ? limited : withMember(limited, 'requests', all));
}

/**
 * What the containers need at the same time, of some resources. Init containers run one after the other before the others; those with
 * the restartPolicy `Always` go on running.
 */
function neededBy(spec: JsonObject, kind: 'limits' | 'requests', counts: (name: string) => boolean): JsonObject {
  const amounts = (container: Json): Amounts => amountsOf(objectAt(container, 'resources', kind) ?? {}, counts);
  let running = listAt(spec, 'containers').map(amounts).reduce(added, new Map());
  let remaining: Amounts = new Map();
  let starting: Amounts = new Map();
  for (const container of listAt(spec, 'initContainers')) {
    const needed = amounts(container);
    if (stringAt(container, 'restartPolicy') === 'Always') {
      running = added(running, needed);
      remaining = added(remaining, needed);
      starting = combined(starting, remaining, larger);
    } else starting = combined(starting, added(needed, remaining), larger);
  }
  const needed = combined(running, starting, larger);
  return Object.fromEntries([...needed].map(([name, amount]) => [name, canonicalQuantity(amount)]));
}

function amountsOf(resources: JsonObject, counts: (name: string) => boolean): Amounts {
  const amounts = new Map<string, Quantity>();
  for (const name of Object.keys(resources).filter(counts)) {
    const amount = parseQuantity(stringAt(resources, name));
    if (!('error' in amount)) amounts.set(name, amount);
  }
  return amounts;
}

function combined(one: Amounts, other: Amounts, join: (a: Quantity, b: Quantity) => Quantity): Amounts {
  const all = new Map(one);
  for (const [name, amount] of other) {
    const held = all.get(name);
    all.set(name, held ? join(held, amount) : amount);
  }
  return all;
}

const added = (one: Amounts, other: Amounts): Amounts => combined(one, other, addQuantities);
const larger = (held: Quantity, amount: Quantity): Quantity => (compareQuantities(amount, held) > 0 ? amount : held);

function isEmpty(object: JsonObject): boolean {
  return Object.keys(object).length === 0;
}
