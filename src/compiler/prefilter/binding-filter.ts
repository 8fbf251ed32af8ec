/** The filter of one binding: for each case, when would it deny, warn, audit or patch? */

import { DEFAULT_VERSION, KNOWN_VERSIONS, minorOf } from '#engine/kubernetes';
import { memo, OutOfWork } from '#engine/values';
import type { Case } from './cases.ts';
import { type Evaluator, evaluatorFor } from './constants.ts';
import { CLAUSE_PASSES, runPasses } from './passes/index.ts';
import { simplify } from './passes/simplify.ts';
import { type PolicyTrees, policyTrees } from './policy-trees.ts';
import { type Selected, selectedCases } from './selection.ts';
import type { Subject } from './subject.ts';
import { isOfType } from './translate/lists.ts';
import { comparison } from './translate/operators.ts';
import type { Translations } from './translate/reuse.ts';
import { translator } from './translate/translate.ts';
import { asCondition, literal, sure, type Translated } from './translate/values.ts';
import { AND, and, junctionOf, not, OR, operands, or } from './tree/logic.ts';
import { FALSE, findNode, ident, type Node, readsAny, TooComplex, TRUE, unknown } from './tree/node.ts';

export interface BindingFilter {
  readonly cases: readonly CaseFilter[];
  /** The first reason why it can be true for a compliant request. Without one it is exact, and the binding is *filtered*. */
  readonly obstacle: Node | undefined;
}

/** For one param. The function is needed if the request is selected, `matches` holds, and a clause objects. */
export interface CaseFilter extends Selected {
  readonly matches: Node;
  readonly clauses: readonly Clause[];
}

export interface Clause {
  readonly objects: Node;
  /** What follows: the binding's actions, a denial whatever they are, an audit annotation, or that the function cannot decide. */
  readonly effect: 'actions' | 'denial' | 'annotation' | 'undecided';
  /** The index of the validation that fails. Absent for what belongs to none, such as the error of a match condition. */
  readonly validation?: number;
}

/** A variable by which a mutating policy promises that it changes nothing while the variable is false. */
export const NEEDS_PATCH = 'posternNeedsPatch';
const PROMISE = `variables.${NEEDS_PATCH}`;

/**
 * By the name of a binding. A filter can take megabytes. So a binding with another param in each cluster keeps only a
 * few, and does not push out those that all clusters share.
 */
const filters = memo<ReturnType<typeof memo<BindingFilter>>>(2_000);
/** Enough for three environments in four versions of Kubernetes. */
const FILTERS_PER_BINDING = 12;
const evaluators = memo<Evaluator>(32);

/** `cluster` is the minor version of the API server. Without it, the filter has only what the oldest one knows. */
export function bindingFilter(subject: Subject, cluster: string | undefined): BindingFilter {
  const ofBinding = filters(subject.binding.name, () => memo(FILTERS_PER_BINDING));
  return ofBinding(`${subject.digest} ${cluster}`, () => compiled(subject, evaluatorIn(cluster, subject.kubernetes)));
}

/** `fallback` is the version that evaluates constants where that of the cluster is not known. */
export function evaluatorIn(cluster: string | undefined, fallback: string = DEFAULT_VERSION): Evaluator {
  const version = cluster ?? fallback;
  return { ...evaluators(version, () => evaluatorFor(version)), minor: minorOf(cluster ?? KNOWN_VERSIONS[0]) };
}

function compiled(subject: Subject, evaluator: Evaluator): BindingFilter {
  try {
    const all = subject.params.map((param) => ({ ...policyTrees(subject, param, evaluator), earlier: new Map() }));
    if (all.length === 0) return unfiltered(subject, subject.obstacle);
    const translated = selectedCases(subject).flatMap((selected): readonly CaseFilter[] =>
      selected.isForeign.value === true
        ? [{ ...selected, matches: TRUE, clauses: [] }]
        : all.map((trees) => ({ ...selected, ...clausesOf(subject, trees, selected.of, evaluator) })),
    );
    return { cases: written(translated), obstacle: subject.obstacle ?? firstUnknown(translated) };
  } catch (error) {
    if (!(error instanceof TooComplex || error instanceof OutOfWork)) throw error;
    return unfiltered(subject, unknown('its filter would be too large'));
  }
}

/** Whether a change of the object can change what the filter sends. */
export function readsObject({ cases }: BindingFilter): boolean {
  return cases
    .flatMap(({ isSelected, matches, clauses }) => [isSelected, matches, ...clauses.map(({ objects }) => objects)])
    .some((tree) => readsAny(tree, 'object', 'pod'));
}

