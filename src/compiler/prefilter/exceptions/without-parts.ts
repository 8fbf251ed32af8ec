/**
 * Rewrites a clause (a condition under which a policy objects) so that it ignores the containers and values that an
 * exception covers. marks.ts calls this, and variant.ts builds the tests for what is covered.
 *
 * The function lets a validation pass if it does so without those parts (`withoutExceptedParts`), and
 * test/compiler/compile/exceptions/allowed-values.test.ts compares the two. CEL cannot remove them from the object,
 * so the clause skips them:
 *
 *   containers.exists(c, bad(c))    becomes   containers.exists(c, bad(c) && !excepted(c))
 *   has(port.hostPort)              becomes   has(port.hostPort) && !allowed
 *
 * The second is enough to hide a field: a clause never fails, so it tests for each optional field that it reads.
 *
 * A *variant* stands for the exceptions of one check that have the same images, values and match conditions.
 */
import { CONTAINER_LISTS } from '#engine/policy';
import type { AllowedList } from '#engine/policy/matching/allowed-lists.ts';
import { memoFor } from '#engine/values';
import type { Case } from '../cases.ts';
import { containerListsIn } from '../passes/share.ts';
import { simplify } from '../passes/simplify.ts';
import { and, exists, isExists, junctionOf, mapTerms, not, or } from '../tree/logic.ts';
import {
  arg,
  bodiesOf,
  call,
  constant,
  dyn,
  FALSE,
  fieldOr,
  freshVariable,
  has,
  ident,
  isCall,
  list,
  loop,
  mapArgs,
  type Node,
  readsAny,
  readsVariable,
  replaceNode,
  select,
  TRUE,
} from '../tree/node.ts';
import {
  allContainers,
  type ExceptionVariant,
  holdsForAll,
  holdsForSome,
  isExceptedContainer,
  namesContainers,
  type Root,
} from './variant.ts';

/** Which object, and which of its containers, a value belongs to. */
interface ValueOrigin {
  readonly root: Root;
  /** The variable of the loop over containers. Absent for a value that belongs to none, such as a volume. */
  readonly container?: Node;
}

/**
 * The polarity of a term in the clause. In `a && !b`, `a` has 1 and `b` has -1. A term inside of a value, as in
 * `size(l.filter(x, c)) == 1`, has 0: being true can make the clause true or false.
 */
type Sign = number;

/** The state of one walk over a clause. The walk fills the maps, and can clear `isMonotone` and `isExact`. */
interface Rewriting {
  readonly variants: readonly ExceptionVariant[];
  /** The objects whose parts are left out. */
  readonly roots: readonly Root[];
  /** The origin of each loop variable, by its name. */
  readonly origins: Map<string, ValueOrigin>;
  /** Conditions on the whole Pod, by their text. Each is computed once, outside of the loops. */
  readonly flags: Map<string, { readonly variable: Node; readonly value: Node }>;
  /** Leaving out parts of the new object can only make the clause false. */
  isMonotone: boolean;
  /** The clause reads containers only in ways that the rewriting can narrow. */
  isExact: boolean;
}

/**
 * Rewrites a clause so that it ignores the containers and values that the variants except. Returns `undefined` for a
 * clause that reads containers other than by a loop, such as their number, or outside of a Pod template.
 */
export function clauseWithoutParts(clause: Node, variants: readonly ExceptionVariant[], of: Case): Node | undefined {
  // Match conditions are translated for each case, so the result cannot be cached by the template.
  if (variants.some(({ hasConditions }) => hasConditions)) return rewriteClause(clause, variants, of);

  return clauses(clause, JSON.stringify([of.template, variants]), () => rewriteClause(clause, variants, of));
}

/** Clusters that except the same containers and values share the result. */
const clauses = memoFor<Node | undefined>(8);

/**
 * Does the work of `clauseWithoutParts`. If hiding parts of the new object could make the clause true, the result also
 * requires the clause with that object left whole.
 */
function rewriteClause(clause: Node, variants: readonly ExceptionVariant[], { template }: Case): Node | undefined {
  const rewrite = (...roots: readonly Root[]): Rewriting & { readonly tree: Node } => {
    const state: Rewriting = { variants, roots, origins: new Map(), flags: new Map(), isMonotone: true, isExact: true };
    const tree = withFlags(hideExceptedParts(clause, 1, state), state);
    return { ...state, tree };
  };

  const { tree, isExact, isMonotone } = rewrite('pod', 'old');
  if (!isExact || (!template && readsAny(tree, 'pod', 'old'))) return undefined;

  // An exception must not create a violation: the function denies only what also fails with the whole new object. For
  // example, hiding an allowed port makes `!has(port.hostPort)` true.
  return isMonotone ? tree : and(rewrite('old').tree, tree);
}

