/** The planner: makes a step, a closure, of each node of stored code, the most specific one that its operands allow. */
import { interned, unbounded } from '#engine/values';
import type { Dialect } from '../dialect.ts';
import { celGoType, genericGoType } from '../values/type-name.ts';
import { CelError, CelMap, Optional, TypeValue, type Value } from '../values/values.ts';
import { listLiteral, mapLiteral, type Structs, structLiteral } from './aggregate-literals.ts';
import { attributeStep, type Qualifier, qualified } from './attribute.ts';
import { type BuiltinOptions, builtinCall } from './builtin-calls.ts';
import { callCost, callStep, candidateOverloads, dispatch, type FunctionTable, specialized } from './calls.ts';
import {
  AST_VERSION,
  type Code,
  malformed,
  OP,
  PlanError,
  pairs,
  readCodeText,
  readConstant,
  readIndexes,
  readList,
  readOverload,
} from './code.ts';
import {
  collector,
  comprehension,
  counter,
  entryInserter,
  inserter,
  type LoopSlots,
  orEmptyList,
  quantifier,
} from './comprehension.ts';
import { chargeUnits, type Step, type TypedData } from './frame.ts';
import { type MacroShape, macroShape } from './macro-shapes.ts';
import { concatenationStep, logicalStep } from './operator-steps.ts';
import { type Planned, plannedStep, stepOf } from './planned.ts';
import { isKey } from './qualify.ts';
import { optionalOrStep, UNARY } from './standard-functions.ts';

export interface ProgramOptions {
  /** The names of the variables, in the order of their values in an evaluation. */
  readonly slots: readonly string[];
  readonly functions: FunctionTable;
  readonly structs: Structs;
  /** The rules of a newer cel-go than 0.26. */
  readonly dialect?: Dialect;
  /** Absent when the host has no such data, or holds it as plain lists and maps. */
  readonly typedData?: TypedData;
  /**
   * Whether to compile constant patterns now, so that a faulty one is an error of the program. Otherwise each is
   * compiled at its first use.
   */
  readonly verify?: boolean;
}

/** The deepest nesting of stored code that is accepted. */
const MAX_DEPTH = 1_000;

export interface PlannedCode {
  readonly run: Step;
  readonly locals: number;
  /** The steps that an evaluation takes, whatever the data. */
  readonly steps: number;
}

/** Plans stored code. Throws a `PlanError` for code that cannot become a program. */
export function planCode(code: unknown, options: ProgramOptions): PlannedCode {
  if (!Array.isArray(code) || code.length !== 2)
    throw new PlanError('expression code is not a pair of version and tree');
  const [version, root]: readonly Code[] = code as readonly Code[];
  if (version !== AST_VERSION)
    throw new PlanError(`expression code has version \`${String(version)}\`, not ${AST_VERSION}`);
  const planner = new Planner(options);
  const run = planner.step(planner.node(root));
  return { run, locals: planner.locals, steps: planner.nodes };
}

/** A name that a comprehension declares. */
interface Local {
  readonly name: string;
  readonly index: number;
  /** Gives the value of a name that `optMap` and the like bind, when the name is first read. */
  readonly init?: Step;
}

/** The index of an accumulator without a local: the macro's own loop holds it, and no part of a macro reads it. */
const UNREADABLE = -1;

/** Conversions of constants that are evaluated when the program is built, as in cel-go. */
const FOLDED: ReadonlySet<string> = new Set('int uint double bool string bytes timestamp duration dyn type'.split(' '));

class Planner {
  locals = 0;
  nodes = 0;
  readonly #options: ProgramOptions;
  readonly #dialect: Dialect;
  readonly #builtin: BuiltinOptions;
  readonly #scope: Local[] = [];
  #depth = 0;

  constructor(options: ProgramOptions) {
    this.#options = options;
    this.#dialect = options.dialect ?? {};
    const { typedData, verify = false } = options;
    this.#builtin = { dialect: this.#dialect, hasTypedData: typedData !== undefined, verify };
  }

  step(planned: Planned): Step {
    return stepOf(planned, this.#dialect);
  }

  #child(code: Code | undefined): Step {
    return this.step(this.node(code));
  }

