/**
 * Stores which mutating policies ask for a native copy. The function has no use for that, but older ones refuse a
 * policy with a field that they do not know. They ignore unknown fields beside `compiled`, so the names stand there.
 */
import { isList, type JsonObject, objectAt, objectsAt } from '#engine/values';

/** Moves `backstop` from the mutating policies of a bundle's document to the list `copiedMutations`. */
export function withMarksBeside(document: JsonObject): JsonObject {
  const policies = objectsAt(document, 'compiled', 'mutating');
  const copiedMutations = policies.filter(({ backstop }) => backstop).map(({ name }) => String(name));
  if (copiedMutations.length === 0) return document;

  const mutating = policies.map(({ backstop: _, ...policy }) => policy);
  return { ...document, compiled: { ...objectAt(document, 'compiled'), mutating }, copiedMutations };
}

/** Reverses `withMarksBeside`. */
export function withMarksInside(document: JsonObject): JsonObject {
  const { copiedMutations, ...fields } = document;
  if (!isList(copiedMutations)) return document;

  const mutating = objectsAt(document, 'compiled', 'mutating').map((policy) =>
    copiedMutations.includes(String(policy['name'])) ? { ...policy, backstop: true } : policy,
  );
  return { ...fields, compiled: { ...objectAt(document, 'compiled'), mutating } };
}
