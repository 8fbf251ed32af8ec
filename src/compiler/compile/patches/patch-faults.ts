/** Checks the constant parts of a mutation against the type of one kind: its operations, paths and values. */
import type { CelType, Expr } from '#engine/cel';
import { pointerTokens } from '#engine/jsonpatch';
import { nearest } from '#engine/kubernetes';
import type { ScalarType } from '#engine/kubernetes/types/go-types.ts';
import { readScalar } from '#engine/kubernetes/types/scalar.ts';
import { stringifyJson } from '#engine/values';
import type { ObjectTypes, ValueType } from '../kinds/object-types.ts';
import { findElsewhere } from '../warnings/type-warnings.ts';
import {
  COMPUTED_STEP,
  COMPUTED_TEXT,
  isComputed,
  listMembers,
  literalToJson,
  unwrapDyn,
  type WrittenOperation,
} from './written-patch.ts';

export interface PatchFault {
  readonly code: 'patch-operation' | 'patch-path' | 'patch-value';
  readonly message: string;
  readonly help?: string | undefined;
  readonly node: Expr;
  /** The name of the field, if the fault is that the kind lacks it. */
  readonly unknownField?: string;
  /** Some requests may not meet the fault, for example because it is in one branch. */
  readonly isConditional?: boolean;
  /** Another warning says the same: `undeclared-field` or `missing-parent`. */
  readonly isReportedElsewhere?: boolean;
}

/** A place in the objects of a kind. */
export interface TypedPlace {
  readonly types: ObjectTypes;
  readonly kind: string;
  readonly type: ValueType;
  readonly steps: readonly string[];
}

const OPERATIONS = ['add', 'remove', 'replace', 'move', 'copy', 'test'];

/** What each kind of type is in JSON. */
const JSON_TYPES: Readonly<Record<string, string>> = {
  string: 'a string',
  int: 'an integer',
  bool: 'a boolean',
  list: 'a list',
  map: 'an object',
  struct: 'an object',
};

/** What a scalar must be if the API server parses it, and an example. */
const PARSED_SCALARS: Readonly<Partial<Record<ScalarType['kind'], readonly [expected: string, help: string]>>> = {
  bytes: ['base64', 'write the encoded string: a policy cannot encode one'],
  intorstring: ['an integer or a string', 'write a value such as `8080` or `"25%"`'],
  microtime: ['a time with microseconds', 'write one such as `"2027-01-31T12:00:00.000000Z"`'],
  quantity: ['a quantity', 'write one such as `"512Mi"`, `"1G"` or `"100m"`'],
  time: ['a time', 'write one such as `"2027-01-31T12:00:00Z"`'],
};

