/**
 * Builds the CEL that finds the marks (marks.ts) of a request's exceptions.
 *
 * Most exceptions name workloads in a namespace. They go into one table by namespace, kind and name, such as
 * `{'shop': {'Deployment': {'web': 1}}}`, so that thousands fit and a request reads only its own. The number is an
 * index into a list of strings of marks, and 0 stands for none. The other exceptions are tested one by one, as in
 * native copies.
 *
 * conditions.ts binds the result to `e` once for each match condition. The CEL must never fail, and its cost must stay
 * within the bound of lookup-cost.ts.
 */
import { conditionOf, withRequestNames } from '#compiler/native';
import { type CompiledException, GENERATED_NAMES, isPattern } from '#engine/policy';
import { orNew } from '#engine/values';
import { and, exists, or } from '../tree/logic.ts';
import {
  call,
  constant,
  dyn,
  FALSE,
  fieldOr,
  freshVariable,
  ident,
  list,
  loop,
  method,
  type Node,
  NULL,
  select,
  source,
  valueBinding,
} from '../tree/node.ts';
import { formatConstant } from '../tree/text.ts';
import { costOfLookUp, MOST_OWNERS, NAME_LENGTH, OWNER_LENGTH } from './lookup-cost.ts';

/** An exception, with the marks that a request gets if the exception covers it. */
export interface ExceptionRow {
  readonly exception: CompiledException;
  readonly marks: readonly string[];
  /**
   * Set if its policies can see a request that shows no owner, such as `exec` or the claim of a StatefulSet. Only the
   * name then tells which workload it belongs to.
   */
  readonly needsNames: boolean;
}

/** In the table: any namespace, kind or name. */
const ANY = '';
/** A table without exceptions. `{}` would have no type. */
const EMPTY_TABLE = `{'${ANY}':{'${ANY}':{'${ANY}':0}}}`;

export interface LookUp {
  /** CEL that gives the request's marks as one string, or `''` if it has no exception. It never fails. */
  readonly marks: Node;
  /** The same with an empty table. It compiles if `marks` does, and clusters with other rows share it. */
  readonly sample: Node;
  /** The most that it costs. */
  readonly cost: number;
}

const REQUEST = ident('request');
const TABLE = ident('table');
/** The part of the table for the request's namespace. */
const NAMESPACE_ROWS = ident('own');
/**
 * `withRequestNames` binds these to the request's object and its workloads, as `<kind>/<name>`. `trusted` adds an
 * unknown controller.
 */
const IDS = ident('ids');
const TRUSTED = ident('trusted');

const NONE = constant(0);
const size = (value: Node): Node => call('size', value);
const exceeds = (value: Node, most: number): Node => call('_>_', value, constant(most));
const choice = (test: Node, yes: Node, no: Node): Node => (test.value === false ? no : call('_?_:_', test, yes, no));

/**
 * Builds the look-up for these exceptions. `ifOversized` is its result for a request that is too large to look up.
 * precision.ts passes `''` for "no exception", or a mark if the request should be sent as one that may have some.
 */
export function buildExceptionLookup(rows: readonly ExceptionRow[], ifOversized: string): LookUp {
  if (rows.length === 0) return { marks: constant(''), sample: constant(''), cost: 0 };

  const listed = rows.filter(fitsTable);
  const tested = rows.filter((row) => !fitsTable(row));

  // `sets` has each distinct string of marks, and `numberOf` adds to it. It must be complete before `marksOf` runs.
  const sets = [''];
  const numberOf = (marks: readonly string[]): number => {
    const text = ` ${[...new Set(marks)].sort().join(' ')} `;
    return sets.includes(text) ? sets.indexOf(text) : sets.push(text) - 1;
  };

  const table = tableOf(listed);
  const literal = source(tableText(table, numberOf));
  const results = tested.map(({ exception, marks }) =>
    choice(source(conditionOf(exception)), constant(numberOf(marks)), NONE),
  );
  const numbers = [...listedNumbers(listed, table), ...(results.length > 0 ? [list(...results)] : [])];

  const exceptions = rows.map(({ exception }) => exception);
  const { cost, mostCharacters } = costOfLookUp(
    exceptions,
    tested.map(({ exception }) => exception),
  );

  // The CEL is built from the inside out.
  const hasLongNames = mostCharacters === undefined ? FALSE : exceeds(size(method('join', TRUSTED)), mostCharacters);
  const found = choice(hasLongNames, constant(ifOversized), marksOf(numbers, sets));
  const named = source(withRequestNames(exceptions, found.text, 'any'));
  const guarded = choice(
    exceptions.some(({ objects }) => objects) ? isOversized() : FALSE,
    constant(ifOversized),
    named,
  );

  // If all exceptions are in the table under a namespace, a request in any other namespace skips the rest.
  const isIdle = tested.length > 0 || table.has(ANY) ? FALSE : call('_==_', size(NAMESPACE_ROWS), NONE);
  const body = valueBinding(NAMESPACE_ROWS.name, namespaceRows(), choice(isIdle, constant(''), guarded));

  // The table comes first: cel-go's checker copies all that it has inferred for each entry of a literal.
  const withTable = (value: Node): Node => valueBinding(TABLE.name, value, body);
  return { marks: withTable(literal), sample: withTable(source(EMPTY_TABLE)), cost };
}

