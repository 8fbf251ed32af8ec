/**
 * Expression trees for rewriting. Unlike the parser's trees, they keep a macro such as `exists` as one node.
 *
 * Each node has its CEL text, and two trees are equal if their texts are. To make that work, a loop names its variable
 * by how deep the loops inside of it nest: `a.exists(c, c.b)` and `a.exists(d, d.b)` both become `a.exists(x0, x0.b)`.
 *
 * While a pass works inside of a loop, the variable has a *fresh* name that no other loop uses. `bodiesOf` opens a loop
 * in that way, and `loop` closes it again. So moving a tree into another loop never captures a variable.
 *
 * read.ts makes these trees from a policy's source, and the whole prefilter computes with them. Build a node only with
 * the functions here, and never change one: its text and its other derived fields are computed once. For `&&`, `||` and
 * `!`, use logic.ts.
 */
import type { Value } from '#engine/cel/runtime.ts';
import { formatConstant, formatNode } from './text.ts';

export interface Node extends NodeParts {
  readonly text: string;
  /** How deep its loops nest: 0 without a loop, and 2 for a loop in a loop. */
  readonly height: number;
  /** The names that it reads and does not bind itself, such as `object` or the variable of a loop around it. */
  readonly reads: readonly string[];
  readonly hasUnknown: boolean;
  /** Whether it has a `? :`. */
  readonly hasChoice: boolean;
  /** The cached result of `not` for this node. */
  negation: Node | undefined;
}

/** What a node is built from. `node` computes the other fields. */
export interface NodeParts {
  /**
   * `unknown` stands for what a webhook cannot evaluate, and `sendInDoubt` replaces it with `false`. `source` is CEL
   * that was written elsewhere, and that no pass looks into.
   */
  readonly kind:
    | 'const'
    | 'ident'
    | 'select'
    | 'has'
    | 'call'
    | 'method'
    | 'list'
    | 'map'
    | 'loop'
    | 'unknown'
    | 'source';
  /**
   * The name of the variable, field, function or macro. Operators have cel-go's names, such as `_==_`. `?_` marks an
   * optional element or key.
   */
  readonly name: string;
  /** A target or a range comes first. In a map, keys and values alternate. `&&` and `||` take any number. */
  readonly args: readonly Node[];
  /** The value of a `const` node. Other kinds have none, so `tree.value === true` tests for the constant `true`. */
  readonly value?: Value | undefined;
  /** The names that a `loop` binds. */
  readonly variables?: readonly string[] | undefined;
  /** The overload that the checker chose in the policy. */
  readonly overload?: string | undefined;
  /** Where the node stands in the policy, for diagnostics. Most nodes that the compiler builds have none. */
  readonly place?: PolicyLocation | undefined;
}

/** A field of a policy, and a UTF-16 offset in its expression. */
export interface PolicyLocation {
  readonly path: readonly (string | number)[];
  readonly offset?: number | undefined;
}

/**
 * Thrown if a filter outgrows a bound of the compiler. binding-filter.ts and entry-filter.ts then fall back to a
 * simpler filter.
 */
export class TooComplex extends Error {}

/**
 * The longest text of a node, in characters: ten times what the API server takes. It bounds the compiler's memory where
 * inlined variables multiply.
 */
const MOST_TEXT = 1_000_000;

/** Builds a node, with its text and what is known of its arguments. Throws `TooComplex` if the text is too long. */
export function node(parts: NodeParts): Node {
  const text = formatNode(parts);
  if (text.length > MOST_TEXT) throw new TooComplex();

  const { kind, name, args, value, variables, overload, place } = parts;
  let height = 0;
  let hasUnknown = kind === 'unknown';
  let hasChoice = name === '_?_:_';
  for (const part of args) {
    height = Math.max(height, part.height);
    hasUnknown ||= part.hasUnknown;
    hasChoice ||= part.hasChoice;
  }
  return {
    kind,
    name,
    args,
    value,
    variables,
    overload,
    place,
    text,
    height: height + (kind === 'loop' ? 1 : 0),
    reads: kind === 'ident' ? [name] : namesRead(args, variables),
    hasUnknown,
    hasChoice,
    negation: undefined,
  };
}

/**
 * Collects the free names of a node's arguments. `bound` has the variables of a loop, which are in scope in all
 * arguments but the first, its range.
 */
function namesRead(args: readonly Node[], bound: readonly string[] = []): readonly string[] {
  let names = args[0]?.reads ?? [];
  for (let index = 1; index < args.length; index++)
    for (const name of (args[index] as Node).reads)
      if (!names.includes(name) && !bound.includes(name)) names = [...names, name];
  return names;
}

