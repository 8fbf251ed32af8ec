/** Makes src/engine/kubernetes/types/builtin-shapes.json, whose format go-shapes.ts beside it describes. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { linkNative, type NativeType, type StoredNative } from '#engine/kubernetes';
import { MAP_VALUES, type StoredShapes } from '#engine/kubernetes/types/go-shapes.ts';

type Member = readonly [name: string, type: NativeType];

/** The table of types calls this field raw, but it is a struct. Without a shape, it is compared as a Go map. */
const UNDESCRIBED_STRUCT = 'openAPIV3Schema';

/** Writes the table from the types of the newest version. `root` is the folder of the project. */
export function writeShapes(root: string): void {
  const folder = join(root, 'src/engine/kubernetes/types');
  const versionFiles = readdirSync(folder).filter((name) => name.startsWith('builtin-1.'));
  const newest: StoredNative = JSON.parse(readFileSync(join(folder, versionFiles.sort().at(-1) ?? ''), 'utf8'));

  writeFileSync(join(folder, 'builtin-shapes.json'), `${JSON.stringify(storedShapes(newest), null, 2)}\n`);
}

/** Reduces a table of Go types to what a comparison must know of them. */
export function storedShapes(native: StoredNative): StoredShapes {
  const types: string[] = [];
  const indexes = new Map<NativeType, number>();

  function formatMembers(members: readonly Member[]): string {
    return members
      .filter(([name]) => name !== UNDESCRIBED_STRUCT)
      .map(([name, type]) => ({ name, reference: referenceTo(type) }))
      .filter(({ reference }) => reference !== undefined)
      .map(({ name, reference }) => `${name}:${reference}`)
      .join(' ');
  }

  /** Returns `undefined` for a type that is compared as JSON is. */
  function referenceTo(type: NativeType): string | number | undefined {
    switch (type.kind) {
      case 'quantity':
      case 'raw':
        return type.kind;
      case 'list':
        return referenceTo(type.item);
      case 'map':
        return referenceTo(type.item) === undefined ? undefined : addRow(type, [[MAP_VALUES, type.item]]);
      case 'struct':
        return addRow(
          type,
          [...type.fields].map(([name, field]) => [name, field.type]),
        );
      default:
        return undefined;
    }
  }

  function addRow(type: NativeType, members: readonly Member[]): number {
    const known = indexes.get(type);
    if (known !== undefined) return known;

    // A struct can contain itself, so it gets its index before its fields do.
    const index = types.push('') - 1;
    indexes.set(type, index);
    types[index] = formatMembers(members);
    return index;
  }

  const kinds = [...linkNative(native).kinds].map(([apiVersion, structs]) => [apiVersion, formatMembers([...structs])]);
  return { kinds: Object.fromEntries(kinds), types };
}
