/**
 * Finds the tests under which an author's CEL cannot fail for something that is missing. For
 * `object.metadata.labels.app == 'a'` they are `has(object.metadata.labels)` and `has(object.metadata.labels.app)`.
 *
 * It knows only the constructs in this file, and refuses all others. It does not look for a value of the wrong type, or
 * for the cost limit.
 */

import { children, constantString, type Expr, type ParsedExpr } from '#engine/cel';
import { refuse } from '../input.ts';
import { BOOL, commonType, DYN, listType, requiredType, STRING, structType, type Type } from '../ir/types.ts';
import { sourceTextOf } from '../patches/operations.ts';

export interface PresenceReading {
  /** CEL conditions, of which each may rely on those before it. The expression fails unless all hold. */
  readonly tests: readonly string[];
  readonly type: Type;
  /** Whether it comes from `.?`, so that a further selection cannot fail. */
  readonly isOptional?: boolean | undefined;
}

/** Returns what is known of a name such as `object` or `variables.pod`. Throws `Unsupported`. */
export type Names = (name: string) => PresenceReading;

export interface ReadingScope {
  readonly parsed: ParsedExpr;
  readonly names: Names;
  /** The tests that the expression itself has made on the way to this place. */
  readonly tested: readonly string[];
}

type Call = Extract<Expr, { kind: 'call' }>;

/** The functions that have a result for all arguments of the right types, and the type of that result. */
const TOTAL_FUNCTIONS: readonly (readonly [RegExp, Type])[] = [
  [
    /^(?:_(?:==|!=|<=?|>=?)_|!_|@in|startsWith|endsWith|contains|matches|hasValue|inScope|intersects|is[A-Z]\w*)$/,
    BOOL,
  ],
  [/^(?:string|lowerAscii|upperAscii|trim|replace|join|escapeKey)$/, STRING],
  [/^split$/, listType(STRING)],
  [/^(?:size|type|flatten|distinct|_[-*]_|-_)$/, DYN],
  [/^Find$/, { ...DYN, isNullable: true }],
  [/^List$/, structType({ items: requiredType(listType(DYN)) })],
  [/^verify$/, structType({ verified: requiredType(BOOL) })],
];

/** Returns the tests and the type of an expression. Throws `Unsupported` if no tests can say where it fails. */
export function readPresence(expr: Expr, scope: ReadingScope): PresenceReading {
  const reading = readNode(expr, scope);
  return { ...reading, tests: [...new Set(reading.tests)].filter((test) => !scope.tested.includes(test)) };
}

function readNode(expr: Expr, scope: ReadingScope): PresenceReading {
  switch (expr.kind) {
    case 'const':
      return { tests: [], type: typeof expr.value === 'string' ? STRING : DYN };
    case 'ident':
      return scope.names(expr.name);
    case 'select':
      if (expr.operand.kind === 'ident' && expr.operand.name === 'variables')
        return scope.names(`variables.${expr.field}`);
      if (expr.test) return { tests: readPresence(expr.operand, scope).tests, type: BOOL };
      return readMember(expr.operand, expr.field, `has(${sourceTextOf(scope.parsed, expr)})`, scope);
    case 'call':
      return readCall(expr, scope);
    case 'comprehension':
      return readLoop(expr, scope);
    default:
      return { tests: children(expr).flatMap((child) => readPresence(child, scope).tests), type: DYN };
  }
}

/** Reads a field, key or item of `parent`. `test` says that it is there, and `field` is its name if that is constant. */
function readMember(parent: Expr, field: string | undefined, test: string, scope: ReadingScope): PresenceReading {
  const { tests, type: parentType, isOptional } = readPresence(parent, scope);
  const declared = field === undefined ? undefined : parentType.field?.(field);
  const type = declared ?? parentType.item ?? DYN;
  if (isOptional) return { tests, type, isOptional };

  const isNotNull = parentType.isNullable ? [`${operandText(parent, scope)} != null`] : [];
  return { tests: [...tests, ...isNotNull, ...(declared?.isRequired ? [] : [test])], type };
}

function readCall(call: Call, scope: ReadingScope): PresenceReading {
  const [first, second, third] = children(call);
  if (first && second && third && call.name === '_?_:_') return readChoice(first, second, third, scope);
  if (first && second && call.name === '_[_]') return readIndex(first, second, scope);
  if (first && second && isJunction(call)) {
    const right = readPresence(second, assume(first, call.name === '_&&_', scope));
    return requireNoTests([...readPresence(first, scope).tests, ...right.tests]);
  }

  const operands = children(call).map((operand) => readPresence(operand, scope));
  const tests = operands.flatMap((operand) => operand.tests);
  const { type = DYN } = operands[0] ?? {};
  if (call.name === '_?._' || call.name === '_[?_]')
    return { tests, type: type.field?.(constantString(second) ?? '') ?? type.item ?? DYN, isOptional: true };
  if (call.name === 'dyn') return { tests, type };
  if (call.name === '_+_') return { tests, type: commonType(operands.map((operand) => operand.type)) ?? DYN };
  // Only an empty list is sure to have all the fields that the type promises.
  if (call.name === 'orValue') return { tests, type: isEmptyList(second) ? type : { ...DYN, kind: type.kind } };

  const [, result] = TOTAL_FUNCTIONS.find(([names]) => names.test(call.name)) ?? refuse(`\`${call.name}\` can fail`);
  return { tests, type: result };
}

