/**
 * Takes exceptions out of the closed condition. A look-up (lookup.ts) finds the exceptions of a request once, and binds `e` to a string of
 * marks such as ` 0 3 4/proxy `. A number stands for the checks that exceptions name together, and after a slash comes a container.
 * Each clause then tests for its own number.
 */
import {
  CONTAINER_LISTS,
  type CompiledException,
  type CompiledValidatingPolicy,
  checkOf,
  exceptsCheck,
  isPattern,
  isWhole,
  regexOfName,
} from '#engine/policy';
import { groupBy } from '#engine/values';
import type { Clause } from '../binding-filter.ts';
import { EXCEPTED } from '../names.ts';
import { containerListsIn } from '../passes/share.ts';
import { and, isExists, junctionOf, mapTerms, not, or } from '../tree/logic.ts';
import {
  arg,
  bodiesOf,
  call,
  constant,
  findNode,
  freshVariable,
  isCall,
  loop,
  method,
  type Node,
  select,
  TRUE,
} from '../tree/node.ts';

export const HAS_EXCEPTION: Node = call('_!=_', EXCEPTED, constant(''));

export interface Marks {
  /** Whether some exception names the policy. */
  isExcepted(policy: string): boolean;
  /** The clause without the excepted containers, and the condition that the request has no exception for all of them. */
  unlessExcepted(policy: CompiledValidatingPolicy, clause: Clause): { objects: Node; unexcepted: Node };
  /** The marks of an exception for some policies, each once. */
  of(exception: CompiledException, policies: ReadonlySet<string>): readonly string[];
  /** The policies for which an exception of some containers had to count for all, because of how they read the containers. */
  readonly widened: ReadonlySet<string>;
}

/** One validation, or with `check` absent the errors that belong to none. */
interface Part {
  readonly policy: string;
  readonly check: string | undefined;
}

export function marksFor(
  policies: readonly CompiledValidatingPolicy[],
  exceptions: readonly CompiledException[],
): Marks {
  const parts = policies.flatMap(({ name, validations }) =>
    [undefined, ...new Set(validations.map(checkOf))].map((check): Part => ({ policy: name, check })),
  );
  const covering = new Map(parts.map((part) => [keyOf(part), exceptions.filter((one) => covers(one, part))]));
  const exceptionsOf = (part: Part): readonly CompiledException[] => covering.get(keyOf(part)) ?? [];
  // Parts with the same exceptions share a number, so that a policy that is only excepted whole needs one.
  const groups = [...groupBy(parts, (part) => String(exceptionsOf(part).map(({ name }) => name)))].flatMap(
    ([names, group]) => (names === '' ? [] : [group]),
  );
  const numbers = new Map(groups.flatMap((group, number) => group.map((part) => [keyOf(part), number] as const)));
  const excepted = new Set(groups.flat().map(({ policy }) => policy));
  const widened = new Set<string>();
  return {
    widened,
    isExcepted: (policy) => excepted.has(policy),
    of(exception, wanted) {
      const own = groups.flatMap((group, number) =>
        group.some((part) => wanted.has(part.policy) && covers(exception, part)) ? [number] : [],
      );
      return own.flatMap((number) => exception.containers?.map((name) => `${number}/${name}`) ?? String(number));
    },
    unlessExcepted(policy, { objects, validation }) {
      const failed = validation === undefined ? undefined : policy.validations[validation];
      const part = { policy: policy.name, check: failed && checkOf(failed) };
      const number = numbers.get(keyOf(part));
      if (number === undefined) return { objects, unexcepted: TRUE };
      const unexcepted = not(hasMark(constant(` ${number} `)));
      const containers = [...new Set(exceptionsOf(part).flatMap((one) => one.containers ?? []))];
      if (containers.length === 0) return { objects, unexcepted };
      const narrowed = withoutContainers(objects, (item) => isExceptedContainer(item, number, containers));
      if (narrowed) return { objects: narrowed, unexcepted };
      widened.add(policy.name);
      return { objects, unexcepted: and(unexcepted, not(hasMark(constant(` ${number}/`)))) };
    },
  };
}

const keyOf = ({ policy, check }: Part): string => `${policy} ${check}`;

function covers(exception: CompiledException, { policy, check }: Part): boolean {
  return check === undefined
    ? isWhole(exception) && exception.policies.includes(policy)
    : exceptsCheck(exception, policy, check);
}

const hasMark = (text: Node): Node => method('contains', EXCEPTED, text);

function isExceptedContainer(item: Node, number: number, containers: readonly string[]): Node {
  const name = select(item, 'name');
  const byPattern = (pattern: string): Node =>
    and(hasMark(constant(` ${number}/${pattern} `)), method('matches', name, constant(`^${regexOfName(pattern)}$`)));
  const byName = hasMark(call('_+_', call('_+_', constant(` ${number}/`), name), constant(' ')));
  return or(byName, ...containers.filter(isPattern).map(byPattern));
}

/**
 * The function lets a validation pass if it does so without the excepted containers. In "some container violates", that is one more test
 * in the loop. "No container does" stays true without some of them, so it needs none. `undefined` for a clause that reads the containers
 * in another way, such as their number, or outside of a Pod template.
 */
function withoutContainers(clause: Node, isExcepted: (item: Node) => Node): Node | undefined {
  let isExact = true;
  const readsLists = (tree: Node): boolean =>
    findNode(tree, ({ kind, name, value }) => CONTAINER_LISTS.includes(kind === 'select' ? name : String(value))) !==
    undefined;
  const narrowed = (tree: Node, isPositive: boolean): Node => {
    if (junctionOf(tree)) return mapTerms(tree, (term) => narrowed(term, isPositive));
    if (isCall(tree, '!_')) return not(narrowed(arg(tree), !isPositive));
    const isOverContainers = isExists(tree) && containerListsIn(arg(tree)) !== undefined;
    if (!isExists(tree) || (!isOverContainers && readsLists(arg(tree)))) {
      isExact &&= !readsLists(tree);
      return tree;
    }
    const item = freshVariable();
    const body = narrowed(bodiesOf(tree, [item])[0] as Node, isPositive);
    return loop('exists', arg(tree), [item], isOverContainers && isPositive ? and(body, not(isExcepted(item))) : body);
  };
  const result = narrowed(clause, true);
  return isExact ? result : undefined;
}
