/**
 * Takes exceptions out of the closed condition. A look-up (lookup.ts) finds the exceptions of a request once, and binds `e` to a string of
 * marks such as ` 0 3 4/proxy `. A number stands for the checks that exceptions name together, and after a slash comes a container.
 * Each clause then tests for its own number. An exception with images or match conditions has marks such as `4?1/proxy`: the second number
 * stands for these values, which the clause tests too.
 */
import {
  CONTAINER_LISTS,
  type CompiledException,
  type CompiledValidatingPolicy,
  checkOf,
  exceptsCheck,
  imageRegex,
  isPattern,
  isWhole,
  namesValues,
  regexOfName,
} from '#engine/policy';
import { groupBy, groupsOf } from '#engine/values';
import type { Clause } from '../binding-filter.ts';
import type { Case } from '../cases.ts';
import type { Evaluator } from '../constants.ts';
import { EXCEPTED } from '../names.ts';
import { containerListsIn } from '../passes/share.ts';
import { and, exists, isExists, junctionOf, mapTerms, not, or } from '../tree/logic.ts';
import {
  arg,
  bodiesOf,
  call,
  constant,
  dyn,
  fieldOr,
  findNode,
  freshVariable,
  isCall,
  loop,
  method,
  type Node,
  select,
  TRUE,
} from '../tree/node.ts';
import { conditionsHold } from './match-conditions.ts';

export const HAS_EXCEPTION: Node = call('_!=_', EXCEPTED, constant(''));

export interface Marks {
  /** Whether some exception names the policy. */
  isExcepted(policy: string): boolean;
  /** The clause without the excepted containers, and the condition that the request has no exception for all of them. */
  unlessExcepted(policy: CompiledValidatingPolicy, clause: Clause, of: Case): { objects: Node; unexcepted: Node };
  /** The marks of an exception for some policies, each once. */
  of(exception: CompiledException, policies: ReadonlySet<string>): readonly string[];
  /** The policies for which an exception of some containers or values had to count for all, because a filter cannot tell them apart. */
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
  evaluator: Evaluator,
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
  const values = [...new Set(exceptions.filter(namesValues).map(valuesOf))];
  const markOf = (number: number, exception: CompiledException): string =>
    namesValues(exception) ? `${number}?${values.indexOf(valuesOf(exception))}` : String(number);
  const translated = new Map<string, Node | undefined>();
  const holdsFor = (policy: string, exception: CompiledException, of: Case): Node => {
    if (!exception.matchConditions) return TRUE;
    const key = `${policy} ${of.key} ${valuesOf(exception)}`;
    if (!translated.has(key)) translated.set(key, conditionsHold(exception.matchConditions, of, evaluator));
    const holds = translated.get(key);
    if (!holds) widened.add(policy);
    return holds ?? TRUE;
  };
  return {
    widened,
    isExcepted: (policy) => excepted.has(policy),
    of(exception, wanted) {
      const own = groups.flatMap((group, number) =>
        group.some((part) => wanted.has(part.policy) && covers(exception, part)) ? [number] : [],
      );
      return own
        .map((number) => markOf(number, exception))
        .flatMap((mark) => exception.containers?.map((name) => `${mark}/${name}`) ?? mark);
    },
    unlessExcepted(policy, { objects, validation }, of) {
      const failed = validation === undefined ? undefined : policy.validations[validation];
      const part = { policy: policy.name, check: failed && checkOf(failed) };
      const number = numbers.get(keyOf(part));
      if (number === undefined) return { objects, unexcepted: TRUE };
      const unexcepted = not(hasMark(constant(` ${number} `)));
      const variants = groupsOf(exceptionsOf(part), (one) => markOf(number, one)).map(
        (group): Variant => ({
          mark: markOf(number, group[0]),
          containers: [...new Set(group.flatMap((one) => one.containers ?? []))],
          images: group[0].images,
          values: group[0].containerValues,
          holds: holdsFor(policy.name, group[0], of),
          isForAll: namesValues(group[0]) && group.some(({ containers }) => !containers),
        }),
      );
      const unless = (some: readonly Variant[], isMarked: (variant: Variant) => Node): Node =>
        not(or(...some.map((one) => and(isMarked(one), one.holds))));
      const forAll = variants.filter(({ isForAll, images }) => isForAll && !images);
      const unmet = unless(forAll, ({ mark }) => hasMark(constant(` ${mark} `)));
      const forSome = variants.filter(({ containers, images }) => containers.length > 0 || images);
      if (forSome.length === 0) return { objects: and(objects, unmet), unexcepted };
      const narrowed = withoutContainers(objects, (item) =>
        or(...forSome.map((one) => isExceptedContainer(item, one))),
      );
      if (narrowed) return { objects: and(narrowed, unmet), unexcepted };
      widened.add(policy.name);
      const hasAnyMark = ({ mark, isForAll }: Variant): Node =>
        or(hasMark(constant(` ${mark}/`)), ...(isForAll ? [hasMark(constant(` ${mark} `))] : []));
      return { objects: and(objects, unmet, unless(forSome, hasAnyMark)), unexcepted };
    },
  };
}

/** The exceptions of one check that have the same images, values and match conditions. */
interface Variant {
  readonly mark: string;
  /** The containers that any of these exceptions names. */
  readonly containers: readonly string[];
  readonly images: readonly string[] | undefined;
  readonly values: CompiledException['containerValues'];
  /** Its match conditions. */
  readonly holds: Node;
  /** It has images or match conditions, and one of the exceptions names no containers. */
  readonly isForAll: boolean;
}

function valuesOf({ images, containerValues, matchConditions }: CompiledException): string {
  return JSON.stringify([images, containerValues, matchConditions?.map(({ expression }) => expression.source)]);
}

const keyOf = ({ policy, check }: Part): string => `${policy} ${check}`;

function covers(exception: CompiledException, { policy, check }: Part): boolean {
  return check === undefined
    ? isWhole(exception) && exception.policies.includes(policy)
    : exceptsCheck(exception, policy, check);
}

const hasMark = (text: Node): Node => method('contains', EXCEPTED, text);

function isExceptedContainer(item: Node, { mark, containers, images, values, holds, isForAll }: Variant): Node {
  const name = select(item, 'name');
  const byPattern = (pattern: string): Node =>
    and(hasMark(constant(` ${mark}/${pattern} `)), method('matches', name, constant(`^${regexOfName(pattern)}$`)));
  const byName = hasMark(call('_+_', call('_+_', constant(` ${mark}/`), name), constant(' ')));
  const isNamed = or(
    ...(isForAll && images ? [hasMark(constant(` ${mark} `))] : []),
    ...(containers.length > 0 ? [byName, ...containers.filter(isPattern).map(byPattern)] : []),
  );
  const hasImage = images
    ? method('matches', fieldOr(item, ['image'], constant('')), constant(imageRegex(images)))
    : TRUE;
  return and(isNamed, hasImage, hasOnly(item, values), holds);
}

function hasOnly(container: Node, { capabilities, hostPorts }: Variant['values'] = {}): Node {
  const item = freshVariable();
  const allAre = (path: readonly string[], value: Node, allowed: readonly (string | number)[]): Node =>
    not(exists(fieldOr(container, path, dyn(constant([]))), item, not(call('@in', value, constant(allowed)))));
  return and(
    capabilities ? allAre(['securityContext', 'capabilities', 'add'], item, capabilities) : TRUE,
    hostPorts ? allAre(['ports'], fieldOr(item, ['hostPort'], constant(0)), [0, ...hostPorts]) : TRUE,
  );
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
