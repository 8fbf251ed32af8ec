/** Evaluates the rules of a template. Functions are written in place; a rule without arguments is evaluated once, and keeps its name. */

import { type Note, refuse } from '../../input.ts';
import { named } from '../../ir/expr.ts';
import { builtinArity, builtinNamed } from '../builtins/index.ts';
import { all, bind, celName, type Flow, isNone, mapLeaves, NONE, one, when } from '../flow/flow.ts';
import { isOpen, weightOf } from '../flow/measure.ts';
import type { Inventory } from '../inventory.ts';
import { at, type Clause, type Rule, stringIn } from '../syntax/ast.ts';
import type { Program } from '../syntax/program.ts';
import { merged } from '../values/merge.ts';
import { collectionOf, type Entry, type Value, withinLimit } from '../values/value.ts';
import { solve } from './bodies.ts';
import { checkConflicts } from './conflicts.ts';
import { type Evaluator, type Scope, withName } from './scope.ts';
import { entriesIn, match, objectOf } from './terms.ts';

/** Terms that one constraint may evaluate. */
const MOST_STEPS = 300_000;
/** How deep rules may use other rules. It keeps the translation within the stack. */
const MOST_DEPTH = 30;

export function evaluatorFor(program: Program, input: Value, inventory: Inventory, note: Note): Evaluator {
  const values = new Map<string, Flow<Value>>();
  const active: string[] = [];
  let steps = 0;
  const inside = <Result>(name: string, evaluate: () => Result): Result => {
    if (active.includes(name)) refuse(`\`${shortName(name)}\` uses itself`);
    if (active.length === MOST_DEPTH) refuse(`rules use each other more than ${MOST_DEPTH} levels deep`);
    active.push(name);
    const result = evaluate();
    active.pop();
    return result;
  };
  const evaluator: Evaluator = {
    input,
    inventory,
    note,
    namedConstants: new Map(),
    usedRules: new Map(),
    solve,
    arity: (name) => program.rules(name)[0]?.clauses[0].parameters.length ?? builtinArity(name),
    spend: () => {
      if (++steps > MOST_STEPS) refuse('its CEL would be too large');
    },
    rule: (name, known) => {
      const rules = program.rules(name);
      if (rules.length === 0) return undefined;
      const flow = (!known && values.get(name)) || inside(name, () => ruleValue(name, rules, evaluator, known));
      if (!known) values.set(name, flow);
      return flow;
    },
    call: (name, args) => {
      const rules = program.rules(name);
      const builtin = rules.length === 0 ? builtinNamed(name) : undefined;
      if (evaluator.arity(name) !== args.length) refuse(`\`${shortName(name)}\` gets the wrong number of arguments`);
      if (builtin) return builtin.translate(args.map(withinLimit), note);
      if (args.length === 0) return evaluator.rule(name) ?? NONE;
      return inside(name, () => resultOf(name, rules, args, evaluator));
    },
  };
  return evaluator;
}

function shortName(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1);
}

/** Records that the rules are used. Of two packages with a rule `pod`, the second gets a name like `openshift_pod`. */
function nameInUse(whole: string, rules: readonly Rule[], { usedRules }: Evaluator): string {
  const short = shortName(whole);
  const isTaken = [...usedRules.values()].some(({ name }) => name === short);
  const name = usedRules.get(whole)?.name ?? (isTaken ? whole.split('.').slice(-2).join('_') : short);
  usedRules.set(whole, { name, places: rules.map(({ clauses }) => clauses[0].place) });
  return name;
}

function emptyScope(evaluator: Evaluator): Scope {
  return { evaluator, variables: new Map(), precision: 'members' };
}

function ruleValue(
  name: string,
  rules: readonly Rule[],
  evaluator: Evaluator,
  known?: ReadonlyMap<string, Value>,
): Flow<Value> {
  const [form, other] = new Set(rules.map((rule) => rule.form));
  if (other || form === 'nested' || form === 'function')
    refuse(
      `\`${shortName(name)}\` is ${form === 'function' ? 'a function' : 'a rule with a nested head'}, and no value`,
    );
  if (form === 'value') return resultOf(name, rules, [], evaluator);
  const entries = (): Flow<Entry> =>
    all(rules.map(({ clauses: [clause] }) => entriesOfClause(clause, evaluator, known)));
  const value =
    form === 'set'
      ? collectionOf('set', () => mapLeaves(entries(), ({ key }) => key))
      : objectOf(entries, evaluator.note);
  return withName(value, nameInUse(name, rules, evaluator), evaluator, true);
}

/**
 * The members or entries that one body adds. As in OPA, a caller's constants bind the variables of the head first:
 * `problem[{"field": "containers", "msg": m}]` binds `field` in `problem[{"field": field, "msg": msg}]`.
 */
export function entriesOfClause(clause: Clause, evaluator: Evaluator, known?: ReadonlyMap<string, Value>): Flow<Entry> {
  const fields = clause.key.kind === 'object' ? clause.key.entries : [];
  const start = fields.reduce(
    (flow: Flow<Scope>, [key, term]) => {
      const value = known?.get(stringIn(key) ?? '');
      const canBind = value && (term.kind === 'variable' || term.kind === 'scalar');
      return canBind ? bind(flow, (scope) => match(term, value, scope)) : flow;
    },
    one(emptyScope(evaluator)),
  );
  return at(clause.place, () => bind(start, (scope) => entriesIn(clause, scope)));
}

/** The one value of a function or rule. An `else` counts where the bodies before it have no solution, and `default` where none has. */
function resultOf(name: string, rules: readonly Rule[], args: readonly Value[], evaluator: Evaluator): Flow<Value> {
  const resultsOf = (clause: Clause): Flow<Value> =>
    at(clause.place, () => {
      const start = clause.parameters.reduce(
        (flow: Flow<Scope>, parameter, index) => bind(flow, (scope) => match(parameter, args[index] as Value, scope)),
        one(emptyScope(evaluator)),
      );
      return mapLeaves(
        bind(start, (scope) => entriesIn(clause, scope)),
        ({ value }) => value,
      );
    });
  const chains = rules.filter(({ isDefault }) => !isDefault).map(({ clauses }) => clauses.map(resultsOf));
  const defaults = rules.filter(({ isDefault }) => isDefault).map(({ clauses }) => resultsOf(clauses[0]));
  checkConflicts(shortName(name), chains, evaluator.note);
  const results = all([...chains.flat(), ...defaults]);
  if (isNone(results)) return NONE;
  const short = nameInUse(name, rules, evaluator);
  const flow = merged(results, celName(short));
  return bind(withNamedTest(flow, short, args.length === 0), (value) =>
    withName(value, short, evaluator, args.length === 0),
  );
}

/** In nodes. A shorter call of a function reads better in place. */
const LEAST_NAMED = 10;

/** A rule that only says yes is its test, so that gets the name. */
function withNamedTest(flow: Flow<Value>, name: string, isRule: boolean): Flow<Value> {
  const leaf = flow.kind === 'when' && flow.rest.kind === 'one' ? flow.rest.leaf : undefined;
  if (flow.kind !== 'when' || leaf?.kind !== 'computed' || leaf.expr.value !== true || isOpen(flow.test)) return flow;
  return isRule || weightOf(flow.test) >= LEAST_NAMED
    ? when(named(celName(name) ?? 'holds', flow.test), flow.rest)
    : flow;
}
