/** Finds mistakes in the use of looked-up objects. Their type is `dyn`, so the type checker cannot, and the policy would just never match. */
import type { CelType } from '#engine/cel';
import { nearest, type ObjectKind } from '#engine/kubernetes';
import type { ObjectTypes } from '../kinds/object-types.ts';

/** Steps into a value. `*` is every item of a list or map, and a last `**` is all that is below. */
type Path = readonly string[];

export interface Slip {
  readonly message: string;
  readonly help?: string;
}

/** `paths` are those that a policy reads of the result of a list function, which is a map with the one key `items`. */
export function lacksItems(paths: readonly Path[]): boolean {
  return paths.length === 0 || paths.some(([first]) => first !== 'items');
}

export function withoutItems(name: string): Slip {
  return {
    message: `\`resource.${name}(…)\` is used without \`.items\`: it is a map with that one key, not a list`,
    help: `write \`resource.${name}(…).items\``,
  };
}

/** The paths that a policy reads of the objects of one look-up. */
export interface LookupReading {
  readonly kind: ObjectKind;
  readonly paths: readonly Path[];
}

/**
 * A slip for each field that a policy reads and the kind does not have. A policy can join the lists of several kinds, so a field counts
 * as known if it is also read of another kind that has it. `all` has every reading of the policy.
 */
export function unknownFields(
  { kind, paths }: LookupReading,
  all: readonly LookupReading[],
  types: ObjectTypes,
): readonly Slip[] {
  const isKnownElsewhere = (path: Path): boolean =>
    all.some(
      (other) =>
        other.paths.some((one) => pathText(one) === pathText(path)) && !follow(other.kind, path, types).missing,
    );
  return paths.flatMap((path) => {
    const { type, missing } = follow(kind, path, types);
    // A key of anything but a struct need not be a field: `'a' in list` gives such a path.
    return missing && type?.kind === 'struct' && !isKnownElsewhere(path)
      ? missingField(kind, missing, type, types)
      : [];
  });
}

/** Why a look-up by value in this field could never find an object; `undefined` if it can. */
export function unusableField(kind: ObjectKind, path: Path, types: ObjectTypes): Slip | undefined {
  const { type, missing } = follow(kind, path, types);
  if (type && missing) return missingField(kind, missing, type, types);
  const value = type?.kind === 'list' ? type.params[0] : type;
  if (!['list', 'map', 'struct'].includes(value?.kind ?? '')) return undefined;
  return {
    message: `\`${pathText(path)}\` of ${kind.kind} is not a string, an integer or a boolean`,
    help: 'continue the path to one of its fields',
  };
}

/** Where a path ends. Both are absent where the schema does not say. */
interface End {
  /** The last type that the path reaches. */
  readonly type?: CelType | undefined;
  /** The path up to and with the step that this type does not have. */
  readonly missing?: Path;
}

function follow(kind: ObjectKind, path: Path, types: ObjectTypes): End {
  let type = types.typeOf(kind);
  for (const [index, step] of path.entries()) {
    if (!type || type.kind === 'dyn' || 'format' in type || step === '**') return {};
    const fields = type.kind === 'struct' ? types.fieldsOf(type.name) : undefined;
    if (fields && step === '*') return {};
    const next = fields ? fields.get(step)?.(`${type.name}.${step}`) : itemType(type, step);
    if (!next) return { type, missing: path.slice(0, index + 1) };
    type = next;
  }
  return { type };
}

function itemType({ kind, params }: CelType, step: string): CelType | undefined {
  return kind === 'map' || (kind === 'list' && step === '*') ? params.at(-1) : undefined;
}

function missingField({ kind }: ObjectKind, path: Path, parent: CelType, types: ObjectTypes): Slip {
  const message = `the looked-up ${kind} has no field \`${pathText(path)}\``;
  if (parent.kind === 'list')
    return { message, help: `\`${pathText(path.slice(0, -1))}\` is a list: its items are \`[*]\`` };
  const near = nearest(path.at(-1) ?? '', [...(types.fieldsOf(parent.name)?.keys() ?? [])]);
  return near === undefined ? { message } : { message, help: `did you mean \`${near}\`?` };
}

function pathText(path: Path): string {
  return path.join('.').replaceAll('.*', '[*]');
}
