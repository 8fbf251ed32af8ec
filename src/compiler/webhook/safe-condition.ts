/**
 * Copies a policy's match condition into a webhook, if it can be made unable to fail.
 *
 * In a webhook, an error refuses the request or skips the webhook, whatever the policy would do with it. So the
 * condition may read only the request and the object's metadata, whose types are known. Where a field that it reads is
 * absent, the request is sent, and the policy decides.
 *
 * terms.ts calls this. It is a small type checker that accepts only listed fields, methods and operators. Rejecting a
 * condition is always safe, and only costs calls. Whatever is added here must be unable to fail for operands of the
 * accepted types.
 */
import { type Expr, parse, unparse } from '#engine/cel';
import { anyOfText } from './condition-text.ts';

/**
 * Returns a condition that never fails, and is false only if `source` is. Returns `undefined` if it cannot build one.
 * `operations` are those of the requests that it is evaluated for.
 *
 * `request.namespace != "dev"` becomes `!has(request.namespace) || request.namespace != "dev"`.
 */
export function safeCondition(source: string, operations: readonly string[]): string | undefined {
  const result = parse(source);
  if (!('parsed' in result)) return undefined;

  const present = presentFor(operations);
  const typed = inferType(result.parsed.expr, present);
  if (typed?.type !== 'bool') return undefined;

  // INVARIANT: a path's parents are tested before it, since `has` fails without them. Sorting by length does that.
  const withParents = typed.needs.flatMap((path) => [...parentsOf(path), path]);
  const tested = possiblyAbsent(withParents, present);
  const paths = [...new Set(tested)].sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
  return anyOfText([...paths.map(absenceText), unparse(result.parsed)]);
}

/**
 * The types that this checker tells apart. `labels` is a map from strings to strings, and `strings` a list. `other` is
 * a literal such as a number or null, which can only be compared with `==` and `!=`.
 */
type Type = 'bool' | 'string' | 'strings' | 'labels' | 'object' | 'optional string' | 'optional labels' | 'other';

/** The fields of known type: those that are always there, and those that may be absent or null. */
const REQUIRED: readonly (readonly [RegExp, Type])[] = [
  [/^request(\.userInfo|\.kind|\.requestKind|\.resource|\.requestResource)?$/, 'object'],
  [/^request\.(kind|requestKind)\.(group|version|kind)$/, 'string'],
  [/^request\.(resource|requestResource)\.(group|version|resource)$/, 'string'],
  [/^request\.operation$/, 'string'],
  [/^request\.dryRun$/, 'bool'],
  [/^oldObject\.metadata$/, 'object'],
];
const OPTIONAL: readonly (readonly [RegExp, Type])[] = [
  [/^request\.(name|namespace|subResource|requestSubResource|userInfo\.username|userInfo\.uid)$/, 'string'],
  [/^request\.userInfo\.groups$/, 'strings'],
  [/^(object|oldObject)$/, 'object'],
  // the options of a CONNECT request have no metadata
  [/^object\.metadata$/, 'object'],
  [/^(object|oldObject)\.metadata\.(name|generateName|namespace)$/, 'string'],
  [/^(object|oldObject)\.metadata\.(labels|annotations)$/, 'labels'],
  [/^(object|oldObject)\.metadata\.(labels|annotations)\["(?:[^"\\]|\\.)*"\]$/, 'string'],
];

/** Looks up a path, as `formatSelection` writes it, in `REQUIRED` or `OPTIONAL`. */
function fieldIn(fields: typeof REQUIRED, path: string): Type | undefined {
  return fields.find(([pattern]) => pattern.test(path))?.[1];
}

/** An expression that cannot fail while the paths in `needs` are present. */
interface Inference {
  readonly type: Type;
  readonly needs: readonly string[];
}

/** Optional fields that are known to be present. */
type PresentFields = readonly string[];

