/** A copy of an object without some of its fields. */
export function without<Fields extends object, Key extends keyof Fields>(
  fields: Fields,
  ...keys: readonly Key[]
): Omit<Fields, Key> {
  const copy = { ...fields };
  for (const key of keys) delete copy[key];
  return copy;
}
