/** The type checker: types for every node, names resolved, and the overloads that each call can take. */
import type { Fault, Issue } from '../issues.ts';
import type { Call, Comprehension, Expr, List, MapExpr, ParsedExpr, Select, Struct } from '../syntax/ast.ts';
import { typeName } from '../values/type-name.ts';
import {
  BOOL,
  type CelType,
  DYN,
  ERROR,
  INT,
  isOptional,
  listType,
  mapType,
  optionalType,
  paramType,
  STRING,
  sameType,
  TYPE_NAMES,
  typeType,
} from '../values/types.ts';
import {
  assign,
  instantiate,
  isDynOrError,
  mostGeneral,
  type Substitution,
  substituteTypeParams,
} from './assignability.ts';
import type { DeclaredOverload, Env } from './env.ts';
import { similarNames } from './similar-names.ts';

/** A checked expression: the tree with resolved names, its types, and the overloads that each call can take. */
export interface CheckedExpr {
  readonly source: string;
  readonly expr: Expr;
  readonly type: CelType;
  readonly types: ReadonlyMap<number, CelType>;
  /** Overload ids by call: exactly one when the types decide, several when that is left to the evaluation. */
  readonly overloads: ReadonlyMap<number, readonly string[]>;
  readonly offsets: ReadonlyMap<number, number>;
  /** Whether a selected field is declared without a type: cel-go then fails to store the tree. */
  readonly untyped: boolean;
}

export type CheckResult = { readonly checked: CheckedExpr } | { readonly issues: readonly Issue[] };

/** Checks a parsed expression as cel-go does. Collects all faults. */
export function checkExpression(parsed: ParsedExpr, env: Env): CheckResult {
  const checker = new Checker(parsed, env);
  const expr = checker.check(parsed.expr);
  if (checker.issues.length > 0) return { issues: checker.issues };
  return { checked: checker.finish(expr) };
}

class Checker {
  readonly issues: Issue[] = [];
  readonly #parsed: ParsedExpr;
  readonly #env: Env;
  readonly #types = new Map<number, CelType>();
  readonly #overloads = new Map<number, readonly string[]>();
  readonly #scopes: Map<string, CelType>[] = [];
  readonly #bound: Substitution = new Map();
  #lastParam = 0;
  #untyped = false;

  constructor(parsed: ParsedExpr, env: Env) {
    this.#parsed = parsed;
    this.#env = env;
  }

  finish(expr: Expr): CheckedExpr {
    const types = new Map<number, CelType>();
    for (const [id, type] of this.#types) types.set(id, substituteTypeParams(this.#bound, type, true));
    const { source, offsets } = this.#parsed;
    return {
      source,
      expr,
      type: types.get(expr.id) ?? DYN,
      types,
      overloads: this.#overloads,
      offsets,
      untyped: this.#untyped,
    };
  }

  #report(id: number, fault: Fault): void {
    this.issues.push({ offset: this.#parsed.offsets.get(id), ...fault });
  }

  #undeclared(id: number, name: string, kind: 'name' | 'function' | 'type'): CelType {
    const suggestions = this.#env.dialect.nameSuggestions && { similar: similarNames(name, this.#env) };
    this.#report(id, { code: 'undeclared-reference', name, kind, ...suggestions });
    return ERROR;
  }

  /**
   * Whether `prefix.last` is reported as one misspelt name, like `optional.off`. Otherwise the error is about its first
   * part alone.
   */
  #isMisspelt(prefix: string, last: string): boolean {
    if (!this.#env.dialect.nameSuggestions) return false;
    const parts = prefix.split(/(?<!^)\./);
    const isDeclared = parts.some((_, index) => this.#lookup(parts.slice(0, index + 1).join('.')));
    return !isDeclared && similarNames(`${prefix}.${last}`, this.#env).length > 0;
  }

  #mismatch(id: number, expected: CelType, found: CelType): void {
    this.#report(id, { code: 'type-mismatch', expected, found });
  }

  #freshParam(): string {
    return `_var${this.#lastParam++}`;
  }

  #typeOf(expr: Expr): CelType {
    return this.#types.get(expr.id) ?? ERROR;
  }

