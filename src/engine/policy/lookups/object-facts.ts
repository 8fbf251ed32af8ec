/** The other objects of the cluster, as the policies of one review read them. */
import { Opaque } from '#engine/cel/runtime.ts';
import { parseApiVersion } from '#engine/kubernetes';
import { type JsonObject, OutOfWork, stringAt, type Work } from '#engine/values';
import type { CompiledLookup } from '../compiled/format.ts';
import type { Facts, ObjectNeed } from '../facts/facts.ts';
import { requireKnown } from '../facts/facts-reader.ts';
import { CannotDecide, NeedsFact } from '../facts/needs.ts';
import type { Attributes } from '../matching/attributes.ts';

/** A request that causes more different look-ups is denied. Each can take a round of its own. */
const MAX_LOOKUPS = 48;

/**
 * So many label selectors of one request go to the source. A policy that loops over more gets the whole list once, and filters that,
 * because each selector would take a round.
 */
const MAX_SELECTORS = 8;

/** The arguments of a call. A list has no name. */
export interface LookupCall extends Pick<ObjectNeed, 'apiVersion' | 'resource' | 'name' | 'labelSelector' | 'where'> {
  /** Empty for all namespaces. */
  readonly namespace: string;
}

export class ObjectFacts extends Opaque {
  override readonly typeName = 'postern.Objects';
  /** Returns a look-up's objects: none or one for a name. Throws `NeedsFact`, `CannotDecide` and `OutOfWork`. */
  readonly read: (call: LookupCall) => readonly JsonObject[];

  constructor(read: ObjectFacts['read']) {
    super();
    this.read = read;
  }
}

/** The value for a policy with these look-ups; the same one each time. */
export type ObjectsOf = (lookups: readonly CompiledLookup[] | undefined) => ObjectFacts | undefined;

export function objectFacts(attributes: Attributes, facts: Facts, work: Work): ObjectsOf {
  let hosts: Map<readonly CompiledLookup[], ObjectFacts> | undefined;
  let asked: { readonly lookups: Set<string>; readonly selectors: Set<string> } | undefined;
  const counted = (need: ObjectNeed, labelSelector = ''): ObjectNeed => {
    asked ??= { lookups: new Set(), selectors: new Set() };
    if (asked.lookups.add(need.key).size > MAX_LOOKUPS)
      throw new OutOfWork(`the request causes more than ${MAX_LOOKUPS} look-ups`);
    if (labelSelector === '') return need;
    const key = `${need.key} ${labelSelector}`;
    if (asked.selectors.size < MAX_SELECTORS) asked.selectors.add(key);
    return asked.selectors.has(key) ? { ...need, key, labelSelector } : need;
  };
  const read = (lookups: readonly CompiledLookup[], call: LookupCall): readonly JsonObject[] => {
    const whole = needOf(lookups, call);
    if (!whole) return [];
    const need = counted(whole, call.labelSelector);
    work.spend(need.key.length);
    const fact = facts.objects?.get(need.key) ?? facts.findObjects?.(need);
    if (!fact) throw new NeedsFact({ kind: 'objects', need });
    const answer = requireKnown(fact);
    return answer.kind === 'found' ? withoutCreated(answer.value, need, attributes, work) : [];
  };
  return (lookups) => {
    if (!lookups) return undefined;
    hosts ??= new Map();
    if (!hosts.has(lookups)) hosts.set(lookups, new ObjectFacts((call) => read(lookups, call)));
    return hosts.get(lookups);
  };
}

/** `undefined` where no object can be. */
function needOf(
  lookups: readonly CompiledLookup[],
  { apiVersion, resource, namespace, name, where }: LookupCall,
): ObjectNeed | undefined {
  const verb = name === undefined ? 'list' : 'get';
  const lookup = lookups.find((one) => one.apiVersion === apiVersion && one.resource === resource && one.verb === verb);
  if (!lookup) throw new CannotDecide(`the bundle does not declare a look-up of \`${resource}\``);
  const { kind, namespaced, fields } = lookup;
  const place = {
    ...(namespaced && (namespace !== '' || verb === 'get') && { namespace }),
    ...(name !== undefined && { name }),
  };
  if (!Object.values(place).every(isPathSegment)) return undefined;
  const need = { apiVersion, resource, kind, namespaced, verb, fields, ...place, ...(where && { where }) } as const;
  return { key: JSON.stringify(need), ...need };
}

/** Names come from requests and go into URLs (API server: IsValidPathSegmentName). */
function isPathSegment(name: string): boolean {
  return name.length <= 1_024 && !/^\.{0,2}$|[/%\p{Cs}]/u.test(name);
}

/** The object of a CREATE is not there yet, though a repository or a snapshot from before its deletion has it. */
function withoutCreated(
  objects: readonly JsonObject[],
  need: ObjectNeed,
  attributes: Attributes,
  work: Work,
): readonly JsonObject[] {
  const { operation, subresource, resource, name, namespace } = attributes;
  if (operation !== 'CREATE' || subresource || resource.resource !== need.resource) return objects;
  if (resource.group !== parseApiVersion(need.apiVersion)?.group) return objects;
  work.visitList(objects.length);
  return objects.filter(
    (one) =>
      stringAt(one, 'metadata', 'name') !== name ||
      (need.namespaced && stringAt(one, 'metadata', 'namespace') !== namespace),
  );
}
