/** The fields that a mutating policy can write, from the literals in its expressions. */

import { syntaxOf } from '#compiler/compile/expressions/parse-expression.ts';
import { children, constantString, type Expr, partsOf } from '#engine/cel';
import { unescapeToken } from '#engine/jsonpatch';
import type { CompiledMutatingPolicy } from '#engine/policy';

export interface FieldWrite {
  /** Without list indexes and computed names: `['spec', 'containers', 'image']`. */
  readonly path: readonly string[];
  /** `set` writes the field and all below it. `create` only makes it exist, as an empty map. `append` adds an item to a list. */
  readonly effect: 'set' | 'create' | 'append';
}

/** Stands for the computed part of a JSON Pointer. */
const COMPUTED = '*';
const WHOLE_OBJECT: FieldWrite = { path: [], effect: 'set' };

/** A write whose place the text does not show has the path of an outer field, such as `spec`, or an empty path. */
export function writesOf({ mutations, variables }: CompiledMutatingPolicy): readonly FieldWrite[] {
  const nodesOf = (source = ''): readonly Expr[] => syntaxOf(source).flatMap((root) => [...partsOf(root)]);
  const nodes = [...variables, ...mutations].flatMap(({ expression }) => nodesOf(expression?.source));
  const literalsOf = (type: string): readonly Expr[] =>
    nodes.filter((node) => node.kind === 'struct' && node.type === type);

  const writes = [
    ...literalsOf('Object').flatMap((literal) => valueWrites(literal, [])),
    ...patchWrites(literalsOf('JSONPatch'), nodes),
  ];
  return writes.length > 0 ? writes : [WHOLE_OBJECT];
}

function patchWrites(patches: readonly Expr[], nodes: readonly Expr[]): readonly FieldWrite[] {
  const operations = patches.flatMap((patch) => {
    const members = membersOf(patch);
    const op = constantString(members?.get('op'));
    const targets = [members?.get('path'), op === 'move' ? members?.get('from') : undefined];
    const pointers = targets.flatMap((target) => (target && op !== 'test' ? pointersOf(target, nodes) : []));
    return pointers.map((pointer) => ({ op, pointer, value: members?.get('value') }));
  });
  const insertions = operations.filter(({ op, pointer }) => op === 'add' && /\/(?:\d+|-)$/.test(pointer));

  return operations.flatMap((operation): readonly FieldWrite[] => {
    const { op, pointer, value } = operation;
    const path = pointer
      .split('/')
      .filter((step) => !/^(?:\d*|-)$/.test(step) && !step.includes(COMPUTED))
      .map(unescapeToken);

    // After an `add` at /spec/initContainers/0, a patch of /spec/initContainers/0/securityContext changes only the new item.
    if (insertions.some((insertion) => pointer.startsWith(`${insertion.pointer}/`))) return [];
    if (insertions.includes(operation)) return [{ path, effect: 'append' }];
    return op === 'add' && value && !pointer.endsWith(COMPUTED) ? valueWrites(value, path) : [{ path, effect: 'set' }];
  });
}

/** For `path: item.path`, the pointers are those in the policy's map literals: `{'path': '/spec/' + list + '/0/image'}`. */
function pointersOf(target: Expr, nodes: readonly Expr[]): readonly string[] {
  const maps = nodes.filter(({ kind }) => kind === 'map');
  const sources = target.kind === 'select' ? maps.flatMap((map) => membersOf(map)?.get(target.field) ?? []) : [];
  return (sources.length > 0 ? sources : [target]).map(pointerText);
}

function pointerText(expr: Expr): string {
  const isConcatenation = expr.kind === 'call' && expr.name === '_+_';
  return isConcatenation ? expr.args.map(pointerText).join('') : (constantString(expr) ?? COMPUTED);
}

/** The writes of a value that is merged in at `path`. */
function valueWrites(value: Expr, path: readonly string[]): readonly FieldWrite[] {
  const members = membersOf(value);
  if (members) return memberWrites(members, path);
  if (value.kind === 'call' && value.name === 'dyn') return value.args.flatMap((inner) => valueWrites(inner, path));
  if (value.kind === 'list' && value.elements.length === 0) return [{ path, effect: 'append' }];

  const literals = outerStructsIn(value);
  return literals.length > 0 ? literals.flatMap((literal) => valueWrites(literal, path)) : [{ path, effect: 'set' }];
}

function memberWrites(members: ReadonlyMap<string, Expr>, path: readonly string[]): readonly FieldWrite[] {
  if (members.size === 0) return [{ path, effect: 'create' }];

  // Items are merged by `name`. So `name: c.name` picks an item that exists, and another name can make a new one.
  const isMetadata = path.slice(-2).includes('metadata');
  const itemName = isMetadata ? undefined : members.get('name');
  const canBeNew = itemName !== undefined && !(itemName.kind === 'select' && itemName.field === 'name');
  const appended: readonly FieldWrite[] = canBeNew ? [{ path, effect: 'append' }] : [];
  const isSidecar = canBeNew && members.has('image');
  if (isSidecar) return appended;

  const fields = [...members].filter(([, value]) => value !== itemName);
  return [...appended, ...fields.flatMap(([name, value]) => valueWrites(value, [...path, name]))];
}

/** The members of a struct literal, or of a map literal with constant keys. */
function membersOf(expr: Expr): ReadonlyMap<string, Expr> | undefined {
  if (expr.kind === 'struct') return new Map(expr.fields.map(({ name, value }) => [name, value]));
  if (expr.kind !== 'map') return undefined;

  const members = new Map(expr.entries.map(({ key, value }) => [constantString(key) ?? COMPUTED, value]));
  return members.has(COMPUTED) ? undefined : members;
}

function outerStructsIn(expr: Expr): readonly Expr[] {
  return expr.kind === 'struct' ? [expr] : children(expr).flatMap(outerStructsIn);
}