/** Sends every request for the resources of a binding. */
export function unfiltered(subject: Subject, obstacle: Node | undefined): BindingFilter {
  const { validations = [] } = 'validations' in subject.policy ? subject.policy : {};
  const clauses: readonly Clause[] = [
    { objects: TRUE, effect: 'actions' },
    ...(subject.mayFail ? [{ objects: TRUE, effect: 'denial' } as const] : []),
    ...validations.map((_, validation) => ({ objects: TRUE, effect: 'actions', validation }) as const),
  ];
  return { cases: selectedCases(subject).map((one) => ({ ...one, matches: TRUE, clauses })), obstacle };
}

function clausesOf(
  { policy }: Subject,
  trees: PolicyTrees & { readonly earlier: Translations },
  { roots }: Case,
  evaluator: Evaluator,
): Pick<CaseFilter, 'matches' | 'clauses'> {
  const translate = translator(roots, trees.variables, evaluator, trees.earlier);
  const conditions = trees.conditions.map(translate).map(asCondition);
  // k8s: one false condition skips the policy, also if another one fails
  const matches = simplify(and(...conditions.map(({ isFalse }) => not(isFalse))));
  if (matches.value === false) return { matches, clauses: [] };
  const failing: Clause = { objects: not(and(...conditions.map(({ ok }) => ok))), effect: 'actions' };
  if ('mutations' in policy) {
    const isIdle = trees.variables.has(PROMISE) ? asCondition(translate(ident(PROMISE))).isFalse : FALSE;
    return { matches, clauses: [{ ...failing, objects: or(failing.objects, not(isIdle)) }] };
  }
  const validations = trees.validations.map(
    (tree, validation): Clause => ({
      objects: not(asCondition(translate(tree)).isTrue),
      effect: 'actions',
      validation,
    }),
  );
  // k8s: after the error of a match condition, no annotation is evaluated
  const annotations = trees.annotations
    .flatMap((tree) => annotationClauses(translate(tree)))
    .map((one) => ({ ...one, objects: and(not(failing.objects), one.objects) }));
  return { matches, clauses: [failing, ...validations, ...annotations] };
}

/** k8s: an audit annotation is a string or null, and anything else is an error. Null and the empty string are not recorded. */
function annotationClauses(result: Translated): readonly Clause[] {
  const isEmpty = ['', null].map((none) => asCondition(comparison('_==_', result, sure(literal(none)), TRUE)).isTrue);
  return [
    { objects: not(and(result.ok, isOfType(result.value, 'string', 'null_type'))), effect: 'denial' },
    { objects: not(or(...isEmpty)), effect: 'annotation' },
  ];
}

/** An unknown part that its neighbours make irrelevant does not count. */
function firstUnknown(cases: readonly CaseFilter[]): Node | undefined {
  for (const { matches, clauses } of cases) {
    for (const tree of [matches, ...clauses.map(({ objects }) => objects)]) {
      const found = tree.hasUnknown ? findNode(simplify(tree), ({ kind }) => kind === 'unknown') : undefined;
      if (found) return found;
    }
  }
  return undefined;
}

/** Many cases translate to the same trees, which then go through the passes once: a Deployment and a Job have the same path to their Pod. */
function written(cases: readonly CaseFilter[]): readonly CaseFilter[] {
  const trees = memo<Node>(1_000);
  return cases.map(({ matches, clauses, ...selected }) => {
    const { of } = selected;
    const passed = (tree: Node): Node => trees(`${of.template} ${tree.text}`, () => runPasses(CLAUSE_PASSES, tree, of));
    return {
      ...selected,
      matches: passed(matches),
      clauses: clauses.flatMap((one) => alternativesOf(passed(one.objects)).map((objects) => ({ ...one, objects }))),
    };
  });
}

/** An `||` with at least this share of a clause's text is split. The rest is then repeated for each of its operands. */
const SPLIT_SHARE = 0.9;

/** Conditions of which one holds if this one does, so that policies can share them: `a && (b || c)` gives `a && b` and `a && c`. */
function alternativesOf(tree: Node): readonly Node[] {
  if (junctionOf(tree) === OR) return tree.args.flatMap(alternativesOf);
  const terms = operands(AND, tree);
  const large = terms.find((term) => junctionOf(term) === OR && term.text.length > SPLIT_SHARE * tree.text.length);
  if (!large) return tree.value === false ? [] : [tree];
  return large.args.map((one) => and(...terms.filter((term) => term !== large), one));
}
