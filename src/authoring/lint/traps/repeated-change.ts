/** Mutations that change their own result again. k8s: they can run on it, by `reinvocationPolicy` or in an update. */
import { queryExpressions } from '#compiler/compile';
import { children, type Expr, selectionOf } from '#engine/cel';
import { stringAt } from '#engine/values';
import { fieldsAt } from './field-presence.ts';
import type { ParsedExpression, Readings } from './readings.ts';
import type { Trap, TrapPolicy } from './trap.ts';
import { type WrittenField, writtenFields } from './written-fields.ts';

export const repeatedChange: Trap = {
  code: 'repeated-change',
  find: (policy) => {
    const written = writtenFields(policy.expressions);
    const growing = written.filter((field) => field.patch?.appends || growsFromItself(field, policy));
    if (growing.length === 0) return [];

    // Only a condition that the change can make false stops a repetition. One for a label `gpu` still holds afterwards.
    const isGuarded = runsOnce(policy) || written.some((field) => looksAt(field, growing, policy));
    if (isGuarded && policy.expressions.some(isCondition)) return [];

    return growing.map(({ expression, node }) => ({
      place: { expression, node },
      message: 'each time that the policy runs, it changes the object again',
      help: 'test first whether the object has the change already',
    }));
  },
};

function isCondition({ use, expr }: ParsedExpression): boolean {
  return use === 'matchCondition' || asks(expr);
}

/** Whether the policy is not reinvoked, and either gets no updates or tells them apart. */
function runsOnce(policy: TrapPolicy): boolean {
  if (stringAt(policy.document.object, 'spec', 'reinvocationPolicy') === 'IfNeeded') return false;

  const operations = (policy.spec.matchConstraints?.resourceRules ?? []).flatMap((rule) => rule.operations ?? []);
  return (
    operations.every((operation) => operation === 'CREATE') || policy.query.reads('request.operation', 'oldObject')
  );
}

/** Whether the policy asks about a field that it writes: the one that grows, or a marker such as an annotation. */
function looksAt(field: WrittenField, growing: readonly WrittenField[], policy: TrapPolicy): boolean {
  const path = pathOf(field);
  const isInside = (other: string): boolean => `${withoutItems(other)}.`.startsWith(`${path}.`);

  // `"mirror/" + c.image` reads the field too, but asks nothing.
  const onlyCopies = (reader: ParsedExpression): boolean =>
    reader === field.expression && !field.patch?.appends && !isCondition(reader);
  if (policy.reads.some((read) => isInside(read.path) && !onlyCopies(read.expression))) return true;

  // `has(list) ? append : create` says nothing about the items of the list. `.?list.orValue([])` leads to them.
  const isAppendedTo = growing.some((other) => other.patch?.appends && pathOf(other) === path);
  const leadsToItems = (node: Expr): boolean =>
    node.kind === 'call' && node.name === '_?._' && path.endsWith(`.${selectionOf(node)?.field}`);
  const onlyTestsPresence = (tester: ParsedExpression): boolean => {
    const { nodes, calls } = queryExpressions([tester]);
    return isAppendedTo && !nodes.some(leadsToItems) && (tester.use !== 'matchCondition' || !calls('!_', '_!=_'));
  };
  return [...policy.tests].some(
    ([tested, testers]) =>
      isInside(tested) &&
      !(withoutItems(tested) === path && !tested.endsWith('[]') && testers.every(onlyTestsPresence)),
  );
}

/** `object.spec.containers.env` for `/spec/containers/0/env/-`. A computed index or key, `*`, is left out too. */
function pathOf({ steps }: WrittenField): string {
  return withoutItems(['object', ...steps.filter((step) => !step.includes('*'))].join('.'));
}

function withoutItems(path: string): string {
  return path.replaceAll('[]', '');
}

const QUESTIONS: ReadonlySet<string> = new Set([
  '@in',
  '_==_',
  '_!=_',
  'contains',
  'endsWith',
  'matches',
  'startsWith',
]);

/** Whether an expression asks for the state of the object. */
function asks(expr: Expr): boolean {
  if (expr.kind === 'select' && expr.test) return true;
  return (expr.kind === 'call' && QUESTIONS.has(expr.name)) || children(expr).some(asks);
}

/** Whether the new value of a text or a number is made of the old one: `"registry/" + c.image`. */
function growsFromItself({ expression, steps, value }: WrittenField, policy: TrapPolicy): boolean {
  const types = fieldsAt(steps, policy).map(({ type }) => type.kind);
  if (types.length === 0 || types.some((kind) => kind === 'list' || kind === 'map' || kind === 'struct')) return false;
  const isSum = value?.kind === 'call' && (value.name === '_+_' || value.name === '_*_');
  const reads = (expr: Expr): boolean =>
    readsOf(policy, expr).includes(`object.${steps.join('.')}`) || children(expr).some(reads);
  return isSum && expression.expr !== value && reads(value);
}

function readsOf({ reads }: Readings, node: Expr): readonly string[] {
  return reads.filter((read) => read.node === node).map(({ path }) => path);
}
