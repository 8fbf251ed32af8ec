/**
 * Evaluates the rules and functions of a template. A function is inlined at each call. A rule without arguments is
 * evaluated once, and its value keeps the rule's name as a variable of the policy.
 */

import { type NoteDifference, refuse } from '../../input.ts';
import { named } from '../../ir/expr.ts';
import { builtinArity, builtinNamed } from '../builtins/index.ts';
import { all, bind, celName, type Flow, isNone, mapLeaves, NO_SOLUTION, single, when } from '../flow/flow.ts';
import { readsLoopVariable, weightOf } from '../flow/measure.ts';
import type { SyncedKinds } from '../inventory.ts';
import { type RegoClause, type RegoRule, stringInTerm, withRegoLine } from '../syntax/ast.ts';
import type { RegoProgram } from '../syntax/program.ts';
import { merged } from '../values/merge.ts';
import { collectionOf, type RegoValue, type ValueEntry, withinLimit } from '../values/value.ts';
import { solve } from './bodies.ts';
import { checkConflicts } from './conflicts.ts';
import { type RegoEvaluator, type RegoScope, withName } from './scope.ts';
import { entriesIn, match, objectOf } from './terms.ts';

/** Terms that one constraint may evaluate. */
const MAX_STEPS = 300_000;
/** How deep rules may use other rules. It keeps the translation within the stack. */
const MAX_DEPTH = 30;

/** Creates the evaluator for one translation of a program. It must not be used again after it has thrown. */
export function createRegoEvaluator(
  program: RegoProgram,
  input: RegoValue,
  inventory: SyncedKinds,
  note: NoteDifference,
): RegoEvaluator {
  const cachedValues = new Map<string, Flow<RegoValue>>();
  const active: string[] = [];
  let steps = 0;

  /** Evaluates a rule while it is on the stack `active`, which finds recursion. */
  const withinRule = <Result>(name: string, evaluate: () => Result): Result => {
    if (active.includes(name)) refuse(`\`${shortName(name)}\` uses itself`);
    if (active.length === MAX_DEPTH) refuse(`rules use each other more than ${MAX_DEPTH} levels deep`);
    active.push(name);
    const result = evaluate();
    active.pop();
    return result;
  };
  const evaluator: RegoEvaluator = {
    input,
    inventory,
    note,
    namedConstants: new Map(),
    usedRules: new Map(),
    solve,
    arity: (name) => program.rules(name)[0]?.clauses[0].parameters.length ?? builtinArity(name),
    spend: () => {
      if (++steps > MAX_STEPS) refuse('its CEL would be too large');
    },
    rule: (name, known) => {
      const rules = program.rules(name);
      if (rules.length === 0) return undefined;
      // A value for `known` fields holds only for that caller, so it is not cached.
      const flow =
        (!known && cachedValues.get(name)) || withinRule(name, () => ruleValue(name, rules, evaluator, known));
      if (!known) cachedValues.set(name, flow);
      return flow;
    },
    call: (name, args) => {
      const rules = program.rules(name);
      const builtin = rules.length === 0 ? builtinNamed(name) : undefined;
      if (evaluator.arity(name) !== args.length) refuse(`\`${shortName(name)}\` gets the wrong number of arguments`);
      if (builtin) return builtin.translate(args.map(withinLimit), note);
      if (args.length === 0) return evaluator.rule(name) ?? NO_SOLUTION;
      return withinRule(name, () => resultOf(name, rules, args, evaluator));
    },
  };
  return evaluator;
}

function shortName(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1);
}

/**
 * Records in `usedRules` that a rule is used, and returns its name for the policy. Of two packages with a rule `pod`,
 * the second gets a name like `openshift_pod`.
 */
function nameInUse(whole: string, rules: readonly RegoRule[], { usedRules }: RegoEvaluator): string {
  const short = shortName(whole);
  const isTaken = [...usedRules.values()].some(({ name }) => name === short);
  const name = usedRules.get(whole)?.name ?? (isTaken ? whole.split('.').slice(-2).join('_') : short);
  usedRules.set(whole, { name, places: rules.map(({ clauses }) => clauses[0].place) });
  return name;
}

