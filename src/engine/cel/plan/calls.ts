/** Calls of library functions: which overloads a call can take, what it costs, and how its arguments are evaluated. */
import { unbounded, type Work } from '#engine/values';
import type { Dialect } from '../dialect.ts';
import { type CallCost, type Library, type Overload, overloadsIn } from '../library/library.ts';
import type { HostEquality } from '../values/equality.ts';
import { unsupported } from '../values/no-overload.ts';
import { countReading } from '../values/size.ts';
import { typeName } from '../values/type-name.ts';
import { TYPE_NAMES } from '../values/types.ts';
import { CelError, type Result, type Value } from '../values/values.ts';
import { PlanError } from './code.ts';
import { charge, hostEqualityOf, type Step } from './frame.ts';
import { type SignatureGuard, signatureGuard } from './signature-guard.ts';
import { withUnreadableStructs } from './typed-slices.ts';

/** The functions that programs can call, with the rules for their costs. */
export interface FunctionTable {
  /** All overloads of a function. Their guards are created when the function is first looked up. */
  callables(name: string): readonly Callable[];
  readonly costs: ReadonlyMap<string, CallCost>;
  /** The overloads of all dialects. */
  readonly overloadIds: ReadonlySet<string>;
  /** The names of types that are values. */
  readonly typeNames: ReadonlySet<string>;
}

/** An overload that is ready to be called. */
export interface Callable {
  readonly overload: Overload;
  readonly arity: number;
  readonly fits: SignatureGuard;
  /** Whether its own cost has priority over the rules by name. */
  readonly costFirst: boolean;
}

interface Row {
  readonly overload: Overload;
  readonly costFirst: boolean;
}

export function functionTable(libraries: readonly Library[], dialect: Dialect = {}): FunctionTable {
  const rows = new Map<string, Row[]>();
  const costs = new Map<string, CallCost>();
  for (const library of libraries) {
    const { overloadCostsFirst: costFirst = false, costs: byName = {} } = library;
    for (const overload of overloadsIn(library, dialect)) {
      const named = rows.get(overload.name);
      if (named) named.push({ overload, costFirst });
      else rows.set(overload.name, [{ overload, costFirst }]);
    }
    if (!dialect.flatLibraryCosts) for (const [name, cost] of Object.entries(byName)) costs.set(name, cost);
  }
  const ready = new Map<string, readonly Callable[]>();
  const callables = (name: string): readonly Callable[] => {
    const known =
      ready.get(name) ?? (rows.get(name) ?? []).map((row) => Object.assign(overloadGuard(row.overload), row));
    ready.set(name, known);
    return known;
  };
  const typeNames = new Set([...TYPE_NAMES.keys(), ...libraries.flatMap((library) => library.typeNames ?? [])]);
  const overloadIds = new Set(libraries.flatMap(({ overloads }) => overloads.map(({ id }) => id)));
  return { callables, costs, overloadIds, typeNames };
}

/**
 * The overloads that a call can take: the resolved one, or all with that number of arguments, also where only another dialect has the
 * resolved one. None for an id that no dialect has.
 */
export function candidateOverloads(
  table: FunctionTable,
  name: string,
  id: string | undefined,
  arity: number,
): readonly Callable[] {
  const rows = table.callables(name).filter((row) => row.arity === arity);
  const resolved = rows.filter((row) => row.overload.id === id);
  return resolved.length === 0 && (id === undefined || table.overloadIds.has(id)) ? rows : resolved;
}

/**
 * What a call costs, by the first rule that applies: the overload's when it has priority, the one by name, the
 * overload's, 1.
 */
export function callCost(
  table: FunctionTable,
  name: string,
  id: string | undefined,
  rows: readonly Callable[],
): CallCost {
  const byName = table.costs.get(name);
  const [row] = id === undefined ? [] : rows;
  const own = row?.overload.cost;
  return (args, result, _overload, work) => {
    if (own && row?.costFirst) return own(args, result, id, work) ?? 1;
    return byName?.(args, result, id, work) ?? own?.(args, result, id, work) ?? 1;
  };
}

function overloadGuard(overload: Overload): { readonly arity: number; readonly fits: SignatureGuard } {
  const { arity, fits } = signatureGuard(overload.signature);
  if (overload.guard === 'none') return { arity, fits: () => true };
  return { arity, fits: overload.guard === 'list' ? ([target]) => Array.isArray(target) : fits };
}

/** The steps of parsing a character. */
const PARSED = 4;

