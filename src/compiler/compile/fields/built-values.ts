/**
 * Follows the values that a mutation builds through its variables, loops and conditionals, without running it.
 *
 * For example, in `['containers'].map(list, {'path': '/spec/' + list}).map(item, JSONPatch{path: item.path})`, the
 * path of the patch is found to be `/spec/containers`.
 */
import { children, dottedNameOf, type Expr, isSelecting, selectionOf } from '#engine/cel';
import { escapeToken } from '#engine/jsonpatch';
import type { PossibleKeys } from '../lookups/possible-keys.ts';
import { ANY_STEPS, type Path } from './paths.ts';
import { nameOfVariableRead } from './reads.ts';

/** One form that the value of an expression can have. `node` is the expression that makes it. */
export type BuiltValue = { readonly node: Expr } & (
  | /** In `pattern`, `*` is one computed step of a JSON Pointer, and `**` any text. */
  { readonly kind: 'string'; readonly pattern: string }
  | { readonly kind: 'list'; readonly items: Alternatives }
  /** A struct or a map. `absent` are the names of the fields that are missing by the conditions around it. */
  | { readonly kind: 'record'; readonly members: readonly Member[]; readonly absent: readonly string[] }
  /** A field of `object`. */
  | { readonly kind: 'field'; readonly path: Path }
  | { readonly kind: 'unknown' }
);

export interface Member {
  /** `*` if it is computed. */
  readonly key: string;
  readonly values: Alternatives;
}

/** The values that an expression can have. Empty for `optional.none()`. An optional counts as its value. */
export type Alternatives = readonly BuiltValue[];

export type BuiltRecord = Extract<BuiltValue, { readonly kind: 'record' }>;

interface Scope {
  readonly locals: ReadonlyMap<string, Alternatives>;
  readonly absent: readonly string[];
}

type Call = Extract<Expr, { readonly kind: 'call' }>;

/** Their result is one of their operands. */
const PASSING: ReadonlySet<string> = new Set(['dyn', 'or', 'orValue', 'value']);
/** Each conditional can double the alternatives of a value. */
const MAX_ALTERNATIVES = 64;

export class BuiltValues {
  readonly #variables = new Map<string, Alternatives>();
  readonly #definitions = new Map<string, Expr>();
  readonly #absent: readonly string[];
  readonly #keys: PossibleKeys | undefined;
  #patches: BuiltRecord[] = [];

  /** `matchConditions` are those of the policy, which hold wherever it runs. `keys` knows its params, if they are fixed. */
  constructor(matchConditions: readonly Expr[], keys?: PossibleKeys) {
    this.#keys = keys;
    this.#absent = matchConditions.flatMap((condition) => absentFields(condition, true, new Map()));
  }