  #assign(from: CelType, to: CelType): boolean {
    return assign(this.#bound, [from], [to], this.#env.dialect);
  }

  #set<E extends Expr>(expr: E, type: CelType): E {
    this.#types.set(expr.id, type);
    return expr;
  }

  #current(type: CelType): CelType {
    return substituteTypeParams(this.#bound, type, false);
  }

  check(expr: Expr): Expr {
    switch (expr.kind) {
      case 'const':
        return this.#set(expr, TYPE_NAMES.get(typeName(expr.value)) ?? DYN);
      case 'ident': {
        const found = this.#lookup(expr.name);
        if (!found) return this.#set(expr, this.#undeclared(expr.id, expr.name, 'name'));
        return this.#set(found.name === expr.name ? expr : { ...expr, name: found.name }, found.type);
      }
      case 'select':
        return this.#select(expr);
      case 'call':
        return this.#call(expr);
      case 'list':
        return this.#list(expr);
      case 'map':
        return this.#map(expr);
      case 'struct':
        return this.#struct(expr);
      case 'comprehension':
        return this.#comprehension(expr);
    }
  }

  /**
   * Innermost scope first. The variable of a macro hides all names that begin with it; a leading dot skips such variables, but has no
   * effect in older dialects.
   */
  #lookup(written: string): { name: string; type: CelType } | undefined {
    const name = written.startsWith('.') ? written.slice(1) : written;
    const isGlobal = name !== written && this.#env.dialect.globalNames;
    const dot = name.indexOf('.');
    const root = dot < 0 ? name : name.slice(0, dot);
    const local = this.#scopes.findLast((scope) => scope.has(root))?.get(root);
    if (local && !isGlobal) return root === name ? { name, type: local } : undefined;
    const resolved = local ? `.${name}` : name;
    const variable = this.#env.variables.get(name);
    if (variable) return { name: resolved, type: variable };
    const type = this.#env.typeNames.get(name) ?? this.#env.structs.find(name);
    return type && { name: resolved, type: typeType(type) };
  }

  #select(expr: Select): Expr {
    const qualified = dottedNameOf(expr);
    const found = qualified === undefined ? undefined : this.#lookup(qualified);
    if (found) return this.#set({ kind: 'ident', id: expr.id, name: found.name }, found.type);
    if (qualified !== undefined && this.#isMisspelt(dottedNameOf(expr.operand) ?? '', expr.field))
      return this.#set(expr, this.#undeclared(expr.id, qualified, 'name'));
    const operand = this.check(expr.operand);
    const type = this.#fieldType(expr.id, operand, expr.field, false);
    return this.#set(operand === expr.operand ? expr : { ...expr, operand }, expr.test ? BOOL : this.#current(type));
  }

  #fieldType(id: number, operand: Expr, field: string, optional: boolean): CelType {
    const operandType = this.#current(this.#typeOf(operand));
    const target = isOptional(operandType) ? (operandType.params[0] as CelType) : operandType;
    const type = this.#selected(id, target, field);
    return isOptional(operandType) || optional ? optionalType(type) : type;
  }

  #selected(id: number, target: CelType, field: string): CelType {
    switch (target.kind) {
      case 'map':
        return target.params[1] as CelType;
      case 'struct': {
        const type = this.#env.structs.field(target.name, field);
        if (type) return type;
        if (type === null) {
          this.#untyped = true;
          return DYN;
        }
        this.#report(id, { code: 'undefined-field', field, type: target.name });
        return ERROR;
      }
      case 'param':
        this.#assign(DYN, target);
        return DYN;
      default:
        if (!isDynOrError(target)) this.#report(id, { code: 'no-fields', type: target });
        return DYN;
    }
  }

  #call(expr: Call): Expr {
    if (expr.name === '_?._') return this.#optionalSelect(expr);
    const args = expr.args.map((arg) => this.check(arg));
    if (!expr.target) {
      const name = expr.name.startsWith('.') ? expr.name.slice(1) : expr.name;
      const declared = this.#env.functions.get(name);
      if (!declared) return this.#set(expr, this.#undeclared(expr.id, expr.name, 'function'));
      return this.#resolve(callWith(expr, name, undefined, args), declared);
    }
    const prefix = dottedNameOf(expr.target);
    const qualified = prefix === undefined ? undefined : `${prefix.replace(/^\./, '')}.${expr.name}`;
    const namespaced = qualified === undefined ? undefined : this.#env.functions.get(qualified);
    if (qualified !== undefined && namespaced) {
      return this.#resolve(callWith(expr, qualified, undefined, args), namespaced);
    }
    if (prefix !== undefined && this.#isMisspelt(prefix, expr.name))
      return this.#set(expr, this.#undeclared(expr.id, `${prefix}.${expr.name}`, 'function'));
    const target = this.check(expr.target);
    const declared = this.#env.functions.get(expr.name);
    if (!declared) return this.#set(expr, this.#undeclared(expr.id, expr.name, 'function'));
    return this.#resolve(callWith(expr, expr.name, target, args), declared);
  }

  #optionalSelect(expr: Call): Expr {
    const [operand, field] = expr.args as readonly [Expr, Expr];
    const checked = this.check(operand);
    this.#set(field, STRING);
    const name = field.kind === 'const' && typeof field.value === 'string' ? field.value : '';
    const type = this.#fieldType(expr.id, checked, name, true);
    this.#overloads.set(expr.id, ['select_optional_field']);
    return this.#set(callWith(expr, expr.name, undefined, [checked, field]), this.#current(type));
  }

  #resolve(expr: Call, declared: readonly DeclaredOverload[]): Expr {
    if (expr.name === '_&&_' || expr.name === '_||_') return this.#logical(expr);
    const operands = expr.target ? [expr.target, ...expr.args] : expr.args;
    const types = operands.map((operand) => this.#typeOf(operand));
    let result: CelType | undefined;
    const ids: string[] = [];
    for (const { id, signature } of declared) {
      if (signature.member !== (expr.target !== undefined)) continue;
      const { result: resultType, params } = instantiate(signature, () => this.#freshParam());
      if (!assign(this.#bound, types, params, this.#env.dialect)) continue;
      ids.push(id);
      const type = this.#current(resultType);
      if (!result) result = type;
      else if (result.kind !== 'dyn' && !sameType(type, result)) result = DYN;
    }
    if (!result) {
      const given = types.map((type) => substituteTypeParams(this.#bound, type, true));
      const target = expr.target && given.shift();
      this.#report(expr.id, { code: 'no-overload', name: expr.name, target, args: given });
      return this.#set(expr, ERROR);
    }
    this.#overloads.set(expr.id, ids);
    return this.#set(expr, result);
  }

  #logical(expr: Call): Expr {
    let type = BOOL;
    for (const arg of expr.args) {
      if (this.#assign(this.#typeOf(arg), BOOL)) continue;
      this.#mismatch(arg.id, BOOL, this.#typeOf(arg));
      type = ERROR;
    }
    this.#overloads.set(expr.id, [expr.name === '_&&_' ? 'logical_and' : 'logical_or']);
    return this.#set(expr, type);
  }

  /** The type of an entry's value, which for an optional entry must itself be optional. */
  #unwrapped(value: Expr, optional: boolean): CelType {
    const type = this.#typeOf(value);
    if (!optional) return type;
    const current = this.#current(type);
    if (isOptional(current)) return current.params[0] as CelType;
    if (current.kind !== 'dyn') this.#mismatch(value.id, optionalType(current), current);
    return type;
  }

  /** The common type of elements: dyn when they are mixed, which only the validators report. */
  #join(previous: CelType | undefined, type: CelType): CelType {
    if (!previous) return type;
    return this.#assign(previous, type) ? mostGeneral(previous, type, this.#env.dialect) : DYN;
  }

  #list(expr: List): Expr {
    let element: CelType | undefined;
    const elements = expr.elements.map((item, index) => {
      const checked = this.check(item);
      element = this.#join(element, this.#unwrapped(checked, expr.optional.includes(index)));
      return checked;
    });
    return this.#set({ ...expr, elements }, listType(element ?? paramType(this.#freshParam())));
  }

  #map(expr: MapExpr): Expr {
    let keyType: CelType | undefined;
    let valueType: CelType | undefined;
    const entries = expr.entries.map((entry) => {
      const key = this.check(entry.key);
      keyType = this.#join(keyType, this.#typeOf(key));
      const value = this.check(entry.value);
      valueType = this.#join(valueType, this.#unwrapped(value, entry.optional));
      return { ...entry, key, value };
    });
    const type = mapType(keyType ?? paramType(this.#freshParam()), valueType ?? paramType(this.#freshParam()));
    return this.#set({ ...expr, entries }, type);
  }

  #struct(expr: Struct): Expr {
    const found = this.#lookup(expr.type);
    // The dialects with `globalNames` look only among the types.
    if (!found || (this.#env.dialect.globalNames && found.type.kind !== 'type'))
      return this.#set(expr, this.#undeclared(expr.id, expr.type, 'type'));
    const type = this.#constructed(expr.id, found.name, found.type);
    const fields = expr.fields.map((field) => {
      const value = this.check(field.value);
      const declared = type.kind === 'error' ? ERROR : this.#declaredField(field.id, found.name, field.name);
      const valueType = this.#unwrapped(value, field.optional);
      if (declared === null || !this.#assign(declared, valueType)) {
        const expected = declared ?? undefined;
        this.#report(field.id, { code: 'field-type-mismatch', field: field.name, expected, found: valueType });
      }
      return { ...field, value };
    });
    return this.#set({ ...expr, type: found.name, fields }, type);
  }

  #constructed(id: number, name: string, type: CelType): CelType {
    if (type.kind === 'error') return ERROR;
    if (type.kind !== 'type') {
      this.#report(id, { code: 'not-a-type', type });
      return ERROR;
    }
    const [built = DYN] = type.params;
    if (built.kind === 'struct' || this.#env.structs.find(name)) return built;
    this.#report(id, { code: 'not-a-message-type', type: built });
    return ERROR;
  }

  #declaredField(id: number, type: string, field: string): CelType | null {
    const found = this.#env.structs.field(type, field);
    if (found !== undefined) return found;
    this.#report(id, { code: 'undefined-field', field, type });
    return ERROR;
  }

  #comprehension(expr: Comprehension): Expr {
    const range = this.check(expr.range);
    const init = this.check(expr.init);
    const rangeType = this.#current(this.#typeOf(range));
    const accumulated = this.#typeOf(init);
    this.#scopes.push(new Map([[expr.accumulator, accumulated]]));
    const [first, second] = this.#variableTypes(range, rangeType, expr.variable2 !== undefined);
    const loop = new Map([[expr.variable, first]]);
    if (expr.variable2 !== undefined) loop.set(expr.variable2, second);
    this.#scopes.push(loop);
    const condition = this.check(expr.condition);
    this.#expect(condition, BOOL);
    const step = this.check(expr.step);
    this.#expect(step, accumulated);
    this.#scopes.pop();
    const result = this.check(expr.result);
    this.#scopes.pop();
    return this.#set({ ...expr, range, init, condition, step, result }, this.#current(this.#typeOf(result)));
  }

  #expect(expr: Expr, type: CelType): void {
    if (!this.#assign(type, this.#typeOf(expr))) this.#mismatch(expr.id, type, this.#typeOf(expr));
  }

  #variableTypes(range: Expr, type: CelType, two: boolean): readonly [CelType, CelType] {
    const [first = DYN, second = DYN] = type.params;
    switch (type.kind) {
      case 'list':
        return two ? [INT, first] : [first, DYN];
      case 'map':
        return [first, second];
      case 'dyn':
      case 'error':
      case 'any':
      case 'param':
        this.#assign(DYN, type);
        return [DYN, DYN];
      default:
        this.#report(range.id, { code: 'not-iterable', type });
        return [ERROR, ERROR];
    }
  }
}

function callWith({ id }: Call, name: string, target: Expr | undefined, args: readonly Expr[]): Call {
  return { kind: 'call', id, name, target, args };
}

/** `a.b.c` as one name, if it consists of identifiers and selections only. */
export function dottedNameOf(expr: Expr): string | undefined {
  if (expr.kind === 'ident') return expr.name;
  if (expr.kind !== 'select' || expr.test) return undefined;
  const prefix = dottedNameOf(expr.operand);
  return prefix === undefined ? undefined : `${prefix}.${expr.field}`;
}