  node(code: Code | undefined): Planned {
    if (!Array.isArray(code)) throw malformed(code);
    this.nodes++;
    if (++this.#depth > MAX_DEPTH) throw new PlanError('expression code nests too deeply');
    try {
      return this.#node(code as readonly Code[]);
    } finally {
      this.#depth--;
    }
  }

  #node(code: readonly Code[]): Planned {
    switch (code[0]) {
      case OP.const:
        return { kind: 'const', value: readConstant(code[1]) };
      case OP.ident:
        return this.#ident(readCodeText(code[1]));
      case OP.type:
        return { kind: 'const', value: this.#type(readCodeText(code[1])) };
      case OP.select:
        return this.#qualify(this.node(code[1]), { key: readCodeText(code[2]), optional: false, test: false });
      case OP.has:
        return this.#qualify(this.node(code[1]), { key: readCodeText(code[2]), optional: false, test: true });
      case OP.call:
        return this.#call(readCodeText(code[1]), readOverload(code[2]), code.slice(3), false);
      case OP.method:
        return this.#call(readCodeText(code[1]), readOverload(code[2]), code.slice(3), true);
      case OP.list:
        return this.#list(readList(code[1]), readIndexes(code[2]));
      case OP.map:
        return this.#map(readList(code[1]), readIndexes(code[2]));
      case OP.struct:
        return this.#struct(readCodeText(code[1]), readList(code[2]), readIndexes(code[3]));
      case OP.comprehension:
        return this.#comprehension(code);
      default:
        throw malformed(code);
    }
  }

  /** A leading dot skips the names of macros. */
  #ident(written: string): Planned {
    const isGlobal = written.startsWith('.');
    const name = isGlobal ? written.slice(1) : written;
    for (let index = isGlobal ? -1 : this.#scope.length - 1; index >= 0; index--) {
      const local = this.#scope[index] as Local;
      if (local.name !== name) continue;
      if (local.index === UNREADABLE)
        throw new PlanError(`expression code reads the accumulator \`${name}\` of a loop`);
      return { kind: 'attribute', base: { kind: 'local', index: local.index, init: local.init }, qualifiers: [] };
    }
    const slot = this.#options.slots.indexOf(name);
    if (slot < 0) throw new PlanError(`expression code reads the unknown variable \`${name}\``);
    return { kind: 'attribute', base: { kind: 'variable', slot, name }, qualifiers: [] };
  }

  #type(name: string): TypeValue {
    if (!this.#options.functions.typeNames.has(name)) throw new PlanError(`reference to undefined type: ${name}`);
    return new TypeValue(name);
  }

