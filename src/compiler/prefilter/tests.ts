/**
 * Divides the filters of bindings between the two webhooks of an entry, as lists of `FilterTest`s. These are tests that a
 * webhook makes on a request, not unit tests.
 *
 * The closed webhook gets exactly what an outage must refuse. The open one gets whatever else needs the function. It
 * does not repeat the closed one's tests, and a request may go to both.
 *
 * The *closed* webhook has `failurePolicy: Fail`, and the *open* one `Ignore`. Each clause of a filter
 * (binding-filter.ts) must become a test of one of them, or its requests would bypass the function. conditions.ts joins
 * the tests into CEL. For mutating policies, a request must not go to both (`withoutClosed`), unless the closed one
 * is a guard.
 */
import { groupsOf, memo } from '#engine/values';
import type { BindingFilter, CaseFilter, FilterClause } from './binding-filter.ts';
import type { Case } from './cases.ts';
import { HAS_EXCEPTION, type Marks } from './exceptions/marks.ts';
import type { BindingSubject } from './subject.ts';
import { AND, and, not, operands, or } from './tree/logic.ts';
import { call, constant, fieldOr, ident, type Node, readsAny, select, TRUE } from './tree/node.ts';

/** A binding of an entry, with its filter and with what fails closed for it. */
export interface EntryMember {
  readonly subject: BindingSubject;
  readonly filter: BindingFilter;
  /**
   * The effects for which an outage refuses a request: `closes` if the filter has an obstacle, and `closesIfFiltered`
   * if it is exact. Both are empty for a revision that does not decide.
   */
  readonly closes: readonly FilterClause['effect'][];
  readonly closesIfFiltered: readonly FilterClause['effect'][];
}

/** Returns the effects whose clauses go to the closed webhook. */
export function closedEffects({ filter, closes, closesIfFiltered }: EntryMember): EntryMember['closes'] {
  return filter.obstacle ? closes : closesIfFiltered;
}

/**
 * One reason to send a request: it is in the case `of`, and `when && objection && unexcepted` holds. The three
 * conditions are kept apart so that tests can share each of them.
 */
export interface FilterTest {
  readonly of: Case;
  /** The binding applies to the request. */
  readonly when: Node;
  /** The policy objects to the request. */
  readonly objection: Node;
  /** The condition that no exception covers the objection. */
  readonly unexcepted: Node;
  /** The policy whose exceptions the test reads. */
  readonly excepts?: string;
}

/** Estimates the length of the tests' CEL in characters. An `objection` that several tests share counts once. */
export function lengthOfTests(tests: readonly FilterTest[]): number {
  const texts = new Set(tests.map(({ objection }) => objection.text));
  return [...texts].reduce((sum, text) => sum + text.length, 0);
}

/** Returns a short cache key. Lists of tests that differ in a case or a condition never get the same one. */
export function keyOfTests(tests: readonly FilterTest[]): string {
  return tests
    .map((test) => [test.of.key, test.when.text, test.objection.text, test.unexcepted.text].map(numberForText))
    .join();
}

/**
 * Numbers each text. All shipped policies have about a thousand. No number is used twice, even after the cache was
 * emptied.
 */
const numbers = memo<number>(20_000);
let lastNumber = 0;

function numberForText(text: string): number {
  return numbers(text, () => ++lastNumber);
}

/**
 * Lists the tests of the closed webhook. They do not leave out the API server's own writes: the webhook has a separate
 * condition for that (own-writes.ts).
 */
export function closedTests(members: readonly EntryMember[], marks: Marks): readonly FilterTest[] {
  return members.flatMap((member) => {
    const effects = closedEffects(member);
    const { policy } = member.subject;
    const exceptionFields = (clause: FilterClause, of: Case): Partial<FilterTest> =>
      clause.effect === 'actions' && marks.isExcepted(policy.name)
        ? { ...marks.unlessExcepted(policy, clause, of), excepts: policy.name }
        : {};
    return member.filter.cases.flatMap((requestCase) => [
      ...(effects.includes('actions') ? foreignTest(requestCase) : []),
      ...requestCase.clauses
        .filter(({ effect }) => effects.includes(effect))
        .map((clause) => ({ ...testOf(requestCase, clause), ...exceptionFields(clause, requestCase.of) })),
    ]);
  });
}

