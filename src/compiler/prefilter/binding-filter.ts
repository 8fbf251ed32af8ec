/**
 * Compiles the filter of one binding: for each case, the conditions under which it denies, warns, audits or patches.
 *
 * A *case* is one operation on one resource (cases.ts). policy-trees.ts reads the policy's expressions, translate/
 * turns them into conditions that cannot fail, and `CLAUSE_PASSES` simplifies those. tests.ts then divides the clauses
 * between the webhook that fails closed and the one that fails open.
 *
 * For the validation `object.spec.replicas <= 5` and an optional `replicas`, the clause is in outline
 * `!has(object.spec.replicas) || !(object.spec.replicas <= 5)`: an error counts as an objection too.
 */

import { DEFAULT_VERSION, KNOWN_VERSIONS, minorOf } from '#engine/kubernetes';
import { memo, OutOfWork } from '#engine/values';
import { FOR_ADDED_KINDS } from './added-kinds.ts';
import type { Case } from './cases.ts';
import { type ConstantEvaluator, constantEvaluatorFor } from './constants.ts';
import { CLAUSE_PASSES, runPasses } from './passes/index.ts';
import { simplify } from './passes/simplify.ts';
import { LEFT_TO_FUNCTION, type PolicyTrees, policyTrees } from './policy-trees.ts';
import { type CaseSelection, selectedCases } from './selection.ts';
import { shortParts } from './short-parts.ts';
import type { BindingSubject } from './subject.ts';
import { isOfType } from './translate/lists.ts';
import { comparison } from './translate/operators.ts';
import type { Translations } from './translate/reuse.ts';
import { translator } from './translate/translate.ts';
import { asCondition, sure, symbolicConstant, type Translated } from './translate/values.ts';
import { AND, and, junctionOf, not, OR, operands, or } from './tree/logic.ts';
import { FALSE, findNode, type Node, readsAny, TooComplex, TRUE, unknown } from './tree/node.ts';

export interface BindingFilter {
  readonly cases: readonly CaseFilter[];
  /**
   * The first reason why the filter can be true for a compliant request. Without an obstacle the filter is exact, and
   * the binding is called *filtered*.
   */
  readonly obstacle: Node | undefined;
}

/**
 * The filter for one case and one param. A request needs the function if `isSelected` and `matches` hold, and at least
 * one clause objects.
 */
export interface CaseFilter extends CaseSelection {
  /** The condition that none of the policy's match conditions is false. */
  readonly matches: Node;
  readonly clauses: readonly FilterClause[];
}

/** One way in which a policy can object to a request, such as a validation that fails. */
export interface FilterClause {
  /** The condition under which the policy objects. */
  readonly objection: Node;
  /**
   * What follows: the binding's actions, a denial whatever those actions are, an audit annotation, or that the function
   * cannot decide.
   */
  readonly effect: 'actions' | 'denial' | 'annotation' | 'undecided';
  /** The index of the validation that fails. Absent for other clauses, such as the error of a match condition. */
  readonly validation?: number;
}

/**
 * One small cache of filters for each binding name. A filter can take megabytes. So a binding with a different param in
 * each cluster keeps only a few, and does not evict the filters that all clusters share.
 */
const filters = memo<ReturnType<typeof memo<BindingFilter>>>(2_000);
/** Enough for three environments in four versions of Kubernetes. */
const FILTERS_PER_BINDING = 12;
const evaluators = memo<ConstantEvaluator>(32);

/**
 * Compiles the filter of a binding, or takes it from the cache. `cluster` is the minor version of the API server.
 * Without it, the filter uses only the CEL that the oldest known version has.
 */
export function bindingFilter(subject: BindingSubject, cluster: string | undefined): BindingFilter {
  const ofBinding = filters(subject.binding.name, () => memo(FILTERS_PER_BINDING));
  return ofBinding(`${subject.digest} ${cluster} ${isOptionalAndReinvoked(subject)}`, () =>
    compileFilter(subject, evaluatorIn(cluster, subject.kubernetes)),
  );
}

/**
 * Returns the evaluator of constants for a cluster's version. If that is not known, constants are evaluated as in
 * version `fallback`, and the filter is limited to the functions of the oldest known version.
 */
export function evaluatorIn(cluster: string | undefined, fallback: string = DEFAULT_VERSION): ConstantEvaluator {
  const version = cluster ?? fallback;
  return { ...evaluators(version, () => constantEvaluatorFor(version)), minor: minorOf(cluster ?? KNOWN_VERSIONS[0]) };
}

