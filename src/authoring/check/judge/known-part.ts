/**
 * Lets an expression read a team's own manifest of a Namespace, and nothing beyond it. An apply keeps the labels and
 * annotations that others have set, so a key that the manifest lacks may still exist in the cluster.
 */
import { CannotDecide } from '#engine/policy';
import { isObject, type JsonObject, objectAt } from '#engine/values';

/** The results of `knownPartOf`. An engine passes the same slots to each expression of a policy. */
const guarded = new WeakSet<JsonObject>();

/** Returns the namespace with metadata that throw `CannotDecide` with `cause` if an expression asks for more. */
export function knownPartOf(namespace: JsonObject, cause: string): JsonObject {
  if (guarded.has(namespace)) return namespace;

  const fields = Object.entries(objectAt(namespace, 'metadata') ?? {}).map(([name, value]) => [
    name,
    isObject(value) ? withUnknownRest(value, cause) : value,
  ]);
  const part = { ...namespace, metadata: withUnknownRest(Object.fromEntries(fields), cause) };
  guarded.add(part);
  return part;
}

/** Returns a map that has these entries, and throws for any other key and for the list of its keys. */
function withUnknownRest(known: JsonObject, cause: string): JsonObject {
  const refuse = (): never => {
    throw new CannotDecide(cause);
  };
  const isUnknown = (key: string | symbol): boolean => typeof key === 'string' && !Object.hasOwn(known, key);

  return new Proxy(known, {
    get: (target, key) => (isUnknown(key) ? refuse() : Reflect.get(target, key)),
    getOwnPropertyDescriptor: (target, key) =>
      isUnknown(key) ? refuse() : Reflect.getOwnPropertyDescriptor(target, key),
    ownKeys: refuse,
  });
}