/**
 * Builds the condition that a request has more owners or longer names than real objects do. The look-up searches them
 * with regular expressions, so skipping such a request bounds its cost.
 */
function isOversized(): Node {
  const object = freshVariable();
  const owners = freshVariable();
  const owner = freshVariable();
  const isLong = exceeds(call('_+_', size(select(owner, 'name')), size(select(owner, 'kind'))), OWNER_LENGTH);
  const areOversized = and(
    call('_!=_', owners, NULL),
    or(exceeds(size(owners), MOST_OWNERS), exists(owners, owner, isLong)),
  );
  const hasOversizedOwners = exists(
    list(dyn(fieldOr(object, ['metadata', 'ownerReferences'], NULL))),
    owners,
    areOversized,
  );
  return or(
    exceeds(size(fieldOr(REQUEST, ['name'], constant(''))), NAME_LENGTH),
    exists(list(ident('object'), ident('oldObject')), object, hasOversizedOwners),
  );
}

/** Builds the CEL for the table's part for the request's namespace. It gives `{}` if there is none. */
function namespaceRows(): Node {
  const namespace = select(REQUEST, 'namespace');
  const hasNamespace = call('_!=_', fieldOr(REQUEST, ['namespace'], constant('')), constant(''));
  return choice(and(hasNamespace, call('@in', namespace, TABLE)), call('_[_]', TABLE, namespace), constant({}));
}

/**
 * Builds CEL lists of the numbers that the table has for a request: for its object and workloads, for its namespace,
 * and for all requests.
 */
function listedNumbers(listed: readonly ExceptionRow[], table: Table): readonly Node[] {
  const any = constant(ANY);
  const ofObjects = listed.filter(({ exception }) => exception.objects);
  return [
    ...(ofObjects.some(({ exception }) => exception.namespaces) ? [numbersOf(TRUSTED, NAMESPACE_ROWS)] : []),
    ...(ofObjects.length > 0 && table.has(ANY) ? [numbersOf(IDS, call('_[_]', TABLE, any))] : []),
    list(numberAt(NAMESPACE_ROWS, any, any), numberAt(TABLE, any, any, any)),
  ];
}

/** Builds the CEL that looks up each `<kind>/<name>` of `ids` in `rows`. */
function numbersOf(ids: Node, rows: Node): Node {
  const id = freshVariable();
  const pair = freshVariable();
  const pairs = loop('map', ids, [id], method('split', id, constant('/'), constant(2)));
  return loop('map', pairs, [pair], numberAt(rows, ...[0, 1].map((index) => call('_[_]', pair, constant(index)))));
}

/** Builds `rows[?a][?b].orValue(0)` for the keys `a` and `b`. */
function numberAt(rows: Node, ...keys: readonly Node[]): Node {
  const row = keys.reduce((parent, key) => call('_[?_]', parent, key), rows);
  return method('orValue', row, NONE);
}

/** Joins the sets of marks that have these numbers. */
function marksOf(numbers: readonly Node[], sets: readonly string[]): Node {
  const number = freshVariable();
  const all = numbers.reduce((left, right) => call('_+_', left, right));
  return method('join', loop('map', all, [number], exceeds(number, 0), call('_[_]', constant(sets), number)));
}

/** Whether an exception fits into the table: it has no pattern, and need not be matched against generated names. */
function fitsTable({ exception, needsNames }: ExceptionRow): boolean {
  const { namespaces = [], objects = [] } = exception;
  if ([...namespaces, ...objects.map(({ name }) => name)].some(isPattern)) return false;
  return !needsNames || [...GENERATED_NAMES.values()].every((patternOf) => patternOf(exception) === undefined);
}

/** By namespace, kind and name. */
type Table = Map<string, Map<string, Map<string, string[]>>>;

/** Collects the marks by namespace, kind and name. An exception without namespaces or objects goes under `ANY`. */
function tableOf(rows: readonly ExceptionRow[]): Table {
  const table: Table = new Map();
  for (const { exception, marks } of rows) {
    for (const namespace of exception.namespaces ?? [ANY]) {
      for (const { kind, name } of exception.objects ?? [{ kind: ANY, name: ANY }]) {
        const kinds = orNew(table, namespace, () => new Map<string, Map<string, string[]>>());
        const names = orNew(kinds, kind, () => new Map<string, string[]>());
        orNew(names, name, (): string[] => []).push(...marks);
      }
    }
  }
  return table;
}

/** Writes the table as a CEL literal. It has no spaces, which would take a tenth of its length. */
function tableText(table: Table, numberOf: (marks: readonly string[]) => number): string {
  const text = <T>(map: ReadonlyMap<string, T>, written: (value: T) => string | number): string =>
    `{${[...map.keys()].sort().map((key) => `${formatConstant(key)}:${written(map.get(key) as T)}`)}}`;
  if (table.size === 0) return EMPTY_TABLE;
  return text(table, (kinds) => text(kinds, (names) => text(names, numberOf)));
}
