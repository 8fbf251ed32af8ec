/**
 * Two passes (index.ts) that name the long values which a condition uses several times, and so write them once. CEL has
 * no `let`, so a name is bound by a loop over one item: `[value].exists(name, …)`.
 *
 * Both run after the size tests are built. ../cost/literals.ts reserves the cost of naming constants, by
 * `isLongConstant`. The cost estimate and the exceptions also use this file to recognise and build a Pod's container
 * lists.
 */
import { CONTAINER_LISTS } from '#engine/policy';
import { groupsOf } from '#engine/values';
import { TEMPLATE_VARIABLES } from '../cases.ts';
import { arg, binding, call, constant, dyn, fieldOr, ident, isCall, mapArgs, type Node, select } from '../tree/node.ts';
import { withoutOptionals } from './shorten.ts';

/**
 * The shortest constant that gets a name, in characters. `in` searches a literal list by a hash and a named one item by
 * item, so short lists stay literals.
 */
const SHORTEST_SHARED = 300;

/**
 * Names each long list or map that occurs several times, as the prefixes of a param do. `a in <list> || b in <list>`
 * becomes `[dyn(<list>)].exists(k0, a in k0 || b in k0)`.
 *
 * Strings stay where they are: the API server compiles a regular expression in advance only if it is a literal. With
 * the type `dyn`, `in` costs 1 for a named list too, as the size test assumes.
 */
export function shareConstants(tree: Node): Node {
  return nameRepeated(tree, 'k', isLongConstant, dyn);
}

/** Whether a node is a constant list or map that is long enough to get a name. */
export function isLongConstant({ value, text }: Node): boolean {
  return typeof value === 'object' && text.length >= SHORTEST_SHARED;
}

/**
 * Names a repeated concatenation of a Pod's container lists, which most Pod policies walk:
 * `[pod.?spec.containers.orValue([]) + …].exists(l0, …)`.
 *
 * The named value is computed before any guard. So it is written in a form that cannot fail, even where `pod` or `old`
 * is null.
 */
export function shareContainers(tree: Node): Node {
  const safeForm = (sum: Node): Node => containersOf(containerListsIn(sum) ?? []);
  return nameRepeated(tree, 'l', (part) => isCall(part, '_+_') && containerListsIn(part) !== undefined, safeForm);
}

/** Builds the concatenation of these lists, in a form that never fails. */
export function containersOf(lists: readonly ContainerList[]): Node {
  return lists
    .map(({ root, list }) => fieldOr(ident(root), ['spec', list], NO_ITEMS))
    .reduce((left, right) => call('_+_', left, right));
}

const NO_ITEMS = dyn(constant([]));

/** One container list of a Pod template: `root` is `pod` or `old`, and `list` is a field such as `initContainers`. */
export interface ContainerList {
  readonly root: string;
  readonly list: string;
}

/**
 * Returns the lists in a concatenation such as `pod.spec.containers + pod.spec.?initContainers.orValue([])`, or
 * `undefined` for any other tree.
 */
export function containerListsIn(tree: Node): readonly ContainerList[] | undefined {
  if (isCall(tree, 'dyn')) return containerListsIn(arg(tree));
  if (isCall(tree, '_+_')) {
    const [left, right] = tree.args.map(containerListsIn);
    return left && right && [...left, ...right];
  }

  const isFallback = (value: Node | undefined): boolean => value?.text === NO_ITEMS.text;
  if (isCall(tree, '_?_:_'))
    return arg(tree).kind === 'has' && isFallback(tree.args[2]) ? presentList(tree) : undefined;
  if (tree.kind === 'method' && tree.name === 'orValue')
    return isFallback(tree.args[1]) ? containerListsIn(withoutOptionals(arg(tree))) : undefined;

  if (tree.kind !== 'select' || !CONTAINER_LISTS.includes(tree.name)) return undefined;
  const root = TEMPLATE_VARIABLES.find(([, name]) => `${name}.spec` === arg(tree).text)?.[1];
  return root && [{ root, list: tree.name }];
}

/** Recognises the list in `has(pod.spec.initContainers) ? pod.spec.initContainers : []`. */
function presentList(choice: Node): readonly ContainerList[] | undefined {
  const test = arg(choice);
  const yes = arg(choice, 1);
  return select(arg(test), test.name).text === yes.text ? containerListsIn(yes) : undefined;
}

/**
 * Binds each candidate that occurs more than once to a variable named `prefix` and a number. `definition` gives the CEL
 * that is bound. A candidate inside of another one does not count.
 */
function nameRepeated(
  tree: Node,
  prefix: string,
  isCandidate: (part: Node) => boolean,
  definition: (part: Node) => Node,
): Node {
  const outermost = (part: Node): readonly Node[] => (isCandidate(part) ? [part] : part.args.flatMap(outermost));
  const repeated = groupsOf(outermost(tree), (part) => definition(part).text).filter((group) => group.length > 1);
  if (repeated.length === 0) return tree;

  const names = new Map(
    repeated.flatMap((group, index) => group.map(({ text }) => [text, ident(`${prefix}${index}`)])),
  );
  const texts = [...names.keys()];
  const isUntouched = (part: Node): boolean => isCandidate(part) || !texts.some((text) => part.text.includes(text));
  const named = (part: Node): Node => names.get(part.text) ?? (isUntouched(part) ? part : mapArgs(part, named));

  return repeated.reduceRight(
    (body, [part], index) => binding(`${prefix}${index}`, definition(part), body),
    named(tree),
  );
}
