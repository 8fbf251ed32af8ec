/** Evaluates and unifies terms, with values that stand for every request. */

import { type Note, refuse } from '../../input.ts';
import { asArray, asObject } from '../builtins/collections.ts';
import { all, bind, type Flow, mapLeaves, one, type Precision, provided, when } from '../flow/flow.ts';
import { type InventoryStep, inventoryObjects, inventoryPart } from '../inventory.ts';
import { type Comprehension, type Term, stringIn as textOf } from '../syntax/ast.ts';
import { isPattern } from '../syntax/order.ts';
import { isWildcard, writtenName } from '../syntax/resolve.ts';
import { entriesOf, member, valuesOf } from '../values/access.ts';
import { equal } from '../values/equality.ts';
import {
  collectionOf,
  type Entry,
  fromJson,
  isConstant,
  stringIn,
  struct,
  tuple,
  type Value,
} from '../values/value.ts';
import { checkKeyConflicts } from './conflicts.ts';
import { nameOf, type Scope, type Solution, withName } from './scope.ts';

type Reference = Extract<Term, { kind: 'reference' }>;

function within(scope: Scope, values: Flow<Value>): Flow<Solution> {
  return mapLeaves(values, (value) => ({ value, scope }));
}

/** `name` is that of the variable that gets the value. Throws `Unsupported`. */
export function evaluate(term: Term, scope: Scope, name?: string): Flow<Solution> {
  const { evaluator } = scope;
  evaluator.spend();
  switch (term.kind) {
    case 'scalar':
      return one({ value: fromJson(term.value), scope });
    case 'variable':
      return one({
        value: scope.variables.get(term.name) ?? refuse(`nothing binds the variable \`${writtenName(term.name)}\``),
        scope,
      });
    case 'root':
      return one({ value: evaluator.input, scope });
    case 'reference':
      if (term.head.kind === 'root' && term.head.name === 'data') return inData(term, scope, name);
      return bind(evaluate(term.head, scope), (head) => follow(head, term.path, name));
    case 'array':
      return withAll(term.items, scope, (items) => one(tuple(items)));
    case 'set':
      return withAll(term.items, scope, (items) => one(collectionOf('set', () => all(items.map(one)))));
    case 'object':
      return withAll(term.entries.flat(), scope, (parts) => {
        const entries = term.entries.map((_, index) => ({
          key: parts[2 * index] as Value,
          value: parts[2 * index + 1] as Value,
        }));
        return one(objectOf(() => all(entries.map(one)), evaluator.note));
      });
    case 'call':
      return withAll(term.args, scope, (args) => evaluator.call(term.name, args));
    case 'comprehension':
      return one({ value: comprehension(term, scope), scope });
  }
}

/** Evaluates the terms from left to right. */
function withAll(
  terms: readonly Term[],
  start: Scope,
  result: (values: readonly Value[]) => Flow<Value>,
): Flow<Solution> {
  let flow: Flow<{ readonly values: readonly Value[]; readonly scope: Scope }> = one({ values: [], scope: start });
  for (const term of terms)
    flow = bind(flow, ({ values, scope }) =>
      mapLeaves(evaluate(term, scope), (next) => ({ values: [...values, next.value], scope: next.scope })),
    );
  return bind(flow, ({ values, scope }) => within(scope, result(values)));
}

/** An object whose keys are all known strings has fields. */
export function objectOf(entries: () => Flow<Entry>, note: Note): Value {
  const flow = entries();
  const fields = (flow.kind === 'all' ? flow.branches : [flow]).map((branch) => {
    const key = branch.kind === 'one' ? stringIn(branch.leaf.key) : undefined;
    return key !== undefined && branch.kind === 'one' ? ([key, branch.leaf.value] as const) : undefined;
  });
  const known = fields.filter((field) => field !== undefined);
  const isKnown = new Map(known).size === fields.length;
  if (isKnown) return struct(known);
  checkKeyConflicts(flow, note);
  return { kind: 'collection', shape: 'object', entries };
}

/** The key and the value in each solution of a body. */
export function entriesIn({ key, value, body }: Omit<Comprehension, 'kind' | 'shape'>, scope: Scope): Flow<Entry> {
  return bind(scope.evaluator.solve(body, scope, [key, value]), (solved) =>
    bind(evaluate(key, solved), (first) =>
      mapLeaves(evaluate(value, first.scope), (second) => ({ key: first.value, value: second.value })),
    ),
  );
}

function comprehension(term: Comprehension, scope: Scope): Value {
  const entries = (precision: Precision): Flow<Entry> => entriesIn(term, { ...scope, precision });
  if (term.shape === 'object') return objectOf(() => entries('members'), scope.evaluator.note);
  return collectionOf(term.shape, (precision) => mapLeaves(entries(precision), ({ value }) => value));
}

/** A step that has an unbound variable is a loop. */
function follow(from: Solution, path: readonly Term[], name: string | undefined): Flow<Solution> {
  const [step, ...rest] = path;
  if (!step) return one(from);
  const { value, scope } = from;
  if (value.kind === 'collection' && value.inventoryKeys) return inInventory(value.inventoryKeys, path, scope, name);
  const own = rest.length === 0 ? name : undefined;
  const next = (): Flow<Solution> => {
    if (!isPattern(step, scope.variables))
      return bind(evaluate(step, scope), (key) => within(key.scope, member(value, key.value)));
    if (isWildcard(step)) return within(scope, valuesOf(value, scope.precision, own));
    return bind(entriesOf(value, scope.precision, { key: nameOf(step), value: own }), (entry) =>
      mapLeaves(match(step, entry.key, scope), (bound) => ({ value: entry.value, scope: bound })),
    );
  };
  return bind(next(), (solution) => {
    // A loop over constants is unrolled, so each of its items is a step.
    if (isPattern(step, scope.variables)) scope.evaluator.spend();
    return follow(solution, rest, name);
  });
}