/** Finds what makes an operation fail for any kind. */
export function checkOperation({ node, op, path, from }: WrittenOperation): readonly PatchFault[] {
  if (isComputed(op)) return [];

  if (!OPERATIONS.includes(op)) {
    const help = `write one of ${OPERATIONS.join(', ')}`;
    return [{ code: 'patch-operation', node, message: `JSON Patch has no operation \`${op}\``, help }];
  }
  if (['move', 'copy'].includes(op) && from === '')
    return [{ code: 'patch-operation', node, message: `the operation \`${op}\` needs \`from\`` }];

  // `followPointer` finds this in a constant path. k8s ignores that first step, so the rest may still fit.
  if (/^\w+\//.test(path) && path.includes(COMPUTED_TEXT))
    return [{ code: 'patch-path', node, message: 'the path does not begin with `/`', isConditional: true }];

  if (path === '' || isComputed(path) || path.includes('/')) return [];
  const help = `write \`/${path.replace(/^\./, '').replaceAll('.', '/')}\``;
  return [{ code: 'patch-path', node, message: `\`${path}\` is not a JSON Pointer`, help }];
}

/** Checks the path and the value of an operation. `all` are the operations of its patch. */
export function checkTarget(
  operation: WrittenOperation,
  all: readonly WrittenOperation[],
  root: TypedPlace,
): readonly PatchFault[] {
  const { op, path, value } = operation;
  // k8s: a test for null passes if the field is absent, so policies use `test` of `/` as an operation without effect.
  const isTestForNull = op === 'test' && value?.kind === 'const' && value.value === null;
  if (isTestForNull || isTemporary(path, all)) return [];

  const target = followPointer(operation, root);
  if (!target) return [];
  if ('code' in target) return [target];
  return value && ['add', 'replace'].includes(op) ? checkValue(value, target, false) : [];
}

/** Only the result of a patch must fit the kind, so it may write anywhere if it removes that again. */
function isTemporary(pointer: string, all: readonly WrittenOperation[]): boolean {
  const isAbove = (other: string): boolean => `${pointer}/`.startsWith(`${other}/`);
  const firstWrite = all.findIndex(({ op, path }) => op !== 'remove' && op !== 'test' && isAbove(path));
  const lastRemoval = all.findLastIndex(
    ({ op, path, from }) => (op === 'remove' && isAbove(path)) || (op === 'move' && isAbove(from)),
  );
  return firstWrite >= 0 && firstWrite < lastRemoval;
}

/** Returns the place of an operation's path, or its fault. `undefined` if the place or its type is not known. */
function followPointer({ node, op, path }: WrittenOperation, root: TypedPlace): TypedPlace | PatchFault | undefined {
  const tokens = pointerTokens(path);
  const [beforeSlash = ''] = path.split('/');
  if (!tokens || isComputed(beforeSlash)) return undefined;

  let place = root;
  for (const [index, token] of tokens.entries()) {
    const { kind } = place.type;
    if (token.includes(COMPUTED_TEXT) || !JSON_TYPES[kind]) return undefined;

    const isIndex = token.includes(COMPUTED_STEP) || /^(?:-|[-+]?\d+)$/.test(token);
    if (kind !== 'struct' && kind !== 'map' && !(kind === 'list' && isIndex))
      return {
        code: 'patch-path',
        node,
        message: `${formatPlace(place)} is ${JSON_TYPES[kind]}, and has no \`${formatStep(token)}\``,
        help: kind === 'list' ? 'write an index, or `-` to append' : 'write `~1` for the `/` of a key',
        isReportedElsewhere: kind === 'string' && op === 'add' && index === tokens.length - 1,
      };

    // RFC 6901: `-` is the place after the last item, so an operation can only write there.
    const isWritten = index === tokens.length - 1 && op !== 'replace' && op !== 'remove';
    if (kind === 'list' && token === '-' && !isWritten)
      return {
        code: 'patch-path',
        node,
        message: `\`-\` is the place after the last item of ${formatPlace(place)}, where nothing is`,
        help: 'write an index; for all items, make an operation for each with `transformList`',
      };

    const next = enter(place, token, node);
    if (!next) return undefined;
    // k8s: the text before the first slash is ignored.
    if ('code' in next) return beforeSlash === '' ? next : { ...next, help: 'begin the path with `/`' };
    place = next;
  }
  return place;
}

/** Goes to a field, a key or an item. */
function enter(place: TypedPlace, step: string, node: Expr): TypedPlace | PatchFault | undefined {
  const { types, type, kind } = place;
  const steps = [...place.steps, formatStep(step)];
  const item = type.params.at(-1);
  if (item) return { ...place, type: item, steps };

  const fields = types.fieldsOf(type.name);
  if (!fields?.size || isComputed(step)) return undefined;

  const field = fields.get(step);
  if (field) return { ...place, type: field(`${type.name}.${step}`), steps };

  const meant = findElsewhere(step, type.name, types) ?? nearest(step, [...fields.keys()]);
  const message = `${kind} has no field \`${steps.join('.')}\``;
  return { code: 'patch-path', node, message, help: meant && `did you mean \`${meant}\`?`, unknownField: step };
}

/** Checks the literals in a value against the type of its place. `isMerged` is set for an ApplyConfiguration. */
export function checkValue(written: Expr, place: TypedPlace, isMerged: boolean): readonly PatchFault[] {
  const node = unwrapDyn(written);
  const checkBranch = (branch: Expr): readonly PatchFault[] =>
    checkValue(branch, place, isMerged).map((fault) => ({ ...fault, isConditional: true }));

  if (node.kind === 'call' && node.name === '_?_:_') return node.args.slice(1).flatMap(checkBranch);
  if (place.type.kind === 'list' && node.kind === 'call' && node.name === '_+_') return node.args.flatMap(checkBranch);
  // The step of `map` appends a list with one item.
  if (place.type.kind === 'list' && node.kind === 'comprehension' && node.init.kind === 'list')
    return checkBranch(node.step);

  // k8s: in an ApplyConfiguration, an empty list is null.
  if (isMerged && node.kind === 'list' && node.elements.length === 0) return [];
  if (place.type.parsedAs) return checkParsedScalar(node, place, place.type.parsedAs);

  const expected = JSON_TYPES[place.type.kind];
  const found = describeLiteral(node);
  if (!expected || !found) return [];

  if (found !== expected) {
    const message = `${formatPlace(place)} must be ${expected}, but the mutation writes ${found}`;
    return [{ code: 'patch-value', node, message, help: adviseOnValue(place.type, node) }];
  }

  const members =
    node.kind === 'list'
      ? node.elements.map((value, index) => ({ name: String(index), value, optional: false }))
      : listMembers(node);
  return members.flatMap(({ name = COMPUTED_STEP, value, optional }) => {
    const next = enter(place, name, value);
    if (!next) return [];
    if ('code' in next)
      return { ...next, isConditional: optional, isReportedElsewhere: isMerged && node.kind === 'struct' };
    return checkValue(value, next, isMerged);
  });
}

/** Checks a constant for a quantity, a time or the like, with the decoder that patched objects go through. */
function checkParsedScalar(node: Expr, place: TypedPlace, scalar: ScalarType): readonly PatchFault[] {
  const value = literalToJson(node);
  if (value === undefined || 'value' in readScalar(scalar, value, 'decode')) return [];

  const [expected, help] = PARSED_SCALARS[scalar.kind] ?? [];
  // Bytes can be the data of a Secret.
  const found = scalar.kind === 'bytes' ? 'something else' : `\`${stringifyJson(value)}\``;
  const message = `${formatPlace(place)} must be ${expected}, but the mutation writes ${found}`;
  return [{ code: 'patch-value', node, message, help }];
}

/** Names the JSON type of a literal. `undefined` for anything else, and for null, which fits everywhere. */
function describeLiteral(node: Expr): string | undefined {
  if (node.kind !== 'const') return JSON_TYPES[node.kind];

  const { value } = node;
  if (typeof value === 'number') return Number.isInteger(value) ? JSON_TYPES['int'] : 'a fraction';
  if (typeof value === 'boolean') return JSON_TYPES['bool'];
  return typeof value === 'string' ? JSON_TYPES['string'] : undefined;
}

function adviseOnValue({ kind }: CelType, node: Expr): string | undefined {
  if (kind === 'list') return 'put it in `[…]`';
  if (node.kind === 'list') return 'write one value, without `[…]`';
  if (node.kind !== 'const') return undefined;

  if (kind === 'string') return 'put it in quotes';
  return typeof node.value === 'string' && ['int', 'bool'].includes(kind) ? 'write it without quotes' : undefined;
}

function formatPlace({ kind, steps }: TypedPlace): string {
  return `\`${steps.join('.')}\` of ${kind}`;
}

function formatStep(step: string): string {
  return step.replaceAll(COMPUTED_STEP, '*');
}