/** Lists the tests of the open webhook: the clauses that do not fail closed, and the requests with an exception. */
export function openTests(members: readonly EntryMember[], marks: Marks): readonly FilterTest[] {
  const failingOpen = members.flatMap((member) => {
    const effects = closedEffects(member);
    return member.filter.cases.flatMap((requestCase) => [
      ...(effects.includes('actions') ? [] : foreignTest(requestCase)),
      ...requestCase.clauses
        .filter(({ effect }) => !effects.includes(effect))
        .map((clause) => testOf(requestCase, clause)),
    ]);
  });

  const closing = members.filter((member) => closedEffects(member).length > 0);
  const excepted = closing.flatMap((member) => exceptedTests(member, marks));
  if (!closing.some(isMutatingMember)) return [...failingOpen, ...excepted];

  const closed = closedTests(closing, marks);
  return withoutClosed([...failingOpen, ...excepted.flatMap((test) => byNamedCases(test, closed))], closed);
}

export function isMutatingMember({ subject }: EntryMember): boolean {
  return 'mutations' in subject.policy;
}

/** Builds the test for one clause, without regard to exceptions. */
function testOf({ of, isSelected, matches }: CaseFilter, { objection }: FilterClause): FilterTest {
  return { of, when: and(isSelected, matches), objection, unexcepted: TRUE };
}

/**
 * Builds the test that sends a request whose object is in an unexpected API version (`isForeign`). The other tests can
 * fail for such an object, because their guards assume the shapes of the case. This one is then true, so `||` absorbs
 * their errors.
 */
function foreignTest({ of, isSelected, isForeign }: CaseFilter): readonly FilterTest[] {
  const when = and(isForeign, isSelected);
  return when.value === false ? [] : [{ of, when, objection: TRUE, unexcepted: TRUE }];
}

/**
 * Builds the tests that send requests with an exception. The closed webhook leaves those out, but the function still
 * decides them. They are sent without a look at the object, which saves a second copy of each filter.
 */
function exceptedTests({ subject: { policy }, filter }: EntryMember, marks: Marks): readonly FilterTest[] {
  if (!marks.isExcepted(policy.name)) return [];
  return filter.cases.map(({ of, isSelected, matches }) => ({
    of,
    when: and(HAS_EXCEPTION, isSelected, ...termsOfRequest(matches)),
    objection: TRUE,
    unexcepted: TRUE,
    excepts: policy.name,
  }));
}

/**
 * Returns the operands of a policy's match conditions that have no loop and read no object. They cost the same for any
 * request.
 */
export function termsOfRequest(matches: Node): readonly Node[] {
  return operands(AND, matches).filter(
    (term) => term.height === 0 && !readsAny(term, 'object', 'oldObject', 'pod', 'old'),
  );
}

/**
 * Adds `&& !<a closed test holds>` to each open test of a mutating entry, so that no request goes to both webhooks.
 *
 * Each call of a mutating webhook applies all policies of the entry, and one that appends to a list must not run twice.
 * The open webhook comes first, so both test the same object.
 */
function withoutClosed(open: readonly FilterTest[], closed: readonly FilterTest[]): readonly FilterTest[] {
  return open.map((test) => {
    const closedOfCase = closed.filter(({ of }) => of.key === test.of.key || of.key === test.of.operation);
    const isClosed = or(...closedOfCase.map(({ when, objection, unexcepted }) => and(when, objection, unexcepted)));
    const { excepts } = [test, ...closedOfCase].find((candidate) => candidate.excepts !== undefined) ?? {};
    return { ...test, objection: and(test.objection, not(isClosed)), ...(excepts !== undefined && { excepts }) };
  });
}

/**
 * Splits a wildcard test into one test for each resource that a closed test names, and one for the rest.
 *
 * `withoutClosed` needs that: a wildcard test cannot include the negation of a test that reads the fields of one
 * resource. The new test of such a resource sends all its requests that have an exception.
 */
function byNamedCases(test: FilterTest, closed: readonly FilterTest[]): readonly FilterTest[] {
  if (test.of.resource !== undefined) return [test];

  const named = closed.filter(({ of }) => of.resource !== undefined && of.operation === test.of.operation);
  const cases = groupsOf(named, ({ of }) => of.key).map(([{ of }]) => of);
  return [
    { ...test, when: and(test.when, not(or(...cases.map(isResourceOf)))) },
    ...cases.map((of) => ({ ...test, of, when: HAS_EXCEPTION })),
  ];
}

/** Builds the condition that a request has the group, resource and subresource of a case. */
function isResourceOf({ group = '', resource = '', subresource = '' }: Case): Node {
  const request = ident('request');
  return and(
    call('_==_', select(request, 'resource', 'group'), constant(group)),
    call('_==_', select(request, 'resource', 'resource'), constant(resource)),
    call('_==_', fieldOr(request, ['subResource'], constant('')), constant(subresource)),
  );
}