  /**
   * Takes the expressions of one policy, its variables first and with their names. Returns what the expression can be,
   * and the `JSONPatch{…}` literals in it.
   */
  add(expr: Expr, variable?: string): { readonly values: Alternatives; readonly patches: readonly BuiltRecord[] } {
    this.#patches = [];
    this.#keys?.add(expr, variable);
    const values = this.#follow(expr, { locals: new Map(), absent: this.#absent });
    if (variable !== undefined) {
      this.#variables.set(variable, values);
      this.#definitions.set(variable, expr);
    }
    return { values, patches: this.#patches };
  }

  #follow(node: Expr, scope: Scope): Alternatives {
    const followed = [...new Set(this.#valuesOf(node, scope))];
    const values = followed.some(({ kind }) => kind === 'unknown') ? (this.#fromParams(node) ?? followed) : followed;
    return values.length > MAX_ALTERNATIVES ? unknown(node) : values;
  }

  /** The strings that the variable of a loop takes from the params, as in `params.data.keys.split(',').map(key, …)`. */
  #fromParams(node: Expr): Alternatives | undefined {
    const isLoopVariable = node.kind === 'ident' && node.name !== '@result';
    const keys = isLoopVariable ? this.#keys?.of(node) : undefined;
    return keys?.map((pattern) => ({ kind: 'string', node, pattern }));
  }

  /** A turn of `transformMap` adds a key, and one of `transformMapEntry` a map. */
  #inserted(node: Call, [earlier = [], key = [], values]: readonly Alternatives[]): Alternatives {
    if (!values) return [...earlier, ...key];
    return [
      ...earlier,
      { kind: 'record', node, members: possibleStringsOf(key).map((name) => ({ key: name, values })), absent: [] },
    ];
  }

  #valuesOf(node: Expr, scope: Scope): Alternatives {
    const follow = (child: Expr): Alternatives => this.#follow(child, scope);

    switch (node.kind) {
      case 'const':
        return typeof node.value === 'string' ? [{ kind: 'string', node, pattern: node.value }] : unknown(node);
      case 'ident':
        return (
          scope.locals.get(node.name) ?? (node.name === 'object' ? [{ kind: 'field', node, path: [] }] : unknown(node))
        );
      case 'select': {
        const isVariable = dottedNameOf(node.operand) === 'variables' && !scope.locals.has('variables');
        const values = isVariable ? this.#variables.get(node.field) : selected(follow(node.operand), node.field, node);
        return values && !node.test ? values : unknown(node);
      }
      case 'list':
        return [{ kind: 'list', node, items: node.elements.flatMap(follow) }];
      case 'map': {
        const members = node.entries.flatMap((entry) => {
          const values = follow(entry.value);
          return possibleStringsOf(follow(entry.key)).map((key) => ({ key, values }));
        });
        return [{ kind: 'record', node, members, absent: scope.absent }];
      }
      case 'struct': {
        const members = node.fields.map(({ name, value }) => ({ key: name, values: follow(value) }));
        const record: BuiltRecord = { kind: 'record', node, members, absent: scope.absent };
        if (node.type === 'JSONPatch') this.#patches.push(record);
        return [record];
      }
      case 'call':
        if (node.name === 'cel.@mapInsert' && this.#keys) return this.#inserted(node, children(node).map(follow));
        return node.name === '_?_:_' ? this.#conditional(node, scope) : resultOf(node, children(node).map(follow));
      case 'comprehension':
        return this.#comprehension(node, scope);
    }
  }

  #conditional({ args: [condition, ...branches] }: Call, scope: Scope): Alternatives {
    if (!condition) return [];

    this.#follow(condition, scope);
    return branches.flatMap((branch, index) => {
      const absent = [...scope.absent, ...absentFields(condition, index === 0, this.#definitions)];
      return this.#follow(branch, { ...scope, absent });
    });
  }

  #comprehension(node: Extract<Expr, { readonly kind: 'comprehension' }>, scope: Scope): Alternatives {
    const first = this.#follow(node.init, scope);
    const range = this.#follow(node.range, scope);

    // With one variable, a loop over a map gets its keys.
    const items = range.flatMap((value) =>
      value.kind === 'record' && !node.variable2 ? unknown(node) : selected([value], '*', node),
    );
    const turn = new Map(scope.locals)
      .set(node.accumulator, first)
      .set(node.variable, unknown(node))
      .set(node.variable2 ?? node.variable, items);

    // INVARIANT: macros only append to their accumulator, so one turn stands for all.
    const last = [...first, ...this.#follow(node.step, { ...scope, locals: turn })];
    return this.#follow(node.result, { ...scope, locals: new Map(scope.locals).set(node.accumulator, last) });
  }
}

export function memberValues(members: readonly Member[], key: string): Alternatives {
  return members.flatMap((member) => ([member.key, key].includes('*') || member.key === key ? member.values : []));
}

/** Returns the pattern of a string. Other values get the pattern that matches every text. */
export function stringPatternOf(value: BuiltValue): string {
  return value.kind === 'string' ? value.pattern : ANY_STEPS;
}

/** The strings that a value can be, with `*` for one that is computed. */
export function possibleStringsOf(values: Alternatives): readonly string[] {
  return [...new Set(values.map(stringPatternOf).map((pattern) => (pattern.includes('*') ? '*' : pattern)))];
}

function unknown(node: Expr): Alternatives {
  return [{ kind: 'unknown', node }];
}

/** The values at a key or an index. The key `*` gives all. */
function selected(values: Alternatives, key: string, node: Expr): Alternatives {
  return values.flatMap((value): Alternatives => {
    if (value.kind === 'record') return memberValues(value.members, key);
    if (value.kind === 'list') return value.items;
    return value.kind === 'field' ? [{ kind: 'field', node, path: [...value.path, key] }] : unknown(node);
  });
}

/** `operands` begin with the target of a method. */
function resultOf(node: Call, operands: readonly Alternatives[]): Alternatives {
  const [first = [], second = []] = operands;
  const name = node.target && dottedNameOf(node.target) === 'optional' ? `optional.${node.name}` : node.name;
  const strings = (patterns: readonly string[]): Alternatives =>
    [...new Set(patterns)].map((pattern) => ({ kind: 'string', node, pattern }));

  if (PASSING.has(name)) return operands.flat();
  if (isSelecting(name)) return possibleStringsOf(second).flatMap((key) => selected(first, key, node));

  switch (name) {
    case 'optional.none':
    case 'optional.of':
    case 'optional.ofNonZeroValue':
      return second;
    case 'cel.@mapInsert':
      return [{ kind: 'record', node, members: [{ key: '*', values: unknown(node) }], absent: [] }];
    case 'escapeKey':
      return strings(possibleStringsOf(operands.at(-1) ?? []).map(escapeToken));
    case 'string':
      // In a JSON Pointer it converts an index, unless it gets a field of an object or a param.
      return first.flatMap((value) => (value.kind === 'string' || selectionOf(value.node) ? value : strings(['*'])));
    case 'format':
      return strings(first.map((value) => stringPatternOf(value).replaceAll('%d', '*').replace(/%.*/s, ANY_STEPS)));
    case 'flatten': {
      const items = selected(first, '*', node).flatMap((item) => (item.kind === 'list' ? item.items : item));
      const isKnown = node.args.length === 0 && items.every(({ kind }) => kind !== 'field');
      return isKnown ? [{ kind: 'list', node, items }] : unknown(node);
    }
    case '_+_':
      if ([...first, ...second].some(({ kind }) => kind === 'list'))
        return [{ kind: 'list', node, items: selected([...first, ...second], '*', node) }];
      if ([...first, ...second].some(({ kind }) => kind === 'string'))
        return strings(first.flatMap((start) => second.map((end) => stringPatternOf(start) + stringPatternOf(end))));
      return unknown(node);
    default:
      return unknown(node);
  }
}

/** The fields that `has(a.b)` or `a.?b.hasValue()` has found missing, if the condition has this result. */
function absentFields(condition: Expr, result: boolean, variables: ReadonlyMap<string, Expr>): readonly string[] {
  const name = nameOfVariableRead(condition);
  if (name !== undefined) {
    const definition = variables.get(name);
    return definition
      ? absentFields(definition, result, new Map([...variables].filter(([other]) => other !== name)))
      : [];
  }

  if (condition.kind === 'select') return condition.test && !result ? [condition.field] : [];
  if (condition.kind !== 'call') return [];
  if (condition.name === 'hasValue') {
    const field = condition.target && selectionOf(condition.target)?.field;
    return field && !result ? [field] : [];
  }
  if (condition.name === '!_') return condition.args.flatMap((operand) => absentFields(operand, !result, variables));
  if (condition.name !== '_&&_' && condition.name !== '_||_') return [];

  // If one operand is enough for the result, each must be such a test, as in `has(a.b) && has(a.b.c)`.
  const found = condition.args.map((operand) => absentFields(operand, result, variables));
  const isOneEnough = result === (condition.name === '_||_');
  return isOneEnough && found.some((fields) => fields.length === 0) ? [] : found.flat();
}
