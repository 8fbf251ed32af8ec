/**
 * Builds the condition for one family of cases. A *case* is one operation on one resource, and a *family* has cases
 * with similar objects, such as all kinds with a Pod template (cases.ts). conditions.ts joins the families of a
 * webhook.
 *
 * A test (tests.ts) that several cases, policies or revisions share is written once. `FAMILY_PASSES` then shortens the
 * result, and adds the size test that keeps it within the cost limit.
 */
import { groupsOf } from '#engine/values';
import { type Case, TEMPLATE_VARIABLES } from './cases.ts';
import { type Alternative, joinLoops } from './join-loops.ts';
import { CASE, EXCEPTED } from './names.ts';
import { factor } from './passes/factor.ts';
import type { SizeContext } from './passes/guard-sizes.ts';
import { FAMILY_PASSES, runPasses } from './passes/index.ts';
import { NOTHING, type Roots, type Shape, STRING_SHAPE, scalarShape, unionOfShapes } from './shapes.ts';
import type { FilterTest } from './tests.ts';
import { AND, and, isExists, operands, or } from './tree/logic.ts';
import {
  arg,
  binding,
  bodiesOf,
  call,
  dyn,
  fieldOr,
  freshVariable,
  ident,
  loop,
  type Node,
  NULL,
  readsAny,
  TRUE,
} from './tree/node.ts';

/** Builds the condition that a request is in one of these cases. */
export type IsCase = (cases: readonly Case[]) => Node;

/** Returns the distinct keys of these cases, in their order. */
export const caseKeysOf = (cases: readonly Case[]): readonly string[] => [...new Set(cases.map(({ key }) => key))];

export interface FamilyOptions extends Omit<SizeContext, 'roots'> {
  readonly isAnyCase: IsCase;
  /** Further names that the tests read. */
  readonly variables: Roots;
}

/**
 * Builds the condition that at least one of the tests holds, for a request that is known to be in their family. The
 * condition never fails. Throws `TooComplex`.
 */
export function familyCondition(tests: readonly FilterTest[], { isAnyCase, variables, ...sizes }: FamilyOptions): Node {
  const cases = groupsOf(tests, ({ of }) => of.key).map(([{ of }]) => of);
  const isCase: IsCase = (subset) => (caseKeysOf(subset).length === cases.length ? TRUE : isAnyCase(subset));

  // Merge equal tests, join their loops, and write each `when` once: `when && (objection || objection)`.
  const alternatives = groupsOf(joinLoops(sharedTests(tests, isCase)), ({ when }) => when.text).map((group) =>
    and(group[0].when, or(...group.map(({ objection }) => objection))),
  );

  const context = { roots: new Map([...familyRoots(cases), ...variables]), ...sizes };
  return withTemplates(cases, isCase, runPasses(FAMILY_PASSES, or(...alternatives), context));
}

/**
 * Merges the tests that have the same `objection`. The result's `when` says in which cases some binding asks for it,
 * and its `objection` includes the check for exceptions. Tests with different exceptions merge only if their `when` is
 * equal.
 */
function sharedTests(tests: readonly FilterTest[], isCase: IsCase): readonly Alternative[] {
  return groupsOf(tests, ({ objection }) => objection.text).flatMap((equalTests) => {
    const byException = groupsOf(equalTests, ({ unexcepted }) => unexcepted.text).map((group) => ({
      when: byCase(group, isCase),
      unexcepted: group[0].unexcepted,
    }));
    return groupsOf(byException, ({ when }) => when.text).map((group) => ({
      when: group[0].when,
      objection: andInsideLoop(equalTests[0].objection, or(...group.map(({ unexcepted }) => unexcepted))),
    }));
  });
}

/**
 * Builds `objection && last`. If `objection` ends in a loop, `last` goes inside: `l.exists(x, bad(x) && last)`.
 * `factor` can then still join the loops over one list.
 *
 * Nested loops are the expensive ones, so there `last` comes first: an exception then also saves their cost.
 */