/** Translates the policy for each case and param. A filter that grows too large is replaced by `shortFilter`. */
function compileFilter(subject: BindingSubject, evaluator: ConstantEvaluator): BindingFilter {
  if (subject.params.length === 0) return unfiltered(subject, subject.obstacle);

  const whole = translatedFilter(subject, evaluator, () =>
    subject.params.map((param) => policyTrees(subject, param, evaluator)),
  );
  return whole ?? shortFilter(subject, unknown('its filter would be too large'), evaluator);
}

/**
 * Builds a filter of only the policy's short conditions (short-parts.ts), for a binding whose whole filter does not
 * fit. So an outage still admits the requests that they exempt.
 */
export function shortFilter(
  subject: BindingSubject,
  obstacle: Node | undefined,
  evaluator: ConstantEvaluator,
): BindingFilter {
  // k8s: params are looked up before the conditions are evaluated, and a missing one can deny the request
  const { params } = subject;
  if (params.length === 0) return unfiltered(subject, obstacle);

  // Several params count as an unknown one, since each would need its own copy of the conditions.
  const param = params.length === 1 ? params[0] : undefined;
  const short = translatedFilter(subject, evaluator, () => [shortParts(policyTrees(subject, param, evaluator))]);
  return short ? { ...short, obstacle } : unfiltered(subject, obstacle);
}

/** Translates the trees of each param for each case. Returns `undefined` if they outgrow a bound of the compiler. */
function translatedFilter(
  subject: BindingSubject,
  evaluator: ConstantEvaluator,
  readTrees: () => readonly PolicyTrees[],
): BindingFilter | undefined {
  try {
    const treesByParam = readTrees().map((trees) => ({ ...trees, earlier: new Map() }));
    const translated = selectedCases(subject).flatMap((selected): readonly CaseFilter[] =>
      selected.isForeign.value === true
        ? [{ ...selected, matches: TRUE, clauses: [] }]
        : treesByParam.map((trees) => ({ ...selected, ...clausesOf(subject, trees, selected.of, evaluator) })),
    );
    return { cases: withClausePasses(translated), obstacle: subject.obstacle ?? firstUnknown(translated) };
  } catch (error) {
    if (!(error instanceof TooComplex || error instanceof OutOfWork)) throw error;
    return undefined;
  }
}

/** Whether a change of the object can change what the filter sends. */
export function readsObject({ cases }: BindingFilter): boolean {
  return cases
    .flatMap(({ isSelected, matches, clauses }) => [isSelected, matches, ...clauses.map(({ objection }) => objection)])
    .some((tree) => readsAny(tree, 'object', 'pod'));
}

/** Builds a filter that ignores the policy's expressions, and sends every request that the binding selects. */
export function unfiltered(subject: BindingSubject, obstacle: Node | undefined): BindingFilter {
  const clauses = objectingAlways(subject);
  return { cases: selectedCases(subject).map((requestCase) => ({ ...requestCase, matches: TRUE, clauses })), obstacle };
}

/** The first clause belongs to no validation, so only an exception from the whole policy switches that one off. */
function objectingAlways({ policy, mayFail }: BindingSubject): readonly FilterClause[] {
  const { validations = [] } = 'validations' in policy ? policy : {};
  return [
    { objection: TRUE, effect: 'actions' },
    ...(mayFail ? [{ objection: TRUE, effect: 'denial' } as const] : []),
    ...validations.map((_, validation) => ({ objection: TRUE, effect: 'actions', validation }) as const),
  ];
}

/**
 * Translates a policy's expressions for one case. The first clause is for a match condition that fails. Those of the
 * validations and audit annotations follow. A mutating policy has a single clause, which objects unless the variable
 * `NEEDS_PATCH` is false and no match condition fails. For an added kind, only the match conditions are translated.
 */
