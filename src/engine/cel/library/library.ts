/**
 * Libraries of functions: tables with one row for each overload.
 *
 * The caller counts the work of reading the arguments and of creating the result. Functions that look at values inside
 * their arguments, or do more than read a text, count that themselves: `this` is the work of the review. What compares,
 * searches and prints values requires it.
 */
import type { Work } from '#engine/values';
import type { Dialect } from '../dialect.ts';
import type { HostEquality } from '../values/equality.ts';
import type { CelError, Value } from '../values/values.ts';

export interface Overload {
  /** The name of the function; a name with a dot (`strings.quote`) is a global function. */
  readonly name: string;
  /** cel-go's overload id. */
  readonly id: string;
  /**
   * `string.(int) -> string` for a method, `(string, int) -> list<string>` for a global function. The types are `int
   * uint double bool string bytes null timestamp duration dyn list<T> map<K, V> optional<T> type<T> struct<name>`, single capitals
   * as type parameters, and dotted names for host types. The checker resolves calls with it.
   */
  readonly signature: string;
  /** A variable whose value `run` gets after the arguments: for functions that ask the host. */
  readonly slot?: string;
  /** The rule of the dialects that no longer have the overload. */
  readonly until?: keyof Dialect;
  /** The rule that a dialect needs to have the overload. */
  readonly from?: keyof Dialect;
  /** Set if the result is made of the Go slice of the target, which matters with the rule `unconvertedSlices`. */
  readonly copiesSlice?: true;
  /** The `run` of dialects with this rule of an older version. */
  readonly formerly?: Pick<Overload, 'run'> & { readonly rule: keyof Dialect };
  /** What is tested before `run`, if not the signature: `list`, that the target is a list; `none`, nothing. */
  readonly guard?: 'list' | 'none';
  /**
   * The arguments have the types of the signature, though only the first element of a list or map is tested, as in
   * cel-go. They are never errors. A method, because TypeScript lets its rows name narrower types than `Value`.
   */
  run(this: Work, ...args: (Value | undefined)[]): Value | CelError;
  /** Returns the `run` for a host that compares some lists and maps itself. `comparing` sets both. */
  readonly runWith?: (host: HostEquality) => Overload['run'];
  /**
   * Returns a faster `run` for a call with constant arguments; the other arguments are `undefined`. An error means that
   * the program cannot be built. The planner can call it late or never.
   */
  readonly specialize?: (
    constants: readonly (Value | undefined)[],
    work: Work,
  ) => Overload['run'] | CelError | undefined;
  /**
   * k8s: a call with a constant pattern, the second argument, is replaced by another function. Its other arguments are
   * not tested, and an error in them costs nothing.
   */
  readonly replacedByPattern?: boolean;
  /**
   * Whether the function only searches, compares or copies its texts. Otherwise the caller counts each character as in a
   * parser, which takes much longer.
   */
  readonly scans?: true;
  /** k8s: the function accepts any number of arguments, so a call ends at the first error among them. */
  readonly variadic?: boolean;
  /** The cost of a call that the checker resolved to this overload. `callCost` has the order of the rules. */
  readonly cost?: CallCost;
  /** The `cost` of dialects with this rule of a newer version. */
  readonly newerCost?: { readonly rule: keyof Dialect; readonly cost: CallCost };
}

/**
 * The cost of a call, a whole number; `undefined` when the rule does not apply. The target is the first argument. A rule
 * that looks at values inside the arguments counts that as work.
 */
export type CallCost = (
  args: readonly Value[],
  result: Value | CelError,
  overload: string | undefined,
  work: Work,
) => number | undefined;

export interface Library {
  readonly name: string;
  readonly overloads: readonly Overload[];
  /** Kubernetes' rules by the name of the function. They also apply to calls that the checker did not resolve. */
  readonly costs?: Readonly<Record<string, CallCost>>;
  /** Whether `Overload.cost` has priority over the rules by name. */
  readonly overloadCostsFirst?: boolean;
  /** Set if no API server has the library. Errors that quote the API server then never suggest its functions. */
  readonly isUnlisted?: boolean;
  /** The names of types that are values (`net.IP`). */
  readonly typeNames?: readonly string[];
}

/** Returns the fields `run` and `runWith` for a function that tests values for equality. */
export function comparing(runWith: (host?: HostEquality) => Overload['run']): Pick<Overload, 'run' | 'runWith'> {
  return { run: runWith(), runWith };
}

export function overloadsIn({ overloads }: Library, dialect: Dialect): readonly Overload[] {
  return overloads
    .filter(({ until, from }) => !(until && dialect[until]) && !(from && !dialect[from]))
    .map((row) => (row.formerly && dialect[row.formerly.rule] ? { ...row, run: row.formerly.run } : row))
    .map((row) => (row.newerCost && dialect[row.newerCost.rule] ? { ...row, cost: row.newerCost.cost } : row));
}