/** Lists the optional fields that every request with these operations has. */
function presentFor(operations: readonly string[]): PresentFields {
  const areOnly = (...allowed: readonly string[]): boolean =>
    operations.every((operation) => allowed.includes(operation));
  return [
    ...(areOnly('CREATE', 'UPDATE') ? ['object', 'object.metadata'] : []),
    ...(areOnly('UPDATE', 'DELETE') ? ['oldObject'] : []),
  ];
}

/**
 * Infers an expression's type, and the optional fields that it needs. Returns `undefined` if it may fail for any reason
 * other than an absent field.
 */
function inferType(expr: Expr, present: PresentFields): Inference | undefined {
  const path = formatSelection(expr);
  if (path !== undefined) return fieldAt(path, present);
  if (expr.kind === 'const') return { type: constantType(expr.value), needs: [] };
  if (expr.kind === 'list') return expr.elements.every(isStringLiteral) ? { type: 'strings', needs: [] } : undefined;

  // `has(a.b)` needs `a`, but not `b`.
  if (expr.kind === 'select' && expr.test) {
    const parent = formatSelection(expr.operand);
    const type = parent && fieldAt(parent, present)?.type;
    return type === 'object' || type === 'labels'
      ? { type: 'bool', needs: possiblyAbsent(parentsOf(`${parent}.${expr.field}`), present) }
      : undefined;
  }

  if (expr.kind !== 'call') return undefined;
  return expr.target ? methodType(expr.name, inferType(expr.target, present), expr.args) : operatorType(expr, present);
}

function constantType(value: unknown): Type {
  if (typeof value === 'string') return 'string';
  return typeof value === 'boolean' ? 'bool' : 'other';
}

/** Types the reading of a path. It needs each optional field on the way. Returns `undefined` for an unknown field. */
function fieldAt(path: string, present: PresentFields): Inference | undefined {
  const type = fieldIn(REQUIRED, path) ?? fieldIn(OPTIONAL, path);
  // Reading `object` or `oldObject` itself cannot fail: if it is absent, its value is null.
  const read = path.includes('.') ? [...parentsOf(path), path] : [];
  return type && { type, needs: possiblyAbsent(read, present) };
}

/** Keeps the paths that can be absent: they are optional, and not known to be present. */
function possiblyAbsent(paths: readonly string[], present: PresentFields): readonly string[] {
  return paths.filter((path) => fieldIn(OPTIONAL, path) && !present.includes(path));
}

/** The accepted methods, each with the type of its target (`of`) and of its result. */
const METHODS: Readonly<Record<string, { readonly of: Type; readonly gives: Type }>> = {
  startsWith: { of: 'string', gives: 'bool' },
  endsWith: { of: 'string', gives: 'bool' },
  contains: { of: 'string', gives: 'bool' },
  hasValue: { of: 'optional string', gives: 'bool' },
  orValue: { of: 'optional string', gives: 'string' },
};

/** Types a call of one of `METHODS`. All arguments must be string literals. */
function methodType(name: string, target: Inference | undefined, args: readonly Expr[]): Inference | undefined {
  const method = Object.hasOwn(METHODS, name) ? METHODS[name] : undefined;
  return method && target?.type === method.of && args.every(isStringLiteral)
    ? { ...target, type: method.gives }
    : undefined;
}

/** Types an operator. The right side of `&&` or `||` can rely on the fields that the left side has tested. */
function operatorType({ name, args }: Extract<Expr, { kind: 'call' }>, present: PresentFields): Inference | undefined {
  const [first, second] = args;
  const left = first && inferType(first, present);
  if (!left) return undefined;
  if (!second) return name === '!_' && left.type === 'bool' ? left : undefined;

  const isLogic = name === '_&&_' || name === '_||_';
  const right = inferType(second, isLogic ? [...present, ...presentIf(first, name === '_&&_')] : present);
  if (!right) return undefined;

  const joinsBools = isLogic && left.type === 'bool' && right.type === 'bool';
  const isEquality = name === '_==_' || name === '_!=_';
  const isMembership = name === '@in' && left.type === 'string' && ['strings', 'labels'].includes(right.type);
  if (joinsBools || isEquality || isMembership) return { type: 'bool', needs: [...left.needs, ...right.needs] };

  return isStringLiteral(second) ? optionalType(name, first, left, String(second.value), present) : undefined;
}