function clausesOf(
  subject: BindingSubject,
  trees: PolicyTrees & { readonly earlier: Translations },
  { roots }: Case,
  evaluator: ConstantEvaluator,
): Pick<CaseFilter, 'matches' | 'clauses'> {
  const { policy } = subject;
  const translate = translator(roots, trees.variables, evaluator, trees.earlier);
  const conditions = trees.conditions.map(translate).map(asCondition);
  // k8s: one false condition skips the policy, also if another one fails
  const matches = simplify(and(...conditions.map(({ isFalse }) => not(isFalse))));
  if (matches.value === false) return { matches, clauses: [] };
  if (subject.obstacle?.name === FOR_ADDED_KINDS) return { matches, clauses: objectingAlways(subject) };

  const matchError: FilterClause = { objection: not(and(...conditions.map(({ ok }) => ok))), effect: 'actions' };
  if ('mutations' in policy) {
    const needsNoPatch = trees.needsPatch ? asCondition(translate(trees.needsPatch)).isFalse : FALSE;
    // A test that needs the function can stay true after the patch, and each request would make the late call too.
    // Without it, the first webhook is always called, and the API server reinvokes that by itself.
    const needsPatch = isOptionalAndReinvoked(subject) && findObstacle(needsNoPatch) ? TRUE : not(needsNoPatch);
    return { matches, clauses: [{ ...matchError, objection: or(matchError.objection, needsPatch) }] };
  }

  const validations = trees.validations.map(
    (tree, validation): FilterClause => ({
      objection: not(asCondition(translate(tree)).isTrue),
      effect: 'actions',
      validation,
    }),
  );

  // k8s: after the error of a match condition, no annotation is evaluated
  const annotations = trees.annotations
    .flatMap((tree) => annotationClauses(translate(tree)))
    .map((clause) => ({ ...clause, objection: and(not(matchError.objection), clause.objection) }));
  return { matches, clauses: [matchError, ...validations, ...annotations] };
}

/**
 * Builds the two clauses of an audit annotation: one for its error, and one for a value that is recorded.
 *
 * k8s: an audit annotation is a string or null, and anything else is an error. Null and the empty string are not
 * recorded.
 */
function annotationClauses(result: Translated): readonly FilterClause[] {
  const isEmpty = ['', null].map(
    (none) => asCondition(comparison('_==_', result, sure(symbolicConstant(none)), TRUE)).isTrue,
  );
  return [
    { objection: not(and(result.ok, isOfType(result.value, 'string', 'null_type'))), effect: 'denial' },
    { objection: not(or(...isEmpty)), effect: 'annotation' },
  ];
}

/** Whether a binding is of a mutation with `Ignore` and `IfNeeded`. Its digest does not say so. */
function isOptionalAndReinvoked({ policy }: BindingSubject): boolean {
  return 'mutations' in policy && policy.failurePolicy === 'Ignore' && policy.reinvocationPolicy === 'IfNeeded';
}

function firstUnknown(cases: readonly CaseFilter[]): Node | undefined {
  for (const { matches, clauses } of cases) {
    for (const tree of [matches, ...clauses.map(({ objection }) => objection)]) {
      const found = findObstacle(tree);
      if (found) return found;
    }
  }
  return undefined;
}

/** Finds the first part that a webhook cannot evaluate. A part that simplifying removes does not count. */
function findObstacle(tree: Node): Node | undefined {
  const isObstacle = ({ kind, name }: Node): boolean => kind === 'unknown' && name !== LEFT_TO_FUNCTION;
  return tree.hasUnknown ? findNode(simplify(tree), isObstacle) : undefined;
}

/**
 * Runs `CLAUSE_PASSES` on each condition, and splits each clause into its alternatives.
 *
 * Many cases translate to the same trees, which go through the passes only once. A Deployment and a Job, for example,
 * have the same path to their Pod template.
 */
function withClausePasses(cases: readonly CaseFilter[]): readonly CaseFilter[] {
  const trees = memo<Node>(1_000);
  return cases.map(({ matches, clauses, ...selected }) => {
    const { of } = selected;
    const afterPasses = (tree: Node): Node =>
      trees(`${of.template} ${tree.text}`, () => runPasses(CLAUSE_PASSES, tree, of));
    return {
      ...selected,
      matches: afterPasses(matches),
      clauses: clauses.flatMap((clause) =>
        alternativesOf(afterPasses(clause.objection)).map((objection) => ({ ...clause, objection })),
      ),
    };
  });
}

/**
 * An `||` inside an `&&` is split if it has more than this share of the text. The rest is repeated for each operand.
 */
const SPLIT_SHARE = 0.9;

/**
 * Splits a condition into alternatives, so that policies can share them. `a || b` gives `a` and `b`. `a && (b || c)`
 * gives `a && b` and `a && c`, if `b || c` is nearly all of the text.
 */
function alternativesOf(tree: Node): readonly Node[] {
  if (junctionOf(tree) === OR) return tree.args.flatMap(alternativesOf);
  const terms = operands(AND, tree);
  const large = terms.find((term) => junctionOf(term) === OR && term.text.length > SPLIT_SHARE * tree.text.length);
  if (!large) return tree.value === false ? [] : [tree];
  return large.args.map((alternative) => and(...terms.filter((term) => term !== large), alternative));
}