function andInsideLoop(objection: Node, last: Node): Node {
  if (objection.height > 1) return and(last, objection);
  const terms = operands(AND, objection);
  const end = terms.at(-1) as Node;
  if (last.value === true || !isExists(end)) return and(objection, last);
  const item = freshVariable();
  return and(...terms.slice(0, -1), loop('exists', arg(end), [item], and(...bodiesOf(end, [item]), last)));
}

/**
 * Builds the condition that the request is in the case of one of the tests, and that this test's `when` holds. For two
 * cases with `a && b` and `a && d`, where `a` reads no object, that is `a && (c == 0 && b || c == 1 && d)`.
 */
function byCase(tests: readonly FilterTest[], isCase: IsCase): Node {
  const termsByTest = tests.map(({ of, when }) => ({ of, terms: operands(AND, when) }));
  const isIn = (terms: readonly Node[], { text }: Node): boolean => terms.some((term) => term.text === text);

  // A term that all tests have moves in front of the test of the case, unless it reads an object: in other cases the
  // object can be null, or have another shape.
  const common = (termsByTest[0]?.terms ?? []).filter(
    (term) =>
      !readsAny(term, 'object', 'oldObject', 'pod', 'old') && termsByTest.every(({ terms }) => isIn(terms, term)),
  );
  const remainders = termsByTest.map(({ of, terms }) => ({
    of,
    when: and(...terms.filter((term) => !isIn(common, term))),
  }));

  // A case with an unconditional test needs none of its other tests.
  const unconditionalCases = new Set(remainders.filter(({ when }) => when.value === true).map(({ of }) => of.key));
  const needed = remainders.filter(({ of, when }) => when.value === true || !unconditionalCases.has(of.key));
  const alternatives = groupsOf(needed, ({ when }) => when.text).map((group) =>
    and(isCase(group.map(({ of }) => of)), group[0].when),
  );
  return and(...common, factor(or(...alternatives)));
}

/** Returns the shapes of the CEL variables that a family's condition reads. Each shape holds in all of the cases. */
function familyRoots(cases: readonly Case[]): Roots {
  // An object that is null in a case, as `oldObject` is in a creation, has a null template too.
  const fieldShape = (parent: Shape, name: string): Shape =>
    parent.constant === null ? parent : parent.field(name).shape;
  const shape = (root: string, pathOf: (of: Case) => readonly string[] = () => []): Shape =>
    unionOfShapes(cases.map((of) => pathOf(of).reduce(fieldShape, of.roots.get(root) ?? NOTHING)));

  return new Map([
    [CASE.name, scalarShape('int')],
    [EXCEPTED.name, STRING_SHAPE],
    ...['object', 'oldObject', 'request'].map((root) => [root, shape(root)] as const),
    ...TEMPLATE_VARIABLES.map(([root, name]) => [name, shape(root, (of) => of.template ?? [])] as const),
  ]);
}

/**
 * Binds `pod` and `old` to the Pod templates, where `body` reads them. For Pods (case 0) and Deployments, in outline:
 *
 *   [c == 0 ? object : object.?spec.template.orValue(null)]
 *     .exists(pod, pod.?spec.containers.orValue(null) == null || <body>)
 *
 * An object without containers is sent, which saves that guard everywhere else. It is invalid, so no validating webhook
 * ever sees it.
 */
function withTemplates(cases: readonly Case[], isCase: IsCase, body: Node): Node {
  const optionalAt = (root: Node, fields: readonly string[]): Node => fieldOr(root, fields, dyn(NULL));
  const casesByPath = groupsOf(cases, ({ template }) => String(template));

  return TEMPLATE_VARIABLES.reduceRight((inner, [root, name]) => {
    if (!readsAny(inner, name)) return inner;
    const values = casesByPath.map(([{ template = [] }]) =>
      template.length === 0 ? ident(root) : optionalAt(ident(root), template),
    );
    const template = values.reduceRight((otherwise, value, index) =>
      call('_?_:_', isCase(casesByPath[index] ?? []), value, otherwise),
    );

    const isExpected = isCase(cases.filter(({ roots }) => roots.get(root)?.constant !== null));
    const lacksContainers = call('_==_', optionalAt(ident(name), ['spec', 'containers']), NULL);
    return binding(name, template, or(and(isExpected, lacksContainers), inner));
  }, body);
}