  #qualify(operand: Planned, qualifier: Qualifier): Planned {
    if (operand.kind === 'attribute' && operand.qualifiers.at(-1)?.test !== true) return qualified(operand, qualifier);
    return { kind: 'attribute', base: { kind: 'relative', run: this.step(operand) }, qualifiers: [qualifier] };
  }

  #call(name: string, id: string | undefined, codes: readonly Code[], method: boolean): Planned {
    if (name === '_&&_' || name === '_||_') return this.#logical(name, codes);
    if (name === '_+_' && id === 'add_string' && codes.length === 2) return this.#concatenation(codes);
    const args = codes.map((code) => this.node(code));
    switch (name) {
      case '_?_:_':
        return this.#ternary(args);
      case '_[_]':
      case '_[?_]':
      case '_?._':
        return this.#index(args, name !== '_[_]');
      case 'or':
      case 'orValue':
        if (method && args.length === 2) {
          const fallback = args[1]?.kind === 'const' ? args[1].value : this.#at(args, 1);
          return plannedStep(optionalOrStep(this.#at(args, 0), fallback, name, this.#dialect));
        }
        break;
      case 'optional.none':
        if (args.length === 0) return plannedStep(noneStep);
        break;
    }
    return (
      this.#folded(name, args) ??
      builtinCall({ name, id, args, method }, this.#builtin) ??
      this.#libraryCall(name, id, args)
    );
  }

  #at(args: readonly Planned[], index: number): Step {
    const arg = args[index];
    if (!arg) throw new PlanError('expression code has a call with too few arguments');
    return this.step(arg);
  }

  /** The value of a conversion of a constant. If it fails, the program cannot be built. */
  #folded(name: string, args: readonly Planned[]): Planned | undefined {
    const [arg] = args;
    if (args.length !== 1 || arg?.kind !== 'const' || !FOLDED.has(name)) return undefined;
    const work = unbounded();
    const known = UNARY.get(name);
    const value = known
      ? known(arg.value, work)
      : dispatch(name, candidateOverloads(this.#options.functions, name, undefined, 1), [arg.value], [arg.value], work);
    if (value instanceof CelError) throw new PlanError(value.message);
    return { kind: 'const', value };
  }

  #libraryCall(name: string, id: string | undefined, args: readonly Planned[]): Planned {
    const table = this.#options.functions;
    if (name === 'cel.@mapInsert') throw new PlanError('expression code inserts into a map outside of a comprehension');
    const found = candidateOverloads(table, name, id, args.length);
    if (found.length === 0) throw new PlanError(`expression code calls the unknown function \`${name}\``);
    const constants = args.map((arg) => (arg.kind === 'const' ? arg.value : undefined));
    const { rows, precompiled } = specialized(found, constants, this.#options.verify === true);
    const cost = callCost(table, name, id, rows);
    const steps = args.map((arg) => this.step(arg));
    const slot = found[0]?.overload.slot;
    if (slot !== undefined) {
      const index = this.#options.slots.indexOf(slot);
      steps.push((frame) => frame.vars[index] ?? null);
    }
    return plannedStep(
      callStep({ name, rows, args: steps, constants, cost, resolved: id !== undefined, precompiled }, this.#dialect),
    );
  }

  #logical(name: string, codes: readonly Code[]): Planned {
    const terms: Step[] = [];
    const collect = (code: Code): void => {
      if (Array.isArray(code) && code[0] === OP.call && code[1] === name)
        for (const inner of code.slice(3)) collect(inner);
      else terms.push(this.#child(code));
    };
    for (const code of codes) collect(code);
    return plannedStep(logicalStep(terms, name === '_||_'));
  }

  /** `a + b + c` of strings, which is stored as `(a + b) + c`. */
  #concatenation(codes: readonly Code[]): Planned {
    const parts: Planned[] = [];
    const collect = (code: Code | undefined): void => {
      if (
        Array.isArray(code) &&
        code[0] === OP.call &&
        code[1] === '_+_' &&
        code[2] === 'add_string' &&
        code.length === 5
      ) {
        collect(code[3]);
        parts.push(this.node(code[4]));
      } else parts.push(this.node(code));
    };
    collect(codes[0]);
    parts.push(this.node(codes[1]));
    const constants = parts.map((part) =>
      part.kind === 'const' && typeof part.value === 'string' ? part.value : undefined,
    );
    return plannedStep(
      concatenationStep(
        parts.map((part) => this.step(part)),
        constants,
        this.#dialect,
      ),
    );
  }

  #ternary(args: readonly Planned[]): Planned {
    const [, yes, no] = args;
    if (!yes || !no) throw new PlanError('expression code has a ternary without its branches');
    const branch = (planned: Planned): Step =>
      planned.kind === 'attribute' ? attributeStep(planned, false, this.#dialect) : this.step(planned);
    const base = { kind: 'ternary', condition: this.#at(args, 0), yes: branch(yes), no: branch(no) } as const;
    return { kind: 'attribute', base, qualifiers: [] };
  }

  #index(args: readonly Planned[], optional: boolean): Planned {
    const [operand, key] = args;
    if (!operand || !key) throw new PlanError('expression code has an index without its key');
    if (key.kind === 'const' && !isKey(key.value)) {
      const type = this.#dialect.genericCollections ? genericGoType(key.value, true) : celGoType(key.value);
      throw new PlanError(`invalid qualifier type: ${type}`);
    }
    return this.#qualify(operand, { key: this.#key(key), optional, test: false, constructed: key.kind === 'step' });
  }

  /** The key of an index. An attribute as a key only charges for its qualifiers. */
  #key(key: Planned): Value | Step {
    if (key.kind === 'const') return key.value;
    return key.kind === 'attribute' ? attributeStep(key, false, this.#dialect) : this.step(key);
  }

  #list(codes: readonly Code[], optional: ReadonlySet<number>): Planned {
    const elements = codes.map((code) => this.node(code));
    if (optional.size === 0 && elements.every((element) => element.kind === 'const')) {
      return { kind: 'const', value: elements.map((element) => element.value) };
    }
    return plannedStep(
      listLiteral(
        elements.map((element) => this.step(element)),
        optional,
        this.#dialect,
      ),
    );
  }

  #map(codes: readonly Code[], optional: ReadonlySet<number>): Planned {
    const parts = codes.map((code) => this.node(code));
    if (optional.size === 0 && parts.every((part) => part.kind === 'const')) {
      return { kind: 'const', value: new CelMap(pairs(parts.map((part) => part.value))) };
    }
    return plannedStep(mapLiteral(pairs(parts.map((part) => this.step(part))), optional, this.#dialect));
  }

  #struct(type: string, codes: readonly Code[], optional: ReadonlySet<number>): Planned {
    const fields = pairs(codes).map(([name, code]) => [interned(readCodeText(name)), this.#child(code)] as const);
    return plannedStep(structLiteral(type, fields, optional, this.#options.structs, this.#dialect));
  }

  #comprehension(code: readonly Code[]): Planned {
    const [, range, variable, second, accumulator, init, , , result] = code;
    const name = readCodeText(accumulator);
    const shape = macroShape(code);
    if (shape?.kind === 'binding') return this.#binding(name, init, result);
    const slots: LoopSlots = {
      variable: this.locals++,
      variable2: second === 0 ? undefined : this.locals++,
      accumulator: this.locals++,
      steps: 0,
    };
    const over = this.#dialect.emptyLoops ? orEmptyList(this.#child(range)) : this.#child(range);
    const variables: Local[] = [{ name: readCodeText(variable), index: slots.variable }];
    if (slots.variable2 !== undefined) variables.push({ name: readCodeText(second), index: slots.variable2 });
    const before = this.nodes;
    const loop = shape
      ? this.#within([{ name, index: UNREADABLE }, ...variables], () => this.#loop(shape, over, slots))
      : this.#generalLoop(code, over, slots, variables);
    slots.steps = this.nodes - before;
    return plannedStep(loop);
  }

  #generalLoop(code: readonly Code[], over: Step, slots: LoopSlots, variables: readonly Local[]): Step {
    const [, , , , name, init, condition, step, result] = code;
    const accumulated = { name: readCodeText(name), index: slots.accumulator };
    const initial = this.#child(init);
    const [goesOn, next] = this.#within(
      [accumulated, ...variables],
      () => [this.#child(condition), this.#child(step)] as const,
    );
    const final = this.#within([accumulated], () => this.#child(result));
    return comprehension(over, slots, initial, goesOn, next, final);
  }

  #within<T>(locals: readonly Local[], plan: () => T): T {
    this.#scope.push(...locals);
    const planned = plan();
    this.#scope.splice(-locals.length);
    return planned;
  }

  /** A name for a value. The value is evaluated when the body first reads the name. */
  #binding(name: string, init: Code | undefined, body: Code | undefined): Planned {
    const index = this.locals++;
    const value = this.#child(init);
    const inner = this.#within([{ name, index, init: value }], () => this.#child(body));
    return plannedStep((frame) => {
      frame.locals[index] = undefined;
      return inner(frame);
    });
  }

  #loop(shape: Exclude<MacroShape, { kind: 'binding' }>, over: Step, slots: LoopSlots): Step {
    switch (shape.kind) {
      case 'quantifier':
        return quantifier(over, slots, this.#child(shape.predicate), shape.absorbing);
      case 'counter':
        return counter(over, slots, this.#child(shape.predicate), this.#dialect);
      case 'append': {
        const filter = this.#optional(shape.filter);
        const element = this.node(shape.element);
        return collector(over, slots, filter, this.step(element), element.kind === 'const', this.#dialect);
      }
      case 'insert': {
        const filter = this.#optional(shape.filter);
        const key = this.#child(shape.key);
        if (shape.value === undefined) return entryInserter(over, slots, filter, key, this.#dialect);
        return inserter(over, slots, filter, key, this.#child(shape.value), this.#dialect);
      }
    }
  }

  #optional(code: Code | undefined): Step | undefined {
    return code === undefined ? undefined : this.#child(code);
  }
}

const noneStep: Step = (frame) => {
  chargeUnits(frame, 1);
  return Optional.none;
};

/** `@not_strictly_false`: an error counts as true. */