function inData({ path }: Reference, scope: Scope, name: string | undefined): Flow<Solution> {
  const names = path.map(textOf);
  if (names[0] === 'inventory') return inInventory([fromJson(names[1] ?? null)], path.slice(2), scope, name);
  for (let length = 1; length <= names.length && names[length - 1] !== undefined; length++) {
    const values = scope.evaluator.rule(
      ['data', ...names.slice(0, length)].join('.'),
      knownFields(path[length], scope),
    );
    if (values) return bind(within(scope, values), (solution) => follow(solution, path.slice(length), name));
  }
  return refuse(
    `\`${['data', ...names.map((part) => part ?? '_')].join('.')}\` is neither a rule nor in \`data.inventory\``,
  );
}

/** The constants of a pattern such as `{"field": "containers", "msg": msg}`. */
function knownFields(step: Term | undefined, scope: Scope): ReadonlyMap<string, Value> | undefined {
  if (step?.kind !== 'object') return undefined;
  const fields = step.entries.flatMap(([key, term]) => {
    const value =
      term.kind === 'scalar' ? fromJson(term.value) : term.kind === 'variable' && scope.variables.get(term.name);
    const field = textOf(key);
    return field !== undefined && value && isConstant(value) ? [[field, value] as const] : [];
  });
  return fields.length > 0 ? new Map(fields) : undefined;
}

/**
 * `namespace[ns][version][kind][name]` or `cluster[version][kind][name]`. `known` are the first of these keys, and `path` has the others.
 */
function inInventory(
  known: readonly Value[],
  path: readonly Term[],
  start: Scope,
  name: string | undefined,
): Flow<Solution> {
  const area = stringIn(known[0]);
  const length = (area === 'cluster' ? 4 : 5) - known.length;
  const steps = path.slice(0, length);
  const isOpen = (step: Term): boolean => isPattern(step, start.variables);
  const isPart = steps.length < length - 1;
  if (!/^(?:namespace|cluster)$/.test(area ?? '') || known.length + steps.length < 2 || (isPart && steps.some(isOpen)))
    refuse('a reference to `data.inventory` must go as far as the kind, or name one namespace or version');
  if (steps.length < length && length === 4 && steps.slice(0, 1).some(isOpen))
    refuse('a reference to all namespaces of `data.inventory` must go as far as the name');
  const given = steps.filter((step) => !isOpen(step));
  const { inventory } = start.evaluator;
  return bind(
    withAll(given, start, (values) => one(tuple(values))),
    ({ value: keys, scope }) => {
      const values = keys.kind === 'tuple' ? keys.items : [];
      if (isPart) return within(scope, inventoryPart(inventory, [...known, ...values]));
      const wanted = [...known.slice(1), ...steps.map((step): InventoryStep => values[given.indexOf(step)])];
      const how = { precision: scope.precision, variable: path.length === length ? name : undefined };
      return bind(inventoryObjects(inventory, area === 'namespace', wanted, how), (found) => {
        const foundKeys = found.keys.slice(known.length - 1);
        const bound = steps.reduce(
          (flow: Flow<Scope>, step, index) =>
            isOpen(step) ? bind(flow, (before) => match(step, foundKeys[index] ?? fromJson(null), before)) : flow,
          one(scope),
        );
        return bind(bound, (after) => follow({ value: found.value, scope: after }, path.slice(length), name));
      });
    },
  );
}

/** `left = right`. */
export function unify(left: Term, right: Term, scope: Scope): Flow<Scope> {
  const [source, target] = isPattern(left, scope.variables) ? [right, left] : [left, right];
  return bind(evaluate(source, scope, nameOf(target)), (found) => match(target, found.value, found.scope));
}

/** Unifies a term with a value. */
export function match(term: Term, value: Value, scope: Scope): Flow<Scope> {
  if (!isPattern(term, scope.variables))
    return bind(evaluate(term, scope), (found) => when(equal(value, found.value), one(found.scope)));
  if (isWildcard(term)) return one(scope);
  if (term.kind === 'variable')
    return mapLeaves(withName(value, writtenName(term.name), scope.evaluator), (kept) => ({
      ...scope,
      variables: new Map(scope.variables).set(term.name, kept),
    }));
  const parts = term.kind === 'object' ? term.entries : [];
  const items =
    term.kind === 'array' ? term.items.map((item, index) => [{ kind: 'scalar', value: index }, item] as const) : parts;
  return bind(term.kind === 'array' ? asArray(value) : asObject(value), (whole) =>
    bind(scope.evaluator.call('count', [whole]), (count) =>
      provided(equal(count, fromJson(items.length)), () =>
        items.reduce(
          (flow: Flow<Scope>, [key, part]) =>
            bind(flow, (before) =>
              bind(follow({ value: whole, scope: before }, [key], undefined), (found) =>
                match(part, found.value, found.scope),
              ),
            ),
          one(scope),
        ),
      ),
    ),
  );
}