/**
 * Hides the excepted parts in a tree. If a variant names containers, a container list that is not the range of a loop
 * clears `state.isExact`.
 */
function hideExceptedParts(tree: Node, sign: Sign, state: Rewriting): Node {
  if (junctionOf(tree)) return mapTerms(tree, (term) => hideExceptedParts(term, sign, state));
  if (isCall(tree, '!_')) return not(hideExceptedParts(arg(tree), -sign, state));
  if (tree.kind === 'loop') return narrowedLoop(tree, isExists(tree) ? sign : 0, state);

  const isContainerList = CONTAINER_LISTS.includes(tree.kind === 'select' ? tree.name : String(tree.value));
  if (isContainerList && state.variants.some(namesContainers)) state.isExact = false;

  const inner = mapArgs(tree, (part) => hideExceptedParts(part, 0, state));
  const origin = valueOrigin(tree, state);
  if (tree.kind === 'has') return and(inner, isKept(isHiddenField(tree, origin, state), origin, sign, state));
  if (!isListOfVolumes(tree)) return inner;

  const item = freshVariable();
  return filtered(inner, item, isKept(isHiddenItem(tree, item, origin, state), origin, 0, state));
}

/** Makes a loop over containers, volumes or mounts skip the excepted items, and rewrites its body. */
function narrowedLoop(tree: Node, sign: Sign, state: Rewriting): Node {
  const range = arg(tree);
  const variables = (tree.variables ?? []).map(freshVariable);
  const item = variables.at(-1) as Node;
  const isOverContainers = new Set(containerListsIn(range)?.map(({ root }) => root)).size === 1;
  const origin = { ...valueOrigin(range, state), ...(isOverContainers && { container: item }) };
  state.origins.set(item.name, origin);

  const bodies = bodiesOf(tree, variables).map((body) => hideExceptedParts(body, sign, state));
  const canSkipItems = isOverContainers || (isListOfVolumes(range) && arg(range).height === 0);
  if (!canSkipItems) return loop(tree.name, hideExceptedParts(range, 0, state), variables, ...bodies);

  // A negated loop over the new object, such as `!containers.exists(c, good(c))`, skips nothing. The clause must hold
  // for the whole object too (`rewriteClause`), and if no container is good, none of the remaining ones is.
  const staysTrue = sign < 0 && origin.root === 'pod';
  const kept = staysTrue ? TRUE : isKept(isHiddenItem(range, item, origin, state), origin, sign, state);
  if (isExists(tree)) return loop('exists', range, variables, and(...bodies, kept));
  return loop(tree.name, filtered(range, item, kept), variables, ...bodies);
}

const isListOfVolumes = ({ kind, name }: Node): boolean =>
  kind === 'select' && ['volumes', 'volumeMounts'].includes(name);

/** Builds `range.filter(item, kept)`, or just the range if all items are kept. */
const filtered = (range: Node, item: Node, kept: Node): Node =>
  kept.value === true ? range : loop('filter', range, [item], kept);

/** Finds the origin of a value: that of the first loop variable that it reads, or else the object that it reads. */
function valueOrigin(tree: Node, { origins }: Rewriting): ValueOrigin {
  const [ofLoop] = tree.reads.flatMap((name) => origins.get(name) ?? []);
  return ofLoop ?? { root: readsAny(tree, 'old', 'oldObject') ? 'old' : 'pod' };
}

/** Builds the condition that a part stays visible, and notes in `state` if hiding it could make the clause true. */
function isKept(isHidden: Node, { root }: ValueOrigin, sign: Sign, state: Rewriting): Node {
  if (isHidden.value === false || !state.roots.includes(root)) return TRUE;
  if (root === 'pod' && sign <= 0) state.isMonotone = false;
  return not(isHidden);
}

/**
 * Builds the condition that an exception hides the field of `has(x.field)`. Only `sysctls`, `capabilities.add` and
 * `hostPort` can be hidden.
 */
