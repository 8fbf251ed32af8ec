/**
 * Evaluates and unifies the terms of Rego, with symbolic values (../values/value.ts) that stand for every request.
 *
 * A term can have any number of solutions, and can bind variables: `containers[i]` has one for each item, and binds
 * `i`. So each result is a flow, and each leaf has its own scope. A *pattern* is a term with an unbound variable
 * (`bindsVariable`).
 */

import { type NoteDifference, refuse } from '../../input.ts';
import { asArray, whereObject } from '../builtins/collections.ts';
import { all, bind, type Flow, type FlowPrecision, mapLeaves, provided, single, when } from '../flow/flow.ts';
import { type InventoryStep, inventoryObjects, inventoryPart } from '../inventory.ts';
import { type RegoComprehension, type RegoTerm, stringInTerm as stringOfTerm } from '../syntax/ast.ts';
import { bindsVariable } from '../syntax/order.ts';
import { isWildcard, writtenName } from '../syntax/resolve.ts';
import { iterateEntries, iterateValues, member } from '../values/access.ts';
import { regoEquals } from '../values/equality.ts';
import {
  collectionOf,
  fromJson,
  isConstant,
  type RegoValue,
  stringIn,
  struct,
  tuple,
  type ValueEntry,
} from '../values/value.ts';
import { checkKeyConflicts } from './conflicts.ts';
import { authorsNameOf, type RegoScope, type Solution, withName } from './scope.ts';

type Reference = Extract<RegoTerm, { kind: 'reference' }>;

/** Pairs each value with a scope. */
function within(scope: RegoScope, values: Flow<RegoValue>): Flow<Solution> {
  return mapLeaves(values, (value) => ({ value, scope }));
}

/**
 * Evaluates a term. `name` is that of the variable that will get the value, and names the variable of a loop. Throws
 * `Unsupported`.
 */
export function evaluateTerm(term: RegoTerm, scope: RegoScope, name?: string): Flow<Solution> {
  const { evaluator } = scope;
  evaluator.spend();
  switch (term.kind) {
    case 'scalar':
      return single({ value: fromJson(term.value), scope });
    case 'variable':
      return single({
        value: scope.variables.get(term.name) ?? refuse(`nothing binds the variable \`${writtenName(term.name)}\``),
        scope,
      });
    // A bare root is `input`: ../syntax/resolve.ts puts `data` only at the head of a reference.
    case 'root':
      return single({ value: evaluator.input, scope });
    case 'reference':
      if (term.head.kind === 'root' && term.head.name === 'data') return inData(term, scope, name);
      return bind(evaluateTerm(term.head, scope), (head) => follow(head, term.path, name));
    case 'array':
      return withAll(term.items, scope, (items) => single(tuple(items)));
    case 'set':
      return withAll(term.items, scope, (items) => single(collectionOf('set', () => all(items.map(single)))));
    case 'object':
      return withAll(term.entries.flat(), scope, (parts) => {
        const entries = term.entries.map((_, index) => ({
          key: parts[2 * index] as RegoValue,
          value: parts[2 * index + 1] as RegoValue,
        }));
        return single(objectOf(() => all(entries.map(single)), evaluator.note));
      });
    case 'call':
      return withAll(term.args, scope, (args) => evaluator.call(term.name, args));
    case 'comprehension':
      return single({ value: comprehension(term, scope), scope });
  }
}

/** Evaluates terms from left to right, and calls `result` for each combination of their values. */
function withAll(
  terms: readonly RegoTerm[],
  start: RegoScope,
  result: (values: readonly RegoValue[]) => Flow<RegoValue>,
): Flow<Solution> {
  let flow: Flow<{ readonly values: readonly RegoValue[]; readonly scope: RegoScope }> = single({
    values: [],
    scope: start,
  });
  for (const term of terms)
    flow = bind(flow, ({ values, scope }) =>
      mapLeaves(evaluateTerm(term, scope), (next) => ({ values: [...values, next.value], scope: next.scope })),
    );
  return bind(flow, ({ values, scope }) => within(scope, result(values)));
}

/**
 * Builds an object from its entries: a struct if they are unconditional and their keys are distinct constant strings,
 * and otherwise a collection.
 */