/** Types `a.?b` and `a[?'b']`, and also `a['b']` where `a` is an optional. */
function optionalType(
  name: string,
  operand: Expr,
  left: Inference,
  key: string,
  present: PresentFields,
): Inference | undefined {
  if (!['_?._', '_[?_]', '_[_]'].includes(name)) return undefined;
  if (left.type === 'labels' || left.type === 'optional labels') return { ...left, type: 'optional string' };
  const path = `${formatSelection(operand)}.${key}`;
  const type = left.type === 'object' ? fieldIn(OPTIONAL, path) : undefined;
  if (type !== 'string' && type !== 'labels') return undefined;
  return { type: `optional ${type}`, needs: possiblyAbsent(parentsOf(path), present) };
}

/** Lists the fields that are surely present if the expression has this value: `a.b` if `has(a.b)` is true. */
function presentIf(expr: Expr, value: boolean): PresentFields {
  if (expr.kind === 'select' && expr.test) return value ? [`${formatSelection(expr.operand)}.${expr.field}`] : [];
  if (expr.kind !== 'call') return [];
  const [first, second] = expr.args;
  if (!first) return [];

  if (expr.name === '!_') return presentIf(first, !value);
  if (!second) return [];
  if (expr.name === (value ? '_&&_' : '_||_')) return [...presentIf(first, value), ...presentIf(second, value)];
  if (expr.name === '@in')
    return value && isStringLiteral(first) ? [formatMapKey(formatSelection(second), first.value)] : [];
  const isNull = second.kind === 'const' && second.value === null;
  return isNull && expr.name === (value ? '_!=_' : '_==_') ? [formatSelection(first) ?? ''] : [];
}

/** Writes a path as text, such as `object.metadata.labels["app"]`. Returns `undefined` for any other expression. */
function formatSelection(expr: Expr): string | undefined {
  if (expr.kind === 'ident') return expr.name;
  if (expr.kind === 'select' && !expr.test) {
    const parent = formatSelection(expr.operand);
    return (
      parent && (fieldIn(OPTIONAL, parent) === 'labels' ? formatMapKey(parent, expr.field) : `${parent}.${expr.field}`)
    );
  }
  if (expr.kind !== 'call' || expr.name !== '_[_]') return undefined;
  const [map, key] = expr.args;
  const parent = map && formatSelection(map);
  return parent && key && isStringLiteral(key) ? formatMapKey(parent, key.value) : undefined;
}

/** Writes the path to a key of a map: `a.labels["app"]`. */
function formatMapKey(map: string | undefined, key: string): string {
  return `${map}[${JSON.stringify(key)}]`;
}

/** Lists the paths that lead to a path, shortest first: `a` and `a.b` for `a.b.c`. */
function parentsOf(path: string): readonly string[] {
  const bracket = path.indexOf('[');
  const parent = path.slice(0, bracket < 0 ? path.lastIndexOf('.') : bracket);
  return parent.includes('.') ? [...parentsOf(parent), parent] : [parent];
}

/** Writes the test that a path is absent: `!("k" in a.b)`, `!has(a.b)` or `a == null`. */
function absenceText(path: string): string {
  const keyStart = path.indexOf('[');
  if (keyStart >= 0) return `!(${path.slice(keyStart + 1, -1)} in ${path.slice(0, keyStart)})`;
  return path.includes('.') ? `!has(${path})` : `${path} == null`;
}

function isStringLiteral(expr: Expr): expr is Extract<Expr, { kind: 'const' }> & { readonly value: string } {
  return expr.kind === 'const' && typeof expr.value === 'string';
}