/** Calls the first overload that fits the arguments. The work of reading constant arguments is not counted. */
export function dispatch(
  name: string,
  rows: readonly Callable[],
  args: readonly Value[],
  constants: readonly (Value | undefined)[],
  work: Work,
  host?: HostEquality,
): Result {
  for (const { fits, overload } of rows) {
    if (!fits(args)) continue;
    for (let index = 0; index < args.length; index++) {
      const value = args[index] as Value;
      if (constants[index] !== undefined) continue;
      if (typeof value === 'string' && !overload.scans) work.spend(value.length * PARSED);
      else countReading(value, work);
    }
    const run = (host && overload.runWith?.(host)) ?? overload.run;
    return run.apply(work, args as Value[]);
  }
  if (rows[0]?.overload.guard === 'list') return unsupported(name, args[0] as Value);
  return new CelError(`no such overload: ${name}(${args.map(typeName).join(', ')})`);
}

/**
 * The overloads specialized for constant arguments, for example with a compiled pattern. With `verify` that happens
 * now, and a fault is a `PlanError`; otherwise it happens at the first call.
 */
export function specialized(
  rows: readonly Callable[],
  constants: readonly (Value | undefined)[],
  verify: boolean,
): { readonly rows: readonly Callable[]; readonly precompiled: boolean } {
  let precompiled = false;
  const prepared = rows.map((row) => {
    const { specialize, replacedByPattern } = row.overload;
    if (!specialize) return row;
    const replaced = replacedByPattern === true && typeof constants[1] === 'string';
    precompiled ||= replaced;
    const run = verify
      ? verified(specialize(constants, unbounded()))
      : lazily((work) => specialize(constants, work), row.overload.run);
    if (!run) return row;
    return { ...row, overload: { ...row.overload, run }, fits: replaced ? () => true : row.fits };
  });
  return { rows: prepared, precompiled };
}

type Run = Overload['run'];

function verified(run: Run | CelError | undefined): Run | undefined {
  if (run instanceof CelError) throw new PlanError(run.message);
  return run;
}

function lazily(prepare: (work: Work) => Run | CelError | undefined, general: Run): Run {
  let run: Run | undefined;
  return function (...args) {
    if (!run) {
      const prepared = prepare(this);
      if (prepared instanceof CelError) return prepared;
      run = prepared ?? general;
    }
    return run.apply(this, args);
  };
}

/** A call of library functions whose arguments are planned. */
export interface PlannedCall {
  readonly name: string;
  readonly rows: readonly Callable[];
  readonly args: readonly Step[];
  /** The values of constant arguments; `undefined` for others. */
  readonly constants: readonly (Value | undefined)[];
  readonly cost: CallCost;
  /** Whether the checker knew the overload. */
  readonly resolved: boolean;
  readonly precompiled: boolean;
}

/**
 * Plans a call. In cel-go the kind of the call decides what an error in an argument does. Most calls with one or two
 * arguments evaluate all of them and cost as usual. Other calls end at the first error, and cost nothing unless it was
 * the last argument. With `freeErrors`, every call ends at the first error and costs nothing.
 */
export function callStep(
  { name, rows, args, constants, cost, resolved, precompiled }: PlannedCall,
  { freeErrors, unconvertedSlices }: Dialect,
): Step {
  const unresolved = !resolved && rows.every((row) => row.overload.guard === undefined);
  const stopEarly = args.length > 2 || unresolved || precompiled || rows.some((row) => row.overload.variadic);
  const losesStructs = unconvertedSlices && rows.some((row) => row.overload.copiesSlice);
  const compares = rows.some((row) => row.overload.runWith);
  const last = args.length - 1;
  return (frame) => {
    const { work } = frame;
    const values = new Array<Result>(last + 1);
    let failed: CelError | undefined;
    for (let index = 0; index <= last; index++) {
      const value = constants[index] ?? (args[index] as Step)(frame);
      values[index] = value;
      if (!(value instanceof CelError)) continue;
      if (freeErrors || (stopEarly && index < last)) return value;
      failed ??= value;
    }
    const host = compares ? hostEqualityOf(frame) : undefined;
    const result = failed ?? dispatch(name, rows, values as Value[], constants, work, host);
    countReading(result, work);
    charge(frame, cost(values as readonly Value[], result, undefined, work) ?? 1);
    return losesStructs ? withUnreadableStructs(name, values[0] as Value, result, frame) : result;
  };
}
