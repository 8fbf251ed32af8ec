/**
 * What the Boolean simplifier needs from an expression tree. There are two representations: the importer's nodes have
 * static types and names for readers, and the prefilter's have their text, which makes comparing large trees cheap.
 */

export interface Tree<T> {
  /** The operands of an operator, in their order. `&&` and `||` take any number. */
  readonly args: readonly T[];
  /** The value, if this is a literal. */
  readonly value?: unknown;
}

export interface NodeAdapter<T extends Tree<T>> {
  bool(value: boolean): T;
  /** The symbol of an operator, such as `&&`, `!`, `==` or `in`; `?` for `? :`. `undefined` for any other node. */
  operatorOf(tree: T): string | undefined;
  /** A node for an operator with a boolean result, as it is given. */
  operation(symbol: string, operands: readonly T[]): T;
  /** Equal trees have equal hashes. */
  hashOf(tree: T): string;
  /** Whether two trees with the same hash are equal. */
  isSame(a: T, b: T): boolean;
  /** A tree with a part that stands for an unknown value. Two such trees can differ although they look the same. */
  isOpaque?(tree: T): boolean;
  /** The negation of a tree, where this kind of node has a better one than `!`. */
  opposite?(tree: T): T | undefined;
}

interface Entry<T, V> {
  readonly key: T;
  readonly hash: string;
  value: V | undefined;
}

/** Most maps hold the few operands of one chain. A scan of those is faster than a `Map` with long keys. */
const MOST_UNHASHED = 8;

/** A map whose keys are trees. */
export class TreeMap<T extends Tree<T>, V> {
  readonly #nodes: NodeAdapter<T>;
  readonly #first: Entry<T, V>[] = [];
  #buckets: Map<string, Entry<T, V>[]> | undefined;

  constructor(nodes: NodeAdapter<T>) {
    this.#nodes = nodes;
  }

  get(key: T): V | undefined {
    return this.#entryOf(key, this.#nodes.hashOf(key))?.value;
  }

  /** Returns the value that it replaces. `undefined` removes the value. */
  set(key: T, value: V | undefined): V | undefined {
    const hash = this.#nodes.hashOf(key);
    const entry = this.#entryOf(key, hash);
    const before = entry?.value;
    if (entry) entry.value = value;
    else if (this.#first.length < MOST_UNHASHED) this.#first.push({ key, hash, value });
    else {
      this.#buckets ??= new Map();
      this.#buckets.set(hash, [...(this.#buckets.get(hash) ?? []), { key, hash, value }]);
    }
    return before;
  }

  #entryOf(key: T, hash: string): Entry<T, V> | undefined {
    const nodes = this.#nodes;
    for (const one of this.#first) if (one.hash === hash && nodes.isSame(one.key, key)) return one;
    return this.#buckets?.get(hash)?.find((one) => nodes.isSame(one.key, key));
  }
}
