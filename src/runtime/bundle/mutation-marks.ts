/**
 * Stores which mutating policies ask for a native copy, and what their tests have shown. The function has no use for
 * that, but older ones refuse a field of `compiled` that they do not know. They ignore those beside it.
 */
import { isList, type JsonObject, objectAt, objectsAt } from '#engine/values';

/** Moves the marks and `testedMutations` out of `compiled`. The marks become the list `copiedMutations`. */
export function withMarksBeside(document: JsonObject): JsonObject {
  const policies = objectsAt(document, 'compiled', 'mutating');
  const copiedMutations = policies.filter(({ backstop }) => backstop).map(({ name }) => String(name));
  if (copiedMutations.length === 0) return document;

  const mutating = policies.map(({ backstop: _, ...policy }) => policy);
  const { testedMutations, ...compiled } = objectAt(document, 'compiled') ?? {};
  return {
    ...document,
    compiled: { ...compiled, mutating },
    copiedMutations,
    ...(testedMutations && { testedMutations }),
  };
}

/** Reverses `withMarksBeside`. */
export function withMarksInside(document: JsonObject): JsonObject {
  const { copiedMutations, testedMutations, ...fields } = document;
  if (!isList(copiedMutations)) return document;

  const mutating = objectsAt(document, 'compiled', 'mutating').map((policy) =>
    copiedMutations.includes(String(policy['name'])) ? { ...policy, backstop: true } : policy,
  );
  return {
    ...fields,
    compiled: { ...objectAt(document, 'compiled'), mutating, ...(testedMutations && { testedMutations }) },
  };
}