function isHiddenField(test: Node, origin: ValueOrigin, state: Rewriting): Node {
  const isAdded = test.name === 'add' && arg(test).name === 'capabilities';
  if (test.name === 'sysctls') return isAllowedInPod('sysctls', () => TRUE, origin, state);
  if (!isAdded && test.name !== 'hostPort') return FALSE;

  const variants = variantsWith(isAdded ? 'capabilities' : 'hostPorts', state);
  return or(flagFor(holdsForAll(variants, origin.root), state), isNamedBy(variants, origin, state));
}

/** Builds the condition that an exception hides an item of a list of volumes, of mounts or of containers. */
function isHiddenItem(range: Node, item: Node, origin: ValueOrigin, state: Rewriting): Node {
  const hasItemOfSameName = (holder: Node, path: readonly string[], test: (other: Node) => Node): Node => {
    const other = freshVariable();
    const isSame = call('_==_', select(other, 'name'), select(item, 'name'));
    return exists(fieldOr(holder, path, dyn(constant([]))), other, and(isSame, test(other)));
  };

  if (range.name === 'volumes') {
    const mountsIt = (container: Node): Node => hasItemOfSameName(container, ['volumeMounts'], () => TRUE);
    return and(has(item, 'hostPath'), isAllowedInPod('hostPaths', mountsIt, origin, state));
  }

  if (range.name === 'volumeMounts') {
    const isOfHost = hasItemOfSameName(ident(origin.root), ['spec', 'volumes'], (volume) => has(volume, 'hostPath'));
    return and(isNamedBy(variantsWith('hostPaths', state), origin, state), isOfHost);
  }

  // A whole container is hidden only by an exception without `allow`.
  const withoutAllow = state.variants.filter(({ lists }) => lists.length === 0);
  return isNamedBy(withoutAllow, origin, state);
}

/** Returns the variants whose `allow` has this list. */
function variantsWith(allowed: AllowedList, { variants }: Rewriting): readonly ExceptionVariant[] {
  return variants.filter(({ lists }) => lists.includes(allowed));
}

/** Builds the condition that one of the variants covers the container that a value belongs to. */
function isNamedBy(variants: readonly ExceptionVariant[], { root, container }: ValueOrigin, state: Rewriting): Node {
  if (!container) return FALSE;

  // The condition of `allow` has loops of its own, which must not run for each container.
  const holds = (variant: ExceptionVariant): Node =>
    variant.lists.length > 0 && variant.holds(root).height > 0
      ? flagFor(holdsForSome(variant, root), state)
      : variant.holds(root);
  return or(
    ...variants.filter(namesContainers).map((variant) => and(isExceptedContainer(container, variant), holds(variant))),
  );
}

/**
 * Builds the condition that a value of the whole Pod is hidden: an exception allows it for all containers, or names
 * each container that it affects.
 */
function isAllowedInPod(
  allowed: AllowedList,
  affects: (container: Node) => Node,
  { root }: ValueOrigin,
  state: Rewriting,
): Node {
  const variants = variantsWith(allowed, state);
  const containers = allContainers(root);

  const byName = variants.filter(namesContainers).map((variant) => {
    const container = freshVariable();
    const affectsOthers = exists(
      containers,
      container,
      and(not(isExceptedContainer(container, variant)), affects(container)),
    );
    return and(flagFor(holdsForSome(variant, root), state), not(affectsOthers));
  });
  return or(flagFor(holdsForAll(variants, root), state), ...byName);
}

/** Returns a variable that stands for a condition on the whole Pod. `withFlags` binds it outside of the loops. */
function flagFor(value: Node, { flags }: Rewriting): Node {
  if (value.kind === 'const') return value;

  const flag = flags.get(value.text) ?? { variable: freshVariable(), value };
  flags.set(value.text, flag);
  return flag.variable;
}

/**
 * Binds the variables of `flagFor` around a clause, each as `[value].exists(flag, clause)`.
 *
 * Most clauses are false if their flag is true, as one about host ports is if the Pod's ports are allowed. Those need
 * no variable, and become `<the clause with a false flag> && !value`.
 */
function withFlags(clause: Node, { flags }: Rewriting): Node {
  return [...flags.values()].reduce((tree, { variable, value }) => {
    if (!readsVariable(tree, variable)) return tree;

    const assuming = (flag: Node): Node => simplify(replaceNode(tree, variable, flag));
    return assuming(TRUE).value === false ? and(assuming(FALSE), not(value)) : exists(list(value), variable, tree);
  }, clause);
}