function heightOf(nodes: readonly Node[]): number {
  return nodes.reduce((most, { height }) => Math.max(most, height), 0);
}

/** Builds a literal. The value must pass `hasLiteral`. */
export const constant = (value: Value): Node => node({ kind: 'const', name: formatConstant(value), args: [], value });
export const ident = (name: string): Node => node({ kind: 'ident', name, args: [] });
export const call = (name: string, ...args: readonly Node[]): Node => node({ kind: 'call', name, args });
/** Builds `target.name(…)`. The target is the first of `args`. */
export const method = (name: string, ...args: readonly Node[]): Node => node({ kind: 'method', name, args });
export const list = (...args: readonly Node[]): Node => node({ kind: 'list', name: '', args });
export const has = (of: Node, name: string): Node => node({ kind: 'has', name, args: [of] });
export const select = (of: Node, ...names: readonly string[]): Node =>
  names.reduce((parent, name) => node({ kind: 'select', name, args: [parent] }), of);
/** Wraps finished CEL text. Its `reads` is empty, so `binding` does not see the names that the text uses. */
export const source = (text: string): Node => node({ kind: 'source', name: text, args: [] });
/** Builds the node for a part that a webhook cannot evaluate. `reason` completes "it is not filtered, because …". */
export const unknown = (reason: string, place?: PolicyLocation): Node =>
  node({ kind: 'unknown', name: reason, args: [], place });

/**
 * Collapses a condition that no pass will change again into one `source` node, which needs far less memory than the
 * tree. `edit` can change its text. Use the result only as the body of a loop or as an operand of `||`: it has no
 * parentheses that would protect it elsewhere.
 */
export function finished(tree: Node, edit = (text: string): string => text): Node {
  if (tree.kind === 'const') return tree;
  const text = edit(isCall(tree, '_?_:_') ? `(${tree.text})` : tree.text);
  return { ...source(''), name: text, text, reads: tree.reads };
}

export const TRUE: Node = constant(true);
export const FALSE: Node = constant(false);
export const NULL: Node = constant(null);

/** Builds `value in [a, b]`. For one item it is `value == a`, and for none `false`. */
export function inList(value: Node, all: readonly (string | number)[]): Node {
  const [first, second] = all;
  if (first === undefined) return FALSE;
  return second === undefined ? call('_==_', value, constant(first)) : call('@in', value, constant(all));
}

/** Returns an argument without checking that it exists. Use it only where the kind of node always has it. */
export function arg({ args }: NodeParts, index = 0): Node {
  return args[index] as Node;
}

export function isCall({ kind, name }: Node, called: string): boolean {
  return kind === 'call' && name === called;
}

/** Wraps a value in `dyn(…)`, which hides its static type from the checker, unless it is known to have that type. */
export function dyn(value: Node): Node {
  return isDyn(value) ? value : call('dyn', value);
}

/** Whether a value surely has the static type `dyn`. In doubt it is false, which only costs a needless `dyn(…)`. */
function isDyn(value: Node): boolean {
  const { kind, name, args } = value;
  if (kind === 'ident') return ['object', 'oldObject', 'pod', 'old'].includes(name);
  // INVARIANT: loops give their variables no static type that has fields.
  if (kind === 'select') return isFresh(arg(value).name) || isDyn(arg(value));
  if (isCall(value, '_+_') || isCall(value, '_?_:_')) return args.slice(-2).every(isDyn);
  return isCall(value, 'dyn');
}

let lastVariable = 0;

/**
 * Creates a unique variable for a loop that is being built. Its name is not valid CEL, so no policy has it.
 *
 * All names have the same length, because the passes choose by the length of a text. Otherwise a filter would depend on
 * what the process has compiled before. Four digits of base 36 last for 1.6 million variables, and all shipped policies
 * take about 11,000.
 */
export function freshVariable(): Node {
  return ident(`«${(++lastVariable).toString(36).padStart(4, '0')}»`);
}

function isFresh(name: string): boolean {
  return name[0] === '«';
}

/** Whether a tree reads `variable`. Without that argument: whether it reads any fresh variable. */
export function readsVariable({ reads }: Node, variable?: Node): boolean {
  return variable ? reads.includes(variable.name) : reads.some(isFresh);
}

export function readsAny({ reads }: Node, ...names: readonly string[]): boolean {
  return names.some((name) => reads.includes(name));
}

