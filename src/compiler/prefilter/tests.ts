/**
 * Divides the filters of bindings between the two webhooks of an entry. The closed one gets exactly what an outage must refuse. The open
 * one gets whatever else needs the function, and does not repeat the closed one: a request may go to both.
 */
import { groupsOf, memo } from '#engine/values';
import type { BindingFilter, CaseFilter, Clause } from './binding-filter.ts';
import type { Case } from './cases.ts';
import { HAS_EXCEPTION, type Marks } from './exceptions/marks.ts';
import type { Subject } from './subject.ts';
import { AND, and, not, operands, or } from './tree/logic.ts';
import { call, constant, fieldOr, ident, type Node, readsAny, select, TRUE } from './tree/node.ts';

export interface Member {
  readonly subject: Subject;
  readonly filter: BindingFilter;
  /** The effects that an outage refuses: in any case, and if the binding is filtered. None for a revision that does not decide. */
  readonly closes: readonly Clause['effect'][];
  readonly closesIfFiltered: readonly Clause['effect'][];
}

export function closedEffects({ filter, closes, closesIfFiltered }: Member): Member['closes'] {
  return filter.obstacle ? closes : closesIfFiltered;
}

/** A request of the case is sent if all three conditions hold. They are apart so that tests can share each. */
export interface Test {
  readonly of: Case;
  readonly when: Node;
  readonly objects: Node;
  readonly unexcepted: Node;
  /** The policy whose exceptions the test reads. */
  readonly excepts?: string;
}

/** In characters, and what several cases share only once. Their conditions are about as long. */
export function lengthOfTests(tests: readonly Test[]): number {
  const texts = new Set(tests.map(({ objects }) => objects.text));
  return [...texts].reduce((sum, text) => sum + text.length, 0);
}

/** A short text that no list of other tests has. */
export function keyOfTests(tests: readonly Test[]): string {
  return tests
    .map((test) => [test.of.key, test.when.text, test.objects.text, test.unexcepted.text].map(numberOf))
    .join();
}

/** All shipped policies have about a thousand texts. No number is used twice, also after the cache was emptied. */
const numbers = memo<number>(20_000);
let lastNumber = 0;

function numberOf(text: string): number {
  return numbers(text, () => ++lastNumber);
}

/** The webhook leaves out the API server's own writes by a condition of its own (own-writes.ts). */
export function closedTests(members: readonly Member[], marks: Marks): readonly Test[] {
  return members.flatMap((member) => {
    const effects = closedEffects(member);
    const { policy } = member.subject;
    const marked = (clause: Clause, of: Case): Partial<Test> =>
      clause.effect === 'actions' && marks.isExcepted(policy.name)
        ? { ...marks.unlessExcepted(policy, clause, of), excepts: policy.name }
        : {};
    return member.filter.cases.flatMap((one) => [
      ...(effects.includes('actions') ? foreignTest(one) : []),
      ...one.clauses
        .filter(({ effect }) => effects.includes(effect))
        .map((clause) => ({ ...testOf(one, clause), ...marked(clause, one.of) })),
    ]);
  });
}

export function openTests(members: readonly Member[], marks: Marks): readonly Test[] {
  const own = members.flatMap((member) => {
    const effects = closedEffects(member);
    return member.filter.cases.flatMap((one) => [
      ...(effects.includes('actions') ? [] : foreignTest(one)),
      ...one.clauses.filter(({ effect }) => !effects.includes(effect)).map((clause) => testOf(one, clause)),
    ]);
  });
  const closing = members.filter((member) => closedEffects(member).length > 0);
  const excepted = closing.flatMap((member) => exceptedTests(member, marks));
  if (!closing.some(isMutating)) return [...own, ...excepted];

  const closed = closedTests(closing, marks);
  return withoutClosed([...own, ...excepted.flatMap((test) => byNamedCases(test, closed))], closed);
}

export function isMutating({ subject }: Member): boolean {
  return 'mutations' in subject.policy;
}

function testOf({ of, isSelected, matches }: CaseFilter, { objects }: Clause): Test {
  return { of, when: and(isSelected, matches), objects, unexcepted: TRUE };
}

/** It absorbs the errors of the other tests, whose guards assume the shapes of the case. */
function foreignTest({ of, isSelected, isForeign }: CaseFilter): readonly Test[] {
  const when = and(isForeign, isSelected);
  return when.value === false ? [] : [{ of, when, objects: TRUE, unexcepted: TRUE }];
}

/**
 * The requests with an exception, which the closed webhook leaves out and the function still decides. They are sent without a look at
 * the object, which saves a second copy of each filter.
 */
function exceptedTests({ subject: { policy }, filter }: Member, marks: Marks): readonly Test[] {
  if (!marks.isExcepted(policy.name)) return [];
  return filter.cases.map(({ of, isSelected, matches }) => ({
    of,
    when: and(HAS_EXCEPTION, isSelected, ...termsOfRequest(matches)),
    objects: TRUE,
    unexcepted: TRUE,
    excepts: policy.name,
  }));
}

/** The operands of a policy's match conditions that cost the same for any request, and read no object. */
export function termsOfRequest(matches: Node): readonly Node[] {
  return operands(AND, matches).filter(
    (term) => term.height === 0 && !readsAny(term, 'object', 'oldObject', 'pod', 'old'),
  );
}

/**
 * Each call of a mutating webhook applies all policies of the entry, and one that appends to a list must not run twice. So here the open
 * webhook stands back where the closed one is called. It comes first, so both test the same object.
 */
function withoutClosed(open: readonly Test[], closed: readonly Test[]): readonly Test[] {
  return open.map((test) => {
    const same = closed.filter(({ of }) => of.key === test.of.key || of.key === test.of.operation);
    const isClosed = or(...same.map(({ when, objects, unexcepted }) => and(when, objects, unexcepted)));
    const { excepts } = [test, ...same].find((one) => one.excepts !== undefined) ?? {};
    return { ...test, objects: and(test.objects, not(isClosed)), ...(excepts !== undefined && { excepts }) };
  });
}

/**
 * A test for a wildcard cannot stand back for one that reads the fields of a resource. So each such resource gets a test of its own, which
 * sends all its requests with an exception, and the wildcard keeps the rest.
 */
function byNamedCases(test: Test, closed: readonly Test[]): readonly Test[] {
  if (test.of.resource !== undefined) return [test];

  const named = closed.filter(({ of }) => of.resource !== undefined && of.operation === test.of.operation);
  const cases = groupsOf(named, ({ of }) => of.key).map(([{ of }]) => of);
  return [
    { ...test, when: and(test.when, not(or(...cases.map(isResourceOf)))) },
    ...cases.map((of) => ({ ...test, of, when: HAS_EXCEPTION })),
  ];
}

function isResourceOf({ group = '', resource = '', subresource = '' }: Case): Node {
  const request = ident('request');
  return and(
    call('_==_', select(request, 'resource', 'group'), constant(group)),
    call('_==_', select(request, 'resource', 'resource'), constant(resource)),
    call('_==_', fieldOr(request, ['subResource'], constant('')), constant(subresource)),
  );
}