function readIndex(parent: Expr, index: Expr, scope: ReadingScope): PresenceReading {
  const key = readPresence(index, scope);
  const isPosition = index.kind === 'const' && typeof index.value === 'number';
  if (!isPosition && key.type.kind !== 'string' && readPresence(parent, scope).type.kind !== 'map')
    refuse('an index can fail');

  const [parentText, indexText] = [operandText(parent, scope), operandText(index, scope)];
  const test = isPosition ? `size(${parentText}) > ${indexText}` : `${indexText} in ${parentText}`;
  const member = readMember(parent, constantString(index), test, scope);
  return { ...member, tests: [...key.tests, ...member.tests] };
}

function readChoice(condition: Expr, ifTrue: Expr, ifFalse: Expr, scope: ReadingScope): PresenceReading {
  const yes = readPresence(ifTrue, assume(condition, true, scope));
  const no = readPresence(ifFalse, assume(condition, false, scope));
  const text = operandText(condition, scope);
  return {
    tests: [
      ...readPresence(condition, scope).tests,
      ...yes.tests.map((test) => `(!${text} || ${test})`),
      ...no.tests.map((test) => `(${text} || ${test})`),
    ],
    type: isEmptyList(ifFalse) ? yes.type : (commonType([yes.type, no.type]) ?? DYN),
  };
}

function readLoop(expr: Expr, scope: ReadingScope): PresenceReading {
  const { macro, range, variable, bodies, inside } = loopOf(expr, scope);
  const list = readPresence(range, scope);
  const readings = bodies.map((body) => readPresence(body, inside));
  const perItem = readings.flatMap(({ tests }) => tests);
  if (macro === 'all' || macro === 'exists' || bodies.length > 1) requireNoTests(perItem);

  const forAll = perItem.length > 0 ? [`${operandText(range, scope)}.all(${variable}, ${perItem.join(' && ')})`] : [];
  const types: Record<string, Type> = { map: listType(readings.at(-1)?.type), filter: listType(itemTypeOf(list.type)) };
  return { tests: [...list.tests, ...forAll], type: types[macro] ?? BOOL };
}

/** `&&`, `||`, `all` and `exists` can have a result although a part of them fails, so tests would be too strict. */
function requireNoTests(tests: readonly string[]): PresenceReading {
  return tests.length === 0 ? { tests, type: BOOL } : refuse(`it can fail unless \`${tests[0]}\``);
}

interface Loop {
  readonly macro: string;
  readonly range: Expr;
  readonly variable: string;
  readonly bodies: readonly Expr[];
  /** The scope of the bodies. */
  readonly inside: ReadingScope;
}

/** Takes a macro with one variable apart, such as `range.all(variable, body)`. Throws `Unsupported` for any other. */
export function loopOf(expr: Expr, scope: ReadingScope): Loop {
  const call = scope.parsed.macros.get(expr.id);
  if (expr.kind !== 'comprehension' || expr.variable2 !== undefined || call?.kind !== 'call')
    return refuse('a loop with two variables can fail');
  if (!/^(?:all|exists|exists_one|filter|map)$/.test(call.name)) refuse(`\`${call.name}\` can fail`);

  const { range, variable } = expr;
  const item = { tests: [], type: itemTypeOf(readPresence(range, scope).type) };
  const inside = {
    parsed: scope.parsed,
    names: (name: string) => (name === variable ? item : scope.names(name)),
    // The variable can hide an outer one of the same name.
    tested: scope.tested.filter((test) => !test.split(/\W/).includes(variable)),
  };
  return { macro: call.name, range, variable, bodies: call.args.slice(1), inside };
}

/** A loop over a map gets its keys. */
function itemTypeOf({ kind, item = DYN }: Type): Type {
  return kind === 'map' ? STRING : item;
}

/** Returns the scope in which `condition` is known to have this value. */
export function assume(condition: Expr, value: boolean, scope: ReadingScope): ReadingScope {
  return { ...scope, tested: [...scope.tested, ...testsImpliedBy(condition, value, scope)] };
}

function testsImpliedBy(condition: Expr, value: boolean, scope: ReadingScope): readonly string[] {
  const name = condition.kind === 'call' ? condition.name : '';
  const parts = children(condition);
  if (name === '!_') return parts.flatMap((part) => testsImpliedBy(part, !value, scope));
  if (name === (value ? '_&&_' : '_||_')) return parts.flatMap((part) => testsImpliedBy(part, value, scope));
  if (!value) return name === '_==_' ? [parts.map((part) => operandText(part, scope)).join(' != ')] : [];

  // `has(a.b)` and `"b" in a` say the same.
  const [key, map] = parts;
  const isHas = condition.kind === 'select' && condition.test;
  const { operand, field } = isHas ? condition : { operand: map, field: constantString(key) };
  if (!(isHas || name === '@in') || !operand || field === undefined) return [sourceTextOf(scope.parsed, condition)];

  const parent = operandText(operand, scope);
  return [`has(${parent}.${field})`, `${JSON.stringify(field)} in ${parent}`];
}

export function isJunction(expr: Expr): boolean {
  return expr.kind === 'call' && (expr.name === '_&&_' || expr.name === '_||_');
}

function isEmptyList(expr: Expr | undefined): boolean {
  return expr?.kind === 'list' && expr.elements.length === 0;
}

/** Writes an expression as CEL, in parentheses if it has an operator. */
export function operandText(expr: Expr, { parsed }: ReadingScope): string {
  const hasOperator = expr.kind === 'call' && /^[_@!-]/.test(expr.name) && !/[[.]/.test(expr.name);
  return hasOperator ? `(${sourceTextOf(parsed, expr)})` : sourceTextOf(parsed, expr);
}
