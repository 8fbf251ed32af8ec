/** What a function sees if it reads an argument with cel-go's `Value()`, and does not check its CEL type first. */
import { Optional, TypeValue, type Value } from './values.ts';

/**
 * Returns the content of an optional, the name of a type, or any other value as it is.
 *
 * k8s: `matches`, `find` and `findAll` read their arguments like this if the pattern is a constant. So
 * `dyn(object.?name).matches('^a')` works if the object has a name, and fails only if it has none.
 */
export function underlyingValue(value: Value): Value {
  if (value instanceof Optional) return underlyingValue(value.value ?? null);
  return value instanceof TypeValue ? value.name : value;
}