export function objectOf(entries: () => Flow<ValueEntry>, note: NoteDifference): RegoValue {
  const flow = entries();
  const fields = (flow.kind === 'all' ? flow.branches : [flow]).map((branch) => {
    const key = branch.kind === 'single' ? stringIn(branch.leaf.key) : undefined;
    return key !== undefined && branch.kind === 'single' ? ([key, branch.leaf.value] as const) : undefined;
  });

  const known = fields.filter((field) => field !== undefined);
  const isKnown = new Map(known).size === fields.length;
  if (isKnown) return struct(known);

  checkKeyConflicts(flow, note);
  return { kind: 'collection', shape: 'object', entries };
}

/** Solves a body, and evaluates the key and the value in each solution. */
export function entriesIn(
  { key, value, body }: Omit<RegoComprehension, 'kind' | 'shape'>,
  scope: RegoScope,
): Flow<ValueEntry> {
  return bind(scope.evaluator.solve(body, scope, [key, value]), (solved) =>
    bind(evaluateTerm(key, solved), (first) =>
      mapLeaves(evaluateTerm(value, first.scope), (second) => ({ key: first.value, value: second.value })),
    ),
  );
}

function comprehension(term: RegoComprehension, scope: RegoScope): RegoValue {
  const entries = (precision: FlowPrecision): Flow<ValueEntry> => entriesIn(term, { ...scope, precision });
  if (term.shape === 'object') return objectOf(() => entries('members'), scope.evaluator.note);
  return collectionOf(term.shape, (precision) => mapLeaves(entries(precision), ({ value }) => value));
}

/**
 * Follows the steps of a reference from a value. A step that is a pattern loops over all keys, and any other reads one.
 * `name` is as in `evaluateTerm`.
 */
function follow(from: Solution, path: readonly RegoTerm[], name: string | undefined): Flow<Solution> {
  const [step, ...laterSteps] = path;
  if (!step) return single(from);

  const { value, scope } = from;
  if (value.kind === 'collection' && value.inventoryKeys) return inInventory(value.inventoryKeys, path, scope, name);

  const itemName = laterSteps.length === 0 ? name : undefined;
  const next = (): Flow<Solution> => {
    if (!bindsVariable(step, scope.variables))
      return bind(evaluateTerm(step, scope), (key) => within(key.scope, member(value, key.value)));
    if (isWildcard(step)) return within(scope, iterateValues(value, scope.precision, itemName));
    return bind(iterateEntries(value, scope.precision, { key: authorsNameOf(step), value: itemName }), (entry) =>
      mapLeaves(match(step, entry.key, scope), (bound) => ({ value: entry.value, scope: bound })),
    );
  };

  return bind(next(), (solution) => {
    // A loop over constants is unrolled, so each of its items is a step.
    if (bindsVariable(step, scope.variables)) scope.evaluator.spend();
    return follow(solution, laterSteps, name);
  });
}

/**
 * Evaluates a reference into `data`. Outside of the inventory, its shortest prefix that names a rule is evaluated, and
 * the other steps read that value.
 */
