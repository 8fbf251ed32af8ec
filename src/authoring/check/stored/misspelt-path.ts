/**
 * Finds typos in the setting `inventoryFields`. A custom resource can have any path, so a path counts as misspelt only
 * if it is close to one of a built-in kind.
 */
import { linkNative, type NativeType, NEWEST_VERSION, nearest } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { once } from '#engine/values';

/**
 * Suggests a correction for a path, such as `httpGet.path` for `httpGet.pth`. Each segment may be one edit away.
 * Returns `undefined` if the path is already the end of a built-in kind's path, or if no such path is similar.
 */
export function meantPath(path: string): string | undefined {
  const names = path.split('.');
  let types = builtinStructs();
  for (const [index, name] of names.entries()) {
    // Stop correcting at a wildcard or a map: any key can follow a map, even one with dots.
    if (name.includes('*') || types.some(({ kind }) => kind === 'map' || kind === 'raw')) break;

    const fields = types.flatMap(structFields);
    const known = fields.map(([field]) => field);
    const meant = known.includes(name) ? name : nearest(name, known, 1);
    if (meant === undefined) return undefined;
    names[index] = meant;
    types = fields.flatMap(([field, type]) => (field === meant ? [type] : []));
  }

  const corrected = names.join('.');
  return corrected === path ? undefined : corrected;
}

/** All struct types of the built-in kinds, at any depth, since a path can begin in any of them. */
const builtinStructs = once((): readonly NativeType[] => {
  const { kinds } = linkNative(builtinNative(NEWEST_VERSION));
  const found = new Set<NativeType>([...kinds.values()].flatMap((byKind) => [...byKind.values()]));
  // The loop also visits what it adds.
  for (const struct of found) for (const [, type] of structFields(struct)) if (type.kind === 'struct') found.add(type);
  return [...found];
});

/**
 * Lists the fields of a struct with their types. A path has no segment for a list, so a list has the type of its items.
 */
function structFields(holder: NativeType): readonly (readonly [name: string, type: NativeType])[] {
  if (holder.kind !== 'struct') return [];
  return [...holder.fields].map(([name, { type }]) => [name, type.kind === 'list' ? type.item : type]);
}