/** Builds `range.name(variables, bodies)`, and renames the bodies' `fresh` variables to `x0`, `y0`, `x1` and so on. */
export function loop(name: string, range: Node, fresh: readonly Node[], ...bodies: readonly Node[]): Node {
  const variables = fresh.map((_, index) => `${'xy'[index]}${heightOf(bodies)}`);
  const names = fresh.map((variable) => variable.name);
  return node({ kind: 'loop', name, variables, args: [range, ...renamed(bodies, names, variables.map(ident))] });
}

/** Returns the bodies of a loop, with the `fresh` variables in place of its own. */
export function bodiesOf({ args, variables = [] }: Node, fresh: readonly Node[]): readonly Node[] {
  return renamed(args.slice(1), variables, fresh);
}

/** Replaces each variable named in `from` with the node at the same index of `to`. */
function renamed(trees: readonly Node[], from: readonly string[], to: readonly Node[]): readonly Node[] {
  return trees.map((tree) => {
    if (!tree.reads.some((name) => from.includes(name))) return tree;
    if (tree.kind === 'ident') return to[from.indexOf(tree.name)] ?? tree;
    return withArgs(tree, renamed(tree.args, from, to));
  });
}

function withArgs({ kind, name, value, variables, overload, place }: Node, args: readonly Node[]): Node {
  return node({ kind, name, args, value, variables, overload, place });
}

/**
 * Applies `change` to each argument of a node, and returns the same node if nothing changes. `change` sees the bodies
 * of a loop with fresh variables, unless `binding` or `valueBinding` made the loop.
 */
export function mapArgs(tree: Node, change: (part: Node) => Node): Node {
  if (tree.variables && !isBinding(tree)) {
    const fresh = tree.variables.map(freshVariable);
    const range = change(arg(tree));
    const bodies = bodiesOf(tree, fresh);
    const changed = bodies.map(change);
    if (range === arg(tree) && areSame(changed, bodies)) return tree;
    return { ...loop(tree.name, range, fresh, ...changed), place: tree.place };
  }
  const args = tree.args.map(change);
  return areSame(args, tree.args) ? tree : withArgs(tree, args);
}

function areSame(nodes: readonly Node[], others: readonly Node[]): boolean {
  return nodes.every((part, index) => part === others[index]);
}

/**
 * Whether a loop has a chosen variable name, as `binding` gives it. Such a name is kept, since the reader of a webhook
 * configuration sees it.
 */
function isBinding({ variables = [], args }: Node): boolean {
  return variables[0] !== `x${heightOf(args.slice(1))}`;
}

/** The tree with `to` for each occurrence of `from`. */
export function replaceNode(tree: Node, from: Node, to: Node): Node {
  if (!mayContain(tree, from)) return tree;
  return tree.text === from.text ? to : mapArgs(tree, (part) => replaceNode(part, from, to));
}

/** How often `part` occurs in a tree. */
export function occurrences(tree: Node, part: Node): number {
  if (!mayContain(tree, part)) return 0;
  return tree.text === part.text ? 1 : tree.args.reduce((sum, argument) => sum + occurrences(argument, part), 0);
}

/** A quick test that is false only if `part` cannot occur in the tree. */
function mayContain(tree: Node, part: Node): boolean {
  return tree.text.length >= part.text.length && part.reads.every((name) => tree.reads.includes(name));
}

/** All nodes of a tree, parents before their arguments. */
export function nodesOf(tree: Node, found: Node[] = []): readonly Node[] {
  found.push(tree);
  for (const part of tree.args) nodesOf(part, found);
  return found;
}

/** The first node that passes a test. */
export function findNode(tree: Node, test: (part: Node) => boolean): Node | undefined {
  if (test(tree)) return tree;
  for (const part of tree.args) {
    const found = findNode(part, test);
    if (found) return found;
  }
  return undefined;
}

/**
 * Names a value for use in a condition: `[value].exists(name, body)`. Match conditions have no other way to do that.
 * Returns `body` alone if it does not read the name.
 */
export function binding(name: string, value: Node, body: Node): Node {
  if (!readsAny(body, name)) return body;
  return node({ kind: 'loop', name: 'exists', variables: [name], args: [list(value), body] });
}

/** Like `binding`, for a body that is not a condition: `[value].map(name, body)[0]`. */
export function valueBinding(name: string, value: Node, body: Node): Node {
  return call('_[_]', node({ kind: 'loop', name: 'map', variables: [name], args: [list(value), body] }), constant(0));
}

/** Builds `of.?a.b.orValue(fallback)` for the path `['a', 'b']`. */
export function fieldOr(of: Node, [first = '', ...rest]: readonly string[], fallback: Node): Node {
  return method('orValue', select(call('_?._', of, constant(first)), ...rest), fallback);
}