function emptyScope(evaluator: RegoEvaluator): RegoScope {
  return { evaluator, variables: new Map(), precision: 'members' };
}

/**
 * Evaluates all definitions of a rule without arguments: to its one value, or to the set or object that they add to.
 * `known` is as in `entriesOfClause`.
 */
function ruleValue(
  name: string,
  rules: readonly RegoRule[],
  evaluator: RegoEvaluator,
  known?: ReadonlyMap<string, RegoValue>,
): Flow<RegoValue> {
  const [form, secondForm] = new Set(rules.map((rule) => rule.form));
  if (secondForm || form === 'nested' || form === 'function')
    refuse(
      `\`${shortName(name)}\` is ${form === 'function' ? 'a function' : 'a rule with a nested head'}, and no value`,
    );

  if (form === 'value') return resultOf(name, rules, [], evaluator);

  const entries = (): Flow<ValueEntry> =>
    all(rules.map(({ clauses: [clause] }) => entriesOfClause(clause, evaluator, known)));
  const value =
    form === 'set'
      ? collectionOf('set', () => mapLeaves(entries(), ({ key }) => key))
      : objectOf(entries, evaluator.note);

  return withName(value, nameInUse(name, rules, evaluator), evaluator, true);
}

/**
 * Evaluates the members or entries that one body adds to a set or an object. A member of a set is in `key`.
 *
 * `known` has the constant fields that the caller asks for. As in OPA, they bind the variables of the head first:
 * `problem[{"field": "containers", "msg": m}]` binds `field` in `problem[{"field": field, "msg": msg}]`.
 */
export function entriesOfClause(
  clause: RegoClause,
  evaluator: RegoEvaluator,
  known?: ReadonlyMap<string, RegoValue>,
): Flow<ValueEntry> {
  const fields = clause.key.kind === 'object' ? clause.key.entries : [];
  const start = fields.reduce(
    (flow: Flow<RegoScope>, [key, term]) => {
      const value = known?.get(stringInTerm(key) ?? '');
      const canBind = value && (term.kind === 'variable' || term.kind === 'scalar');
      return canBind ? bind(flow, (scope) => match(term, value, scope)) : flow;
    },
    single(emptyScope(evaluator)),
  );
  return withRegoLine(clause.place, () => bind(start, (scope) => entriesIn(clause, scope)));
}

/**
 * Evaluates the one value of a function or rule. An `else` counts where the bodies before it have no solution, and
 * `default` where none has. Both follow from the order of the results, because `merged` takes the first.
 */
function resultOf(
  name: string,
  rules: readonly RegoRule[],
  args: readonly RegoValue[],
  evaluator: RegoEvaluator,
): Flow<RegoValue> {
  const resultsOf = (clause: RegoClause): Flow<RegoValue> =>
    withRegoLine(clause.place, () => {
      const start = clause.parameters.reduce(
        (flow: Flow<RegoScope>, parameter, index) =>
          bind(flow, (scope) => match(parameter, args[index] as RegoValue, scope)),
        single(emptyScope(evaluator)),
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
  if (isNone(results)) return NO_SOLUTION;

  const short = nameInUse(name, rules, evaluator);
  const flow = merged(results, celName(short));
  return bind(withNamedTest(flow, short, args.length === 0), (value) =>
    withName(value, short, evaluator, args.length === 0),
  );
}

/** In nodes. A shorter call of a function reads better in place. */
const MIN_NAMED_WEIGHT = 10;

/**
 * Names the test of a rule or function whose only value is `true`, so that the CEL reads `variables.is_exempt`. A test
 * that reads a loop variable cannot be named.
 */
function withNamedTest(flow: Flow<RegoValue>, name: string, isRule: boolean): Flow<RegoValue> {
  const leaf = flow.kind === 'when' && flow.child.kind === 'single' ? flow.child.leaf : undefined;
  if (flow.kind !== 'when' || leaf?.kind !== 'computed' || leaf.expr.value !== true || readsLoopVariable(flow.test))
    return flow;
  return isRule || weightOf(flow.test) >= MIN_NAMED_WEIGHT
    ? when(named(celName(name) ?? 'holds', flow.test), flow.child)
    : flow;
}