function inData({ path }: Reference, scope: RegoScope, name: string | undefined): Flow<Solution> {
  const names = path.map(stringOfTerm);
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

/**
 * Returns the constant fields of a pattern such as `{"field": "containers", "msg": msg}`, or `undefined` if it has
 * none.
 */
function knownFields(step: RegoTerm | undefined, scope: RegoScope): ReadonlyMap<string, RegoValue> | undefined {
  if (step?.kind !== 'object') return undefined;
  const fields = step.entries.flatMap(([key, term]) => {
    const value =
      term.kind === 'scalar' ? fromJson(term.value) : term.kind === 'variable' && scope.variables.get(term.name);
    const field = stringOfTerm(key);
    return field !== undefined && value && isConstant(value) ? [[field, value] as const] : [];
  });
  return fields.length > 0 ? new Map(fields) : undefined;
}

/**
 * Evaluates a reference into `data.inventory`: `namespace[ns][version][kind][name]` or `cluster[version][kind][name]`.
 * `known` are the first of these keys. `path` has the others, and can go on into the object.
 */
function inInventory(
  known: readonly RegoValue[],
  path: readonly RegoTerm[],
  start: RegoScope,
  name: string | undefined,
): Flow<Solution> {
  const area = stringIn(known[0]);
  const missingKeys = (area === 'cluster' ? 4 : 5) - known.length;
  const steps = path.slice(0, missingKeys);
  const isOpen = (step: RegoTerm): boolean => bindsVariable(step, start.variables);

  // The reference ends above the kind.
  const isPart = steps.length < missingKeys - 1;
  const hasArea = area === 'namespace' || area === 'cluster';
  const endsAtArea = known.length + steps.length < 2;
  if (!hasArea || endsAtArea || (isPart && steps.some(isOpen)))
    refuse('a reference to `data.inventory` must go as far as the kind, or name one namespace or version');

  // Four keys are missing only if the first step is the namespace.
  const loopsOverNamespaces = missingKeys === 4 && steps.slice(0, 1).some(isOpen);
  if (loopsOverNamespaces && steps.length < missingKeys)
    refuse('a reference to all namespaces of `data.inventory` must go as far as the name');

  // Evaluate the steps that are given, find the objects, bind the open steps to their keys, and follow the path on.
  const given = steps.filter((step) => !isOpen(step));
  const { inventory } = start.evaluator;
  return bind(
    withAll(given, start, (values) => single(tuple(values))),
    ({ value: keys, scope }) => {
      const values = keys.kind === 'tuple' ? keys.items : [];
      if (isPart) return within(scope, inventoryPart(inventory, [...known, ...values]));

      // An open step is not among `given`, and so becomes `undefined`, which loops over all keys.
      const wanted = [...known.slice(1), ...steps.map((step): InventoryStep => values[given.indexOf(step)])];
      const loopOptions = { precision: scope.precision, variable: path.length === missingKeys ? name : undefined };
      return bind(inventoryObjects(inventory, area === 'namespace', wanted, loopOptions), (found) => {
        const foundKeys = found.keys.slice(known.length - 1);
        const bound = steps.reduce(
          (flow: Flow<RegoScope>, step, index) =>
            isOpen(step) ? bind(flow, (before) => match(step, foundKeys[index] ?? fromJson(null), before)) : flow,
          single(scope),
        );
        return bind(bound, (after) => follow({ value: found.value, scope: after }, path.slice(missingKeys), name));
      });
    },
  );
}

/** Solves `left = right`. One side is a pattern. It evaluates the other side, and matches the pattern against it. */
export function unify(left: RegoTerm, right: RegoTerm, scope: RegoScope): Flow<RegoScope> {
  const [source, target] = bindsVariable(left, scope.variables) ? [right, left] : [left, right];
  return bind(evaluateTerm(source, scope, authorsNameOf(target)), (found) => match(target, found.value, found.scope));
}

/**
 * Unifies a term with a value. A term without unbound variables is compared with it, and a variable is bound to it. An
 * array or object pattern needs a value of the same size, whose parts match its own.
 */
export function match(term: RegoTerm, value: RegoValue, scope: RegoScope): Flow<RegoScope> {
  if (!bindsVariable(term, scope.variables))
    return bind(evaluateTerm(term, scope), (found) => when(regoEquals(value, found.value), single(found.scope)));
  if (isWildcard(term)) return single(scope);
  if (term.kind === 'variable')
    return mapLeaves(withName(value, writtenName(term.name), scope.evaluator), (kept) => ({
      ...scope,
      variables: new Map(scope.variables).set(term.name, kept),
    }));

  const objectEntries = term.kind === 'object' ? term.entries : [];
  const entries =
    term.kind === 'array'
      ? term.items.map((item, index) => [{ kind: 'scalar', value: index }, item] as const)
      : objectEntries;

  return bind(term.kind === 'array' ? asArray(value) : whereObject(value), (whole) =>
    bind(scope.evaluator.call('count', [whole]), (count) =>
      provided(regoEquals(count, fromJson(entries.length)), () => matchEntries(entries, whole, scope)),
    ),
  );
}

/** Matches each part of a pattern against what `whole` has under its key, from left to right. */
function matchEntries(
  entries: readonly (readonly [key: RegoTerm, part: RegoTerm])[],
  whole: RegoValue,
  scope: RegoScope,
): Flow<RegoScope> {
  let flow = single(scope);
  for (const [key, part] of entries)
    flow = bind(flow, (before) =>
      bind(follow({ value: whole, scope: before }, [key], undefined), (found) => match(part, found.value, found.scope)),
    );
  return flow;
}
